"""A known mixture of outcomes is run by behave itself; Allure results, JUnit and the exit code must agree about it."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import pytest

from holdfast.base.catalogue import promises
from holdfast.base.explanation import AFTERWARDS, Advice
from holdfast.report.stored_explanation import explanation_in
from support.tests import forked
from support.tests.patience import HUNG_S

pytestmark = pytest.mark.process

MIXTURE = Path(__file__).parents[1] / "mixture"
SECRET = "hunter" + "22"
FORMATTER = "holdfast.report.formatter:HoldfastFormatter"
RUNNER = "holdfast.runner.runner:HoldfastRunner"


@dataclass(frozen=True)
class Run:
    """What one behave run left."""

    code: int
    console: str
    folder: Path

    @property
    def results(self) -> dict[str, dict[str, Any]]:
        """Allure results by name."""
        read = [json.loads(file.read_text()) for file in self.folder.glob("results/*-result.json")]
        return {result["name"]: result for result in read}

    @property
    def globals(self) -> list[dict[str, Any]]:
        """Allure's errors and attachments of the run as a whole."""
        return [json.loads(file.read_text()) for file in self.folder.glob("results/*-globals.json")]

    @property
    def junit(self) -> ElementTree.Element:
        """What CI reads."""
        return ElementTree.parse(self.folder / "TESTS-holdfast.xml").getroot()

    def attachment(self, entry: dict[str, Any]) -> str:
        """The text of an attachment."""
        file: str = entry["source"]
        return (self.folder / "results" / file).read_text()


def behave(folder: Path, *arguments: str, kind: str = "", console: str = "plain") -> Run:
    """Runs behave over the mixture as a user would: the formatter from configuration, the console's after it."""
    command = [sys.executable, "-m", "behave", f"--runner={RUNNER}", "-f", FORMATTER, "-o", str(folder / "unused")]
    command += ["-f", console, "-o", "-", "--junit", "--junit-directory", str(folder), *arguments, "features"]
    environment = {**os.environ, "HOLDFAST_RUN_DIR": str(folder), "MIXTURE": kind}
    ended = forked.run(command, cwd=MIXTURE, env=environment)
    return Run(ended.returncode, ended.stdout + ended.stderr, folder)


@pytest.fixture(scope="module")
def mixture(tmp_path_factory: pytest.TempPathFactory) -> Run:
    return behave(tmp_path_factory.mktemp("mixture"), "--tags", "not @not_chosen")


COUNTED = {"failures": "failed", "errors": "broken", "skipped": "skipped"}  # attributes of JUnit
EXPECTED = {
    "Passes outside of a rule": "passed",
    "Skipped on the way": "skipped",
    "Passes inside a rule": "passed",
    "Fails inside a rule": "failed",
    "Stores 10 orders": "passed",
    "Stores 20 orders": "failed",
    "Looks alike (1)": "passed",
    "Looks alike (2)": "passed",
    "Fails without a word": "failed",
    "Breaks in a step": "broken",
    "Is not known": "broken",
    "Breaks through its platform": "broken",
    "Is refused": "broken",
    "Is refused before it begins": "broken",
    "May not look": "broken",
    "Quotes half a character": "failed",
    "Has no step": "broken",
    "Breaks after a step": "broken",
    "Sees a broken promise after its run was taken for dead": "broken",
    "Breaks before it begins": "broken",
    "Breaks after its end": "broken",
    "Breaks an invariant": "failed",
    "Cannot clean up": "broken",
    "Fails and cannot clean up": "failed",
    "Skipped with a reason": "skipped",
    "Skipped without a reason": "skipped",
    "Passes after all of it": "passed",
    "Sales go on after the leader's machine has lost power": "passed",
    "Sales go on after the leader was cut off": "failed",
    "Passes before its capability breaks": "passed",
    "Set-up or clean-up of the feature: Cannot be prepared": "broken",
    "Set-up or clean-up of the feature: Cannot be cleaned up": "broken",
    "Set-up or clean-up of the rule: Cannot be prepared either": "broken",
}


def test_every_scenario_is_reported_once_with_its_status(mixture: Run) -> None:
    assert {name: result["status"] for name, result in mixture.results.items()} == EXPECTED
    assert len(list(mixture.folder.glob("results/*-result.json"))) == len(EXPECTED)


def test_report_junit_and_exit_code_agree(mixture: Run) -> None:
    cases = {case.attrib["name"]: case for case in mixture.junit.iter("testcase")}
    elements = {"passed": None, "failed": "failure", "broken": "error", "skipped": "skipped"}
    assert {name: next((part.tag for part in case), None) for name, case in cases.items()} == {
        name: elements[status] for name, status in EXPECTED.items()
    }
    assert {name: int(mixture.junit.attrib[name]) for name in ("tests", "failures", "errors", "skipped")} == {
        "tests": len(EXPECTED),
        **{name: list(EXPECTED.values()).count(status) for name, status in COUNTED.items()},
    }
    assert mixture.code == 1


def test_junit_says_why_where_and_how_long(mixture: Run) -> None:
    skipped = next(case for case in mixture.junit.iter("testcase") if case.attrib["name"] == "Skipped with a reason")
    assert skipped[0].attrib["message"] == "the platform cannot cut a machine off"
    assert skipped.attrib["file"] == "features/jewelry-shop/mixture.feature"
    assert int(skipped.attrib["line"]) > 1
    times = [float(part.attrib["time"]) for part in mixture.junit.iter("testcase")]
    assert 0 < sum(times) == pytest.approx(float(mixture.junit.attrib["time"]), abs=0.1)


@pytest.mark.parametrize("tags", ["@smoke and not @JS-501", "@nobody_has_this"])
def test_a_run_with_nothing_red_ends_with_zero(tmp_path: Path, tags: str) -> None:
    run = behave(tmp_path, "--tags", tags, "features/jewelry-shop/mixture.feature")
    # The path comes before "features": behave takes both, so the other features are only left out by their tags.
    assert run.code == 0, run.console
    assert {result["status"] for result in run.results.values()} <= {"passed"}


def test_deselected_scenarios_are_not_in_the_report(mixture: Run, tmp_path: Path) -> None:
    assert "Nobody asked for this one" not in mixture.results
    run = behave(tmp_path, "--name", "Passes after all of it")
    assert {name for name in run.results if not name.startswith("Set-up or")} == {"Passes after all of it"}


def labels(result: dict[str, Any], name: str) -> list[str]:
    return [label["value"] for label in result["labels"] if label["name"] == name]


def test_a_scenario_is_filed_under_system_capability_and_rule(mixture: Run) -> None:
    result = mixture.results["Passes inside a rule"]
    assert labels(result, "epic") == ["jewelry-shop"]
    assert labels(result, "feature") == ["Orders survive"]
    assert labels(result, "story") == ["Confirmed orders survive the loss of the leader"]
    assert labels(result, "severity") == ["critical"], "the rule's tag counts"
    assert labels(result, "owner") == ["storage"], "and the capability's"
    assert labels(mixture.results["Passes outside of a rule"], "story") == []


def test_promises_become_labels_and_internal_tags_are_hidden(mixture: Run) -> None:
    result = mixture.results["Passes inside a rule"]
    assert labels(result, "requirement") == ["JS-501", "JS-504"]
    assert labels(result, "tag") == ["JS-501", "JS-504", "smoke"]
    assert result.get("links", []) == []


def test_a_promise_that_was_checked_beside_the_scenario_is_a_label_once(mixture: Run) -> None:
    assert labels(mixture.results["Breaks an invariant"], "requirement") == ["JS-1152"]
    assert labels(mixture.results["Cannot clean up"], "requirement") == []


def test_descriptions_of_scenario_rule_and_capability_are_shown(mixture: Run) -> None:
    outside = mixture.results["Passes outside of a rule"]["description"]
    inside = mixture.results["Passes inside a rule"]["description"]
    assert outside.startswith("Why this matters.")
    assert "Every minute costs forty of them." in outside
    assert "**Rule: Confirmed orders survive the loss of the leader**\n\nWhat was confirmed stays." in inside
    assert f"**Promised (JS-504):** {promises()['JS-504'].title}" in inside


def test_a_failure_starts_with_its_headline_and_has_a_separate_trace(mixture: Run) -> None:
    details = mixture.results["Fails inside a rule"]["statusDetails"]
    explanation = explanation_in(mixture.results["Fails inside a rule"])
    assert details["message"] == str(explanation)
    assert explanation.headline == "1 confirmed order is missing."
    assert str(explanation.details[0]).startswith("Last seen: password="), "the step's own second line"
    assert "Traceback" not in details["message"]
    assert "order_is_missing" in details["trace"]
    assert "AssertionError: 1 confirmed" not in details["trace"], "it is said above"
    steps = mixture.results["Fails inside a rule"]["steps"]
    assert details in [step.get("statusDetails") for step in steps], "then the page shows it once"


@pytest.mark.parametrize(
    ("name", "lines"),
    [
        ("Fails without a word", ["A check failed without saying what it expected."]),
        (
            "Breaks in a step",
            ["Inconclusive: an error occurred before the promise could be checked.", "RuntimeError: the probe did"],
        ),
        ("Is not known", ["Nobody knows whether orders were lost: only 17 were confirmed before the fault."]),
        ("Is refused", ["Nothing of the part scheduler would be left. Let it have two."]),
        ("Is refused before it begins", ["A quarantine has ended. Repair the scenario.", "In before_scenario."]),
        ("May not look", ["Inconclusive: Forbidden (403): pods is forbidden"]),
        ("Quotes half a character", ["The shop calls it Ring \N{REPLACEMENT CHARACTER} "]),
        ("Has no step", ["Inconclusive", 'No step definition matches "nobody wrote this one".']),
        ("Sees a broken promise after its run was taken for dead", ["The cluster takes this run for dead."]),
        ("Breaks after a step", ["Inconclusive", "RuntimeError: evidence could not be kept"]),
        ("Breaks before it begins", ["Inconclusive", "In before_scenario: RuntimeError: no room for this scenario"]),
        (
            "Breaks after its end",
            ["The clean-up failed.", "In after_scenario: RuntimeError: events could not be read"],
        ),
        (
            "Breaks an invariant",
            ["An instance was restarted without being asked.", "jewelry-shop-db-0 restarted 1 time"],
        ),
        (
            "Cannot clean up",
            ["Cleaning up failed", 'In "close_probe": OSError: probe', 'In "remove_shop": RuntimeError: e2e'],
        ),
        ("Skipped with a reason", ["the platform cannot cut a machine off"]),
        ("Skipped without a reason", ["Skipped without a reason."]),
        ("Skipped on the way", ["nothing left to compare"]),
        (
            "Set-up or clean-up of the feature: Cannot be prepared",
            ["Inconclusive", "In before_feature: RuntimeError: the capability"],
        ),
        (
            "Set-up or clean-up of the feature: Cannot be cleaned up",
            ["Cleaning up failed", 'In "give_back_namespace": RuntimeError'],
        ),
        (
            "Set-up or clean-up of the rule: Cannot be prepared either",
            ["Inconclusive", "In before_rule: RuntimeError: the rule could not"],
        ),
    ],
)
def test_the_message_says_what_happened(mixture: Run, name: str, lines: list[str]) -> None:
    message = str(replace(explanation_in(mixture.results[name]), advice=Advice())).splitlines()
    assert len(message) == len(lines)
    for shown, expected in zip(message, lines, strict=True):
        assert shown.startswith(expected)


def test_a_red_result_without_a_finding_says_where_to_look(mixture: Run) -> None:
    (place,) = explanation_in(mixture.results["Breaks in a step"]).advice.look_at
    assert place.text == "the stack trace in the report"


def test_a_broken_promise_stays_the_first_line_when_clean_up_fails_too(mixture: Run) -> None:
    explanation = explanation_in(mixture.results["Fails and cannot clean up"])
    assert explanation.headline == "1 confirmed order is missing."
    of_hook, of_clean_up = explanation.notes[:2]
    assert of_hook.label == AFTERWARDS
    assert of_hook.text.startswith("RuntimeError: events could not be read")
    assert '"close_probe": OSError' in of_clean_up.text


def test_a_self_explanatory_error_has_no_stack_trace_anywhere(mixture: Run) -> None:
    cases = mixture.junit.iter("testcase")
    junit = {case.attrib["name"]: ElementTree.tostring(case, encoding="unicode") for case in cases}
    for name in ("Is refused", "May not look", "Is not known"):
        assert "trace" not in mixture.results[name]["statusDetails"]
        assert "Traceback" not in junit[name]
        output = mixture.console.split(f"Scenario: {name}\n")[1].split("Scenario:")[0]
        assert "Traceback" not in output
        assert mixture.results[name]["statusDetails"]["message"] in output
    assert 'File "' not in junit["Is refused before it begins"]
    assert "Traceback" in junit["Breaks in a step"], "an error of the suite itself"


def test_a_character_that_cannot_be_written_is_replaced_and_ends_nothing(mixture: Run) -> None:
    step = mixture.results["Quotes half a character"]["steps"][-1]
    cut = "Ring \N{REPLACEMENT CHARACTER}"
    assert [entry["name"] for entry in step["attachments"]] == [cut, "answer"]
    assert mixture.attachment(step["attachments"][0]) == cut
    assert json.loads(mixture.attachment(step["attachments"][1])) == {cut: cut}


@pytest.mark.parametrize("encoding", ["ascii", "latin-1"])
def test_a_console_that_cannot_print_a_character_prints_its_number(tmp_path: Path, encoding: str) -> None:
    (tmp_path / "steps").mkdir()
    (tmp_path / "steps/a.py").write_text("print('Ring 环')", encoding="utf-8")
    (tmp_path / "a.feature").write_text("Feature: Chain 链", encoding="utf-8")
    command = [sys.executable, "-m", "behave", f"--runner={RUNNER}", "-f", "plain", "a.feature"]
    environment = {**os.environ, "PYTHONIOENCODING": encoding}
    ended = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True, timeout=HUNG_S)
    assert "Ring \\u73af\n" in ended.stdout, ended.stderr
    assert "Feature: Chain \\u94fe\n" in ended.stdout, ended.stderr


def test_the_cause_of_an_error_is_in_the_trace(mixture: Run) -> None:
    trace = mixture.results["Breaks in a step"]["statusDetails"]["trace"]
    assert "OSError: no route to [redacted]" in trace
    assert "RuntimeError: the probe did not start" in trace


def test_tables_texts_and_attachments_are_where_they_were_made(mixture: Run) -> None:
    result = mixture.results["Passes inside a rule"]
    steps = {step["name"]: step for step in result["steps"]}
    assert list(steps)[:2] == ["Given the shop is open", "Given a step with a table"], "both backgrounds come first"
    assert mixture.attachment(steps["Given a step with a table"]["attachments"][0]).split() == [
        "item,price",
        "ring,120.00",
    ]
    assert mixture.attachment(steps["Given a step with a docstring"]["attachments"][0]) == "the receipt"
    assert [entry["name"] for entry in steps["When 2 orders are placed"]["attachments"]] == ["request", "answer"]
    after = mixture.results["Cannot clean up"]["attachments"]
    assert [entry["name"] for entry in after][:2] == ["after the scenario", "clean-up"]


def test_rows_of_an_outline_show_their_values(mixture: Run) -> None:
    assert mixture.results["Stores 20 orders"]["parameters"] == [
        {"name": "count", "value": "20"},
        {"name": "ending", "value": "an order is missing"},
    ]


def test_an_attachment_outside_of_scenarios_belongs_to_the_run(mixture: Run) -> None:
    attached = [entry for item in mixture.globals for entry in item.get("attachments", [])]
    assert [entry["name"] for entry in attached] == ["attached before the first scenario"]
    assert mixture.attachment(attached[0]) == "from before_all with [redacted]"


def test_chart_and_figures_are_read_on_the_page_without_opening_anything(mixture: Run) -> None:
    shown = mixture.results["Sales go on after the leader was cut off"]["descriptionHtml"]
    assert "<b>Rule: Sales go on within thirty seconds</b>" in shown
    assert '<img alt="what the shoppers saw" src="data:image/svg+xml;base64,' in shown
    assert "<td>Its settings allow</td><td>29 s</td><td>ttl 20 s" in shown


def test_a_failure_is_labelled_with_its_category(mixture: Run) -> None:
    concerns = {name: labels(mixture.results[name], "concerns") for name in EXPECTED}
    assert concerns["Fails inside a rule"] == ["product"]
    assert concerns["Breaks an invariant"] == ["product"]
    assert concerns["Breaks in a step"] == ["suite"]
    assert concerns["Is not known"] == ["verdict"]
    assert concerns["Breaks through its platform"] == ["platform"]
    assert concerns["Passes inside a rule"] == []


def test_no_secret_reaches_a_file_or_the_console(mixture: Run) -> None:
    for file in mixture.folder.rglob("*"):
        if file.is_file():
            assert SECRET.encode() not in file.read_bytes(), file
    assert SECRET not in mixture.console
    assert "password=[redacted]" in mixture.console


def test_an_error_before_the_first_scenario_is_reported(tmp_path: Path) -> None:
    run = behave(tmp_path, kind="before_all")
    assert run.code == 1
    assert {name: result["status"] for name, result in run.results.items()} == {
        "The run as a whole: before_all": "broken"
    }
    errors = [error["message"] for item in run.globals for error in item.get("errors", [])]
    assert errors == [
        "Inconclusive: an error occurred before the promise could be checked.\nRuntimeError: no platform answers"
    ]


def test_a_run_that_never_began_is_reported_without_a_known_reason(tmp_path: Path) -> None:
    run = behave(tmp_path, kind="before_all_silent")
    assert run.code == 1
    assert run.results["The run as a whole"]["statusDetails"]["message"].startswith("The run ended before its first")


def test_an_error_at_the_end_of_a_passing_run_is_reported(tmp_path: Path) -> None:
    run = behave(tmp_path, "--name", "Looks alike", "--tags", "@JS-501", kind="after_all")
    assert run.code == 1
    assert [name for name, result in run.results.items() if result["status"] == "broken"] == ["The run as a whole"]


def test_a_dry_run_writes_nothing(tmp_path: Path) -> None:
    behave(tmp_path, "--dry-run")
    assert not (tmp_path / "results").exists()


@pytest.mark.parametrize("console", ["plain", "pretty"])
def test_a_failing_clean_up_does_not_end_the_console_or_the_run(tmp_path: Path, console: str) -> None:
    run = behave(tmp_path, "--name", "Cannot clean up|Passes after all of it", console=console)
    assert run.results["Cannot clean up"]["status"] == "broken"
    assert run.results["Passes after all of it"]["status"] == "passed"
    assert "1 cleanup_error" in run.console
    assert "Exception" not in run.console.replace("Exceptions", "")


def test_a_scenario_that_is_stopped_from_outside_is_not_called_skipped(tmp_path: Path) -> None:
    run = behave(tmp_path, "--name", "Passes after all of it", kind="stopped")
    assert run.code != 0
    assert run.results["Passes after all of it"]["status"] == "broken"
