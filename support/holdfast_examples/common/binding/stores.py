"""Gives the examples access to the features that are specific to PostgreSQL and Redis.

Uses holdfast's internal modules, because the classes of the shipped stores are not public.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import cast

from holdfast import Installation, ObserverError, Pod, SqlClient
from holdfast.observer.clients.sql import SqlAccount
from holdfast.observer.observer import RespError
from holdfast.plugin.traffic import DIRECT
from holdfast.stores.postgres import tables
from holdfast.stores.postgres.kind import PostgresStore
from holdfast.stores.postgres.replica_checks import query_returns_rows
from holdfast.stores.postgres.writer import DirectProbeSpec, direct_probe
from holdfast.stores.redis.kind import RedisStore

REDIS_ERRORS = (ObserverError, RespError)  # no reply, or an error reply


class OnPostgresAndRedis(Installation):
    """An installation whose database is known to be PostgreSQL, and whose cache is known to be Redis."""

    @property
    def database(self) -> PostgresStore:
        """The profile's only PostgreSQL store."""
        return self.the(PostgresStore)

    @property
    def cache(self) -> RedisStore:
        """The profile's only Redis store."""
        return self.the(RedisStore)


def postgres(system: Installation, name: str = "") -> PostgresStore:
    """Return the PostgreSQL with this name in the profile, by default the scenario's database."""
    return system.the(PostgresStore, name) if name else cast(PostgresStore, system.database)


def schema_problems(database: PostgresStore) -> Iterator[str]:
    """Yield how the tables differ from those that the profile lists. Raises SqlError."""
    yield from tables.differences(database)


def replicas_with_rows(system: Installation, replicas: Sequence[Pod], query: str, *parameters: object) -> list[str]:
    """Return the names of the replicas on which a query finds a row."""
    return [pod.name for pod in replicas if query_returns_rows(system, pod, query, *parameters)]


def sql_client(system: Installation, user: str, password: str, database: str) -> SqlClient:
    """Return a client for another login or another database on the scenario's PostgreSQL."""
    return SqlClient(system.observer, SqlAccount(user, password, database), system.database.entry.port)


def primary_writer(system: Installation, ledger: str) -> DirectProbeSpec:
    """Return a probe that writes to holdfast's own table on the primary, on a new connection each time."""
    return direct_probe(system, DIRECT, postgres(system).primary_address, ledger)


def inspect_tables(system: Installation) -> tables.TableCheck:
    """Check the tables and foreign keys of every database for which the profile lists some."""
    return tables.check_required_tables(system)
