"""A program's part of the database."""

import asyncio
from collections.abc import Awaitable, Callable
from typing import Generic, TypeVar

from psycopg import AsyncConnection
from psycopg.rows import DictRow
from ref_common import database

from hello_dd.settings import Store
from hello_dd.shapes import Price, Product

CONNECTIONS = 6  # of each instance: ten instances, the most that there are, take 60 of the server's 80
WAIT_S = 1.0  # for one of them
BATCH_S = 0.02  # for which look-ups are gathered: nobody notices it, and a crowd costs 50 queries a second at most
T = TypeVar("T", Price, Product)
SENTENCES = {
    "database_unavailable": "The service cannot reach its data.",
    "orders_unavailable": "Orders cannot be taken or looked up at the moment.",
    "reports_unavailable": "Reports cannot be ordered or looked up at the moment.",
}


class Database(database.Database):
    """Connections under a role of one's own."""

    def __init__(self, settings: Store, role: str) -> None:
        place = {
            "host": settings.postgres_host,
            "dbname": settings.postgres_db,
            "user": role,
            "password": settings.postgres_password.get_secret_value(),
        }
        super().__init__(place, CONNECTIONS, WAIT_S, settings.service_name, SENTENCES)


class Batches(Generic[T]):
    """Look-ups of the same moment share one query. It begins after all of them, so nobody is told anything stale."""

    def __init__(
        self, database: Database, query: Callable[[AsyncConnection[DictRow], list[str]], Awaitable[list[T]]]
    ) -> None:
        self._database = database
        self._query: Callable[[AsyncConnection[DictRow], list[str]], Awaitable[list[T]]] = query
        self._wanted: list[str] = []
        self._next: asyncio.Task[list[T]]

    async def find(self, product_id: str) -> list[T]:
        """What is stored of a product, or nothing. Raises Refusal 503 when the server is away."""
        if not self._wanted:
            self._next = asyncio.create_task(self._ask())
        self._wanted.append(product_id)
        return [one for one in await asyncio.shield(self._next) if one.product_id == product_id]

    async def _ask(self) -> list[T]:
        await asyncio.sleep(BATCH_S)
        wanted, self._wanted = self._wanted, []
        async with self._database.transaction() as connection:
            return await self._query(connection, wanted)
