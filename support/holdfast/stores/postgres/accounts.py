"""How holdfast signs in to a PostgreSQL, whether that has pods or only an address."""

from __future__ import annotations

from abc import abstractmethod
from collections.abc import Mapping, Sequence
from functools import cached_property

from holdfast.clients.sql import Account, SqlClient
from holdfast.failover.base_store import BaseStore, begin_writing
from holdfast.failover.credentials import name_at, password_of, tls_of
from holdfast.profiles import model
from holdfast.scenario.platform.store_abilities import ConnectionLimit, ReportsConnectionLimits
from holdfast.scenario.traffic import Traffic
from holdfast.stores.postgres.connections import read_limits
from holdfast.stores.postgres.section import PostgresSection
from holdfast.stores.postgres.table import OwnTable, table_in

SLOW_RATE = 2.0  # writes a second


class AnyPostgres(BaseStore, ReportsConnectionLimits):
    """Its accounts, and the suite's own table."""

    entry: PostgresSection
    slowly_for = 0.0  # seconds; see `write_slowly`

    def write_slowly(self, seconds: float) -> Traffic:
        """As `begin_writing`, with one writer at SLOW_RATE, which may go on for so long."""
        self.slowly_for = seconds
        try:
            return begin_writing(self)
        finally:
            self.slowly_for = 0.0

    @property
    @abstractmethod
    def leader_address(self) -> str:
        """The name under which clients reach the primary, with its port where that is another one than `port`."""

    @abstractmethod
    def demand_access(self) -> None:
        """Raises AccessDenied if it keeps the suite out."""

    def connection_limits(self) -> Sequence[ConnectionLimit]:
        """Return the limits of the primary, and of the writers' role and database."""
        return read_limits(self.own_sql, self.leader_address)

    @property
    def port(self) -> int:
        return self.entry.external.port if self.entry.external else self.entry.port

    @cached_property
    def account(self) -> model.Account:
        """The suite's own, with the names that a Secret has."""
        kept = self.entry.account
        places = {"user": kept.user_from, "database": kept.database_from}
        return kept.model_copy(update={key: name_at(self, place) for key, place in places.items() if place})

    @property
    def _reader(self) -> model.Account:
        return self.system.reader or self.account

    @cached_property
    def sql(self) -> SqlClient:
        """Reads any member."""
        return self._sql_as(self._reader)

    @cached_property
    def own_sql(self) -> SqlClient:
        """Writes to the suite's own table, and to nothing else."""
        return self._sql_as(self.account)

    @property
    def own_table(self) -> OwnTable:
        """The suite's own table, at the primary."""
        return OwnTable(self.own_sql, self.leader_address, self.entry.account.table_schema)

    @property
    def table(self) -> str:
        return table_in(self.entry.account.table_schema)

    def login(self, kept: model.Account, database: str = "") -> Account:
        """An account with its password and its certificate."""
        return Account(kept.user, password_of(self, kept.secret), database or kept.database, self._tls)

    @cached_property
    def _tls(self) -> Mapping[str, str] | None:
        return tls_of(self, self.entry.tls)

    def _sql_as(self, kept: model.Account, port: int = 0, database: str = "") -> SqlClient:
        return SqlClient(self.system.observer, self.login(kept, database), port or self.port)
