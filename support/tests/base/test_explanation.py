"""Explanations, and the errors that carry them."""

import copy
import pickle
from dataclasses import replace

import pytest

from holdfast.base.cleaning import CleanUpFailed, CleanupResult, raise_cleanup_errors
from holdfast.base.errors import AccessDenied, Broken, ExitCode, Refusal, Skipped, Unknown, explanation_of
from holdfast.base.expect import expect
from holdfast.base.explanation import FIX, LAST_ERROR, Advice, Detail, Explanation, Final, Suggestion
from holdfast.base.matchers.base import ComplaintMatcher, without_complaints
from holdfast.base.ownership import NotOwned
from holdfast.base.timeline import TimelineEntry
from holdfast.base.waiting import eventually, throughout
from holdfast.findings.rules import SLOW_FAILOVER
from support.tests.base.test_waiting import FakeClock

NO_COMPLAINTS = without_complaints("nothing", list)
FINDING = SLOW_FAILOVER.found("ttl is 90 s")
FULL = Explanation(
    "Orders failed.",
    known_defects=["WS-1 is known"],
    causes=["web-0 is not ready"],
    context=[Detail("Action", "GET /")],
    meanwhile=["the disk is full"],
    observations=["503 (a; b)", "slow"],
    details=[Detail("Expected", "200"), Detail("", "a bare line")],
    timeline=[TimelineEntry(0.0, "up"), TimelineEntry(2.5, "down", after_gap=True)],
    remedies=["Wait."],
    notes=[Detail("Also", "Data is lost.")],
    advice=Advice((Suggestion("[a] Scale.", "spec:\n  replicas: 2", ["a"]),), "holdfast test", (Suggestion("logs"),)),
)
RENDERED = """\
Orders failed.
Known:     WS-1 is known
Cause:     web-0 is not ready
Action:    GET /
Meanwhile: the disk is full
Seen:      503 (a; b); slow
Expected:  200
a bare line
Timeline:  0.0 s up | … | 2.5 s down
Fix:       Wait.
Also:      Data is lost.
Fix:       [a] Scale.
           spec:
             replicas: 2
Run again: holdfast test
Look at:   logs"""


def test_every_field_is_rendered_in_its_place():
    assert str(FULL) == RENDERED


@pytest.mark.parametrize("error_class", [Broken, Unknown, Skipped, AssertionError, RuntimeError])
def test_a_plain_string_stays_as_it_is_and_its_labels_mean_nothing(error_class):
    lines = ["Look at:   the log", "Seen: no answer", "Fix: Start it."]
    text = "\n".join(["It is down.", *lines])
    error = error_class(text)
    assert error.args == (text,)
    assert explanation_of(error) == Explanation("It is down.", details=[Detail("", line) for line in lines])


def test_a_headline_of_several_lines_keeps_the_other_fields_and_their_order():
    error = Unknown(Explanation("Down:\nno route", causes=["no disk"], observations=["503"], remedies=["Wait."]))
    explanation = explanation_of(error)
    assert (explanation.headline, explanation.observations, explanation.remedies) == ("Down:", ("503",), ("Wait.",))
    assert str(explanation) == str(error)


def test_a_single_item_or_a_generator_may_stand_for_a_list():
    explanation = Explanation("Down.", causes="no disk", remedies="", details="more", observations=iter(["a", 503]))
    assert (explanation.causes, explanation.remedies, explanation.observations) == (("no disk",), (), ("a", "503"))
    assert explanation.details == (Detail("", "more"),)
    assert Explanation("Down.", causes=FINDING).findings[0] is FINDING
    assert Advice(look_at="the log").look_at == (Suggestion("the log"),)


@pytest.mark.parametrize("field", ["findings", "advice"])
def test_text_in_a_field_for_objects_is_rejected_at_once(field):
    with pytest.raises(TypeError, match=field):
        Explanation("Down.", **{field: "scale it"})


@pytest.mark.parametrize("duplicate", [copy.copy, copy.deepcopy, lambda error: pickle.loads(pickle.dumps(error))])
@pytest.mark.parametrize(
    "error",
    [
        Broken(replace(FULL, findings=[FINDING])),
        Unknown("a"),
        AccessDenied(FULL, certain=True),
        Refusal(FULL, "Try later.", ExitCode.USAGE),
        NotOwned("the table"),
    ],
)
def test_an_error_can_be_copied_and_pickled(error, duplicate):
    twin = duplicate(error)
    assert (type(twin), twin.args, vars(twin)) == (type(error), error.args, vars(error))
    assert twin.explanation == error.explanation


def test_a_refusal_has_its_remedy_in_the_headline():
    refusal = Refusal(Explanation("Too busy.", observations=["429"]), "Slow down.", ExitCode.USAGE)
    assert refusal.explanation == Explanation("Too busy. Slow down.", observations=["429"])


@pytest.mark.parametrize(
    "check",
    [
        lambda value: expect(value, NO_COMPLAINTS, "Down"),
        lambda value: eventually(lambda _: value, NO_COMPLAINTS, 1, "Down", clock=FakeClock()),
        lambda value: throughout(lambda _: value, NO_COMPLAINTS, 1, "Down", clock=FakeClock()),
    ],
)
def test_each_complaint_is_one_observation_and_findings_stay_objects(check):
    with pytest.raises(Broken) as raised:
        check(["a; b", FINDING, Final("c"), "c"])
    assert raised.value.explanation.observations == ("a; b", FINDING.text, "c (2 times)")
    assert [finding.code for finding in raised.value.explanation.findings] == [SLOW_FAILOVER.code]


def test_a_matchers_own_description_is_still_used():
    class Custom(ComplaintMatcher):
        def describe_mismatch(self, item, mismatch_description):
            mismatch_description.append_text(f"{len(item)} problems")

    with pytest.raises(Broken) as raised:
        expect(["a", "b"], Custom("nothing", list), "Down")
    assert raised.value.explanation.observations == ("2 problems",)


def test_a_wait_keeps_the_fields_of_its_last_error():
    def observe(_deadline):
        raise Unknown(FULL)

    with pytest.raises(Unknown) as raised:
        eventually(observe, NO_COMPLAINTS, 1, "Down", retrying=(Unknown,), clock=FakeClock())
    assert raised.value.explanation.texts(LAST_ERROR) == [FULL.headline]
    assert raised.value.explanation.remedies == FULL.remedies


def test_failed_clean_ups_keep_the_remedies_and_advice_of_each():
    with pytest.raises(CleanUpFailed) as raised:
        raise_cleanup_errors([CleanupResult("close", 0, OSError("gone")), CleanupResult("drop", 0, Unknown(FULL))])
    assert raised.value.explanation.texts(FIX)[0] == "Wait."
    assert raised.value.explanation.advice == FULL.advice
