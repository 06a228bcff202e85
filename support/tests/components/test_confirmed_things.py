"""What a website confirms is found again through the website itself, and one that loses or doubles it is caught."""

from __future__ import annotations

from typing import Any

import pytest

from holdfast.base.waiting import Unknown, mismatch
from holdfast.observer.agent.ledger_ids import note
from holdfast.observer.attempts import Attempt, Outcome
from holdfast.observer.ledger import LedgerVerdict, compare
from holdfast.profiles.website import Write
from holdfast.scenario.installation import InClusterClient
from holdfast.web import read_back
from holdfast.web.read_back import Written, is_all_there, try_out
from support.tests.fakes.notes_fake import Notes

LEDGER = "r7-ab12cd"
BY_NAME = Write(path="/notes", body={"key": "{id}"}, read="/notes/{id}", remove="/notes/{id}")
IN_LIST = Write(path="/notes", body={"key": "{id}"}, read="/notes")
BY_NUMBER = Write(path="/notes", body={"key": "{id}"}, id="note.number", read="/numbers/{id}")
WRITES = 500


@pytest.fixture(autouse=True)
def _short_waits(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(read_back, "_SHOWN_S", 0.05)


def way(notes: Any) -> InClusterClient:
    return InClusterClient(notes, "http://notes.home:8000", "notes:8000", "r7")


def write(kept: Written, number: int = WRITES, outcome: Outcome = "ok") -> list[Attempt]:
    """So many attempts as the observer makes them, all of which reach the website."""
    found = []
    spec = kept.probe("writes", 10).spec()
    for seq in range(number):
        body = {"key": spec["body"]["key"].replace("{seq}", f"{seq:06d}")}
        answer = kept.way.send("POST", "/notes", body)
        facts = {"id": str(answer.told(spec["told"]["id"]))} if spec["told"] else {}
        proof = note(LEDGER, "writes", seq).checksum
        found.append(Attempt("writes", seq, seq, seq, seq + 0.1, outcome, checksum=proof, facts=facts))
    return found


def seen(kept: Written, attempts: list[Attempt]) -> LedgerVerdict:
    return compare(attempts, kept.rows(attempts), "the website", WRITES / 2)


@pytest.mark.parametrize("template", [BY_NAME, IN_LIST, BY_NUMBER])
@pytest.mark.parametrize("echo", ["", "You asked for {}."])
def test_everything_is_found_once_whatever_else_a_page_says(template: Write, echo: str) -> None:
    notes = Notes()
    notes.echo = echo
    kept = try_out(way(notes), template, LEDGER)
    attempts = write(kept)
    assert is_all_there().matches(seen(kept, attempts)), mismatch(is_all_there(), seen(kept, attempts))


@pytest.mark.parametrize("template", [BY_NAME, IN_LIST])
def test_what_is_lost_or_doubled_is_told(template: Write) -> None:
    notes = Notes()
    kept = try_out(way(notes), template, LEDGER)
    attempts = write(kept)
    notes.notes.append(notes.notes[-1])
    assert "1 duplicated (writes-000499)" in mismatch(is_all_there(), seen(kept, attempts))
    del notes.notes[1:21]  # the first is the one that was tried out
    told = mismatch(is_all_there(), seen(kept, attempts))
    assert told.startswith("acknowledged writes are missing: 20")


def test_what_was_surely_refused_must_not_be_there() -> None:
    kept = try_out(way(Notes()), BY_NAME, LEDGER)
    assert "phantom" in mismatch(is_all_there(), seen(kept, [*write(kept, 1, "fail")]))


def test_too_few_say_nothing() -> None:
    kept = try_out(way(Notes()), BY_NAME, LEDGER)
    with pytest.raises(Unknown, match="too few confirmed writes"):
        is_all_there().matches(seen(kept, write(kept, 20)))


def test_a_page_that_says_the_same_of_what_nobody_has_written_proves_nothing() -> None:
    notes, blind = Notes(), Write(path="/notes", body={"key": "{id}"}, read="/start")
    with pytest.raises(Unknown, match="shows it as often as a name that was never written"):
        try_out(way(notes), blind, LEDGER)


def test_a_website_that_cannot_be_written_to_or_read_is_not_judged() -> None:
    notes = Notes()
    notes.broken = lambda _: True
    with pytest.raises(Unknown, match="a write fails before any fault is injected"):
        try_out(way(notes), BY_NAME, LEDGER)
    notes.broken = lambda _: False
    kept = try_out(way(notes), BY_NAME, LEDGER)
    attempts = write(kept, 3)
    notes.broken = lambda url: url.endswith("000001")
    with pytest.raises(Unknown, match="could not be read"):
        seen(kept, attempts)


def test_everything_can_be_removed_again() -> None:
    notes = Notes()
    kept = try_out(way(notes), BY_NAME, LEDGER)
    kept.remove(write(kept, 3))
    assert notes.notes == []
    notes.broken = lambda _: True
    with pytest.raises(Unknown, match="2 written records could not be deleted"):
        kept.remove(write(kept, 1))


@pytest.mark.parametrize(
    ("change", "told"),
    [
        ({"body": {}}, "could be known again"),
        ({"id": "order.id", "read": "/orders"}, r"read must have \{id\}"),
    ],
)
def test_a_template_by_which_nothing_can_be_found_is_refused(change: dict[str, Any], told: str) -> None:
    with pytest.raises(ValueError, match=told):
        Write(**{"path": "/notes", "body": {"key": "{id}"}, "read": "/notes/{id}", **change})
