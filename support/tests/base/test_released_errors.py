"""Errors, rules and complaints that plugins have written for earlier releases behave as they did."""

import copy
from dataclasses import dataclass
from unittest.mock import MagicMock

import pytest

from holdfast import expect, without_complaints
from holdfast.base.errors import Broken, ExitCode, Refusal, Skipped, Unknown, explanation_of
from holdfast.base.explanation import Advice, Explanation
from holdfast.findings.finding import Rule, Stops
from holdfast.report.console import redact_error
from holdfast.report.outcome import describe_error
from holdfast.scenario.injection.injector import _mention_traces


@pytest.mark.parametrize("slots", [False, True])
@pytest.mark.parametrize("error_class", [Broken, Unknown, Refusal, Skipped])
def test_a_dataclass_may_have_a_field_called_explanation(error_class, slots):
    @dataclass(slots=slots)
    class PodError(error_class):
        explanation: str
        pod: str

        def __str__(self):
            return f"{self.pod} {self.explanation}"

    error = copy.copy(PodError("is gone", "db-0"))
    redact_error(error)
    assert explanation_of(error) == Explanation("db-0 is gone")


def test_a_message_may_be_built_from_the_explanation():
    class EtcdError(Unknown):
        def __str__(self):
            return f"etcd: {self.explanation.headline}"

    assert explanation_of(EtcdError(Explanation("No leader."))).headline == "etcd: No leader."


def test_a_second_base_class_receives_its_keywords():
    class MissingClient(Unknown, ImportError):
        pass

    assert MissingClient("No client.", name="pika").name == "pika"


def test_a_subclass_may_have_a_method_called_set_message():
    class Late(Broken):
        def set_message(self, message):
            self.args = (message,)

    assert str(Late("Late.")) == "Late."


def test_a_refusal_with_its_own_explanation_gets_the_traces_of_its_fault():
    refusal = Refusal("Busy.", "Wait.", ExitCode.UNSAFE_TARGET)
    refusal.explanation = "see the wiki"
    _mention_traces(refusal, MagicMock(traces=lambda: ["a container stays"]))
    assert "a container stays" in str(refusal)
    assert refusal.explanation == "see the wiki"


@pytest.mark.parametrize("remedy", ["Nothing was written.", ""])
def test_sentence_and_remedy_are_the_whole_refusal(remedy):
    explanation = Explanation("Full.", observations=["1 MB free"], advice=Advice(["Add a disk."]))
    refusal = Refusal(explanation, remedy, ExitCode.UNSAFE_TARGET)
    assert str(Refusal(refusal.sentence, refusal.remedy, refusal.exit_code)) == str(refusal)


class HttpComplaint:
    code = 503
    text = "the whole body"

    def __str__(self):
        return "no answer"


@pytest.mark.parametrize("complaint", [HttpComplaint()])
def test_a_complaint_that_only_resembles_a_finding_is_plain_text(complaint):
    with pytest.raises(Broken) as raised:
        expect([complaint], without_complaints("nothing", list), "Down")
    explanation = raised.value.explanation
    assert (explanation.observations, explanation.findings) == (("no answer",), ())


def test_a_rule_keeps_the_string_that_it_was_given():
    rule = Rule("weak", "Fix it.", Stops.PRIMARY, "DB-102, DB-104")
    assert rule.explains == "DB-102, DB-104"
    assert rule.found("text").explains == ("DB-102", "DB-104")


@pytest.mark.parametrize("error_class", [Broken, Unknown])
def test_a_key_that_begins_in_a_line_of_advice_is_redacted(error_class):
    error = error_class("Denied.\nLook at:   -----BEGIN PRIVATE KEY-----\nopen-sesame\n-----END PRIVATE KEY-----")
    assert "open-sesame" not in str(describe_error(error))
    redact_error(error)
    assert "open-sesame" not in f"{error} {explanation_of(error)}"
