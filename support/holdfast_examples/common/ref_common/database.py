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
from ref_common.errors import ServiceError

TCP_USER_TIMEOUT_MS = 3000  # if sent data stays unacknowledged for this long, assume that the server's address is gone


class Database:
    """A pool of up to `size` connections, which reconnects when the server is back. Rows are dicts.

    A caller waits `wait_s` for a connection, or up to `busy_s` while other connections are in use, because a busy
    server is not down. `name` is the application_name, and `options` are passed to psycopg_pool. `outage_messages` maps
    error codes to the messages that customers get while the database is down. The first is the default.
    """

    def __init__(
        self,
        libpq_parameters: Mapping[str, Any],
        size: int,
        wait_s: float,
        name: str,
        outage_messages: Mapping[str, str],
        *,
        busy_s: float = 0.0,
        **options: Any,
    ) -> None:
        self._busy_s = busy_s
        self._in_use = 0
        self._completed_uses = 0
        self._outage_messages = outage_messages
        self._default_code = next(iter(outage_messages))
        self.pool = AsyncConnectionPool(
            make_conninfo(**libpq_parameters, application_name=name, tcp_user_timeout=TCP_USER_TIMEOUT_MS),
            connection_class=AsyncConnection[DictRow],
            max_size=size,
            timeout=wait_s,
            open=False,
            kwargs={
                "row_factory": dict_row,
                "connect_timeout": 2,  # seconds, the least that libpq accepts
            },
            reconnect_timeout=5,  # seconds, after which the pool stops trying until the next request
            check=self._check_connection,
            **({"min_size": 1} | options),
        )

    async def __aenter__(self) -> Self:
        await self.pool.open()  # does not wait for a connection
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.pool.close()

    @asynccontextmanager
    async def transaction(self, code: str = "") -> AsyncIterator[AsyncConnection[DictRow]]:
        """Yield a connection, and run the block in one transaction.

        Raises a 503 `ServiceError` with the error code `code` if the server is down. The transaction may or may not
        have been committed in that case.
        """
        try:
            async with AsyncExitStack() as stack:
                connection = await self._borrow(stack)
                stack.enter_context(self._track_use())
                yield connection
        except (OperationalError, InterfaceError) as error:
            code = code or self._default_code
            raise ServiceError(503, code, self._outage_messages[code]) from error

    async def _borrow(self, stack: AsyncExitStack) -> AsyncConnection[DictRow]:
        """Take a connection from the pool until `stack` closes. Retry for `busy_s` while the pool is merely busy."""
        deadline = time.monotonic() + self._busy_s
        while True:
            uses_before = self._completed_uses
            try:
                return await stack.enter_async_context(self.pool.connection())
            except PoolTimeout:
                is_busy = self._in_use or self._completed_uses > uses_before
                if not is_busy or time.monotonic() >= deadline:
                    raise

    async def _check_connection(self, connection: AsyncConnection[DictRow]) -> None:
        """Test a connection before the pool hands it out, and raise if it is broken."""
        with self._track_use():
            # A cancelled check leaves autocommit on, and transactions would then not be atomic.
            await connection.set_autocommit(False)
            await AsyncConnectionPool.check_connection(connection)

    @contextmanager
    def _track_use(self) -> Iterator[None]:
        """Count a connection as in use during the block, so that a busy server can be told from one that is down."""
        self._in_use += 1
        try:
            yield
            self._completed_uses += 1  # the connection is about to return to the pool
        finally:
            self._in_use -= 1

    async def ready(self, within_s: float = 0.5) -> str:
        """Return "" if the database responds within `within_s`, and otherwise a reason. Never wait longer."""
        ping = asyncio.ensure_future(self._ping(within_s))
        await asyncio.wait([ping], timeout=within_s)
        if ping.done() and not ping.exception():
            return ""
        ping.cancel()
        return "the database does not answer"

    async def _ping(self, within_s: float) -> None:
        """Raise unless the pool can provide a working connection."""
        async with self.pool.connection(within_s):
            pass  # the pool has already tested the connection
