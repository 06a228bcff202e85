"""The job queue for reports, which the procrastinate library keeps in the schema `jobs`."""

from typing import Self

from procrastinate import App, PsycopgConnector
from procrastinate.schema import SchemaManager

from hello_dd.database import Database

REPORT = "report"  # the only kind of job
SCHEMA_LOCK_ID = 20_260_101  # an arbitrary ID for the advisory lock that guards creating the tables


class Queue:
    """A job queue that shares the service's connection pool."""

    def __init__(self, database: Database) -> None:
        self.app = App(connector=PsycopgConnector())
        self._database, self._is_open = database, False

    async def opened(self) -> Self:
        """Open and return the queue, creating its tables if needed.

        Raises a 503 `ServiceError` if the database is down.
        """
        if not self._is_open:
            await self.app.open_async(self._database.pool)
            async with self._database.transaction("reports_unavailable") as connection:
                await connection.execute("SELECT pg_advisory_xact_lock(%s)", [SCHEMA_LOCK_ID])
                cursor = await connection.execute("SELECT to_regclass('jobs.procrastinate_jobs') AS there")
                row = await cursor.fetchone()
                if row and not row["there"]:
                    await connection.execute(SchemaManager.get_schema().encode())
            self._is_open = True
        return self
