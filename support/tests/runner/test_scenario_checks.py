"""The errors that a scenario's author gets for undefined steps, and for wrong or missing tags."""

from __future__ import annotations

import os
import sys
from pathlib import Path
from typing import Any

import pytest
from behave.configuration import Configuration
from behave.matchers import ParseMatcher
from behave.parser import parse_feature
from behave.step_registry import StepRegistry

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import shipped_dir
from holdfast.runner import runner
from holdfast.runner.scenario_checks import describe_undefined_steps, reject_untagged_faults
from holdfast.scenario.injection.injector import injector
from holdfast.scenario.world import World
from support.tests import forked

TEXT = """
Feature: One
  Scenario: It breaks
    Given a shop
    When the database crashes
    Then customers can buy again within 30 seconds
    And customers can buy again within 60 seconds
"""


def known() -> StepRegistry:
    registry = StepRegistry()
    patterns = {"given": "a shop", "when": "the {part} crashes", "then": "customers can buy again within {limit}"}
    for kind, text in patterns.items():
        registry.steps[kind] = [ParseMatcher(lambda _: None, text, kind)]
    return registry


def test_an_undefined_step_is_reported_with_similar_steps(tmp_path: Path) -> None:
    (tmp_path / "one.feature").write_text(TEXT)
    mine = TEXT.replace("the database crashes", "the databse crashs").replace("a shop", "xyz")
    undefined = parse_feature(mine, filename="my.feature").scenarios[0].steps[:2]
    first, second = describe_undefined_steps(undefined, known(), tmp_path)
    assert first == "my.feature:4: this step is undefined: Given xyz\n"
    assert second.splitlines() == [
        "my.feature:5: this step is undefined: When the databse crashs",
        "  Similar steps:",
        "    When the database crashes",
    ]


@pytest.mark.process
@pytest.mark.parametrize("words", [[], ["--dry-run"], ["--snippets"]])
def test_an_undefined_step_is_explained_without_snippets(tmp_path: Path, words: list[str]) -> None:
    (tmp_path / "steps").mkdir()
    (tmp_path / "one.feature").write_text(TEXT)
    command = [sys.executable, "-m", "behave", "--runner=holdfast.runner.runner:HoldfastRunner", *words, "."]
    variables = {**os.environ, "PYTHONPATH": str(shipped_dir())}
    ended = forked.run(command, cwd=tmp_path, env=variables)
    assert ended.returncode == ExitCode.PROMISE_BROKEN, ended.stdout + ended.stderr
    assert "one.feature:4: this step is undefined: Given a shop\n" in ended.stdout
    assert ("@given" in ended.stdout) == ("--snippets" in words)
    assert "All steps are defined" not in ended.stdout


@pytest.mark.process
def test_a_dry_run_reports_that_all_steps_are_defined() -> None:
    command = [sys.executable, "-m", "behave", "--dry-run", "features/jewelry-shop/operating"]
    ended = forked.run(command, cwd=shipped_dir())
    assert ended.returncode == ExitCode.OK, ended.stdout + ended.stderr
    assert ended.stdout.endswith("\n\nAll steps are defined.\n")
    assert "0 failed" not in ended.stdout


@pytest.mark.parametrize("dry", [["--dry-run"], []])
@pytest.mark.parametrize(("tag", "selection"), [("disruptve", "@disruptive"), ("disruptive", "@disruptve")])
def test_a_misspelt_tag_ends_every_run(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, dry: list[str], tag: str, selection: str
) -> None:
    for folder in ("features", "steps"):
        (tmp_path / folder).mkdir()
    file = tmp_path / "features" / "one.feature"
    file.write_text(TEXT.replace("  Scenario", f"  @{tag}\n  Scenario"))
    (tmp_path / "holdfast.yaml").touch()  # which makes it a workspace
    monkeypatch.chdir(tmp_path)
    config = Configuration([*dry, "--tags", selection, str(file)], load_config=False)
    with pytest.raises(SystemExit) as ended:
        runner.HoldfastRunner(config).run()
    assert ended.value.code == ExitCode.UNKNOWN_TAG


@pytest.mark.parametrize(
    ("tag", "declared", "refused"),
    [("@JS-503", True, True), ("@disruptive", True, False), ("@destructive", True, False), ("@JS-503", False, False)],
)
def test_a_scenario_that_breaks_something_needs_a_tag_that_says_so(tag: str, declared: bool, refused: bool) -> None:
    feature = parse_feature(TEXT.replace("  Scenario", f"  {tag}\n  Scenario"), filename="my.feature")
    registry, config = known(), Configuration([], load_config=False)
    registry.steps["when"][0].func.disruptive = declared
    if refused:
        with pytest.raises(Refusal, match=r"my\.feature:6: .* no tag that says so"):
            reject_untagged_faults([feature], config, registry)
    else:
        reject_untagged_faults([feature], config, registry)


def test_an_undeclared_fault_is_refused_before_the_cluster_is_touched() -> None:
    nothing: Any = None
    with pytest.raises(Refusal, match="not tagged as disruptive") as refused:
        injector(World(nothing, "js503", tags=frozenset({"JS-503"})))
    assert refused.value.exit_code == ExitCode.USAGE


@pytest.mark.process
def test_a_dry_run_names_a_fault_that_cannot_happen_to_its_victim(tmp_path: Path) -> None:
    faults = [
        "a pod of the website loses its power",
        "the release hangs for 5 seconds",
        "the primary database crashes",
    ]
    scenarios = [f"  @disruptive\n  Scenario: {fault}\n    When {fault}\n" for fault in faults]
    (tmp_path / "my.feature").write_text("".join(["Feature: Mine\n", *scenarios]))
    command = [sys.executable, "-m", "behave", "--dry-run", "features/web", str(tmp_path / "my.feature")]
    ended = forked.run(command, cwd=shipped_dir())
    assert ended.returncode == ExitCode.USAGE, ended.stdout + ended.stderr
    first, second = ended.stderr.splitlines()
    assert f'my.feature:4: "{faults[0]}" cannot be done: ' in first
    assert "is killed without warning" in first
    assert "my.feature:7: " in second
    listing = ["--format", "holdfast.commands.step_catalogue:StepCatalogue", "-D", "about="]
    listed = forked.run([*command, *listing], cwd=shipped_dir())
    assert "a pod of the website\n        is killed without warning, runs " in listed.stdout, listed.stderr


@pytest.mark.process
def test_a_step_in_the_background_of_a_rule_counts_as_used(tmp_path: Path) -> None:
    rule = "  Rule: Open\n    Background:\n      Given customers are looking at pages\n"
    (tmp_path / "my.feature").write_text(f"Feature: Mine\n{rule}    Scenario: One\n      Then no requests fail\n")
    listing = ["--format", "holdfast.commands.step_catalogue:StepCatalogue", "-D", "about=looking at pages"]
    command = [sys.executable, "-m", "behave", "--dry-run", "features/redis", str(tmp_path / "my.feature"), *listing]
    listed = forked.run(command, cwd=shipped_dir())
    assert "e.g. Given customers are looking at pages" in listed.stdout, listed.stdout + listed.stderr
