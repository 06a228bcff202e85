"""Only failed scenarios are rerun, and a pass on an unchanged platform does not count (HF-07, HF-08)."""

from __future__ import annotations

import json
from collections import Counter
from pathlib import Path
from unittest.mock import MagicMock

import pytest

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.explanation import BEFORE
from holdfast.clusters.existing import EXISTING
from holdfast.commands.test import run as command
from holdfast.facts import folders
from holdfast.report import report
from holdfast.report.verdict import read_results
from holdfast.runner import rerun
from support.tests.runner.test_parallel import ALONE, PARALLEL, Ran, behave

HOOKS = """
import os
from types import SimpleNamespace
from unittest.mock import MagicMock
from holdfast.runner import lifecycle
def before_scenario(context, scenario):
    platform = MagicMock(changes=[], runs_on_this_host=False)
    suite = MagicMock(initial_configs={"": os.environ["SET_UP"]}, platform=platform)
    suite.settings.keep = "none"
    context.world = context.holdfast_world = lifecycle.begin_scenario(suite, set())
def after_scenario(context, scenario):
    lifecycle.finish_scenario(context.world, failed=scenario.status.has_failed(), abort=context.abort)
"""
STEPS = """
import os
from behave import given
from holdfast.base.errors import ExitCode, Refusal
@given("{what}")
def given(context, what):
    if what == "luck":
        assert os.environ["LUCK"], "A ring is missing."
    if what == "a stop" and not os.environ["LUCK"]:
        raise KeyboardInterrupt
    if what == "a refusal" and not os.environ["LUCK"]:
        raise Refusal("The machine is cordoned.", "End its maintenance first.", ExitCode.UNSAFE_TARGET)
"""
FEATURE = """
Feature: Some
  Scenario: always green
    Given nothing
  Scenario: by chance
    Given luck
"""


@pytest.fixture
def home(tmp_path: Path) -> Path:
    for name, text in {"environment.py": HOOKS, "steps/a.py": STEPS, "features/a.feature": FEATURE}.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)
    return tmp_path


def run(home: Path, luck: str, set_up: str = "as before", runner: str = ALONE) -> Ran:
    """A run that continues the last one, if there was any."""
    words = rerun.ARGUMENTS if (home / "results").exists() else ()
    return behave(home, home, runner, *words, "features", LUCK=luck, SET_UP=set_up)


def last(home: Path) -> dict[str, str]:
    return {result.name: result.status for result in read_results(home / "results")}


@pytest.mark.process
@pytest.mark.parametrize("runner", [ALONE, PARALLEL])
def test_a_pass_after_a_failure_counts_only_if_something_changed(home: Path, runner: str) -> None:
    assert run(home, luck="", runner=runner).code == ExitCode.PROMISE_BROKEN
    for _ in range(2):  # however often
        second = run(home, luck="yes", runner=runner)
        assert second.code == ExitCode.PROMISE_BROKEN, second.text
        assert last(home) == {"always green": "passed", "by chance": "broken"}
    assert [result["name"] for result in second.results].count("always green") == 1
    unstable = next(result for result in read_results(home / "results") if result.status == "broken").explanation
    assert unstable.texts(BEFORE) == ["A ring is missing."]
    assert unstable.headline in (home / "TESTS-holdfast.xml").read_text()
    mended = run(home, luck="yes", set_up="mended", runner=runner)
    assert mended.code == ExitCode.OK, mended.text
    assert last(home) == {"always green": "passed", "by chance": "passed"}


@pytest.mark.process
def test_another_scenario_of_the_same_name_may_be_green(home: Path) -> None:
    run(home, luck="")
    (home / "features/a.feature").write_text(FEATURE.replace("luck", "what was meant"))
    assert run(home, luck="").code == ExitCode.OK


@pytest.mark.process
@pytest.mark.parametrize(("end", "code"), [("a stop", ExitCode.PROMISE_BROKEN), ("a refusal", ExitCode.UNSAFE_TARGET)])
def test_a_stopped_or_refused_run_does_not_affect_the_next(home: Path, end: str, code: ExitCode) -> None:
    (home / "features/a.feature").write_text(FEATURE.replace("luck", end))
    assert run(home, luck="").code == code
    assert last(home)["by chance"] == "broken"
    assert run(home, luck="yes").code == ExitCode.OK


def test_the_last_run_is_looked_up(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(folders, "workspace_dir", lambda: tmp_path)
    results = tmp_path / "reports/runs/one/results"
    results.mkdir(parents=True)
    told = {"name": "a", "status": "passed", "historyId": "a", "labels": [{"name": "epic", "value": "postgres"}]}
    (results / "1-result.json").write_text(json.dumps(told))
    with pytest.raises(Refusal, match=r"Nothing failed in the last run \(one\)") as refused:
        rerun.last_run()
    assert refused.value.exit_code == ExitCode.NOTHING_RUN
    (results / "1-result.json").write_text(json.dumps(told | {"status": "failed"}))
    assert rerun.last_run() == (results.parent, {"postgres"})


@pytest.mark.process
def test_the_command_continues_the_last_run_and_tells_chat_and_workflow_how_it_ended(
    home: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    where, told, variables = MagicMock(), list[str](), {"LUCK": "", "SET_UP": "as before"}
    where.platform.name = EXISTING
    (home / "features/postgres").mkdir()  # a run is green only when it has checked a promise
    (home / "features/a.feature").rename(home / "features/postgres/a.feature").write_text(f"@PG-101{FEATURE}")

    def at_home(words: list[str], environment: dict[str, str]) -> int:
        words = [*words, "-D", "done=", "features"]  # as in a runner pod, whose run the command has recorded
        return behave(home, Path(environment[folders.RUN_DIR_VARIABLE]), ALONE, *words, **variables).code

    def test(name: str, *, failed: bool) -> int:
        monkeypatch.setenv("HOLDFAST_RUN", name)
        return command.test([], nodes=1, jobs=1, seed=None, notify="chat", failed=failed, in_cluster=False)

    monkeypatch.setattr(folders, "workspace_dir", lambda: home)
    chosen = MagicMock(cluster=where, profiles={}, tested_profiles=dict)
    monkeypatch.setattr(command.platform_choice, "choose_and_export", lambda _: chosen)
    monkeypatch.setattr(command, "behave", at_home)
    monkeypatch.setattr(command, "post_to_webhook", lambda text, _: told.append(text))
    monkeypatch.setattr(report, "build_run", lambda folder, **_: folder)  # Allure takes seconds
    monkeypatch.setattr(report, "preload_renderer", lambda: None)
    assert test("first", failed=False) == ExitCode.PROMISE_BROKEN
    variables |= {"LUCK": "yes", "SET_UP": "mended"}
    assert test("second", failed=True) == ExitCode.OK
    (folder,) = (home / "reports/runs").iterdir()
    attempts = Counter(result["name"] for result in Ran(0, "", folder).results)
    assert attempts == {"always green": 1, "by chance": 2}
    assert ["A ring is missing." in message for message in told] == [True, False]
    summary = (home / "reports/latest/summary.md").read_text()
    assert summary.replace("**", "*").splitlines()[0] == told[-1].splitlines()[0], "the same headline in other markup"
