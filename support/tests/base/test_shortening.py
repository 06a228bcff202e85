"""A broken promise's message is short, says each thing once, and loses nothing."""

from __future__ import annotations

from dataclasses import dataclass

import pytest
from hamcrest import equal_to

from holdfast.base.english import format_value, the
from holdfast.base.errors import Broken, Unknown, explanation_of, full_messages_of
from holdfast.base.expect import expect
from holdfast.base.explanation import EXPECTED
from holdfast.base.matchers import without_complaints
from holdfast.base.shortening import TRUNCATION_NOTE
from holdfast.base.timeline import TimelineEntry
from holdfast.base.waiting import eventually
from support.tests.base.test_waiting import FakeClock

AS_THEY_ARE = without_complaints("nothing", lambda complaints: complaints)


def broken(*complaints: str, reason: str = "It is broken") -> Broken:
    with pytest.raises(Broken) as raised:
        expect(complaints, AS_THEY_ARE, reason)
    return raised.value


def shown(*complaints: str, reason: str = "It is broken") -> list[str]:
    return list(explanation_of(broken(*complaints, reason=reason)).observations)


@pytest.mark.parametrize(
    ("complaints", "seen"),
    [
        (["db-2: 5 are missing", "it is slow", "db-0: 5 are missing"], "db-2, db-0: 5 are missing; it is slow"),
        (["a-0 knows 1 replica", "a-1 knows 1 replica"], "each of a-0, a-1 knows 1 replica"),
        (["a-0 knows 1 replica", "a-1 knows 2 replica"], "a-0 knows 1 replica; a-1 knows 2 replica"),
        (["api-one leads nowhere", "api-two leads nowhere"], "api-one leads nowhere; api-two leads nowhere"),
        (["a-0 is slow (x; y)", "a-1 is slow (x; y)"], "each of a-0, a-1 is slow (x; y)"),
        ([f"web-{number} is down" for number in range(9)], "each of web-0, web-1, web-2, … (9 in all) is down"),
    ],
)
def test_identical_complaints_about_several_pods_are_merged(complaints: list[str], seen: str) -> None:
    assert "; ".join(shown(*complaints)) == seen


def test_observations_do_not_repeat_the_headline() -> None:
    reason = "It was late: away for 32.5 s, promised 15 s"
    assert shown("the proxy is slow", "away for 32.5 s, promised 15 s", reason=reason) == ["the proxy is slow"]
    assert not shown("away for 32.5 s, promised 15 s", reason=reason)
    assert shown("away for 32.5 s, promised 1", reason=reason)


def test_a_long_line_is_truncated_and_the_full_message_is_kept() -> None:
    complaints = [f"complaint number {number} about the system" for number in range(50)]
    error = broken(*complaints)
    assert shown(*complaints) == [*complaints[:9], TRUNCATION_NOTE]
    assert len(str(error).splitlines()[1]) < 375
    assert "; ".join(complaints) in error.full_message
    assert str(Broken(str(error))) == str(error)
    passed_on = Unknown(str(error))
    passed_on.__cause__ = error
    assert full_messages_of(passed_on) == error.full_message
    assert full_messages_of(broken("one complaint")) == ""


@dataclass
class View:
    missing: int


def waited(*missing: int) -> list[TimelineEntry]:
    views = iter(missing)
    matcher = without_complaints("all", lambda seen: [f"{seen[0].missing} replicas are missing"])
    with pytest.raises(Broken) as raised:
        eventually(lambda _: [View(next(views, missing[-1]))], matcher, 5, "Not whole", clock=FakeClock())
    return list(explanation_of(raised.value).timeline)


def test_a_timeline_has_words_and_no_repr() -> None:
    assert waited(2, 1) == [TimelineEntry(0.0, "2 replicas are missing"), TimelineEntry(0.25, "as above")]
    assert [sight.after_gap for sight in waited(6, 5, 4, 3, 2, 1)] == [False, True, False]
    assert waited(1) == []


def test_only_a_common_noun_or_a_phrase_gets_an_article() -> None:
    assert [the(name) for name in ("money", "money-db", "cache", "price service")] == [
        *("money", "money-db", "the cache", "the price service")
    ]


def test_collections_are_listed_without_pythons_brackets() -> None:
    assert format_value({"a": ["x", "y"], "b": None}) == "a: (x, y), b: none"
    assert (format_value({"b", "a"}), format_value([]), format_value("text")) == ("a, b", "none", "text")


def test_a_matcher_of_hamcrest_shows_no_repr_either() -> None:
    with pytest.raises(Broken) as raised:
        expect(["a", "b"], equal_to([]), "Pods are left")
    assert raised.value.explanation.observations == ("was a, b",)
    assert raised.value.explanation.texts(EXPECTED) == ["none"]


@pytest.mark.parametrize("before", range(200, 240, 4))
def test_a_cut_leaves_no_part_of_a_secret_which_redaction_would_miss(before: int) -> None:
    message = str(broken(f"{'x' * before} at postgres://app:open-sesame-1234@db/shop {'y' * 200}"))
    assert "postgres://app:" not in message or "1234@db" in message
