"""A program's part of the database."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from typing import Generic, Self, TypeVar

from psycopg import AsyncConnection, InterfaceError, OperationalError
from psycopg.conninfo import make_conninfo
from psycopg.rows import DictRow
from ref_common import database
from ref_common.errors import Refusal

from hello_dd.settings import Store
from hello_dd.shapes import Price, Product

CONNECTIONS = 6  # of each instance: ten instances, the most that there are, take 60 of the server's 80
WAIT_S = 1.0  # for one of them
READY_S = 0.5  # for the answer to a health page
GONE_MS = 3000  # what was sent and is not acknowledged for so long is lost: the server's address is gone
BATCH_S = 0.02  # for which look-ups are gathered: nobody notices it, and a crowd costs 50 queries a second at most
T = TypeVar("T", Price, Product)
SENTENCES = {
    "database_unavailable": "The service cannot reach its data.",
    "orders_unavailable": "Orders cannot be taken or looked up at the moment.",
    "reports_unavailable": "Reports cannot be ordered or looked up at the moment.",
}


class Database:
    """Connections under a role of one's own; they come by themselves when the server does."""

    def __init__(self, settings: Store, role: str) -> None:
        place = make_conninfo(
            host=settings.postgres_host,
            dbname=settings.postgres_db,
            user=role,
            password=settings.postgres_password.get_secret_value(),
            tcp_user_timeout=GONE_MS,
        )
        self.pool = database.pool(place, CONNECTIONS, WAIT_S, settings.service_name)

    async def __aenter__(self) -> Self:
        await self.pool.open()
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.pool.close()

    @asynccontextmanager
    async def transaction(self, code: str = "database_unavailable") -> AsyncIterator[AsyncConnection[DictRow]]:
        """All or nothing. Raises Refusal 503 with `code` when the server is away; what it did is then unknown."""
        try:
            async with self.pool.connection() as connection:
                yield connection
        except (OperationalError, InterfaceError) as lost:
            raise Refusal(503, code, SENTENCES[code]) from lost

    async def ready(self) -> str:
        """ "" or the reason why not, within half a second whatever the server does."""
        look = asyncio.ensure_future(self._look())
        await asyncio.wait([look], timeout=READY_S)
        if look.done() and not look.exception():
            return ""
        look.cancel()
        return "the database does not answer"

    async def _look(self) -> None:
        async with self.pool.connection():
            pass  # the pool has tried the connection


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
