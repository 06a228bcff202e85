"""The fields of a failure reach results, workers' messages and the first page, and no secret does."""

import json
from dataclasses import replace

import pytest
from behave.parser import parse_feature

from holdfast.base.errors import Broken, Unknown, explanation_of
from holdfast.base.explanation import CAUSE, SEEN, CitedFinding, Detail, Explanation, RunStop, as_explanation
from holdfast.report.console import redact_error
from holdfast.report.first_page import render
from holdfast.report.issues import _reasons, issues_with_status
from holdfast.report.model import read_run
from holdfast.report.outcome import FAILED, describe_error
from holdfast.report.stored_explanation import (
    explanation_in,
    explanation_in_details,
    from_json,
    map_texts,
    status_details,
    to_json,
)
from holdfast.report.verdict import parse_result
from holdfast.runner import transfer
from holdfast.runner.conclusion import read_run_verdict
from holdfast.runner.console.events import Event, EventFile
from holdfast.verdicts.recovery_budget import BudgetTerm, RecoveryBudget
from support.tests.base.test_explanation import FINDING, FULL
from support.tests.report.test_first_page import LOST, page, verdict, words_of
from support.tests.runner.test_parallel import PARALLEL, behave

EVERY_FIELD = replace(
    FULL,
    blames_settings=True,
    findings=[CitedFinding("one replica", "a")],
    stop=RunStop("Halted.", faults_ended=False),
)
SECRET = "open-sesame"
COMPLAINTS = [
    ["the node pool-482130 is not ready"],
    ["phantom-api has 0 of 2 ready pods"],
    ["server: no ready pod", "server: OOMKilled 3 times"],
]
STEPS = """
from behave import then
from holdfast.base.expect import expect
from holdfast.base.matchers import without_complaints

@then("it complains that {complaints}")
def complains(context, complaints):
    expect(complaints.split(" and "), without_complaints("nothing", list), "It is down")
"""


def result_with(explanation):
    return replace(LOST, message=str(explanation), explanations={str(explanation): explanation})


@pytest.mark.process
def test_every_complaint_reaches_the_first_page_from_a_worker(tmp_path):
    cases = [*COMPLAINTS, ["the node pool-000016 is not ready"]]  # only the fields distinguish this from a write's id
    steps = tmp_path / "project" / "features" / "steps"
    steps.mkdir(parents=True)
    (steps / "complaint_steps.py").write_text(STEPS)
    feature = "Feature: Complaints\n"
    for number, complaints in enumerate(cases):
        feature += f"  @JS-101\n  Scenario: Case {number}\n    Then it complains that {' and '.join(complaints)}\n"
    (steps.parent / "complaints.feature").write_text(feature)

    run = behave(tmp_path / "project", tmp_path, PARALLEL, "--jobs", "2", "features")

    stored = [result["statusDetails"]["explanation"]["observations"] for result in run.results]
    assert sorted(stored) == sorted(cases), run.text
    results = tmp_path / "results"
    first_page = words_of(render(read_run(results, read_run_verdict(results))))
    for complaints in cases:
        assert "; ".join(complaints) in first_page


@pytest.mark.parametrize(
    "observation", [FINDING, RecoveryBudget("takeover", (BudgetTerm("ttl", 90),), "ttl", 90).describe_excess(30)]
)
def test_slow_settings_are_shown_before_a_diagnosed_cause(observation):
    explanation = Explanation("Late.", observations=[observation], causes=["db-0 is not ready"])
    (issue,) = issues_with_status(verdict(result_with(explanation)), FAILED)
    assert [reason.label for reason in issue.reasons] == [SEEN, CAUSE]


def test_a_stop_is_recognised_by_its_field_and_not_by_its_words():
    assert verdict(result_with(EVERY_FIELD)).stop_messages == ["Halted"]
    assert verdict(result_with(Explanation("Inconclusive: The run was stopped, because x."))).stop_messages == []


def test_every_field_is_stored_and_unknown_ones_are_ignored():
    document = json.loads(json.dumps(to_json(EVERY_FIELD)))
    assert document.keys() == vars(EVERY_FIELD).keys()
    restored = from_json(document | {"added_later": 1})
    assert restored == EVERY_FIELD
    assert restored.advice.changes[0].codes == ("a",)


def test_every_field_crosses_from_a_worker():
    events = EventFile()
    events.send(Event("end", message=EVERY_FIELD))
    assert events.read_new_events()[0].message == EVERY_FIELD
    events.close()

    in_worker, in_parent = (parse_feature("Feature: A\n Scenario: B\n  Then c") for _ in range(2))
    in_worker.scenarios[0].steps[0].exception = Unknown(EVERY_FIELD)
    packed = json.dumps(transfer.pack(in_worker, in_worker.scenarios[0]))
    transfer.unpack(in_parent, in_parent.scenarios[0], json.loads(packed))
    assert explanation_of(in_parent.scenarios[0].steps[0].exception) == EVERY_FIELD


@pytest.mark.parametrize("error_class", [Broken, Unknown, AssertionError])
@pytest.mark.parametrize(
    "explanation",
    [
        map_texts(EVERY_FIELD, lambda text: f"{text} redis://app:{SECRET}@cache"),
        Explanation("Denied.", findings=[CitedFinding(f"password={SECRET}", "a")]),
        Explanation("Denied.", details=[Detail("Password", SECRET)]),
        Explanation("Denied.", observations=["Cookie: a=1", f"b={SECRET}"]),
        as_explanation(f"Denied.\n-----BEGIN PRIVATE KEY-----\n{SECRET}\n-----END PRIVATE KEY-----"),
        Explanation(f"-----BEGIN PRIVATE KEY-----\n{SECRET}\n-----END PRIVATE KEY-----", causes=["no disk"]),
    ],
)
def test_no_field_keeps_a_secret(explanation, error_class):
    assert SECRET in repr(explanation)
    assert SECRET not in json.dumps(to_json(explanation))
    error = error_class(explanation)
    assert SECRET not in str(describe_error(error))
    redact_error(error)
    assert SECRET not in f"{error} {explanation_of(error)}"
    assert explanation_of(error).stop is not None or explanation.stop is None


def test_a_secret_that_only_its_label_gives_away_costs_no_cause_or_advice():
    explanation = Explanation("Denied.", causes=["no role"], details=[Detail("Password", SECRET)], advice=FULL.advice)
    stored = from_json(to_json(explanation))
    assert (stored.texts(CAUSE), stored.advice) == (["no role"], FULL.advice)


def test_a_message_that_a_hook_has_rewritten_replaces_the_fields():
    details = status_details(EVERY_FIELD)
    assert explanation_in_details(details) == EVERY_FIELD
    details.message = "Withheld."
    assert explanation_in_details(details) == Explanation("Withheld.")


@pytest.mark.parametrize(
    "document",
    [
        "another tool's text",
        ["Down."],
        {"reason": "another tool's key"},
        {"headline": "The text before a script rewrote the message."},
        {"headline": "Down.", "advice": None},
        {"headline": "Down.", "details": ["text"]},
        {"headline": "Down.", "stop": "yes"},
        {"headline": "Down.", "findings": [{"code": "a"}]},
        {"headline": "Down.", "timeline": [{"at": "soon", "text": "a", "after_gap": False}]},
    ],
)
def test_the_message_counts_if_the_stored_fields_do_not_fit(document):
    explanation = Explanation("Down.", causes=["no disk"])
    details = {"message": str(explanation), "explanation": document}
    stored = {"name": "A", "status": FAILED, "statusDetails": details, "steps": [{"statusDetails": details}]}
    assert str(explanation_in(stored)) == str(explanation)
    assert parse_result(stored).explanations == {}


def test_a_page_is_built_from_values_of_other_types():
    document = {
        "headline": "Down.",
        "timeline": [{"at": "1", "text": 503, "after_gap": False}],
        "advice": {"prove": 1, "changes": [{"text": "Add a disk.", "copy": None, "codes": [7]}]},
    }
    assert "Add a disk." in words_of(page(result_with(from_json(document))))


def test_similar_observations_leave_room_for_a_different_one():
    observations = ["status 500: a", "status 500: b", "status 500: c", "no preStop hook"]
    (shown,) = _reasons(Explanation("It is down.", observations=observations), observations)
    assert shown.text == "status 500: a; status 500: b; no preStop hook"


def test_a_failure_that_ends_with_a_line_break_keeps_its_fields():
    explanation = describe_error(Broken(Explanation("It failed.", causes=["a full disk"], observations=["boom\n"])))
    assert list(explanation.causes) == ["a full disk"]
