"""The PostgreSQL client of the observer's pod, and the queries that use it.

Its timeouts hold against a frozen server, and it never sends a cancel request.
"""

from __future__ import annotations

import asyncio
import contextlib
import os
import re
import socket
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

import psycopg

from holdfast.plugin.probe import Tls, authority_file, certificate_file

_CONNECT_SHARE = 0.5  # of a query's timeout that connecting may use
_ABORT_GRACE_S = 1.0  # for a task to notice that its socket was shut down, which is normally immediate
# Servers that refuse options in the startup packet, as PgBouncer does. They get no statement_timeout: a SET would
# stay on a pooled connection, for the application to inherit.
_POOLERS: set[tuple[str, int]] = set()
_NO_OPTIONS = re.compile("unsupported startup parameter|RDS Proxy currently doesn.+t support .*option")
# What libpq puts around each host's error. It would push the later hosts out of the journal's short message.
_BOILERPLATE = re.compile(r"connection failed: |connection to server at .*? failed: | Is the server running .*?\?")
# Errors after which libpq tries no further host of a list. It gives no SQLSTATE for a connection that fails.
_ENDS_HOST_LIST = re.compile(
    "authentication failed|no password supplied|pg_hba.conf|does not exist|permission denied for|not permitted to log"
    "|too many (clients|connections)|connection slots|server closed the connection|certificate|does not support SSL"
    "|(FATAL|PANIC): could not "
)
_MAX_CONNECT_S = 10.0  # for a query with a long timeout
_QUERY_CANCELED = "57014"
# Every setting is local, so that a pooled connection keeps none. A row's text must not depend on the server's defaults,
# and a policy that would hide rows must be an error.
_BEGIN_READING = """BEGIN READ ONLY; SET LOCAL statement_timeout = {timeout_ms}; SET LOCAL row_security = off;
  SET LOCAL TimeZone = 'UTC'; SET LOCAL DateStyle = 'ISO'; SET LOCAL IntervalStyle = 'postgres';
  SET LOCAL extra_float_digits = 3; SET LOCAL bytea_output = 'hex'; SET LOCAL max_parallel_workers_per_gather = 0"""
# An error's text may quote a row. Caught here, it reaches neither holdfast nor the server's log, which a report has.
_SUMMARIZE = """DO $$ DECLARE summary refcursor; total text; digest text; BEGIN
  OPEN summary FOR EXECUTE current_setting('holdfast.statement');
  FETCH summary INTO total, digest;
  PERFORM set_config('holdfast.result', format('ok %s %s', total, digest), true);
EXCEPTION WHEN OTHERS THEN
  PERFORM set_config('holdfast.result', format('error %s ', SQLSTATE), true);
END $$"""


@dataclass(frozen=True, slots=True)
class PostgresLogin:
    """Connection parameters."""

    host: str  # or several with commas between them, of which the first that accepts writes is used
    port: int
    user: str
    password: str
    database: str
    tls: Tls | None = None  # None: TLS where the server offers it

    @classmethod
    def from_settings(cls, settings: Mapping[str, Any]) -> PostgresLogin:
        """Read the connection parameters from a query or a probe's spec. Raises KeyError if one is missing."""
        user, password, database = (str(settings[name]) for name in ("user", "password", "database"))
        return cls(str(settings["host"]), int(settings["port"]), user, password, database, settings.get("tls"))

    @property
    def has_host_list(self) -> bool:
        """Whether `host` is a comma-separated list of several hosts."""
        return "," in self.host


class StatementTimedOut(Exception):
    """The statement timed out, and may or may not have been applied."""


class PostgresConnection:
    """One autocommit connection, with client-side timeouts."""

    def __init__(self, raw: psycopg.AsyncConnection[tuple[Any, ...]]) -> None:
        self._raw = raw

    @classmethod
    async def open(cls, account: PostgresLogin, within: float, statement_s: float) -> PostgresConnection:
        """Connect within `within` seconds, with a statement timeout of `statement_s`.

        Raises `psycopg.Error`, OSError or TimeoutError, in which case no statement was sent.
        """
        if account.has_host_list:
            return await cls._open_first_writable(account, within, statement_s)
        return await cls._open_host(account, within, statement_s)

    @classmethod
    async def _open_first_writable(
        cls, account: PostgresLogin, within: float, statement_s: float
    ) -> PostgresConnection:
        """Try the hosts in order, each for an equal share of the time, as libpq does for a read-write session.

        psycopg's own loop differs: it resolves every name first, and goes on after a server has rejected the login.
        """
        hosts = account.host.split(",")
        host_timeout = within / len(hosts)
        failures = []
        for host in hosts:
            try:
                return await cls._open_host(replace(account, host=host), host_timeout, statement_s, "read-write")
            except (psycopg.OperationalError, OSError) as error:
                message = _BOILERPLATE.sub("", " ".join(str(error).split()))
                reason = message or f"no answer within {host_timeout:g} s"
                failures.append(f"{host}: {reason}")
                if _ENDS_HOST_LIST.search(reason):
                    break
        raise psycopg.OperationalError("; ".join(failures))

    @classmethod
    async def _open_host(
        cls, account: PostgresLogin, within: float, statement_s: float, session_attrs: str | None = None
    ) -> PostgresConnection:
        """Connect to a single host. If it is a pooler that rejects the statement timeout option, connect without it."""
        address = (account.host, account.port)
        options = f"-c statement_timeout={int(statement_s * 1000)}"  # in ms
        async with asyncio.timeout(within):  # libpq's own connect_timeout would make 2 s of anything shorter
            if address not in _POOLERS:
                try:
                    return cls(await _connect(account, options, session_attrs))
                except psycopg.OperationalError as error:
                    if not _NO_OPTIONS.search(str(error)):
                        raise
                    _POOLERS.add(address)
            return cls(await _connect(account, None, session_attrs))

    async def ask(
        self, statement: str, params: Sequence[Any], within: float
    ) -> tuple[list[str], list[tuple[Any, ...]]]:
        """Execute a statement, and return its column names and rows.

        Raises `psycopg.Error`. After `within` seconds, closes the connection and raises `StatementTimedOut`.
        """
        task = asyncio.ensure_future(self._execute(statement, params))
        done, _ = await asyncio.wait({task}, timeout=within)
        if not done:
            await self._abort_statement(task)
            raise StatementTimedOut(f"no answer within {within:g} s")
        return task.result()

    async def _execute(self, statement: str, params: Sequence[Any]) -> tuple[list[str], list[tuple[Any, ...]]]:
        """Execute a statement without a timeout, and return its column names and rows."""
        # With None for the parameters, psycopg does not treat percent signs as placeholders.
        cursor = await self._raw.execute(statement.encode(), tuple(params) or None)
        if cursor.description is None:
            return [], []
        return [column.name for column in cursor.description], await cursor.fetchall()

    async def _abort_statement(self, task: asyncio.Future[Any]) -> None:
        """Shut down the socket of a pending statement.

        Cancelling the task would make psycopg send a cancel request, and a commit that waits for a synchronous replica
        then succeeds without it: the observer would break what it measures.
        """
        with contextlib.suppress(OSError), socket.socket(fileno=os.dup(self._raw.pgconn.socket)) as sock:
            sock.shutdown(socket.SHUT_RDWR)
        await asyncio.wait({task}, timeout=_ABORT_GRACE_S)
        if task.done() and not task.cancelled():
            task.exception()  # prevents asyncio's "never retrieved" warning
        self.close()

    def close(self) -> None:
        """Close the connection immediately, without sending a cancel request to the server."""
        self._raw.pgconn.finish()


async def _connect(
    account: PostgresLogin, options: str | None, session_attrs: str | None
) -> psycopg.AsyncConnection[tuple[Any, ...]]:
    """Open an autocommit connection with psycopg. The server is verified only if the account has a CA."""
    client_certificate = certificate_file(account.tls or {}) or None
    ca_file = authority_file(account.tls or {}) or None
    if account.tls is None:
        ssl_mode = "prefer"
    elif ca_file:
        ssl_mode = "verify-full"
    else:
        ssl_mode = "require"
    return await psycopg.AsyncConnection.connect(
        host=account.host,
        port=account.port,
        user=account.user,
        password=account.password,
        dbname=account.database,
        autocommit=True,
        prepare_threshold=None,
        sslmode=ssl_mode,
        sslrootcert=ca_file,
        sslcert=client_certificate,
        sslkey=client_certificate,
        gssencmode="disable",
        client_encoding="utf8",  # from a database in SQL_ASCII, text would come as bytes
        application_name="holdfast-observer",
        options=options,
        target_session_attrs=session_attrs,
    )


async def sql(request: Mapping[str, Any], within: float) -> dict[str, Any]:
    """Run one statement on a new connection. Return its `columns` and `rows`, or its `error` and `sqlstate`."""
    account, deadline = PostgresLogin.from_settings(request), time.monotonic() + within
    try:
        connection = await PostgresConnection.open(account, within * _CONNECT_SHARE, within)
    except (psycopg.Error, OSError) as error:
        message = " ".join(str(error).split()) or "timed out"
        return {"error": f"not connected: {message}", "sqlstate": _sqlstate_of(error)}
    try:
        statement, params = str(request["statement"]), request.get("params", [])
        columns, rows = await connection.ask(statement, params, deadline - time.monotonic())
    except (psycopg.Error, StatementTimedOut) as error:
        return {"error": str(error).strip(), "sqlstate": _sqlstate_of(error)}
    finally:
        connection.close()
    return {"columns": columns, "rows": rows}


async def summarize(request: Mapping[str, Any], within: float) -> dict[str, Any]:
    """Run a `statement` that sums up a team's rows, read-only. Return `rows` and `digest`, or `error` and `sqlstate`.

    `check` runs first. It reads no row, so its error can be quoted.
    """
    account, deadline = PostgresLogin.from_settings(request), time.monotonic() + within
    try:
        connection = await PostgresConnection.open(account, min(within, _MAX_CONNECT_S), within)
    except (psycopg.Error, OSError) as error:
        return {"error": f"not connected: {' '.join(str(error).split()) or 'timed out'}", "sqlstate": ""}

    async def ask(statement: str, *params: str) -> list[tuple[Any, ...]]:
        _, rows = await connection.ask(statement, params, deadline - time.monotonic())
        return rows

    try:
        await ask(_BEGIN_READING.format(timeout_ms=max(1, int(1000 * (deadline - time.monotonic())))))
        # A statement with a parameter must be a single one, so the team's cannot end the transaction.
        await ask(request["check"].replace("%", "%%") + " OFFSET %s::int", "0")
        await ask("SELECT set_config('holdfast.statement', %s, true)", request["statement"])
        await ask(_SUMMARIZE)
        ((result,),) = await ask("SELECT current_setting('holdfast.result')")
        await ask("ROLLBACK")
    except StatementTimedOut as error:
        return {"error": str(error), "sqlstate": _QUERY_CANCELED}
    except psycopg.Error as error:
        return {"error": error.diag.message_primary or " ".join(str(error).split()), "sqlstate": _sqlstate_of(error)}
    finally:
        connection.close()
    status, value, digest = result.split(" ")
    if status == "error":
        return {"error": f"SQLSTATE {value}, whose text is not shown because it may quote a row", "sqlstate": value}
    return {"rows": value, "digest": digest}


def _sqlstate_of(error: Exception) -> str:
    return (error.sqlstate or "") if isinstance(error, psycopg.Error) else ""


QUERIES = {"sql": sql, "summarize": summarize}
