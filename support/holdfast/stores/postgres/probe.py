"""The PostgreSQL writer, which runs in the observer's pod."""

from __future__ import annotations

import asyncio
import math
import os
import time
from collections import deque
from collections.abc import Mapping
from typing import Any

import psycopg

from holdfast.observer.agent.probes import LedgerProbe
from holdfast.observer.agent.result import Result
from holdfast.observer.agent.sql import Account, Connection, Late

# Column defaults record the member and the timeline, since each manager names members differently.
_INSERT = """
INSERT INTO {table} (ledger_id, client, seq, payload, checksum) VALUES (%s, %s, %s, %s, %s)
RETURNING {server}, timeline"""
# Seconds for which a connection is used again. A new one costs the server a process and 25 ms; an old one may lead to a
# former primary, to which the Service no longer leads.
_FRESH_S = 0.5
_SPARE = 4  # connections, idle or with a statement that waits: each takes one of the server's max_connections
_OPENING, _OPEN_EVERY_S = 2, 0.02  # new connections of extra attempts: at a time, and seconds between two
_CONNECTION_ENDED = ("08", "57P")  # classes of SQLSTATE in which a statement may have been applied all the same


class DirectProbe(LedgerProbe):
    """One row into the suite's own table, on a new connection; extra attempts use that again while it is fresh."""

    def __init__(self, spec: Mapping[str, Any]) -> None:
        self._connect_s = float(spec.get("connect_s", 1.0))  # seconds until connected
        self._statement_s = float(spec.get("statement_s", 2.0))  # seconds until confirmed
        super().__init__(spec, self._connect_s + self._statement_s)
        self._insertion = _INSERT.format(table=spec["table"], server=spec.get("server", "member"))
        self._account = Account.of(spec)
        self._idle: deque[tuple[float, Connection]] = deque()  # with the moment at which each was asked for
        self._opening, self._opened = 0, -math.inf  # extra attempts on a new connection, and when the last began
        self._busy = 0  # statements under way
        self._keeps = bool(spec.get("keeps"))  # whether steady attempts, too, use a connection for as long as it works
        self._fresh_s = math.inf if self._keeps else _FRESH_S
        self._wanted_until = math.inf if self._keeps else 0.0  # else they are kept only while extra attempts come

    async def attempt(self, seq: int) -> Result:
        asked = time.monotonic()
        connection = self._idle.pop()[1] if self._keeps and self._idle else await self._connect()
        return connection if isinstance(connection, Result) else await self._use(connection, asked, seq)

    async def extra(self, seq: int) -> Result:
        """Opens a connection only sparingly: a server that is slow to accept them would get more and more."""
        self._wanted_until = time.monotonic() + self._fresh_s
        self._tidy()
        if not self._idle and self._may_open() and (error := await self._unreachable()):
            return Result("fail", f"not connected: {error}")
        self._tidy()
        if self._idle:
            asked, connection = self._idle.pop()
            return await self._use(connection, asked, seq)
        if not self._may_open():
            return Result("unsent")
        self._opening, self._opened = self._opening + 1, time.monotonic()
        try:
            return await self.attempt(seq)
        finally:
            self._opening -= 1

    def _may_open(self) -> bool:
        return self._opening < _OPENING and self._busy <= _SPARE and time.monotonic() >= self._opened + _OPEN_EVERY_S

    async def _unreachable(self) -> str:
        """Why no TCP connection can be made. Those that wait here cost the server nothing, however many they are."""
        if self._account.has_host_list:
            return ""  # only a login shows which host accepts writes
        try:
            async with asyncio.timeout(self._connect_s):
                _, line = await asyncio.open_connection(self.names.address(self._account.host), self._account.port)
        except OSError as error:
            return os.strerror(error.errno) if error.errno and error.errno > 0 else str(error) or "time is over"
        line.close()
        return ""

    async def _use(self, connection: Connection, asked: float, seq: int) -> Result:
        result, self._busy = None, self._busy + 1
        try:
            result = await self._insert(connection, seq)
        finally:
            self._busy -= 1
            if result and result.outcome == "ok" and time.monotonic() < self._wanted_until:
                self._idle.append((asked, connection))
            else:
                connection.close()
            self._tidy()
        return result

    def _tidy(self) -> None:
        """Closes all but the newest fresh connections, which it leaves in the order of their age."""
        self._idle = deque(sorted(self._idle, key=lambda one: one[0]))
        while self._idle and (len(self._idle) > _SPARE or self._idle[0][0] < time.monotonic() - self._fresh_s):
            self._idle.popleft()[1].close()

    async def _connect(self) -> Connection | Result:
        try:
            return await Connection.open(self._account, self._connect_s, self._statement_s)
        except (psycopg.Error, OSError) as error:  # TimeoutError is an OSError
            return Result("fail", f"not connected: {_first_line(error) or 'time is over'}")

    async def _insert(self, connection: Connection, seq: int) -> Result:
        values = (self.ledger, self.name, seq, self.payload(seq), self.note(seq).checksum)
        sent = time.monotonic()
        try:
            _, rows = await connection.ask(self._insertion, values, self._statement_s)
        except Late as error:
            return Result("info", str(error), sent=sent)
        except psycopg.Error as error:
            state = error.sqlstate or ""
            known = bool(state) and not state.startswith(_CONNECTION_ENDED)
            return Result("fail" if known else "info", f"{state} {_first_line(error)}".strip(), sent=sent)
        return Result("ok", answered_by=str(rows[0][0]), timeline=str(rows[0][1]), sent=sent)

    def close(self) -> None:
        while self._idle:
            self._idle.pop()[1].close()


def _first_line(error: BaseException) -> str:
    return str(error).strip().split("\n", 1)[0]


PROBE = DirectProbe
