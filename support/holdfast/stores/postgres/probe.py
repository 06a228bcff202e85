"""The PostgreSQL writer, which runs in the observer's pod."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from typing import Any

import psycopg

from holdfast.observer.agent.probes import LedgerProbe
from holdfast.observer.agent.result import Result
from holdfast.observer.agent.sql import Account, Connection, Late

_NOT_SENT = "the connection is busy with the attempt before: nothing sent"
# Column defaults record the member and the timeline, since each manager names members differently.
_INSERT = """
INSERT INTO {table} (ledger_id, client, seq, payload, checksum) VALUES (%s, %s, %s, %s, %s)
RETURNING member, timeline"""
_CONNECTION_ENDED = ("08", "57P")  # classes of SQLSTATE in which a statement may have been applied all the same


class DirectProbe(LedgerProbe):
    """One row into a table of the suite's own; on a new connection, or on one that is kept until it breaks."""

    def __init__(self, spec: Mapping[str, Any]) -> None:
        self._connect_s = float(spec.get("connect_s", 1.0))  # seconds until connected
        self._statement_s = float(spec.get("statement_s", 2.0))  # seconds until confirmed
        super().__init__(spec, self._connect_s + self._statement_s)
        self._insertion = _INSERT.format(table=spec["table"])
        names = ("user", "password", "database")
        self._account = Account(str(spec["host"]), int(spec["port"]), *(str(spec[name]) for name in names))
        self._kept = bool(spec.get("kept"))
        self._connection: Connection | None = None
        self._turn = asyncio.Lock()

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
        values = (self.ledger, self.name, seq, self.payload(seq), self.note(seq).checksum)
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


def _first_line(error: BaseException) -> str:
    return str(error).strip().split("\n", 1)[0]


PROBE = DirectProbe
