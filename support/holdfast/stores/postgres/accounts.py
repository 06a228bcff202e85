"""Credentials and SQL clients for a PostgreSQL database, inside or outside the cluster."""

from __future__ import annotations

from abc import abstractmethod
from collections.abc import Mapping, Sequence
from dataclasses import asdict
from functools import cached_property

from holdfast.plugin.rows import RowQuery, RowSummary, SummarizesRows
from holdfast.plugin.store import (
    Account,
    BaseStore,
    ConnectionLimit,
    ReportsConnectionLimits,
    SqlAccount,
    SqlClient,
    Traffic,
    begin_writing,
    is_watch_run,
    password_of,
    read_unmasked_secret,
    tls_of,
    unsafe_target,
)
from holdfast.stores.postgres import existing_rows
from holdfast.stores.postgres.connections import read_limits
from holdfast.stores.postgres.section import PostgresSection
from holdfast.stores.postgres.table import PostgresLedgerTable, qualified_table_name

SLOW_RATE = 2.0  # writes a second


class PostgresBase(BaseStore, ReportsConnectionLimits, SummarizesRows):
    """The base class of in-cluster and external PostgreSQL stores: accounts, SQL clients and holdfast's test table."""

    entry: PostgresSection
    slow_write_seconds = 0.0  # see `write_slowly`

    def write_slowly(self, seconds: float) -> Traffic:
        """Start a single writer at `SLOW_RATE`, which may run for up to `seconds`."""
        self.slow_write_seconds = seconds
        try:
            return begin_writing(self)
        finally:
            self.slow_write_seconds = 0.0

    @property
    @abstractmethod
    def primary_address(self) -> str:
        """The host name at which clients reach the primary, followed by `:<port>` if that differs from `port`."""

    @abstractmethod
    def require_access(self) -> None:
        """Raise AccessDenied if holdfast cannot connect or log in to the database."""

    def connection_limits(self) -> Sequence[ConnectionLimit]:
        """Return the limits of the primary, and of the writers' role and database."""
        return read_limits(self.writer_sql, self.primary_address)

    def summarize_rows(self, query: RowQuery, within: float) -> RowSummary:
        """Run a team's query on the primary, and return the summary of its rows. Raises RowsUnreadable."""
        host, port = SqlClient.split_host_port(self.primary_address, self.port)
        login = {"host": host, "port": port, **asdict(self.credentials_for(self.account, query.database))}
        request = login | existing_rows.build_statements(query)
        response = self.system.observer.ask_store("postgres", "summarize", request, within=within)
        return existing_rows.parse_summary(response, self.account.user)

    @property
    def port(self) -> int:
        return self.entry.external.port if self.entry.external else self.entry.port

    @cached_property
    def account(self) -> Account:
        """holdfast's account, with the user and database names read from Secrets where the profile asks for that."""
        configured = self.entry.account
        secret_refs = {"user": configured.user_from, "database": configured.database_from}
        return configured.model_copy(
            update={key: read_unmasked_secret(self, ref) for key, ref in secret_refs.items() if ref}
        )

    @property
    def _reader(self) -> Account:
        """The account for read queries: the installation's read-only account, or else holdfast's."""
        return self.system.reader_account or self.account

    @cached_property
    def sql(self) -> SqlClient:
        """The SQL client for read queries on any member."""
        return self._sql_as(self._reader)

    @cached_property
    def writer_sql(self) -> SqlClient:
        """The SQL client with holdfast's account, which writes only to the test table."""
        return self._sql_as(self.account)

    @property
    def ledger_table(self) -> PostgresLedgerTable:
        """holdfast's test table on the primary."""
        return PostgresLedgerTable(self.writer_sql, self.primary_address, self.entry.account.table_schema)

    def require_unused_test_table(self) -> None:
        """Raise Refusal if two runs would share the test table. Raises SqlError.

        Only runs with faults take turns through the Lease. A run whose table is replaced would report data loss, even
        if it has stopped writing and only has to read its rows back.
        """
        system, table = self.system, self.ledger_table
        is_watch = is_watch_run()
        conflicting_runs = self.other_live_runs()
        if not is_watch and not conflicting_runs:
            return
        owner = table.owning_run()
        if is_watch and owner == system.run:  # all scenarios of a watch run at the same time
            problem = f'Two entries of the watched profiles name the database of the store "{self.name}".'
            raise unsafe_target(problem, "Watch only one of them, or give each its own `account.database`.")
        # A run that was killed has no heartbeat, but its writers may still be running.
        if owner in conflicting_runs or (is_watch and table.other_writing_run(system.run)):
            problem = f'Another run ({owner}) is using the test table in the store "{self.name}".'
            raise unsafe_target(
                problem, "Wait for that run to end. If it was killed, its writers stop within 15 minutes."
            )

    @property
    def table(self) -> str:
        """The schema-qualified name of holdfast's test table."""
        return qualified_table_name(self.entry.account.table_schema)

    def credentials_for(self, account: Account, database: str = "") -> SqlAccount:
        """Return the credentials for an account of the profile, including its password and TLS certificates."""
        return SqlAccount(account.user, password_of(self, account.secret), database or account.database, self._tls)

    @cached_property
    def _tls(self) -> Mapping[str, str] | None:
        """The TLS settings and certificates for connections, or None if the profile has none."""
        return tls_of(self, self.entry.tls)

    def _sql_as(self, account: Account, port: int = 0, database: str = "") -> SqlClient:
        """Return a SQL client that logs in with the account, optionally on another port or to another database."""
        return SqlClient(self.system.observer, self.credentials_for(account, database), port or self.port)
