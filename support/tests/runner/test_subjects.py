"""Each feature runs once for each target, with only that profile's limits and known defects."""

from __future__ import annotations

import json
import os
import re
import sys
from collections.abc import Mapping
from datetime import date
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from behave.parser import parse_feature

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import shipped_dir
from holdfast.profiles import Profile, load_profile
from holdfast.report.labels import full_name_of, history_id_of, labels_of
from holdfast.report.outcome import FAILED, PASSED, AllureOutcome, with_diagnosis
from holdfast.runner import agreed_limits
from holdfast.runner.feature_targets import (
    FeatureTarget,
    expand_for_targets,
    may_run,
    target_of_feature,
    targets_of_file,
)
from holdfast.runner.order import plan_run_order
from support.tests import forked
from support.tests.explained import raises_explained

TEXT = """
Feature: Failover
  @JS-503 @disruptive
  Scenario Outline: The leader is lost
    When it is lost for "30 seconds"
    Then writes are confirmed within "<limit>"
    And not after "130 seconds"
    Examples:
      | limit      |
      | 30 seconds |
"""
DATABASE = "{statefulset: db, account: {secret: a/b}}"


def feature(folder: str) -> Any:
    return parse_feature(TEXT, filename=f"/x/features/{folder}/failover.feature")


def profile(text: str) -> Profile:
    import yaml

    return Profile.model_validate(yaml.safe_load(f"cluster: {{namespace: x}}\n{text}"))


SHOP = profile(f"promises: [shop, postgres]\npostgres: {{orders: {DATABASE}, users: {DATABASE}}}")
OTHER = profile(f"promises: [postgres]\npostgres: {{orders: {DATABASE}}}")


def names(found: list[Any]) -> list[tuple[str, str]]:
    return [(bound.name, target_of_feature(bound).skip_reason) for bound in found]


def test_a_single_platform_keeps_the_names_of_its_features() -> None:
    (before,) = feature("shop").walk_scenarios()
    (made,) = expand_for_targets([feature("shop")], {"shop": SHOP})
    (after,) = made.walk_scenarios()
    assert (full_name_of(after), history_id_of(after)) == (full_name_of(before), history_id_of(before))
    assert target_of_feature(made) == FeatureTarget("shop", title="shop")


def test_a_general_feature_runs_for_every_entry_of_every_profile() -> None:
    found = expand_for_targets([feature("postgres"), feature("shop")], {"shop": SHOP, "/home/me/other.yaml": OTHER})
    assert [name for name, _ in names(found)] == [
        "Failover (orders of shop)",
        "Failover (users of shop)",
        "Failover",
        "Failover (orders of other)",
    ]
    scenarios = [bound.walk_scenarios()[0] for bound in found]
    assert (
        len({history_id_of(scenario) for scenario in scenarios})
        == len({full_name_of(scenario) for scenario in scenarios})
        == 4
    )
    assert [label.value for scenario in scenarios for label in labels_of(scenario) if label.name == "subject"] == [
        "orders of shop",
        "users of shop",
        "shop",
        "orders of other",
    ]


def test_two_platforms_of_one_system_are_told_apart() -> None:
    found = expand_for_targets([feature("shop")], {"a/shop.yaml": SHOP, "b/shop.yaml": SHOP})
    assert [name for name, _ in names(found)] == ["Failover (a/shop.yaml)", "Failover (b/shop.yaml)"]


def test_a_folder_without_a_profile_gets_a_skip_reason() -> None:
    ((name, missing),) = names(expand_for_targets([feature("hello-dd")], {"shop": SHOP}))
    assert (name, missing) == ("Failover", "hello-dd is not tested: no profile of this run lists it under `promises`")


def test_disruptive_scenarios_run_system_by_system() -> None:
    found = expand_for_targets([feature("postgres") for _ in range(8)], {"shop": SHOP, "other": OTHER})
    config = SimpleNamespace(tag_expression=SimpleNamespace(check=lambda _: True), name=None, name_re=None)
    platforms = [target_of_feature(found[unit.feature]).profile for unit in plan_run_order(found, config, 7).serial]
    assert platforms == ["shop"] * 16 + ["other"] * 8


def test_a_worker_starts_with_scenarios_that_have_a_target() -> None:
    files = [f"features/{folder}/a.feature" for folder in ("hello-dd", "postgres") * 4]
    harmless = [parse_feature("Feature: F\n  Scenario: S\n    Given x\n", filename=file) for file in files]
    found = expand_for_targets(harmless, {"shop": SHOP})
    config = SimpleNamespace(tag_expression=SimpleNamespace(check=lambda _: True), name=None, name_re=None)
    skipped = [
        bool(target_of_feature(found[unit.feature]).skip_reason) for unit in plan_run_order(found, config, 7).parallel
    ]
    assert skipped == [False] * 8 + [True] * 4


@pytest.mark.parametrize("folder", ["postgres/", "hello-dd/", ""])
def test_the_steps_of_every_feature_that_runs_are_checked(folder: str) -> None:
    file = f"features/{folder}a.feature"
    assert (
        may_run(file, [SHOP]) == (not targets_of_file(file, {"shop": SHOP})[0].skip_reason) == (folder != "hello-dd/")
    )


AGREED = 'limits: {JS-503: {"30 seconds": "60 seconds", reason: "Our machines are slow."}}'


def test_a_custom_limit_changes_the_step_only_for_its_platform() -> None:
    slow = profile(f"promises: [postgres]\npostgres: {{orders: {DATABASE}}}\n{AGREED}")
    made, usual = (
        bound.walk_scenarios()[0] for bound in expand_for_targets([feature("postgres")], {"a": slow, "b": OTHER})
    )
    assert [step.name for step in made.steps] == [
        'it is lost for "30 seconds"',
        'writes are confirmed within "60 seconds"',
        'not after "130 seconds"',
    ]
    assert made.agreed_limits[0].changes == "60 seconds instead of 30 seconds"
    assert made.agreed_limits[0].reason == "Our machines are slow."
    assert usual.steps[1].name == 'writes are confirmed within "30 seconds"'
    assert not hasattr(usual, "agreed_limits")


def test_limits_without_effect_are_reported_with_the_other_mistakes(tmp_path: Path) -> None:
    file, begin = tmp_path / "p.yaml", f"promises: [postgres]\npostgres: {{orders: {DATABASE}}}\n"
    file.write_text(f"{begin}cluster: {{namespace: x}}\n{AGREED}")
    assert load_profile(str(file)).limits
    file.write_text(f"{begin}clustr: {{namespace: x}}\n{AGREED.replace('30 seconds', '31 seconds')}")
    with raises_explained(Refusal, headline="2 mistakes", detail='JS-503: no step.*"31 seconds"') as refusal:
        load_profile(str(file))
    assert "clustr" in refusal.value.explanation.details[0].text
    assert refusal.value.exit_code == ExitCode.USAGE


def test_a_known_defect_is_noted_until_it_expires_and_the_result_still_fails() -> None:
    known = profile("promises: [x]\nexpected: {JS-503: {reason: Copies are late., until: 2026-06-30}}")
    told = agreed_limits.known_defects(known, {"JS-503", "smoke"}, date(2026, 6, 30))
    assert told == ["JS-503 is known to be broken, until 2026-06-30: Copies are late."]
    assert agreed_limits.known_defects(known, {"JS-503"}, date(2026, 7, 1)) == []
    assert agreed_limits.known_defects(known, {"JS-502"}, date(2026, 6, 1)) == []
    red = with_diagnosis(AllureOutcome(FAILED, "A sale is missing.\nLast seen: x"), [], told)
    assert red.status == FAILED
    assert (red.explanation.headline, red.explanation.known_defects) == ("A sale is missing.", (told[0],))
    assert with_diagnosis(AllureOutcome(PASSED), [], told) == AllureOutcome(PASSED)


@pytest.mark.parametrize(
    ("line", "told"),
    [
        ("limits: {JS-5003: {a: b, reason: c}}", "limits: there is no 'JS-5003'. Did you mean 'JS-503'?"),
        ("expected: {JS-53: {reason: x, until: 2026-06-30}}", "expected: there is no 'JS-53'. Did you mean"),
        ("promises: [postgers]", "promises: there is no 'postgers'. Did you mean 'postgres'?"),
    ],
)
def test_promises_that_do_not_exist_are_mistakes(tmp_path: Path, line: str, told: str) -> None:
    head = "" if line.startswith("promises") else "promises: [jewelry-shop]\n"
    (tmp_path / "own.yaml").write_text(f"{head}cluster: {{namespace: x}}\n{line}\n")
    with pytest.raises(Refusal) as refusal:
        load_profile(str(tmp_path / "own.yaml"))
    assert told in str(refusal.value)
    assert refusal.value.exit_code == ExitCode.USAGE


HOOKS = """
from holdfast.runner.lifecycle import features_for_targets as before_features
from holdfast.runner.feature_targets import target_of_feature
def before_scenario(context, scenario):
    subject = target_of_feature(scenario.feature)
    context.entry = subject.entry
    if subject.skip_reason:
        scenario.skip(subject.skip_reason)
"""
STEPS = """
from behave import step
@step("{anything}")
def checked(context, anything):
    assert context.entry != "users", "The users are lost."
"""
KUBECONFIG: Mapping[str, Any] = {
    "current-context": "x",
    "contexts": [{"name": "x", "context": {"cluster": "x", "user": "x"}}],
    "clusters": [{"name": "x", "cluster": {"server": "https://127.0.0.1:1"}}],
    "users": [{"name": "x", "user": {"token": "x"}}],
}


@pytest.mark.process
@pytest.mark.parametrize("runner", ["runner:HoldfastRunner", "parallel:ParallelRunner"])
def test_both_runners_test_every_target_and_hide_no_failure(tmp_path: Path, runner: str) -> None:
    files = {
        "features/postgres/failover.feature": TEXT,
        "features/hello-dd/failover.feature": TEXT,
        "environment.py": HOOKS,
        "steps/steps.py": STEPS,
        "kubeconfig": json.dumps(KUBECONFIG),
        "mine.yaml": "promises: [postgres]\ncluster: {namespace: x}\n"
        f"postgres: {{users: {DATABASE}, orders: {DATABASE}}}\n",
    }
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    variables = {"KUBECONFIG": "kubeconfig", "HOLDFAST_PROFILE": "mine.yaml", "HOLDFAST_RUN_DIR": str(tmp_path / "run")}
    words = [f"--runner=holdfast.runner.{runner}", "-f", "holdfast.report.formatter:HoldfastFormatter", "-o", "unused"]
    ended = forked.run(
        [sys.executable, "-m", "behave", *words, "-f", "plain", "--junit", "--junit-directory", "run", "features"],
        cwd=tmp_path,
        env={**os.environ, "PYTHONPATH": str(shipped_dir()), **variables},
    )
    assert ended.returncode == ExitCode.PROMISE_BROKEN, ended.stdout + ended.stderr
    told = [json.loads(file.read_text()) for file in (tmp_path / "run/results").glob("*-result.json")]
    assert {(result["titlePath"][1], result["status"]) for result in told} == {
        ("Failover (users of mine)", "failed"),
        ("Failover (orders of mine)", "passed"),
        ("Failover", "skipped"),
    }
    assert any("hello-dd is not tested" in result.get("statusDetails", {}).get("message", "") for result in told)
    assert "Skipped: hello-dd is not tested" in ended.stdout
    assert ended.stdout.count("Feature: Failover") == 2, "what nobody promises is not printed"
    failures = re.findall(r'<testsuite name=.*failures="(\d)"', (tmp_path / "run/TESTS-holdfast.xml").read_text())
    assert sorted(failures) == ["0", "0", "1"], "one suite for each"
