"""The database of a service that answers many at once."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Any

from psycopg import AsyncConnection
from psycopg.rows import DictRow
from psycopg.types.json import Jsonb
from ref_common.database import Database
from ref_common.errors import Refusal

from bud_stack.settings import PATIENCE, Stored
from bud_stack.web import not_found

AWAY = {"database_unavailable": "The database is away, and nothing was changed. Please try again later."}
CONNECTION_S = 2.0  # the longest wait for one: with a statement's 3 s a refusal comes within 5 s


class Rows:
    """Statements of one transaction; a dict among their values is JSON."""

    def __init__(self, connection: AsyncConnection[DictRow]) -> None:
        self._connection = connection

    async def all(self, statement: str, *values: Any) -> list[DictRow]:
        """Every row that comes of it."""
        given = [Jsonb(one) if isinstance(one, dict) else one for one in values]
        cursor = await self._connection.execute(statement, given)
        return await cursor.fetchall() if cursor.description else []

    async def first(self, statement: str, *values: Any) -> DictRow | None:
        """The first one, if there is any."""
        return next(iter(await self.all(statement, *values)), None)

    async def the(self, what: str, statement: str, *values: Any) -> DictRow:
        """The first one. Raises Refusal 404, which says what is missing, when there is none."""
        if (row := await self.first(statement, *values)) is None:
            raise not_found(what)
        return row


class Store(Database):
    """So many connections to the database of a service."""

    def __init__(self, settings: Stored, size: int) -> None:
        name = settings.service_name
        super().__init__(settings.place(name) | {"options": PATIENCE}, size, CONNECTION_S, name, AWAY, min_size=2)

    @asynccontextmanager
    async def rows(self) -> AsyncIterator[Rows]:
        """All or nothing. Raises Refusal 503, which says whether it is certain that nothing was changed."""
        committing = False
        try:
            async with self.transaction() as connection:
                yield Rows(connection)
                committing = True
        except Refusal as lost:
            if committing:
                raise Refusal(503, "outcome_unknown", "Nobody knows yet whether this was done.") from lost
            raise
