"""The queue of reports: tables of procrastinate's own in the schema `jobs`."""

from typing import Self

from procrastinate import App, PsycopgConnector
from procrastinate.schema import SchemaManager

from hello_dd.database import Database

REPORT = "report"  # the only kind of job
MAKING = 20_260_101  # number of the lock under which the tables are made; any number will do


class Queue:
    """Shares the connections of its program."""

    def __init__(self, database: Database) -> None:
        self.app = App(connector=PsycopgConnector())
        self._database, self._complete = database, False

    async def opened(self) -> Self:
        """With its tables, which are made by whoever comes first. Raises Refusal 503 without a database."""
        if not self._complete:
            await self.app.open_async(self._database.pool)
            async with self._database.transaction("reports_unavailable") as connection:
                await connection.execute("SELECT pg_advisory_xact_lock(%s)", [MAKING])
                cursor = await connection.execute("SELECT to_regclass('jobs.procrastinate_jobs') AS there")
                row = await cursor.fetchone()
                if row and not row["there"]:
                    await connection.execute(SchemaManager.get_schema().encode())
            self._complete = True
        return self
