"""The PostgreSQL writer, which runs in the observer's pod."""

from __future__ import annotations

import asyncio
import contextlib
import math
import os
import secrets
import time
from collections import deque
from collections.abc import Mapping
from typing import Any

import psycopg

from holdfast.plugin.probe import LedgerProbe, Result
from holdfast.stores.postgres.queries import PostgresConnection, PostgresLogin, StatementTimedOut

# Column defaults record the member and the timeline, since each manager names members differently.
_INSERT = """
INSERT INTO {table} (ledger_id, client, seq, payload, checksum) VALUES (%s, %s, %s, %s, %s)
RETURNING {server}, timeline"""
# How long a connection is reused. A new one costs the server a process and 25 ms. An old one may still go to a former
# primary that the Service no longer selects.
_MAX_REUSE_S = 0.5
# Limits idle connections and waiting statements, because each counts against max_connections.
_MAX_SPARE_CONNECTIONS = 4
_MAX_OPENING = 2  # how many connections extra attempts may open at once
_OPEN_EVERY_S = 0.02
_CONNECTION_ENDED = ("08", "57P")  # SQLSTATE classes after which the statement may still have been applied
_ABANDONED_SESSIONS = """FROM pg_stat_activity
WHERE wait_event = 'SyncRep' AND strpos(query, %s) > 0 AND query_start < now() - make_interval(secs => %s)"""
_TERMINATION_DELAY_S = 0.1  # until the server, too, sees the statement as older than its timeout
_MAX_PGPOOL_SESSIONS = 8  # a quarter of Pgpool's default pool, which the applications share
# Writes a commit record without waiting for a replica. The replica's reply to it releases the commits that do wait.
_WAKE_REPLICA = "/*NO LOAD BALANCE*/ SELECT txid_current()"  # Pgpool takes this function for a read
_MAX_TERMINATION_TRIES = 5  # after the last timeout; a try fails if the server is down or has no free connection


class _AbandonedCommits:
    """Terminates the sessions of one probe's writes that have timed out waiting for a synchronous replica.

    Such a session notices neither statement_timeout nor that its client has gone, so the probe would use up
    max_connections within seconds. Unlike a cancel request, termination never reports the write as successful.

    Pausing the writes would also limit the sessions, but would lengthen the measured downtime. After a change of
    synchronous_standby_names, PostgreSQL releases waiting commits only at the replica's next reply, which can take ten
    seconds if nothing is written.

    Behind Pgpool nothing may be terminated, so there the sessions are counted, and writes wait while too many exist.
    """

    def __init__(self, account: PostgresLogin, connect_s: float, statement_s: float) -> None:
        self.sql_comment = f"/* holdfast {secrets.token_hex(8)} */"  # identifies this probe's statements
        self._account = account
        self._connect_s = connect_s
        self._statement_s = statement_s
        self._timeout_count = 0
        self._is_pgpool: bool | None = None  # None until it has been checked
        self._is_closed = False
        self._open_sessions = 0  # of writes in progress
        self._stuck_sessions = 0  # of writes that have timed out, until a query shows that they have ended
        self._session_ended = asyncio.Event()
        self._task: asyncio.Task[None] | None = None

    def record_timeout(self) -> None:
        """Start to terminate the abandoned sessions in the background, unless that is already under way."""
        self._timeout_count += 1
        self._stuck_sessions += 1
        self._start_task()

    @property
    def has_free_session(self) -> bool:
        """Whether another write may start. Only Pgpool has a limit."""
        return not self._is_pgpool or self._open_sessions + self._stuck_sessions < _MAX_PGPOOL_SESSIONS

    async def reserve_session(self) -> bool:
        """Wait for a free session, as for a connection from a pool. Return False if none becomes free in time."""
        if self._is_pgpool is None and self._open_sessions > _MAX_SPARE_CONNECTIONS:
            self._start_task()  # by the first timeout, Pgpool's pool would be full
        try:
            async with asyncio.timeout(self._statement_s):  # a working database confirms another write by then
                while not self.has_free_session:
                    self._session_ended.clear()
                    await self._session_ended.wait()
        except TimeoutError:
            return False
        self._open_sessions += 1
        return True

    def release_session(self) -> None:
        self._open_sessions -= 1
        self._session_ended.set()

    def _start_task(self) -> None:
        if self._task is None or self._task.done():
            self._task = asyncio.create_task(self._terminate_until_none_is_left())

    def close(self) -> None:
        """Start no further try. Cancelling the current one would close its socket while psycopg still waits on it."""
        self._is_closed = True

    async def _terminate_until_none_is_left(self) -> None:
        """Repeat until a try has succeeded with no new timeout meanwhile, or too many tries have failed.

        Behind Pgpool, repeat until the sessions have ended by themselves.
        """
        failed_tries = 0
        while failed_tries < _MAX_TERMINATION_TRIES:
            timeouts_before = self._timeout_count
            await asyncio.sleep(_TERMINATION_DELAY_S)
            if self._is_closed:
                return
            succeeded = await self._try_to_terminate()
            if self._timeout_count > timeouts_before or (self._is_pgpool and self._stuck_sessions):
                failed_tries = 0
            elif succeeded:
                return
            else:
                failed_tries += 1

    async def _try_to_terminate(self) -> bool:
        """Terminate the abandoned sessions over a new connection. Return False after any error or timeout."""
        parameters = (self.sql_comment, self._statement_s)
        timeouts_before = self._timeout_count
        try:
            connection = await PostgresConnection.open(self._account, self._connect_s, self._statement_s)
            with contextlib.closing(connection):
                _, sessions = await connection.ask(f"SELECT pid {_ABANDONED_SESSIONS}", parameters, self._statement_s)
                is_piling_up = bool(sessions) or self._open_sessions > _MAX_SPARE_CONNECTIONS
                if is_piling_up:
                    await self._detect_pgpool(connection)
                if sessions and self._is_pgpool:
                    await connection.ask(_WAKE_REPLICA, (), self._statement_s)
                elif sessions:
                    statement = f"SELECT pg_terminate_backend(pid) {_ABANDONED_SESSIONS}"
                    await connection.ask(statement, parameters, self._statement_s)
        except (psycopg.Error, OSError, StatementTimedOut):
            return False
        self._stuck_sessions = self._timeout_count - timeouts_before + (len(sessions) if self._is_pgpool else 0)
        self._session_ended.set()
        return True

    async def _detect_pgpool(self, connection: PostgresConnection) -> None:
        """Find out whether the endpoint is Pgpool, which takes a terminated session for a shutdown and fails over."""
        if self._is_pgpool is None:
            try:
                await connection.ask("SHOW pool_version", (), self._statement_s)  # Pgpool answers this itself
            except psycopg.errors.UndefinedObject:
                self._is_pgpool = False
            else:
                self._is_pgpool = True


class DirectProbe(LedgerProbe):
    """A probe that inserts each test row on a new connection. Extra attempts may reuse a recent connection."""

    def __init__(self, spec: Mapping[str, Any]) -> None:
        self._connect_s = float(spec.get("connect_s", 1.0))  # seconds until connected
        self._statement_s = float(spec.get("statement_s", 2.0))  # seconds until confirmed
        super().__init__(spec, self._connect_s + 2 * self._statement_s)  # it may first wait for a session
        self._account = PostgresLogin.from_settings(spec)
        self._abandoned_commits = _AbandonedCommits(self._account, self._connect_s, self._statement_s)
        insert_sql = _INSERT.format(table=spec["table"], server=spec.get("server", "member"))
        self._insert_sql = f"{insert_sql} {self._abandoned_commits.sql_comment}"
        self._idle: deque[tuple[float, PostgresConnection]] = deque()  # each with the time at which it was requested
        self._opening = 0  # extra attempts in progress on a new connection
        self._last_opened_at = -math.inf
        self._running_statements = 0
        self._confirmed_count = 0
        self._reuses_connection = bool(spec.get("keeps"))  # for scheduled attempts too, as long as it works
        self._max_reuse_s = math.inf if self._reuses_connection else _MAX_REUSE_S
        self._keep_idle_until = math.inf if self._reuses_connection else 0.0  # each extra attempt extends this

    async def attempt(self, seq: int) -> Result:
        """Insert the row with sequence number `seq`, and return the outcome."""
        confirmed_before = self._confirmed_count
        if not await self._abandoned_commits.reserve_session():
            if self._confirmed_count > confirmed_before:  # the database works, so only our own limit is in the way
                return Result("unsent")
            return Result("fail", f"not sent: {_MAX_PGPOOL_SESSIONS} earlier writes are still stuck behind Pgpool")
        try:
            requested_at = time.monotonic()
            connection = self._idle.pop()[1] if self._reuses_connection and self._idle else await self._connect()
            if isinstance(connection, Result):
                return connection
            return await self._insert_and_release(connection, requested_at, seq)
        finally:
            self._abandoned_commits.release_session()

    async def extra(self, seq: int) -> Result:
        """Insert a row between the scheduled attempts, on an idle connection if there is one.

        New connections are rate-limited, so that they do not pile up on a server that is slow to accept them.
        """
        if not self._abandoned_commits.has_free_session:
            return Result("unsent")
        self._keep_idle_until = time.monotonic() + self._max_reuse_s
        self._prune_idle()
        if not self._idle and self._may_open() and (error := await self._check_tcp()):
            return Result("fail", f"not connected: {error}")
        self._prune_idle()
        if self._idle:
            requested_at, connection = self._idle.pop()
            return await self._insert_and_release(connection, requested_at, seq)
        if not self._may_open():
            return Result("unsent")
        self._opening, self._last_opened_at = self._opening + 1, time.monotonic()
        try:
            return await self.attempt(seq)
        finally:
            self._opening -= 1

    def _may_open(self) -> bool:
        """Return whether the rate and concurrency limits allow another new connection."""
        return (
            self._opening < _MAX_OPENING
            and self._running_statements <= _MAX_SPARE_CONNECTIONS
            and time.monotonic() >= self._last_opened_at + _OPEN_EVERY_S
        )

    async def _check_tcp(self) -> str:
        """Open a plain TCP connection to the server. Return the error, or an empty string on success.

        Any number of attempts can wait here without putting load on the server.
        """
        if self._account.has_host_list:
            return ""  # only a login shows which host accepts writes
        try:
            async with asyncio.timeout(self._connect_s):
                _, writer = await asyncio.open_connection(self.names.address(self._account.host), self._account.port)
        except OSError as error:
            if error.errno and error.errno > 0:
                return os.strerror(error.errno)
            return str(error) or "timed out"
        writer.close()
        return ""

    async def _insert_and_release(self, connection: PostgresConnection, requested_at: float, seq: int) -> Result:
        """Insert a row, and then keep the connection for reuse or close it."""
        result = None
        self._running_statements += 1
        try:
            result = await self._insert(connection, seq)
        finally:
            self._running_statements -= 1
            if result and result.outcome == "ok" and time.monotonic() < self._keep_idle_until:
                self._idle.append((requested_at, connection))
            else:
                connection.close()
            self._prune_idle()
        return result

    def _prune_idle(self) -> None:
        """Close the idle connections that are too old or too many, and sort the rest from oldest to newest."""
        self._idle = deque(sorted(self._idle, key=lambda entry: entry[0]))
        while self._idle and (
            len(self._idle) > _MAX_SPARE_CONNECTIONS or self._idle[0][0] < time.monotonic() - self._max_reuse_s
        ):
            self._idle.popleft()[1].close()

    async def _connect(self) -> PostgresConnection | Result:
        """Return a new connection, or a failed `Result` if it cannot be opened."""
        try:
            return await PostgresConnection.open(self._account, self._connect_s, self._statement_s)
        except (psycopg.Error, OSError) as error:  # TimeoutError is an OSError
            return Result("fail", f"not connected: {_first_line(error) or 'timed out'}")

    async def _insert(self, connection: PostgresConnection, seq: int) -> Result:
        """Insert one row. The outcome is "info" if it is uncertain whether the row was committed."""
        values = (self.ledger, self.name, seq, self.payload(seq), self.note(seq).checksum)
        sent = time.monotonic()
        try:
            _, rows = await connection.ask(self._insert_sql, values, self._statement_s)
        except StatementTimedOut as error:
            self._abandoned_commits.record_timeout()
            return Result("info", str(error), sent=sent)
        except psycopg.Error as error:
            state = error.sqlstate or ""
            is_definite = bool(state) and not state.startswith(_CONNECTION_ENDED)
            return Result("fail" if is_definite else "info", f"{state} {_first_line(error)}".strip(), sent=sent)
        self._confirmed_count += 1
        return Result("ok", answered_by=str(rows[0][0]), timeline=str(rows[0][1]), sent=sent)

    def close(self) -> None:
        self._abandoned_commits.close()
        while self._idle:
            self._idle.pop()[1].close()


def _first_line(error: BaseException) -> str:
    return str(error).strip().split("\n", 1)[0]


LONGEST_RUN_S = 24 * 3600.0  # its rows never expire
PROBE = DirectProbe
