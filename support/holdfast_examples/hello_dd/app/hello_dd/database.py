"""Database access for the store's services: the connection pool, and batched lookups."""

import asyncio
from collections.abc import Awaitable, Callable
from typing import Generic, TypeVar

from psycopg import AsyncConnection
from psycopg.rows import DictRow
from ref_common import database

from hello_dd.models import Price, Product
from hello_dd.settings import StoreSettings

CONNECTIONS = 6  # per pod; the maximum of ten pods uses 60 of the server's 80
WAIT_S = 1.0  # for a free connection
BATCH_S = 0.02  # how long lookups are collected: too short to notice, and it caps the load at 50 queries a second
T = TypeVar("T", Price, Product)
OUTAGE_MESSAGES = {
    "database_unavailable": "The service cannot reach its data.",
    "orders_unavailable": "Orders cannot be taken or looked up at the moment.",
    "reports_unavailable": "Reports cannot be ordered or looked up at the moment.",
}


class Database(database.Database):
    """A connection pool that logs in with the service's own database role."""

    def __init__(self, settings: StoreSettings, role: str) -> None:
        libpq_parameters = {
            "host": settings.postgres_host,
            "dbname": settings.postgres_db,
            "user": role,
            "password": settings.postgres_password.get_secret_value(),
        }
        super().__init__(libpq_parameters, CONNECTIONS, WAIT_S, settings.service_name, OUTAGE_MESSAGES)


class LookupBatcher(Generic[T]):
    """Combines concurrent lookups into one query. It starts after they have all arrived, so no result is stale."""

    def __init__(
        self, database: Database, query: Callable[[AsyncConnection[DictRow], list[str]], Awaitable[list[T]]]
    ) -> None:
        self._database = database
        self._query: Callable[[AsyncConnection[DictRow], list[str]], Awaitable[list[T]]] = query
        self._pending_ids: list[str] = []
        self._next_batch: asyncio.Task[list[T]]

    async def find(self, product_id: str) -> list[T]:
        """Return a list with the product's record, or an empty one.

        Raises a 503 `ServiceError` if the database is down.
        """
        if not self._pending_ids:
            self._next_batch = asyncio.create_task(self._run_batch())
        self._pending_ids.append(product_id)
        return [record for record in await asyncio.shield(self._next_batch) if record.product_id == product_id]

    async def _run_batch(self) -> list[T]:
        """Wait briefly for more lookups, then query all the pending product IDs."""
        await asyncio.sleep(BATCH_S)
        product_ids, self._pending_ids = self._pending_ids, []
        async with self._database.transaction() as connection:
            return await self._query(connection, product_ids)
