"""What customers were told is done, looked for again through the website itself: by the template of the profile."""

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
_TRIED, _NEVER = "tried1", "never1"  # instead of the six digits of a number: no name is a part of another
_DONE = (200, 201, 202, 204)  # statuses that tell a customer that it is done
_GONE = (*_DONE, 404, 410)  # and that it is not there any more
_AT_ONCE = 8  # questions at the same time: reading back must not be a load
_PIECE = 200  # answers that travel together
_SHOWN_S = 10.0  # seconds until a page may show what was confirmed


@dataclass(frozen=True, slots=True)
class Written:
    """Things with names of the suite's own, or with those that the website gave them."""

    way: InClusterClient
    template: Write
    ledger: str
    # How often a page has the name of a thing that was written once, and of one that nobody has written: a page may
    # repeat the name that it was asked for.
    once: int = 1
    never: int = 0
    tried: str = ""  # what the first of them is called, which was written to see whether all this works

    def probe(self, name: str, rate: float) -> WriteProbe:
        """Writes something new with each attempt."""
        call, told = self._call("{seq}"), {"id": self.template.id} if self.template.id else {}
        headers = {"Host": self.way.host}
        urls = [self.way.base + call.path]
        return WriteProbe(name, rate, urls, headers, call.body, told, self.ledger, done=_DONE, method=call.method)

    def try_out(self) -> Written:
        """The same, once one thing was written and found. Raises Unknown when that does not work."""
        call = self._call(_TRIED)
        answer = self.way.ask(call)
        if answer.status not in _DONE or (self.template.id and answer.told(self.template.id) is None):
            why = cause_of(answer) if answer.status not in _DONE else f"the answer has no {self.template.id}"
            raise Unknown(f"a customer cannot write, and nothing was broken on purpose: {call.path}: {why}")
        tried = str(answer.told(self.template.id)) if self.template.id else self._made(_TRIED)
        nobody = self._made(_NEVER)
        never = self._sights(self._send("GET", [self.template.read.replace(_NAME, nobody)])[0], nobody)

        def complaints(once: int) -> list[str]:
            return [] if once > never else [f"{self.template.read} shows it as often as what nobody has written"]

        shown: ComplaintMatcher[int] = without_complaints("what was written", complaints)
        reason = "Something that was just confirmed cannot be found again, and nothing was broken on purpose"
        try:
            once = eventually(lambda _: self._sights(self._read([tried])[0], tried), shown, _SHOWN_S, reason)
        except Broken as broken:
            raise Unknown(str(broken)) from broken  # it may be the profile that is wrong
        return replace(self, once=once, never=never, tried=tried)

    def rows(self, attempts: Sequence[Attempt]) -> Iterator[StoredRow]:
        """Each attempt as often as the website shows it. Raises Unknown when a page cannot be read."""
        known = [(attempt, name) for attempt in attempts if (name := self._name(attempt))]
        for (attempt, name), answer in zip(known, self._read([name for _, name in known]), strict=True):
            times = (self._sights(answer, name) - self.never) // (self.once - self.never)
            yield from [StoredRow(attempt.probe, attempt.seq, attempt.checksum)] * times

    def remove(self, attempts: Sequence[Attempt]) -> None:
        """Takes everything away again. Raises Unknown when something stays."""
        names = [self.tried, *filter(None, map(self._name, attempts))]
        paths = [self.template.remove.replace(_NAME, name) for name in names]
        # One after the other: a website may refuse changes of one list that come at the same moment.
        staying = [one for one in self._send("DELETE", paths, at_once=1) if one.status not in _GONE]
        if staying:
            raise Unknown(f"{len(staying)} things that customers have written could not be removed: {staying[0]}")

    def _call(self, number: str) -> Call:
        """How the thing with this number is written."""
        name, template = self._made(number), self.template
        body = json.loads(json.dumps(template.body).replace(_NAME, name))
        return Call(template.method, template.path.replace(_NAME, name), body)

    def _made(self, number: str) -> str:
        """A name of the suite's own."""
        return f"{self.ledger}-{number}"

    def _name(self, attempt: Attempt) -> str:
        """What it is called; empty when only the website knows it, which has not told."""
        return attempt.facts.get("id", "") if self.template.id else self._made(f"{attempt.seq:06d}")

    def _read(self, names: Sequence[str]) -> Sequence[Answer]:
        """The page of each thing; where one page shows all, that one."""
        paths = [self.template.read.replace(_NAME, name) for name in names]
        pages = dict(zip(dict.fromkeys(paths), self._send("GET", list(dict.fromkeys(paths))), strict=True))
        for answer in pages.values():
            if answer.status in (0, 401, 403, 429) or answer.status >= 500:  # it says nothing of what is there
                raise Unknown(f"what customers have written could not be read: {answer}")
        return [pages[path] for path in paths]

    def _send(self, method: str, paths: Sequence[str], at_once: int = _AT_ONCE) -> list[Answer]:
        calls = [Call(method, path) for path in paths]
        pieces = [calls[start : start + _PIECE] for start in range(0, len(calls), _PIECE)]
        return [answer for piece in pieces for answer in self.way.send_all(piece, at_once)]

    def _sights(self, answer: Answer, name: str) -> int:
        """How often a page has a name. One that the website gave may be a number, and that stands for other things."""
        if answer.status != 200:  # the only status of a page
            return 0
        return 1 if self.template.id else answer.text.count(name)


def try_out(way: InClusterClient, template: Write, ledger: str) -> Written:
    """How customers write, once it was seen to work. Raises Unknown when it does not."""
    return Written(way, template, ledger).try_out()


def read(incident: Incident) -> LedgerVerdict:
    """What customers were told beside what the website shows. Raises Unknown when they have written nothing."""
    traffic = incident.traffic
    incident.stop_all()
    rows = traffic.listed()
    if rows is None:
        raise Unknown("nobody was writing, so nothing was confirmed that could be looked for")
    return compare(traffic.attempts(traffic.writers[0]), rows, "the website", incident.fault)


def is_all_there(needed: int = NEEDED) -> ComplaintMatcher[LedgerVerdict]:
    """Matches when everything is there once. Raises Unknown when too little was confirmed to say anything."""

    def complaints(read_back: LedgerVerdict) -> list[str]:
        verdict = read_back.judge(needed, needed)
        if verdict.kept:
            return []
        if verdict.kind != "broken":
            raise Unknown(str(verdict))
        missing = [f"confirmed things are missing: {len(read_back.lost)}"] if read_back.lost else []
        return [*missing, str(read_back)]

    return without_complaints("everything that was confirmed there once, and nothing else", complaints)


def demand_all_there(world: World) -> None:
    """Raises Broken unless the website comes to show everything that was confirmed to customers, exactly once."""
    reason = "Something that was confirmed to a customer is missing, or there twice"
    there = is_all_there(world.incident.traffic.needed_writes)
    world.eventually(lambda _: read(world.incident), there, _SHOWN_S, reason, must_take_it=True)
