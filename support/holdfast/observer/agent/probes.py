"""The probes: what one attempt does, and what it calls ok, fail and info. No probe repeats anything."""

from __future__ import annotations

import json
from abc import ABC, abstractmethod
from collections import deque
from collections.abc import Callable, Mapping, Sequence
from typing import Any, Protocol

from . import reading, store_modules
from .failure import NetworkFailure
from .ledger_ids import Note, note
from .names import RecentNames
from .result import Outcome, Result
from .web import CONNECT_S, TOO_MANY, Line, Reply, exchange, unread

_HIGHEST_RATE = 200.0  # attempts per second of one probe; above, the observer would be the load
_MOST_IN_FLIGHT = 1200  # rate x deadline of one probe: so many attempts may hang at once, each a few kilobytes


class Probe(Protocol):
    """One kind of attempt at one rate."""

    name: str
    rate: float  # attempts per second
    within: float  # seconds that one attempt may take

    async def prepare(self) -> None:
        """What must be there before the first attempt is planned. Raises OSError or TimeoutError."""

    def intent(self, seq: int) -> Mapping[str, Any]:
        """What is written into the journal before the attempt."""

    async def attempt(self, seq: int) -> Result:
        """One attempt; raises only for defects of the agent itself."""

    async def extra(self, seq: int) -> Result:
        """The same between the steady attempts, in the cheapest way that tells as much."""

    def close(self) -> None:
        """Lets go of what was kept between attempts."""


class _Base(ABC):
    def __init__(self, spec: Mapping[str, Any], within: float) -> None:
        self.name = str(spec["name"])
        self.rate = float(spec["rate"])
        self.within = float(spec.get("within") or within)
        self.names = RecentNames()
        if not 0 < self.rate <= _HIGHEST_RATE or self.rate * self.within > _MOST_IN_FLIGHT:
            raise ValueError(f"{self.name}: {self.rate:g} per second for {self.within:g} s each is more than allowed")

    async def prepare(self) -> None:
        return None

    def intent(self, seq: int) -> Mapping[str, Any]:
        del seq  # only probes that write have something to announce
        return {}

    @abstractmethod
    async def attempt(self, seq: int) -> Result:
        """Makes one attempt, without a retry, and ends within `within` seconds. It must not block the event loop."""

    async def extra(self, seq: int) -> Result:
        return await self.attempt(seq)

    def close(self) -> None:
        return None


class HttpProbe(_Base):
    """A request with an expected status, and what must be there beside it. Reading: no answer is a failure."""

    def __init__(self, spec: Mapping[str, Any]) -> None:
        super().__init__(spec, 5.0)  # seconds; what reads only is answered at once or not at all
        self._urls: list[str] = list(spec["urls"])
        self._method = str(spec.get("method", "GET"))
        self._headers: dict[str, str] = dict(spec.get("headers", {}))
        self._body = None if spec.get("json") is None else json.dumps(spec["json"]).encode()
        self._statuses: list[int] = list(spec.get("expect_status", [200]))
        self._fields: dict[str, str] = dict(spec.get("expect_fields", {}))
        self._told: dict[str, str] = dict(spec.get("expect_headers", {}))
        self._words = str(spec.get("expect_words", ""))
        self._sending_s = float(spec.get("sending_s", 0.0))
        self._connect_s = float(spec.get("connect_s") or CONNECT_S)
        self._tls, self._kept = spec.get("tls"), deque[Line]() if spec.get("kept") else None
        if self._body is not None:
            self._headers |= {"content-type": "application/json"}

    async def attempt(self, seq: int) -> Result:
        return await self._ask(seq, self._sending_s, str)

    async def extra(self, seq: int) -> Result:
        return await self._ask(seq, 0.0, self.names.address)

    async def _ask(self, seq: int, sending_s: float, address: Callable[[str], str]) -> Result:
        url = self._urls[seq % len(self._urls)]
        asked = f"{self.name}-{seq:08d}"
        headers = self._headers | {"x-request-id": asked}
        reply = await exchange(
            url,
            self._method,
            headers,
            self._body,
            self.within,
            self._connect_s,
            sending_s=sending_s,
            tls=self._tls,
            kept=self._kept,
            address=address,
        )
        instance = reply.headers.get("x-served-by", "")
        if reply.status in self._statuses and (self._words or self._fields):
            reply = unread(why) if (why := reading.obstacle(reply, as_json=bool(self._fields))) else reply
        if reply.failure == NetworkFailure.UNREADABLE:
            return Result("info", reply.error, unreadable=True)
        if reply.status not in self._statuses:
            return Result("fail", reply.error or _short(reply, asked), reply.status, instance=instance)
        if not reading.has(reply, self._words):
            return Result("fail", f'a page without "{self._words}"', reply.status, instance=instance)
        told = reply.json() if self._fields else {}
        wrong = [name for name, value in self._told.items() if reply.headers.get(name) != value]
        wrong += [place for place, value in self._fields.items() if str(_at(told, place)) != value]
        if wrong:
            return Result("fail", f"another {', '.join(wrong)} than asked for", reply.status, instance=instance)
        return Result("ok", "", reply.status, instance=instance)

    def close(self) -> None:
        while self._kept:
            self._kept.pop()[1].transport.abort()


class WriteProbe(_Base):
    """Writes something new; the mark of the ledger travels with it, and its confirmation says what was confirmed."""

    def __init__(self, spec: Mapping[str, Any]) -> None:
        super().__init__(spec, 12.0)  # seconds: a usual deadline of 10 s and 2 s of travel
        self._ledger, self._method = str(spec["ledger"]), str(spec["method"])
        self._urls: list[str] = list(spec["urls"])
        self._headers = {**spec["headers"], "content-type": "application/json"}
        self._body, self._tls = json.dumps(spec["body"]), spec.get("tls")
        self._turns: dict[str, list[str]] = {name: list(values) for name, values in spec["turns"].items()}
        self._wrote, self._told = dict(spec["wrote"]), dict(spec["told"])
        self._done, self._refused, self._open = list(spec["done"]), list(spec["refused"]), list(spec["open"])
        if not (self._urls and all(self._turns.values())):
            raise ValueError(f"{self.name}: needs an address, and a value for each turn")

    def _words(self, seq: int) -> dict[str, str]:
        """What the names in braces stand for in this attempt."""
        return {"seq": f"{seq:06d}", **{name: values[seq % len(values)] for name, values in self._turns.items()}}

    def _written(self, seq: int) -> dict[str, str]:
        return {name: _filled(text, self._words(seq)) for name, text in self._wrote.items()}

    def _note(self, seq: int) -> Note:
        return note(self._ledger, self.name, seq, *self._written(seq).values())

    def intent(self, seq: int) -> Mapping[str, Any]:
        return {"checksum": self._note(seq).checksum} if self._ledger else {}

    async def attempt(self, seq: int) -> Result:
        words = {**self._words(seq), "note": str(self._note(seq))}
        body = _filled(self._body, {name: json.dumps(word)[1:-1] for name, word in words.items()})  # without quotes
        asked = "-".join(filter(None, (self._ledger, self.name, f"{seq:06d}")))[-64:]  # 64: what systems take over
        url, headers = _filled(self._urls[seq % len(self._urls)], words), self._headers | {"x-request-id": asked}
        reply = await exchange(url, self._method, headers, body.encode(), self.within, tls=self._tls)
        return self._judge(reply, seq, asked)

    def _judge(self, reply: Reply, seq: int, asked: str) -> Result:
        instance = reply.headers.get("x-served-by", "")
        if reply.status == 0:
            return Result("info" if reply.sent else "fail", reply.error)
        answer = reply.json()
        told = {name: found for name, place in self._told.items() if (found := _at(answer, place)) is not None}
        if reply.status in self._done and ("id" in told or "id" not in self._told):
            member, _, timeline = reply.headers.get("x-confirmed-by", "").partition("/")
            facts = {name: str(value) for name, value in told.items()} | self._written(seq)
            return Result("ok", "", reply.status, member, timeline, instance, facts)
        refused = _shows(self._refused, reply.status, answer) and not _shows(self._open, reply.status, answer)
        return Result("fail" if refused else "info", _short(reply, asked), reply.status, instance=instance)


class JourneyProbe(_Base):
    """A customer's actions, each time from the same session.

    Its facts have the outcome of each write that was sent, and once for each new sign-in why it has `signed_in`.
    The writes with their sessions, and the `grant` of that sign-in, are private.
    """

    def __init__(self, spec: Mapping[str, Any]) -> None:
        from .journeys.performer import Performer  # here, or the process of each SQL writer would wait for httpx

        super().__init__(spec, 12.0)  # as a write
        self._customer, self._steps = Performer(spec), spec["steps"]
        self._grant = self._customer.sign_in.session["grant"]

    async def attempt(self, seq: int) -> Result:
        done = await self._customer.perform(self._steps, self.within, seq=f"{seq:06d}", patient=False)
        facts, private = {number: write["outcome"] for number, write in done.writes.items()}, dict(done.writes)
        is_kept = done.status != TOO_MANY  # a throttled attempt leaves no facts
        if is_kept and (grant := self._customer.sign_in.session["grant"]) is not self._grant:
            self._grant = private["grant"] = grant
            facts["signed_in"] = "refused" if grant["refused"] else "announced"
        if done.step < 0:
            return Result("ok", instance=done.instance, facts=facts, private=private)
        if done.signed_out:  # this one has failed; the next ones get a new session
            self._customer.sign_in_again(self.within)
        wrote = any(write["outcome"] != "fail" for write in done.writes.values())
        told = f"{self._steps[done.step]['sentence']}: {done.came or f'no value for {done.no_value}'}"
        told = told.replace(done.values["id"], "...") if "id" in done.values else told  # so that equal ones are counted
        status = 0 if wrote and done.status == TOO_MANY else done.status  # its write must stay in the journal
        outcome: Outcome = "info" if wrote else "fail"
        unreadable = done.failure == NetworkFailure.UNREADABLE
        return Result(
            outcome, told, status, instance=done.instance, facts=facts, unreadable=unreadable, private=private
        )


class LedgerProbe(_Base):
    """The base of a store's writer: each attempt stores `note(seq)`, by which the ledger finds it again."""

    def __init__(self, spec: Mapping[str, Any], within: float) -> None:
        super().__init__(spec, within)
        self.ledger = str(spec["ledger"])

    def payload(self, seq: int) -> str:
        """The content that the note's checksum covers; plain text, so that a person can read it."""
        return f"row {seq:06d}"

    def note(self, seq: int) -> Note:
        """The ID of this attempt's write. Store it as `str(note)`."""
        return note(self.ledger, self.name, seq, self.payload(seq))

    def intent(self, seq: int) -> Mapping[str, Any]:
        """What the journal records before the attempt. A consumer writes nothing, and returns `{}`."""
        return {"checksum": self.note(seq).checksum}


_KINDS: dict[str, Callable[[Mapping[str, Any]], Probe]] = {
    "http": HttpProbe,
    "write": WriteProbe,
    "journey": JourneyProbe,
}


def probe_from(spec: Mapping[str, Any]) -> Probe:
    """The probe that a plan describes. Raises ValueError or KeyError with what is wrong."""
    name = str(spec.get("kind"))
    kind: Callable[[Mapping[str, Any]], Probe] | None = _KINDS.get(name) or store_modules.exported(name, "PROBE")
    if kind is None:
        raise ValueError(f"there is no probe {spec.get('kind')!r}; there are {', '.join(_KINDS)}")
    return kind(spec)


def _short(reply: Reply, asked: str) -> str:
    """A refusal without the id of its request, so that equal ones can be counted together."""
    told = reply.body[:1000].replace(asked.encode(), b"...")[:150]  # characters that tell its reason
    return told.decode(errors="replace").strip() or f"status {reply.status}"


def _at(told: Any, place: str) -> Any:
    """What a JSON object says there, such as error.code; None when it says nothing."""
    for name in place.split("."):
        told = told.get(name) if isinstance(told, dict) else None
    return told


def _shows(signs: Sequence[Mapping[str, Any]], status: int, told: Any) -> bool:
    return any(
        one["least"] <= status <= one["most"] and (not one["place"] or str(_at(told, one["place"])) == one["text"])
        for one in signs
    )


def _filled(text: str, words: Mapping[str, str]) -> str:
    for name, word in words.items():
        text = text.replace(f"{{{name}}}", word)
    return text
