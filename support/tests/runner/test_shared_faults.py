"""One fault serves several promises: the shipped features run with steps that only note their sentence."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from holdfast.base.catalogue import promises
from holdfast.base.explanation import ALSO
from holdfast.base.feature_files import read
from holdfast.base.paths import shipped_dir
from holdfast.report.issues import issues_with_status
from holdfast.report.labels import promises_of
from holdfast.report.verdict import parse_result
from holdfast.runner import shared_faults
from holdfast.runner.conclusion import read_run_verdict
from holdfast.runner.order import is_scenario_selected
from holdfast.runner.reading.selection import extend_name_filter, parse_behave_config
from holdfast_lab import prove
from support.tests.runner.test_own_run import FORMATS

FILE = shipped_dir() / "features/postgres/failover.feature"
ACCEPTS, WHOLE, KEPT, ONE = "accepts writes", "is healthy again", "is still there", "never more than one"
ENVIRONMENT = """
from holdfast.runner import shared_faults
def after_step(context, step):
    shared_faults.reassign_relapse(context.scenario, step)
    shared_faults.decide_whether_to_continue(context.scenario, step, is_harmless=lambda _: False)
"""
RETRY = f"""
import os
from behave.contrib.scenario_autoretry import patch_scenario_with_autoretry
from holdfast.report.formatter import flaky_pass_message
def before_feature(context, feature):
    for scenario in feature.walk_scenarios():
        patch_scenario_with_autoretry(scenario, max_attempts=2)
def before_scenario(context, scenario):
    flaky_pass_message(str)
def after_scenario(context, scenario):
    os.environ["RED"] = "{ACCEPTS}"
"""
STEPS = """
import os
from behave import step, use_step_matcher
from holdfast.base.errors import Relapse, Unknown
use_step_matcher("re")
@step("(?P<sentence>(?:data|the|a new|there|every|Patroni on) [^,]*)")
def any_step(context, sentence):
    with open("diary", "a") as diary:
        diary.write(sentence + "\\n")
    if os.environ["UNKNOWN"] in sentence:
        raise Unknown(f"Not seen: {sentence}")
    if os.environ["RELAPSE"] in sentence:
        raise Relapse("Writes fail again")
    assert not any(words in sentence for words in os.environ["RED"].split(",")), f"Untrue: {sentence}"
"""


def run(folder: Path, name: str, red: str = "-", unknown: str = "-", relapse: str = "-", hooks: str = ""):
    (folder / "features/postgres").mkdir(parents=True)
    (folder / "steps").mkdir()
    shutil.copy(FILE, folder / "features/postgres")
    (folder / "environment.py").write_text(ENVIRONMENT + hooks)
    (folder / "steps/steps.py").write_text(STEPS)
    words = [sys.executable, "-m", "behave", "--runner=holdfast.runner.runner:HoldfastRunner", *FORMATS]
    variables = {**os.environ, "HOLDFAST_RUN_DIR": str(folder), "RED": red, "UNKNOWN": unknown, "RELAPSE": relapse}
    words += ["--name", name, str(folder / "features")]
    ended = subprocess.run(words, cwd=folder, env=variables, capture_output=True, text=True, timeout=90, check=False)
    assert ended.returncode == 1, ended.stdout + ended.stderr
    found = prove.outcomes(folder / "results")
    return {promise: judged.statuses for promise, judged in found.items()}, (folder / "diary").read_text()


@pytest.mark.process
def test_a_failed_then_neither_hides_nor_fails_the_other_promises(tmp_path):
    statuses, diary = run(tmp_path, "never two primaries", red=KEPT, unknown=ACCEPTS)
    assert statuses == {"PG-103": ["broken"], "PG-104": ["failed"], "PG-105": ["passed"]}
    assert ONE in diary
    verdict = read_run_verdict(tmp_path / "results")
    (check,) = verdict.checks
    assert check.status == "failed"
    assert ACCEPTS in check.explanation.texts(ALSO)[0]
    (broken,), (unknown,) = issues_with_status(verdict, "failed"), issues_with_status(verdict, "broken")
    assert (KEPT in broken.headline, broken.results[0].promises) == (True, ["PG-104"])
    assert (ACCEPTS in unknown.headline, unknown.results[0].promises) == (True, ["PG-103"])


@pytest.mark.process
def test_a_retry_that_breaks_another_promise_does_not_keep_the_first(tmp_path):
    run(tmp_path, "never two primaries", red=KEPT, hooks=RETRY)
    verdict = read_run_verdict(tmp_path / "results")
    assert verdict.for_promise("PG-103").state == "broken"
    assert verdict.for_promise("PG-104").why.startswith("Unstable")
    assert [result.status for result in verdict.for_promise("PG-105").results] == ["passed"]


@pytest.mark.process
def test_a_retry_keeps_a_promise_whose_settings_were_fixed_in_between(tmp_path):
    hooks = RETRY.replace("import flaky", "import resolve_earlier_failure, flaky")
    run(tmp_path, "never two primaries", red=KEPT, hooks=hooks.replace("(str)", "(str); resolve_earlier_failure()"))
    assert [result.status for result in read_run_verdict(tmp_path / "results").for_promise("PG-104").results] == [
        "passed"
    ]


@pytest.mark.process
def test_writes_that_fail_again_break_the_promise_that_they_resume(tmp_path):
    statuses, _ = run(tmp_path, "primary database is killed without warning", relapse=WHOLE)
    assert statuses == {"PG-102": ["failed"], "PG-104": ["passed"]}


@pytest.mark.process
@pytest.mark.parametrize(
    ("red", "restarted"), [(WHOLE, False), (KEPT, False), ("is restarted", True), ("database crashes", False)]
)
def test_no_other_fault_follows_a_failed_step(tmp_path, red, restarted):
    found, diary = run(tmp_path, "later all its servers restart", red=red)
    assert found == {"PG-104": ["failed"]}
    assert ("is restarted" in diary) is restarted


def verdicts(file, name, failing):
    """The status of each promise of a shipped scenario that ends at the first When after the failing step."""
    feature = read(shipped_dir() / "features" / file)
    shared_faults.assign_steps_to_promises([feature])
    scenario = next(scenario for scenario in feature.walk_scenarios() if name in scenario.name)
    steps, status, has_failed = [], "passed", False
    for step in scenario.steps:
        if has_failed and step.step_type == "when":
            status = "skipped"
        has_failed = has_failed or failing in step.name
        parameters = [{"name": "promise", "value": promise} for promise in promises_of(step)]
        steps.append({"status": "failed" if failing in step.name else status, "parameters": parameters})
    labels = [{"name": "requirement", "value": tag} for tag in scenario.tags if tag in promises()]
    parts = parse_result({"name": name, "status": "failed", "steps": steps, "labels": labels}).split_by_promise()
    return [status for _, status in sorted((promise, part.status) for part in parts for promise in part.promises)]


RUSH = ("jewelry-shop/surviving/capacity_on_demand.feature", "In a rush")  # JS-852, JS-853, JS-854
ENDURANCE = ("svetu/surviving/speed_and_endurance.feature", "under load")  # SV-502, SV-503, SV-507
SWITCHED_OFF = ("svetu/operating/data_consistency.feature", "is switched off")  # SV-301, SV-402


@pytest.mark.parametrize(
    ("scenario", "failing", "expected"),
    [
        (RUSH, "requests fail", ["passed", "passed", "failed"]),
        (RUSH, "enough pods", ["failed", "failed", "failed"]),
        (ENDURANCE, "99 %", ["failed", "passed", "failed"]),
        (SWITCHED_OFF, "everybody is served", ["failed", "broken"]),
    ],
    ids=["one promise's step", "a step of all", "a promise of every step", "a promise that was not reached"],
)
def test_a_failed_step_of_a_system_breaks_only_the_promises_that_it_checks(scenario, failing, expected):
    assert verdicts(*scenario, failing) == expected


def test_a_teams_own_scenario_is_judged_as_a_whole(tmp_path):
    file = Path(shutil.copy(shipped_dir() / "features" / RUSH[0], tmp_path))
    feature = read(file)
    shared_faults.assign_steps_to_promises([feature])
    assert not any(promises_of(step) for scenario in feature.walk_scenarios() for step in scenario.steps)


def test_every_phrase_of_the_catalogues_is_in_a_step_of_its_promise():
    unused = {(promise.id, phrase) for promise in promises().values() for phrase in promise.judged_by or ()}
    features = [read(file) for file in (shipped_dir() / "features").rglob("*.feature")]
    for feature in features:
        for scenario in feature.walk_scenarios():
            text = "\n".join(step.name for step in scenario.steps)
            unused = {(id_, phrase) for id_, phrase in unused if id_ not in scenario.tags or phrase not in text}
    assert unused == set()


def chosen(*arguments):
    """For each selected scenario its promises, and its steps."""
    feature, config = read(FILE), parse_behave_config(arguments)
    shared_faults.assign_steps_to_promises([feature])
    extend_name_filter(config, [feature])
    found = [scenario for scenario in feature.walk_scenarios() if is_scenario_selected(scenario, config)]
    return [
        ([tag for tag in scenario.tags if tag in promises()], [f"{s.keyword} {s.name}" for s in scenario.steps])
        for scenario in found
    ]


@pytest.mark.parametrize(
    "selection",
    ["--tags=@PG-102", "--tags=@PG-105", "--tags=not @PG-102", "--name=primary database crashes", "--name=crashes"],
)
def test_a_selection_takes_whole_scenarios(selection):
    whole, selected = chosen(), chosen(selection)
    assert selected
    assert [scenario for scenario in selected if scenario not in whole] == []


def test_the_promise_to_resume_writes_reads_them_back_and_causes_no_total_outage():
    scenarios = [steps for _, steps in chosen("--tags", "@PG-102")]
    assert [[step for step in steps if step.startswith("When")] for steps in scenarios] == [
        ["When the primary database is killed without warning"],
        ["When the primary database crashes"],
    ]
    assert all(KEPT in steps[-1] for steps in scenarios)


def test_an_excluded_promise_takes_its_scenarios_with_it():
    assert [ids for ids, _ in chosen("--tags", "@needs.freezing and not @PG-103")] == [["PG-104", "PG-105"], ["PG-107"]]


@pytest.mark.parametrize(
    ("name", "ids"),
    [
        ("PG-107: the first replica of the database hangs for up to 40 seconds", [["PG-107"]]),
        ("leading database", []),
        ("primary database is killed", [["PG-102", "PG-104"]]),
        ("later all its servers restart", [["PG-104"]]),
    ],
)
def test_a_name_selects_the_whole_scenario(name, ids):
    assert [found for found, _ in chosen("--name", name)] == ids
