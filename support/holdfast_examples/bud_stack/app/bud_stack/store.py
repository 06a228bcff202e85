"""Asynchronous access to a service's PostgreSQL database."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Any

from psycopg import AsyncConnection
from psycopg.rows import DictRow
from psycopg.types.json import Jsonb
from ref_common.database import Database
from ref_common.errors import ServiceError

from bud_stack.settings import POSTGRES_TIMEOUTS, DatabaseSettings
from bud_stack.web import not_found

UNAVAILABLE_ERROR = {"database_unavailable": "The database is away, and nothing was changed. Please try again later."}
CONNECTION_S = 2.0  # the longest wait for a connection; with 3 s per statement, a request fails within 5 s


class Transaction:
    """Runs the statements of one transaction. A dict among the values is passed as JSONB."""

    def __init__(self, connection: AsyncConnection[DictRow]) -> None:
        self._connection = connection

    async def all(self, statement: str, *values: Any) -> list[DictRow]:
        """Run a statement, and return all its rows."""
        parameters = [Jsonb(value) if isinstance(value, dict) else value for value in values]
        cursor = await self._connection.execute(statement, parameters)
        return await cursor.fetchall() if cursor.description else []

    async def first(self, statement: str, *values: Any) -> DictRow | None:
        """Run a statement, and return its first row or None."""
        return next(iter(await self.all(statement, *values)), None)

    async def first_or_404(self, resource: str, statement: str, *values: Any) -> DictRow:
        """Run a statement, and return its first row.

        If there is none, raise ServiceError 404 that names the resource.
        """
        if (row := await self.first(statement, *values)) is None:
            raise not_found(resource)
        return row


class Store(Database):
    """The connection pool for a service's database."""

    def __init__(self, settings: DatabaseSettings, size: int) -> None:
        name = settings.service_name
        super().__init__(
            settings.connection_parameters(name) | {"options": POSTGRES_TIMEOUTS},
            size,
            CONNECTION_S,
            name,
            UNAVAILABLE_ERROR,
            min_size=2,
        )

    @asynccontextmanager
    async def rows(self) -> AsyncIterator[Transaction]:
        """Open a transaction.

        Raise ServiceError 503 if the database fails, with the code "outcome_unknown" during the commit.
        """
        committing = False
        try:
            async with self.transaction() as connection:
                yield Transaction(connection)
                committing = True
        except ServiceError as error:
            if committing:
                raise ServiceError(503, "outcome_unknown", "Nobody knows yet whether this was done.") from error
            raise
