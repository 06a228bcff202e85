"""How behave, its workers and the report handle a violated stop condition (HF-14)."""

from __future__ import annotations

import json
import shutil
from dataclasses import asdict
from pathlib import Path
from unittest.mock import MagicMock

import pytest

from holdfast.base.errors import ExitCode
from holdfast.base.explanation import CAUSE
from holdfast.base.progress import ProgressReporter
from holdfast.base.stops import StopMarker, TrippedCondition
from holdfast.commands.test.in_cluster import _Run
from holdfast.migrations.results import convert_result
from holdfast.report import first_page
from holdfast.report.chat import messages
from holdfast.report.model import read_run
from holdfast.report.outages import read_fault_outages
from holdfast.report.summary import summary
from holdfast.report.verdict import PROMISE_PARAMETER, parse_result, read_results
from holdfast.runner import rerun
from holdfast.runner.conclusion import read_run_verdict
from support.tests.marks import marks_tests
from support.tests.report.test_summary import WAITED
from support.tests.runner.test_parallel import ALONE, PARALLEL, Ran, behave

# The real hooks, watch and fault runner. The condition is a file; @other has none of its own, @anew is as in a new run.
HOOKS = """
import os, time
from types import SimpleNamespace
from unittest.mock import MagicMock
from holdfast.base.stops import StopMarker, TrippedCondition
from holdfast.faults import stop
from holdfast.facts.folders import results_dir
from holdfast.runner import lifecycle
from holdfast.runner.hooks import after_scenario, after_step
stop.EVERY_S = 0.05
def read():
    if os.path.exists("bad"):
        return TrippedCondition('"errors" was 2, above its limit of 1', "errors is 2", time.monotonic())
def before_scenario(context, scenario):
    if "anew" in scenario.tags:
        StopMarker(results_dir()).remove()
    conditions = None if "other" in scenario.tags else SimpleNamespace(prepare=tuple, read=read)
    watch = stop.StopMonitor(StopMarker(results_dir()), conditions)
    platform = MagicMock(changes=[], runs_on_this_host=False)
    context.suite = MagicMock(initial_configs={"": ""}, platform=platform, stop=watch)
    context.suite.check_lease = watch.raise_if_stopped
    context.world = context.holdfast_world = lifecycle.begin_scenario(context.suite, set(map(str, scenario.tags)))
"""
STEPS = """
import os
from pathlib import Path
from unittest.mock import MagicMock
from behave import step
from hamcrest import equal_to
from holdfast.base.waiting import Broken, eventually
from holdfast.faults.base import FaultRunner
from support.tests.fakes.faults_fakes import Sweep, shop
class Lasting(Sweep):
    def inject(self, cluster): Path(f"{self.target}.on").touch()
    def revert(self, cluster): Path(f"{self.target}.on").unlink(missing_ok=True)
def until(true):
    eventually(lambda _: true(), equal_to(True), 50, "It never happened")
@step("{what} is broken")
def broken(context, what):
    runner = FaultRunner(shop().as_cluster(), MagicMock(), "run", stop=context.suite.stop)
    runner.inject(Lasting("shop", target=what, seconds=60))
    Path(f"{what}.was").touch()
@step("customers suffer")
def suffer(context):
    if not os.environ["WELL"]:
        Path("bad").touch()
        until(lambda: not list(Path().glob("*.on")))
        Path("bad").unlink(missing_ok=True)
@step("{what} has been broken")
def has_been(context, what):
    until(Path(f"{what}.was").exists)
@step("the fault is waited out")
def waited(context):
    context.world.eventually(lambda _: False, equal_to(True), 50, "The fault does not end")
@step("a ring is missing")
def missing(context):
    assert os.environ["WELL"], "A ring is missing."
@step("customers suffer and a ring is missing")
def both(context):
    suffer(context)
    missing(context)
@step("customers suffer during the clean-up")
def later(context):
    context.world.clean_ups.add("recover", lambda: suffer(context))
@step("the system does not recover")
def stays(context):
    context.world.clean_ups.add("recover", lambda: missing(context))
"""
FEATURE = """
Feature: Some
  @disruptive @anew
  Scenario Outline: stopped <when>
    When one is broken
    And <first>
    And <then>
    Examples:
      | when                   | first                                | then                                   |
      | in a red step          | one has been broken                  | customers suffer and a ring is missing |
      | after green steps      | one has been broken                  | customers suffer during the clean-up   |
      | before a red invariant | the system does not recover          | customers suffer during the clean-up   |
      | after a red step       | customers suffer during the clean-up | a ring is missing                      |
  @disruptive
  Scenario: next
    When two is broken
  Scenario: harmless
    Then one has been broken
"""
SENTENCE = 'The run was stopped, because "errors" was 2, above its limit of 1. Every fault was ended within'


def run(home: Path, feature: str, runner: str, *words: str, well: str = "") -> Ran:
    for name, text in {"environment.py": HOOKS, "steps/a.py": STEPS, "features/a.feature": feature}.items():
        (home / name).parent.mkdir(exist_ok=True)
        (home / name).write_text(text)
    return behave(home, home, runner, *words, "features", WELL=well, PYTHONPATH=str(Path(__file__).parents[4]))


@pytest.fixture(scope="module")
@marks_tests("process")
def stopped(tmp_path_factory: pytest.TempPathFactory) -> tuple[Ran, Path]:
    return run(home := tmp_path_factory.mktemp("stopped"), FEATURE, ALONE), home


def test_a_stopped_scenario_is_inconclusive_and_no_further_fault_is_injected(stopped: tuple[Ran, Path]) -> None:
    ran, home = stopped
    *under_way, later, harmless = read_results(home / "results")
    outcomes = [(result.status, result.first_line.startswith(f"Inconclusive: {SENTENCE}")) for result in under_way]
    assert outcomes == [("broken", True)] * 4, ran.text
    assert (later.status, harmless.status) == ("broken", "passed")
    assert "the scenario was not started" in later.first_line
    assert ran.code == ExitCode.STOPPED
    assert ran.text.count(SENTENCE) >= 4
    assert "Traceback" not in ran.text
    assert [path.name for pattern in ("*.was", "*.on") for path in home.glob(pattern)] == ["one.was"]


def test_the_report_shows_the_stop_and_the_run_can_be_continued(stopped: tuple[Ran, Path], tmp_path: Path) -> None:
    results = shutil.copytree(stopped[1] / "results", tmp_path / "results")
    verdict = read_run_verdict(results)
    page = first_page.render(read_run(results, verdict)).replace("&quot;", '"').replace("</dt><dd><p>", ": ")
    for output in (page, summary(read_run(results, verdict)), messages.run_result_message(verdict, [])):
        assert "A stop condition has stopped the run" in output
        assert f"{CAUSE}: errors is 2" in output
    assert verdict.lines()[-1].startswith(SENTENCE)
    assert f"<p>{SENTENCE}" in page
    again = run(tmp_path, FEATURE.replace(" @anew", ""), ALONE, *rerun.ARGUMENTS, well="yes")
    assert (again.code, (tmp_path / "two.was").exists()) == (ExitCode.OK, True), again.text


def test_no_promise_of_a_stopped_scenario_is_judged_by_its_earlier_steps(tmp_path: Path) -> None:
    steps = [
        {"status": status, "parameters": [{"name": PROMISE_PARAMETER, "value": promise}]}
        for promise, status in (("PG-103", "passed"), ("PG-104", "failed"))
    ]
    labels = [{"name": "requirement", "value": promise_id} for promise_id in ("PG-103", "PG-104")]
    told = {"name": "a", "status": "broken", "labels": labels, "steps": steps}
    assert [finding.status for finding in parse_result(told).split_by_promise()] == ["passed", "failed"]
    told["statusDetails"] = {"message": f"Inconclusive: {SENTENCE}"}
    convert_result(told, tmp_path)
    stopped = parse_result(told)
    assert [finding.status for finding in stopped.split_by_promise()] == ["broken"]


@pytest.mark.parametrize(("message", "shown"), [("Inconclusive: something else", 1), (f"Inconclusive: {SENTENCE}", 0)])
def test_an_outage_that_was_cut_short_is_no_measurement(tmp_path: Path, message: str, shown: int) -> None:
    (tmp_path / "outage").write_text(json.dumps(asdict(WAITED)))
    step = {"name": "When it hangs", "attachments": [{"name": "How long customers waited", "source": "outage"}]}
    told = {"name": "a", "status": "broken", "steps": [step], "statusDetails": {"message": message}}
    (tmp_path / "a-result.json").write_text(json.dumps(told))
    assert len(read_fault_outages(tmp_path)) == shown


def test_a_stopped_run_is_not_resumed_by_a_replacement_pod(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_Run, "_start_behave", lambda *_: True)
    monkeypatch.setattr(
        _Run, "_stream_results", lambda *_: StopMarker(tmp_path).write(TrippedCondition('"errors" was 2', "", 0))
    )
    job = MagicMock(await_pod=MagicMock(side_effect=["first"]))
    assert _Run(job, {}, [], {}, tmp_path, ProgressReporter()).run_to_completion() == ExitCode.STOPPED


@pytest.mark.process
def test_the_faults_of_other_workers_end_too(tmp_path: Path) -> None:
    feature = """
Feature: Side by side
  Scenario: watched
    When one is broken
    And two has been broken
    And customers suffer
  @other
  Scenario: beside it
    When two is broken
    And the fault is waited out
  @other @disruptive
  Scenario: later
    When three is broken
"""
    ran = run(tmp_path, feature, PARALLEL, "--jobs", "2")
    assert ran.statuses == dict.fromkeys(["watched", "beside it", "later"], "broken"), ran.text
    assert sum(SENTENCE in result.first_line for result in read_results(tmp_path / "results")) == 2
    assert ran.code == ExitCode.STOPPED
    assert sorted(path.name for pattern in ("*.was", "*.on") for path in tmp_path.glob(pattern)) == [
        "one.was",
        "two.was",
    ]
