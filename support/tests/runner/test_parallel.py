"""Parallel runs: the same verdicts as behave alone, an order that can be repeated, and no death goes unnoticed."""

from __future__ import annotations

import json
import os
import re
import signal
import subprocess
import sys
import time
from collections import Counter
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import pytest

from holdfast.base.errors import ExitCode
from support.tests import forked
from support.tests.patience import HUNG_S

pytestmark = pytest.mark.process

MIXTURE = Path(__file__).parents[1] / "mixture"
PLAIN = "behave.runner:Runner"
ALONE = "holdfast.runner.runner:HoldfastRunner"
PARALLEL = "holdfast.runner.parallel:ParallelRunner"
FORMATTER = "holdfast.report.formatter:HoldfastFormatter"


class Ran:
    """What a run printed, wrote and returned."""

    def __init__(self, code: int, text: str, folder: Path) -> None:
        self.code, self.text = code, text
        files = sorted((folder / "results").glob("*-result.json"))
        self.results: list[dict[str, Any]] = [json.loads(file.read_text()) for file in files]

    @property
    def statuses(self) -> dict[str, str]:
        return {result["name"]: result["status"] for result in self.results}

    @property
    def summary(self) -> list[str]:
        """Lists of failing scenarios and counts, without the duration."""
        start = self.text.index("\nFailing scenarios:") if "\nFailing" in self.text else self.text.rindex(" feature")
        return self.text[start:].split("Took")[0].splitlines()


def command(project: Path, folder: Path, runner: str, *arguments: str) -> tuple[list[str], dict[str, str]]:
    words = [sys.executable, "-m", "behave", f"--runner={runner}", "-f", FORMATTER, "-o", "unused"]
    words += ["-f", "plain", "-o", "-", "--junit", "--junit-directory", str(folder), *arguments]
    return words, {**os.environ, "HOLDFAST_RUN_DIR": str(folder), "MIXTURE": ""}


def behave(project: Path, folder: Path, runner: str, *arguments: str, **variables: str) -> Ran:
    words, environment = command(project, folder, runner, *arguments)
    ended = forked.run(words, cwd=project, env=environment | variables)
    return Ran(ended.returncode, ended.stdout + ended.stderr, folder)


@pytest.fixture(scope="module")
def both(tmp_path_factory: pytest.TempPathFactory) -> tuple[Ran, Ran, Path, Path]:
    """The known mixture of outcomes, once in file order by behave alone and once by three workers."""
    serial_folder, parallel_folder = tmp_path_factory.mktemp("one"), tmp_path_factory.mktemp("three")
    alone = behave(MIXTURE, serial_folder, PLAIN, "--tags", "not @not_chosen", "features")
    beside = behave(MIXTURE, parallel_folder, PARALLEL, "--jobs", "3", "--tags", "not @not_chosen", "features")
    return alone, beside, serial_folder, parallel_folder


def test_report_summary_and_exit_code_are_those_of_behave_alone(both: tuple[Ran, Ran, Path, Path]) -> None:
    alone, beside, _, _ = both
    assert beside.statuses == alone.statuses
    assert beside.summary == [*alone.summary, '"Skipped" includes what was not selected.']
    assert beside.code == alone.code == 1


def test_only_errors_outside_scenarios_are_reported_once_for_each_scenario(both: tuple[Ran, Ran, Path, Path]) -> None:
    alone, beside, _, _ = both
    twice = Counter(result["name"] for result in beside.results) - Counter(result["name"] for result in alone.results)
    assert all(name.startswith("Set-up or clean-up of the ") for name in twice), (
        "hooks of a feature run once for each scenario"
    )


def test_junit_is_the_same_as_without_workers(both: tuple[Ran, Ran, Path, Path]) -> None:
    words = {"failure": "failed", "error": "broken", "skipped": "skipped"}
    cases = ElementTree.parse(both[3] / "TESTS-holdfast.xml").getroot().iter("testcase")
    assert {case.attrib["name"]: words[case[0].tag] if len(case) else "passed" for case in cases} == both[0].statuses


def test_what_one_scenario_prints_stays_together(both: tuple[Ran, Ran, Path, Path]) -> None:
    parts = both[1].text.split("Failing scenarios")[0].split("Feature: ")[1:]
    assert parts
    assert all(len(re.findall(r"\n +Scenario", part)) <= 1 for part in parts)


ENVIRONMENT = """
import os, signal, time
from holdfast.base.errors import Refusal, ExitCode
def before_all(context):
    if os.environ.get("REFUSE"):
        os.write(2, b"There is no cluster.\\n")
        os._exit(10)
def before_scenario(context, scenario):
    if scenario.name == "barred":
        raise Refusal("A quarantine has ended.", "Repair it.", ExitCode.USAGE)
    with open(os.environ["DIARY"], "a") as diary:
        diary.write(f"{time.monotonic()} begin {scenario.name} {os.getpid()}\\n")
def after_scenario(context, scenario):
    time.sleep(float(os.environ.get("CLEANS_UP_S", 0.1)))
    patience = time.monotonic() + float(os.environ.get("AWAITS_COMPANY_S", 0))
    while time.monotonic() < patience and open(os.environ["DIARY"]).read().count(" begin ") < 2:
        time.sleep(0.02)
    with open(os.environ["DIARY"], "a") as diary:
        diary.write(f"{time.monotonic()} end {scenario.name} {os.getpid()}\\n")
def after_all(context):
    with open(os.environ["DIARY"], "a") as diary:
        diary.write(f"{time.monotonic()} after_all run {os.getpid()}\\n")
"""
STEPS = """
import os, signal, time
from behave import given
from holdfast.base.errors import ExitCode, Refusal
@given("all is well")
def well(context): pass
@given("the process dies")
def dies(context): os.kill(os.getpid(), signal.SIGKILL)
@given("it takes long")
def long(context):
    with open(os.environ["DIARY"], "a") as diary:
        diary.write(f"{time.monotonic()} inside step {os.getpid()}\\n")
    time.sleep(3600)
@given("a right is missing")
def lacking(context): raise Refusal("The account may not do this.", "Grant it.", ExitCode.MISSING_RIGHT)
@given("it is unsafe")
def unsafe(context): raise Refusal("Nothing would be left.", "Add one.", ExitCode.UNSAFE_TARGET)
@given("it is wrong")
def wrong(context): assert False, "A promise is broken."
"""


def project(tmp_path: Path, scenarios: dict[str, str], tags: dict[str, str] | None = None) -> Path:
    """A project with one feature of these scenarios (name and sentence)."""
    home = tmp_path / "project"
    (home / "features").mkdir(parents=True)
    (home / "steps").mkdir()
    lines = [
        f"  {(tags or {}).get(name, '')}\n  Scenario: {name}\n    Given {sentence}\n"
        for name, sentence in scenarios.items()
    ]
    (home / "features" / "one.feature").write_text("Feature: One\n" + "\n".join(lines))
    (home / "environment.py").write_text(ENVIRONMENT)
    (home / "steps" / "some_steps.py").write_text(STEPS)
    return home


def run(tmp_path: Path, home: Path, *arguments: str, **variables: str) -> tuple[Ran, list[list[str]]]:
    diary = tmp_path / "diary"
    ran = behave(home, tmp_path, PARALLEL, *arguments, "features", DIARY=str(diary), **variables)
    return ran, [line.split() for line in diary.read_text().splitlines()] if diary.exists() else []


def test_harmless_scenarios_overlap_and_the_others_are_alone_and_last(tmp_path: Path) -> None:
    names = {f"h{number}": "all is well" for number in range(6)} | {f"d{number}": "all is well" for number in range(3)}
    tags = {"d0": "@disruptive", "d1": "@destructive", "d2": "@serial"}
    ran, diary = run(tmp_path, project(tmp_path, names, tags), "--jobs", "2", AWAITS_COMPANY_S=str(HUNG_S / 2))
    assert ran.code == 0, ran.text
    spans: dict[str, list[float]] = {}
    for moment, _, name, _ in diary:
        spans.setdefault(name, []).append(float(moment))
    harmless = [spans[name] for name in names if name.startswith("h")]
    assert any(a[0] < b[0] < a[1] for a in harmless for b in harmless), "nothing has run beside anything"
    for name in tags:
        begin, end = spans[name]
        assert not [
            other
            for other, (start, stop) in spans.items()
            if other not in (name, "run") and start < end and stop > begin
        ]
    assert min(spans[name][0] for name in tags) > max(end for _, end in harmless)
    assert spans["d1"][0] == max(begin for begin, *_ in spans.values() if begin in [spans[name][0] for name in tags])
    assert len({pid for *_, pid in diary}) == 2, "workers are used again"


def test_a_process_that_dies_fails_the_run_and_only_its_own_scenario(tmp_path: Path) -> None:
    names = {"a": "all is well", "b": "the process dies", "c": "all is well", "d": "all is well"}
    ran, _ = run(tmp_path, project(tmp_path, names), "--jobs", "2")
    assert ran.code == 1
    assert ran.statuses == {"a": "passed", "b": "broken", "c": "passed", "d": "passed"}
    assert "3 scenarios passed, 0 failed, 1 error" in ran.text
    (lost,) = [result for result in ran.results if result["name"] == "b"]
    assert "has died (signal 9)" in lost["statusDetails"]["message"]


def test_the_only_process_may_die_too(tmp_path: Path) -> None:
    names = {"a": "the process dies", "b": "all is well"}
    ran, _ = run(tmp_path, project(tmp_path, names, {"a": "@disruptive", "b": "@disruptive"}), "--jobs", "2")
    assert ran.code == 1
    assert ran.statuses == {"a": "broken", "b": "passed"}


def test_a_refusal_is_printed_once_and_keeps_its_exit_code(tmp_path: Path) -> None:
    names = {f"h{number}": "all is well" for number in range(4)}
    ran, _ = run(tmp_path, project(tmp_path, names), "--jobs", "2", REFUSE="yes")
    assert ran.code == ExitCode.NO_PLATFORM
    assert ran.text.count("There is no cluster.") == 1
    assert "Traceback" not in ran.text


@pytest.mark.parametrize("runner", [ALONE, PARALLEL])
@pytest.mark.parametrize(
    ("sentences", "code"),
    [
        (["it is unsafe", "all is well", "it is unsafe"], ExitCode.UNSAFE_TARGET),
        (["it is unsafe", "it is wrong"], ExitCode.PROMISE_BROKEN),
        (["it is unsafe", "a right is missing"], ExitCode.PROMISE_BROKEN),
        (["it is unsafe", "nobody wrote this"], ExitCode.PROMISE_BROKEN),
    ],
)
def test_a_refusal_sets_the_exit_code_if_it_is_the_only_error(
    tmp_path: Path, sentences: list[str], code: int, runner: str
) -> None:
    home = project(tmp_path, {f"s{number}": sentence for number, sentence in enumerate(sentences)})
    ran = behave(home, tmp_path, runner, "--jobs", "2", "features", DIARY=str(tmp_path / "diary"))
    assert ran.code == code, ran.text
    assert "Traceback" not in ran.text


@pytest.mark.parametrize("runner", [ALONE, PARALLEL])
def test_a_refusal_in_a_hook_is_the_exit_code_too(tmp_path: Path, runner: str) -> None:
    home = project(tmp_path, {"barred": "all is well", "b": "all is well"})
    ran = behave(home, tmp_path, runner, "features", DIARY=str(tmp_path / "diary"))
    assert ran.code == ExitCode.USAGE, ran.text


HALF = "Feature: Half\n  @JS-101\n  Scenario: a\n    Given all is well\n    Gievn a\n"


@pytest.mark.parametrize("runner", [ALONE, PARALLEL])
@pytest.mark.parametrize(
    ("arguments", "code"),
    [
        (["features", "--tags", "@JS-101"], ExitCode.USAGE),
        (["features", "--tags", "not @JS-101"], ExitCode.USAGE),
        (["features", "--tags", "@smoke"], ExitCode.OK),
        (["features/one.feature"], ExitCode.OK),
    ],
)
def test_an_unreadable_feature_stops_only_a_run_that_may_select_it(
    tmp_path: Path, arguments: list[str], code: int, runner: str
) -> None:
    home = project(tmp_path, {"a": "all is well"}, {"a": "@smoke"})
    (home / "features" / "half.feature").write_text(HALF)
    ran = behave(home, tmp_path, runner, *arguments, DIARY=str(tmp_path / "diary"))
    assert ran.code == code, ran.text
    assert "Traceback" not in ran.text
    assert ("half.feature:" in ran.text) == (arguments[0] == "features")


def test_an_empty_selection_fails(tmp_path: Path) -> None:
    ran, _ = run(tmp_path, project(tmp_path, {"a": "all is well"}), "--tags", "@disruptive")
    assert ran.code == ExitCode.NOTHING_RUN


def test_an_empty_selection_still_reports_a_startup_error(tmp_path: Path) -> None:
    home = project(tmp_path, {"a": "all is well"})
    ran, _ = run(tmp_path, home, "--tags", "@disruptive", REFUSE="yes")
    assert ran.code == ExitCode.NO_PLATFORM
    assert "There is no cluster." in ran.text


def test_stop_ends_the_run_at_the_first_failure(tmp_path: Path) -> None:
    names = {f"w{number}": "it is wrong" for number in range(8)}
    ran, diary = run(tmp_path, project(tmp_path, names), "--jobs", "2", "--stop")
    assert ran.code == 1
    assert len([line for line in diary if line[1] == "begin"]) <= 4
    assert "untested" in ran.text


def test_a_formatter_that_writes_one_file_gets_all_scenarios_in_one_process(tmp_path: Path) -> None:
    home = project(tmp_path, {"h0": "all is well", "h1": "all is well"})
    ran, _ = run(tmp_path, home, "--jobs", "2", "-f", "json", "-o", str(tmp_path / "out.json"))
    assert ran.code == 0, ran.text
    assert "Running in one process" in ran.text
    assert (tmp_path / "out.json").read_text().count("all is well") >= 2


def test_the_order_is_that_of_the_seed(tmp_path: Path) -> None:
    names = {f"h{number}": "all is well" for number in range(8)}
    home = project(tmp_path, names)
    orders = []
    for seed in ("7", "7", "8"):
        (tmp_path / "diary").unlink(missing_ok=True)
        ran, diary = run(tmp_path, home, "--jobs", "1", HOLDFAST_SEED=seed)
        assert f"--seed {seed}" in ran.text
        orders.append([line[2] for line in diary if line[1] == "begin"])
    assert orders[0] == orders[1] != orders[2]
    assert orders[0] != list(names), "not the order of the file"


@pytest.mark.parametrize("how", [signal.SIGTERM, signal.SIGINT])
def test_an_interrupted_run_still_cleans_up(tmp_path: Path, how: signal.Signals) -> None:
    home = project(tmp_path, dict.fromkeys("abc", "it takes long"))
    words, environment = command(home, tmp_path, PARALLEL, "--jobs", "2", "features")
    diary = tmp_path / "diary"
    environment |= {"DIARY": str(diary), "HOLDFAST_SEED": "1"}
    process = subprocess.Popen(words, cwd=home, env=environment, stdout=subprocess.DEVNULL, stderr=subprocess.STDOUT)
    try:
        while not (diary.exists() and diary.read_text().count("inside") == 2):
            assert process.poll() is None
            time.sleep(0.05)
        process.send_signal(how)
        assert process.wait(timeout=HUNG_S) == 1
    finally:
        process.kill()
    words_of_diary = diary.read_text()
    assert [words_of_diary.count(word) for word in ("begin", "end", "after_all")] == [2, 2, 2], words_of_diary
