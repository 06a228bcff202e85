"""Connections to PostgreSQL."""

import asyncio
import time
from collections.abc import AsyncIterator, Iterator, Mapping
from contextlib import AsyncExitStack, asynccontextmanager, contextmanager
from typing import Any, Self

from psycopg import AsyncConnection, InterfaceError, OperationalError
from psycopg.conninfo import make_conninfo
from psycopg.rows import DictRow, dict_row
from psycopg_pool import AsyncConnectionPool, PoolTimeout
from ref_common.errors import Refusal

GONE_MS = 3000  # what was sent and is not acknowledged for so long is lost: the server's address is gone


class Database:
    """Up to `size` connections of a program; they come by themselves when the server does. Rows are dicts.

    Whoever asks for one waits `wait_s`, and up to `busy_s` while others are using some: a busy server is not away.
    `place` are parameters of libpq, `name` is what the server calls the program, `options` are those of psycopg_pool.
    `away` has the codes and sentences for customers who cannot be served without the database, the usual one first.
    """

    def __init__(
        self,
        place: Mapping[str, Any],
        size: int,
        wait_s: float,
        name: str,
        away: Mapping[str, str],
        *,
        busy_s: float = 0.0,
        **options: Any,
    ) -> None:
        self._busy_s, self._in_use, self._uses = busy_s, 0, 0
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
            check=self._check,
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
            async with AsyncExitStack() as lent:
                connection = await self._borrow(lent)
                lent.enter_context(self._using())
                yield connection
        except (OperationalError, InterfaceError) as lost:
            raise Refusal(503, code or self._usual, self._away[code or self._usual]) from lost

    async def _borrow(self, lent: AsyncExitStack) -> AsyncConnection[DictRow]:
        until = time.monotonic() + self._busy_s
        while True:
            uses = self._uses
            try:
                return await lent.enter_async_context(self.pool.connection())
            except PoolTimeout:
                if not (self._in_use or self._uses > uses) or time.monotonic() >= until:
                    raise

    async def _check(self, connection: AsyncConnection[DictRow]) -> None:
        with self._using():
            await connection.set_autocommit(False)  # a check that was cancelled leaves it on: no transaction would hold
            await AsyncConnectionPool.check_connection(connection)

    @contextmanager
    def _using(self) -> Iterator[None]:
        self._in_use += 1
        try:
            yield
            self._uses += 1  # its connection is on the way back to the pool
        finally:
            self._in_use -= 1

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
