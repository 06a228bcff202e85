"""Results that earlier releases stored only as text get their fields when they are read."""

import json
from dataclasses import replace

import pytest

from holdfast.base.explanation import MEANWHILE, Explanation
from holdfast.migrations.plain_text import parse_message
from holdfast.report.verdict import parse_result, read_raw_results
from support.tests.base.test_explanation import FULL
from support.tests.base.test_explanation import RENDERED as RENDERED_TODAY
from support.tests.report.test_first_page import LOST, page, verdict, words_of
from support.tests.report.test_stored_explanation import COMPLAINTS

RENDERED = (
    RENDERED_TODAY.replace("Fix:       [a]", "Change:    [a]")
    .replace("Fix:       ", "Remedy:    ")
    .replace("Run again: ", "Prove:     ")
    .replace("Expected:  ", "Promised:  ")
)


@pytest.fixture
def read(tmp_path):
    def read(**fields):
        (tmp_path / "a-result.json").write_text(
            json.dumps({"name": "A", "historyId": "a", "status": "failed", **fields})
        )
        (stored,) = read_raw_results(tmp_path)
        return parse_result(stored)

    return read


@pytest.fixture
def old_result(read):
    def old_result(message):
        return replace(LOST, message=message, explanations=read(statusDetails={"message": message}).explanations)

    return old_result


def test_every_field_is_read(old_result):
    explanation = old_result(RENDERED).explanation
    assert explanation == FULL
    assert explanation.advice.changes[0].codes == ("a",)


def test_the_message_of_a_step_is_read(read):
    result = read(steps=[{"name": "Then b", "status": "failed", "statusDetails": {"message": RENDERED}}])
    assert result.explanations == {RENDERED: FULL}


def test_stored_fields_are_not_replaced(read):
    message = "Down.\nCause:     no disk"
    result = read(statusDetails={"message": message, "explanation": {"headline": message}})
    assert result.explanation == Explanation(message)


@pytest.mark.parametrize(
    "text",
    [
        "",
        "\nExpected: 1\n     but: was 2\n",
        "A.\nFix:       r\nSeen:      s\n  more\nCause:     c",
        "A.\nTimeline:  x",
    ],
)
def test_unusual_text_keeps_its_lines_and_their_order(text):
    assert str(parse_message(text)) == text


@pytest.mark.parametrize("complaints", COMPLAINTS)
def test_the_complaints_reach_the_first_page(old_result, complaints):
    observed = "; ".join(complaints)
    assert observed in words_of(page(old_result(f"It is down.\nSeen:      {observed}")))


def test_the_entries_of_the_ledger_are_kept_but_not_shown_on_the_first_page(old_result):
    entries = "writes-000016 was answered; db-0: 9 confirmed, 0 phantom"
    result = old_result(f"Lost.\nSeen:      no copy; {entries}\nMeanwhile: the disk is full")
    assert f"Lost. no copy {MEANWHILE} the disk is full" in words_of(page(result))
    assert entries in str(result.explanation)


def test_a_remedy_is_read_without_its_code_and_proof(old_result):
    result = old_result("Lost.\nRemedy:    [one-replica] Run two. To prove it: `holdfast test`.")
    assert result.explanation.remedies == ("Run two.",)


def test_a_stop_is_recognised_by_its_words(old_result):
    result = old_result("Not judged: The run was stopped, because x.")
    assert verdict(result).stop_messages == ["The run was stopped, because x"]


def test_slow_settings_are_recognised_by_their_words(old_result):
    assert old_result("Too slow.\nSeen:      the settings allow 63 s; down for 41 s").explanation.blames_settings
    assert not old_result("Too slow.\nSeen:      down for 41 s").explanation.blames_settings


def test_a_changed_limit_is_read_from_the_description(read):
    result = read(description="**Agreed for this platform (PG-102): 1 second instead of 30 seconds.** Why not.")
    assert result.overridden_limits == {"PG-102": "1 second instead of 30 seconds"}
