"""Reads acknowledged writes back through the website, using the profile's `write` template."""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Broken, Unknown, eventually
from holdfast.clients.answers import cause_of
from holdfast.clients.http import Answer, Call
from holdfast.observer.attempts import Attempt
from holdfast.observer.ledger import LedgerVerdict, StoredRow, compare
from holdfast.observer.plan import WriteProbe
from holdfast.observer.verdicts import NEEDED
from holdfast.profiles.website import Write
from holdfast.scenario.incident import Incident
from holdfast.scenario.installation import InClusterClient
from holdfast.scenario.world import World

_NAME = "{id}"
_TRIED, _NEVER = "tried1", "never1"  # replace the six-digit sequence number, so that no name contains another
_DONE = (200, 201, 202, 204)  # statuses that acknowledge a write
_GONE = (*_DONE, 404, 410)  # statuses that acknowledge a delete
_AT_ONCE = 8  # concurrent requests: reading back must not be a load test
_BATCH = 200  # requests per batch
_SHOWN_S = 10.0  # until an acknowledged write must be visible


@dataclass(frozen=True, slots=True)
class Written:
    """Writes records through a website and reads them back, by holdfast's names or by the IDs it returns."""

    way: InClusterClient
    template: Write
    ledger: str
    # Occurrences of a name in the page for a record written once, and for one never written: a page may echo the
    # name that was requested.
    once: int = 1
    never: int = 0
    tried: str = ""  # name of the trial record

    def probe(self, name: str, rate: float) -> WriteProbe:
        """A probe that writes a new record with each attempt."""
        call, fields = self._call("{seq}"), {"id": self.template.id} if self.template.id else {}
        headers = {"Host": self.way.host}
        urls = [self.way.base + call.path]
        return WriteProbe(name, rate, urls, headers, call.body, fields, self.ledger, done=_DONE, method=call.method)

    def try_out(self) -> Written:
        """Writes and reads back a trial record, and returns a calibrated copy. Raises Unknown when that fails."""
        call = self._call(_TRIED)
        answer = self.way.ask(call)
        if answer.status not in _DONE or (self.template.id and answer.told(self.template.id) is None):
            why = cause_of(answer) if answer.status not in _DONE else f"the answer has no {self.template.id}"
            raise Unknown(f"a write fails before any fault is injected: {call.path}: {why}")
        tried = str(answer.told(self.template.id)) if self.template.id else self._own_name(_TRIED)
        nobody = self._own_name(_NEVER)
        never = self._occurrences(self._send("GET", [self.template.read.replace(_NAME, nobody)])[0], nobody)

        def complaints(once: int) -> list[str]:
            return [] if once > never else [f"{self.template.read} shows it as often as a name that was never written"]

        shown: ComplaintMatcher[int] = without_complaints("what was written", complaints)
        reason = "Something that was just confirmed cannot be found again, and nothing was broken on purpose"
        try:
            once = eventually(lambda _: self._occurrences(self._read([tried])[0], tried), shown, _SHOWN_S, reason)
        except Broken as broken:
            raise Unknown(str(broken)) from broken  # it may be the profile that is wrong
        return replace(self, once=once, never=never, tried=tried)

    def rows(self, attempts: Sequence[Attempt]) -> Iterator[StoredRow]:
        """Each attempt as often as the website shows it. Raises Unknown when a page cannot be read."""
        known = [(attempt, name) for attempt in attempts if (name := self._name(attempt))]
        for (attempt, name), answer in zip(known, self._read([name for _, name in known]), strict=True):
            times = (self._occurrences(answer, name) - self.never) // (self.once - self.never)
            yield from [StoredRow(attempt.probe, attempt.seq, attempt.checksum)] * times

    def remove(self, attempts: Sequence[Attempt]) -> None:
        """Deletes the records. Raises Unknown when one cannot be deleted."""
        names = [self.tried, *filter(None, map(self._name, attempts))]
        paths = [self.template.remove.replace(_NAME, name) for name in names]
        # Sequentially: a website may refuse concurrent changes to one list.
        staying = [one for one in self._send("DELETE", paths, at_once=1) if one.status not in _GONE]
        if staying:
            raise Unknown(f"{len(staying)} written records could not be deleted: {staying[0]}")

    def _call(self, number: str) -> Call:
        """The request that writes the record with this number."""
        name, template = self._own_name(number), self.template
        body = json.loads(json.dumps(template.body).replace(_NAME, name))
        return Call(template.method, template.path.replace(_NAME, name), body)

    def _own_name(self, number: str) -> str:
        return f"{self.ledger}-{number}"

    def _name(self, attempt: Attempt) -> str:
        """The record's name; empty when the website assigns IDs and did not return one."""
        return attempt.facts.get("id", "") if self.template.id else self._own_name(f"{attempt.seq:06d}")

    def _read(self, names: Sequence[str]) -> Sequence[Answer]:
        """The page of each record; a shared URL is fetched once."""
        paths = [self.template.read.replace(_NAME, name) for name in names]
        pages = dict(zip(dict.fromkeys(paths), self._send("GET", list(dict.fromkeys(paths))), strict=True))
        for answer in pages.values():
            if answer.status in (0, 401, 403, 429) or answer.status >= 500:  # it says nothing of what is there
                raise Unknown(f"the written records could not be read: {answer}")
        return [pages[path] for path in paths]

    def _send(self, method: str, paths: Sequence[str], at_once: int = _AT_ONCE) -> list[Answer]:
        calls = [Call(method, path) for path in paths]
        pieces = [calls[start : start + _BATCH] for start in range(0, len(calls), _BATCH)]
        return [answer for piece in pieces for answer in self.way.send_all(piece, at_once)]

    def _occurrences(self, answer: Answer, name: str) -> int:
        """Occurrences of a name in a page. An assigned ID may occur by chance, so any 200 counts once."""
        if answer.status != 200:  # the only status of a page
            return 0
        return 1 if self.template.id else answer.text.count(name)


def try_out(way: InClusterClient, template: Write, ledger: str) -> Written:
    """A writer whose trial record was read back. Raises Unknown when that fails."""
    return Written(way, template, ledger).try_out()


def read(incident: Incident) -> LedgerVerdict:
    """Compares acknowledged writes with what the website shows. Raises Unknown when there was no write traffic."""
    traffic = incident.traffic
    incident.stop_all()
    rows = traffic.listed()
    if rows is None:
        raise Unknown("there was no write traffic, so there are no acknowledged writes to look for")
    return compare(traffic.attempts(traffic.writers[0]), rows, "the website", incident.fault)


def is_all_there(needed: int = NEEDED) -> ComplaintMatcher[LedgerVerdict]:
    """Matches when everything is there once. Raises Unknown when too little was confirmed to say anything."""

    def complaints(read_back: LedgerVerdict) -> list[str]:
        verdict = read_back.judge(needed, needed)
        if verdict.kept:
            return []
        if verdict.kind != "broken":
            raise Unknown(str(verdict))
        missing = [f"acknowledged writes are missing: {len(read_back.lost)}"] if read_back.lost else []
        return [*missing, str(read_back)]

    return without_complaints("every acknowledged write there once, and nothing else", complaints)


def demand_all_there(world: World) -> None:
    """Raises Broken unless the website eventually shows every acknowledged write exactly once."""
    reason = "Something that was confirmed to a customer is missing, or there twice"
    there = is_all_there(world.incident.traffic.needed_writes)
    world.eventually(lambda _: read(world.incident), there, _SHOWN_S, reason, must_take_it=True)
