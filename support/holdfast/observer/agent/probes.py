"""The probes: what one attempt does, and what it calls ok, fail and info. No probe repeats anything."""

from __future__ import annotations

import asyncio
import json
from collections import deque
from collections.abc import Callable, Mapping, Sequence
from typing import Any, Protocol

import psycopg

from .ledger_ids import Note, note
from .resp import Redis, Refused, master_named_by
from .result import Result
from .sql import Account, Connection, Late
from .web import Line, Reply, exchange

_HIGHEST_RATE = 200.0  # attempts per second of one probe; above, the observer would be the load
_MOST_IN_FLIGHT = 1200  # rate x deadline of one probe: so many attempts may hang at once, each a few kilobytes
_NOT_SENT = "the connection is busy with the attempt before: nothing sent"
# The table itself says who stores a row and on which timeline: each kind of database knows its members otherwise.
_INSERT = """
INSERT INTO {table} (ledger_id, client, seq, payload, checksum) VALUES (%s, %s, %s, %s, %s)
RETURNING member, timeline"""
_CONNECTION_ENDED = ("08", "57P")  # classes of SQLSTATE in which a statement may have been applied all the same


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

    def close(self) -> None:
        """Lets go of what was kept between attempts."""


class _Base:
    def __init__(self, spec: Mapping[str, Any], within: float) -> None:
        self.name = str(spec["name"])
        self.rate = float(spec["rate"])
        self.within = float(spec.get("within") or within)
        if not 0 < self.rate <= _HIGHEST_RATE or self.rate * self.within > _MOST_IN_FLIGHT:
            raise ValueError(f"{self.name}: {self.rate:g} per second for {self.within:g} s each is more than allowed")

    async def prepare(self) -> None:
        return None

    def intent(self, seq: int) -> Mapping[str, Any]:
        del seq  # only probes that write have something to announce
        return {}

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
        self._tls, self._kept = spec.get("tls"), deque[Line]() if spec.get("kept") else None
        if self._body is not None:
            self._headers |= {"content-type": "application/json"}

    async def attempt(self, seq: int) -> Result:
        url = self._urls[seq % len(self._urls)]
        asked = f"{self.name}-{seq:08d}"
        headers = self._headers | {"x-request-id": asked}
        reply = await exchange(
            url,
            self._method,
            headers,
            self._body,
            self.within,
            sending_s=self._sending_s,
            tls=self._tls,
            kept=self._kept,
        )
        instance = reply.headers.get("x-served-by", "")
        if reply.status not in self._statuses:
            return Result("fail", reply.error or _short(reply, asked), reply.status, instance=instance)
        if self._words.encode() not in reply.body:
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


class DirectProbe(_Base):
    """One row into a table of the suite's own; on a new connection, or on one that is kept until it breaks."""

    def __init__(self, spec: Mapping[str, Any]) -> None:
        self._connect_s = float(spec.get("connect_s", 1.0))  # seconds until connected
        self._statement_s = float(spec.get("statement_s", 2.0))  # seconds until confirmed
        super().__init__(spec, self._connect_s + self._statement_s)
        self._ledger, self._insertion = str(spec["ledger"]), _INSERT.format(table=spec["table"])
        names = ("user", "password", "database")
        self._account = Account(str(spec["host"]), int(spec["port"]), *(str(spec[name]) for name in names))
        self._kept = bool(spec.get("kept"))
        self._connection: Connection | None = None
        self._turn = asyncio.Lock()

    def intent(self, seq: int) -> Mapping[str, Any]:
        return {"checksum": self._note(seq).checksum}

    def _note(self, seq: int) -> Note:
        return note(self._ledger, self.name, seq, _payload(seq))

    async def attempt(self, seq: int) -> Result:
        if not self._kept:
            return await self._on_new(seq)
        try:
            async with asyncio.timeout(self.within):
                await self._turn.acquire()
        except TimeoutError:
            return Result("fail", _NOT_SENT)
        try:
            return await self._on_kept(seq)
        finally:
            self._turn.release()

    async def _on_new(self, seq: int) -> Result:
        connection = await self._connect()
        if isinstance(connection, Result):
            return connection
        try:
            return await self._insert(connection, seq)
        finally:
            connection.close()

    async def _on_kept(self, seq: int) -> Result:
        if self._connection is None:
            connection = await self._connect()
            if isinstance(connection, Result):
                return connection
            self._connection = connection
        result = await self._insert(self._connection, seq)
        if result.outcome != "ok":
            self.close()
        return result

    async def _connect(self) -> Connection | Result:
        try:
            return await Connection.open(self._account, self._connect_s, self._statement_s)
        except (psycopg.Error, OSError) as error:  # TimeoutError is an OSError
            return Result("fail", f"not connected: {_first_line(error) or 'time is over'}")

    async def _insert(self, connection: Connection, seq: int) -> Result:
        values = (self._ledger, self.name, seq, _payload(seq), self._note(seq).checksum)
        try:
            _, rows = await connection.ask(self._insertion, values, self._statement_s)
        except Late as error:
            return Result("info", str(error))
        except psycopg.Error as error:
            state = error.sqlstate or ""
            known = bool(state) and not state.startswith(_CONNECTION_ENDED)
            return Result("fail" if known else "info", f"{state} {_first_line(error)}".strip())
        return Result("ok", answered_by=str(rows[0][0]), timeline=str(rows[0][1]))

    def close(self) -> None:
        if self._connection is not None:
            self._connection.close()
            self._connection = None


class CacheProbe(_Base):
    """SET and WAIT for one copy, on the master that a watcher names; asked anew for each attempt."""

    def __init__(self, spec: Mapping[str, Any]) -> None:
        super().__init__(spec, 3.0)  # seconds; three watchers of 1 s each may have to be asked
        self._ledger = str(spec["ledger"])
        self._watchers: list[str] = list(spec["watchers"])
        self._master = str(spec["master"])
        self._password = str(spec.get("password", ""))
        self._watcher_password = str(spec.get("watcher_password", ""))

    def intent(self, seq: int) -> Mapping[str, Any]:
        return {"checksum": self._note(seq).checksum}

    def _note(self, seq: int) -> Note:
        return note(self._ledger, self.name, seq, _payload(seq))

    async def attempt(self, seq: int) -> Result:
        end = asyncio.get_running_loop().time() + self.within
        try:
            async with asyncio.timeout_at(end):
                host, port = await master_named_by(self._watchers, seq, self._master, self._watcher_password)
                connection = await Redis.connect(host, port, self._password)
        except (OSError, EOFError, TimeoutError, Refused) as error:
            return Result("fail", f"not connected: {str(error) or 'time is over'}")
        try:
            return await self._write(connection, seq, end, _short_name(host))
        finally:
            connection.close()

    async def _write(self, connection: Redis, seq: int, end: float, master: str) -> Result:
        key, accepted = f"hf:{self._ledger}:{self.name}:{seq:06d}", False
        try:
            async with asyncio.timeout_at(end):
                await connection.ask("SET", key, str(self._note(seq)), "EX", "3600")  # an hour, then it goes by itself
                accepted = True
                copies = int(await connection.ask("WAIT", "1", "500"))  # one follower within 500 ms
        except Refused as error:
            return Result("info" if accepted else "fail", str(error), answered_by=master)
        except (OSError, EOFError, TimeoutError) as error:
            return Result("info", str(error) or "time is over", answered_by=master)
        return Result("ok" if copies else "uncopied", answered_by=master)


_KINDS: dict[str, Callable[[Mapping[str, Any]], Probe]] = {
    "http": HttpProbe,
    "write": WriteProbe,
    "direct": DirectProbe,
    "cache": CacheProbe,
}


def probe_from(spec: Mapping[str, Any]) -> Probe:
    """The probe that a plan describes. Raises ValueError or KeyError with what is wrong."""
    kind = _KINDS.get(str(spec.get("kind")))
    if kind is None:
        raise ValueError(f"there is no probe {spec.get('kind')!r}; there are {', '.join(_KINDS)}")
    return kind(spec)


def _payload(seq: int) -> str:
    return f"row {seq:06d}"  # plain text, so that a person can read the table


def _short(reply: Reply, asked: str) -> str:
    """A refusal without the id of its request, so that equal ones can be counted together."""
    told = reply.body.replace(asked.encode(), b"...")[:150]  # characters that tell its reason
    return told.decode(errors="replace").strip() or f"status {reply.status}"


def _short_name(host: str) -> str:
    return host if host.replace(".", "").isdigit() else host.split(".", 1)[0]


def _first_line(error: BaseException) -> str:
    return str(error).strip().split("\n", 1)[0]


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
