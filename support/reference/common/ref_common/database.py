"""Connections to PostgreSQL."""

import asyncio
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from typing import Any, Self

from psycopg import AsyncConnection, InterfaceError, OperationalError
from psycopg.conninfo import make_conninfo
from psycopg.rows import DictRow, dict_row
from psycopg_pool import AsyncConnectionPool

from ref_common.errors import Refusal

GONE_MS = 3000  # what was sent and is not acknowledged for so long is lost: the server's address is gone


class Database:
    """Up to `size` connections of a program; they come by themselves when the server does. Rows are dicts.

    Whoever asks for one waits `wait_s` at most. `place` are parameters of libpq, `name` is what the server calls the
    program, `options` are those of psycopg_pool. `away` has the codes and sentences for customers who cannot be served
    without the database, the usual one first.
    """

    def __init__(
        self,
        place: Mapping[str, Any],
        size: int,
        wait_s: float,
        name: str,
        away: Mapping[str, str],
        **options: Any,
    ) -> None:
        self._away, self._usual = away, next(iter(away))
        self.pool = AsyncConnectionPool(
            make_conninfo(**place, application_name=name, tcp_user_timeout=GONE_MS),
            connection_class=AsyncConnection[DictRow],
            max_size=size,
            timeout=wait_s,
            open=False,
            kwargs={
                "row_factory": dict_row,
                "connect_timeout": 2,  # seconds, the least that libpq accepts
            },
            reconnect_timeout=5,  # seconds after which the pool rests until somebody asks again
            check=AsyncConnectionPool.check_connection,
            **({"min_size": 1} | options),
        )

    async def __aenter__(self) -> Self:
        await self.pool.open()  # returns at once
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.pool.close()

    @asynccontextmanager
    async def transaction(self, code: str = "") -> AsyncIterator[AsyncConnection[DictRow]]:
        """All or nothing. Raises Refusal 503 with `code` when the server is away; what it did is then unknown."""
        try:
            async with self.pool.connection() as connection:
                yield connection
        except (OperationalError, InterfaceError) as lost:
            raise Refusal(503, code or self._usual, self._away[code or self._usual]) from lost

    async def ready(self, within_s: float = 0.5) -> str:
        """ "" or the reason why not, in time whatever the server does."""
        look = asyncio.ensure_future(self._look(within_s))
        await asyncio.wait([look], timeout=within_s)
        if look.done() and not look.exception():
            return ""
        look.cancel()
        return "the database does not answer"

    async def _look(self, within_s: float) -> None:
        async with self.pool.connection(within_s):
            pass  # the pool has tried the connection
