"""SQL queries to one database member, run by the observer inside the cluster."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Protocol

Row = Mapping[str, Any]


class SqlError(Exception):
    """A query of `SqlClient` failed or timed out; `sqlstate` is empty if the server sent none."""

    def __init__(self, host: str, error: str, sqlstate: str) -> None:
        super().__init__(f"{host}: {error}" + (f" ({sqlstate})" if sqlstate else ""))
        self.host = host
        self.error = error
        self.sqlstate = sqlstate


@dataclass(frozen=True, slots=True)
class SqlAccount:
    """A database login."""

    user: str
    password: str
    database: str
    tls: Mapping[str, str] | None = None  # see observer/agent/tls.py; None uses TLS if the server offers it

    def __repr__(self) -> str:
        return f"Account({self.user}@{self.database})"  # never the password


@dataclass(frozen=True, slots=True)
class SqlResult:
    """The rows or the error of a SQL statement. Decimals, timestamps and UUIDs are returned as text."""

    rows: Sequence[Sequence[Any]] = ()
    columns: Sequence[str] = ()
    error: str = ""
    sqlstate: str = ""
    duration: float = field(default=0.0, compare=False)  # seconds


class SqlObserver(Protocol):
    """The part of the observer's client that runs SQL inside the cluster."""

    def ask_sql(
        self,
        host: str,
        port: int,
        user: str,
        password: str,
        database: str,
        statement: str,
        params: Sequence[Any] = (),
        *,
        tls: Mapping[str, str] | None = None,
        within: float = 5.0,
    ) -> SqlResult:
        """Run one statement on a new connection, with a timeout of `within` seconds, and return its rows or error."""


class SqlClient:
    """Runs SQL from inside the cluster as one account. Each query opens a new connection, so none hides an outage."""

    # To connect to one host of a host list: the shortest connect_timeout that every libpq honours.
    HOST_TIMEOUT_S = 2.0

    def __init__(self, observer: SqlObserver, account: SqlAccount, port: int = 5432) -> None:
        self._observer, self._account, self._port = observer, account, port

    @staticmethod
    def host_list_timeout(host: str) -> float:
        """Return the seconds that it takes at most to try every host of a comma-separated list; 0 for a single host."""
        hosts = host.split(",")
        return SqlClient.HOST_TIMEOUT_S * len(hosts) if len(hosts) > 1 else 0.0

    @staticmethod
    def split_host_port(host: str, port: int) -> tuple[str, int]:
        """Split `host[:port]`, with `port` as the default. A Service may use a different port than its pods."""
        if host.count(":") != 1:  # several colons mean an IPv6 address
            return host, int(port)
        name, _, explicit_port = host.partition(":")
        return name, int(explicit_port or port)

    def ask(self, host: str, statement: str, params: Sequence[Any] = (), within: float = 5.0) -> list[Row]:
        """Run a statement with a timeout of `within` seconds, and return its rows as dicts. Raises SqlError.

        `host` may list several hosts, separated by commas. The timeout is then extended if necessary, so that one that
        hangs leaves time for the others.
        """
        within = max(within, 2 * self.host_list_timeout(host))  # the observer allows half of it for connecting
        result = self._observer.ask_sql(
            *self.split_host_port(host, self._port),
            self._account.user,
            self._account.password,
            self._account.database,
            statement,
            params,
            tls=self._account.tls,
            within=within,
        )
        if result.error:
            raise SqlError(host, result.error, result.sqlstate or "")
        return [dict(zip(result.columns, row, strict=True)) for row in result.rows]

    def code(self, host: str, statement: str, params: Sequence[Any] = (), within: float = 5.0) -> str:
        """Return the SQLSTATE of a rejected statement, or "" on success. Raises SqlError for an error without one."""
        try:
            self.ask(host, statement, params, within)
        except SqlError as error:
            if not error.sqlstate:
                raise
            return error.sqlstate
        return ""

    def value(self, host: str, statement: str, params: Sequence[Any] = (), within: float = 5.0) -> Any:
        """Return the first value of the first row. Raises SqlError if the query fails or finds no row."""
        rows = self.ask(host, statement, params, within)
        if not rows:
            raise SqlError(host, "the query returned no rows", "")
        return next(iter(rows[0].values()))
