"""The short form `write`: what a website confirms is found again, and one that loses or doubles it is caught."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import pytest

from holdfast.base.errors import Unknown
from holdfast.base.matchers.base import mismatch
from holdfast.checks.web.read_back import has_every_write_once
from holdfast.profiles.website import Write
from holdfast.verdicts.ledger import LedgerVerdict
from support.tests.explained import raises_explained
from support.tests.journeys.closed_loop import closed_loop
from support.tests.journeys.lab import Lab, Scenario, laboratory
from support.tests.journeys.shop import ShopRequest, ShopResponse

BY_NAME = {"path": "/notes", "body": {"key": "{id}"}, "read": "/notes/{id}", "remove": "/notes/{id}"}
IN_LIST = {"path": "/notes", "body": {"key": "{id}"}, "read": "/notes"}
BY_NUMBER = {"path": "/notes", "body": {"key": "{id}"}, "id": "note.number", "read": "/numbers/{id}"}
BY_PATH = {**BY_NUMBER, "id": "note.path", "read": "/{id}"}
FEW = 5


@dataclass
class Notes:
    lab: Lab
    notes: list[str] = field(default_factory=list)
    echo: str = ""  # what a page says of a name that nobody has written; empty: there is no such page
    confirms: int = 201
    broken: str = "nothing"  # the end of the paths that are not served

    def __call__(self, asked: ShopRequest) -> ShopResponse | None:
        name = asked.path.removeprefix("/notes").strip("/")
        if asked.path.endswith(self.broken):
            return ShopResponse(503, "upstream connect error")
        if asked.method in ("POST", "PUT"):
            self.notes.append(name or asked.json["key"])
            return ShopResponse(
                self.confirms, {"note": {"number": len(self.notes), "path": f"numbers/{len(self.notes)}"}}
            )
        if asked.method == "DELETE":
            self.notes = [note for note in self.notes if note != name]
            return ShopResponse(204)
        if asked.path.startswith("/numbers/"):
            return ShopResponse(200 if int(asked.path.removeprefix("/numbers/")) <= len(self.notes) else 404, "7 of 7")
        return self._page(name) if asked.path.startswith("/notes") else None

    def _page(self, name: str) -> ShopResponse:
        found = [note for note in self.notes if name in ("", note)]
        return (
            ShopResponse(200, f"{self.echo.format(name)} {found}")
            if found or self.echo
            else ShopResponse(404, f"no note {name}")
        )

    def written(self, write: dict[str, Any]) -> Scenario:
        scenario = self.lab.scenario(write=write)
        scenario.start_default_traffic("writing")
        scenario.wait_for_successes(FEW)
        scenario.wait_for_successes(FEW)
        return scenario


@pytest.fixture
def notes(tmp_path: Path) -> Iterator[Notes]:
    with closed_loop(), laboratory(tmp_path) as lab:
        lab.shop.hook = found = Notes(lab)
        yield found


def told(seen: LedgerVerdict) -> str:
    return mismatch(has_every_write_once(FEW), seen)


@pytest.mark.parametrize("write", [BY_NAME, IN_LIST, BY_NUMBER, BY_PATH])
@pytest.mark.parametrize("echo", ["", "You asked for {}."])
def test_everything_is_found_once_whatever_else_a_page_says(notes: Notes, write: dict[str, Any], echo: str) -> None:
    notes.echo = echo
    ledger = notes.written(write).ledger()
    assert has_every_write_once(FEW).matches(ledger), told(ledger)
    assert ledger.stored == len(notes.notes) - 1  # the first was the trial


@pytest.mark.parametrize("write", [BY_NAME, IN_LIST])
def test_lost_and_duplicate_writes_are_reported(notes: Notes, write: dict[str, Any]) -> None:
    scenario = notes.written(write)
    scenario.ledger()
    notes.notes.append(next(note for note in notes.notes if note[10:16] == "000007"))
    assert told(scenario.ledger()).endswith(" confirmed, 1 is duplicated")
    assert "duplicated: writes-000007" in scenario.ledger().format_details()
    notes.notes = [note for note in notes.notes if note[10:16] > "000003"]
    assert told(scenario.ledger()).startswith("acknowledged writes are missing: 4")


def test_a_loss_is_reported_with_server_assigned_ids(notes: Notes) -> None:
    scenario = notes.written(BY_NUMBER)
    scenario.ledger()
    del notes.notes[-2:]
    assert len(scenario.ledger().lost) == 2


def test_a_rejected_write_that_was_stored_is_reported(notes: Notes) -> None:
    scenario = notes.written(BY_NAME)
    notes.confirms = 409
    scenario.wait_for_attempts(1)
    ledger = scenario.ledger()
    assert ledger.phantom
    assert "stored although rejected" in told(ledger)


def test_too_few_writes_are_inconclusive(notes: Notes) -> None:
    with raises_explained(Unknown, headline="too few confirmed writes"):
        has_every_write_once(10_000).matches(notes.written(BY_NAME).ledger())


def test_a_page_that_also_shows_unwritten_records_proves_nothing(notes: Notes) -> None:
    with raises_explained(Unknown, observation="not distinguish.*never written"):
        notes.written({**IN_LIST, "read": "/"})


def test_a_website_that_cannot_be_written_or_read_is_inconclusive(notes: Notes) -> None:
    notes.broken = "/notes"
    with raises_explained(Unknown, headline="fails before"):
        notes.written(BY_NAME)
    notes.broken = "nothing"
    scenario = notes.written(BY_NAME)
    notes.broken = notes.notes[2]
    with raises_explained(Unknown, headline="could not be read"):
        scenario.ledger()


def test_everything_is_removed_again(notes: Notes) -> None:
    assert notes.written(BY_NAME).run_clean_ups() == []
    assert notes.notes == []


def test_what_cannot_be_removed_is_counted(notes: Notes) -> None:
    scenario = notes.written(BY_NAME)
    scenario.ledger()
    notes.broken = ""
    (error,) = scenario.run_clean_ups()
    assert error.startswith(f"{len(notes.notes)} written records could not be deleted")


def test_rejected_parallel_deletions_are_retried(notes: Notes) -> None:
    scenario, refused = notes.written(BY_NAME), set[str]()

    def busy(asked: ShopRequest) -> ShopResponse | None:
        if asked.method != "DELETE" or asked.path in refused:
            return notes(asked)
        refused.add(asked.path)
        return ShopResponse(409)

    notes.lab.shop.hook = busy
    assert (scenario.run_clean_ups(), notes.notes) == ([], [])


@pytest.mark.parametrize(
    "body",
    [{}, {"id": None}, {"a": {"parent": None}}, {"t": "{other} {{x}} {env:HOME} {secret:a/{b}} {", "{uuid}": [1.5]}],
)
def test_only_the_id_placeholder_is_substituted(notes: Notes, body: dict[str, Any]) -> None:
    notes.written({**BY_NAME, "method": "PUT", "path": "/notes/{id}", "body": body})
    sent = next(request for request in notes.lab.shop.received if request.method == "PUT")
    assert (sent.json, sent.headers["content-type"]) == (body, "application/json")


@pytest.mark.parametrize("name", ["id", "order.id", 'an order\'s "id"', "{x}", "0", "größe", "a..b"])
def test_any_field_name_is_accepted(notes: Notes, name: str) -> None:
    def answer(asked: ShopRequest) -> ShopResponse | None:
        found: Any = notes(asked)
        if asked.method != "POST":
            return found  # type: ignore[no-any-return]
        nested = found.body["note"]["number"]
        for key in reversed(name.split(".")):
            nested = {key: nested}
        return ShopResponse(200, nested)

    notes.lab.shop.hook = answer
    assert notes.written({**BY_NUMBER, "id": name}).ledger().clean


@pytest.mark.parametrize(
    ("change", "said"),
    [
        ({"body": {}}, "could not be identified"),
        ({"id": "order.id", "read": "/orders"}, r"`read` must contain \{id\}"),
    ],
)
def test_a_write_template_without_an_id_is_rejected(change: dict[str, Any], said: str) -> None:
    with pytest.raises(ValueError, match=said):
        Write(**{"path": "/notes", "body": {"key": "{id}"}, "read": "/notes/{id}", **change})
