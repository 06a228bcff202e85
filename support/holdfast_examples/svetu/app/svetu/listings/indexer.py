"""Keeps the search index in step with the listings."""

from ref_common.database import Database
from ref_common.sabotage import sabotaged

AT_ONCE = 100  # listings in one transaction
SOURCE = "SELECT id, category_id, price, created_at, to_tsvector('simple', title || ' ' || description) FROM listings"


class Indexer:
    """Empties the queue that every change of a listing fills. Not `wanted`, it empties the index and rests."""

    def __init__(self, database: Database, wanted: bool) -> None:
        self._database, self._wanted, self._begun = database, wanted, False

    async def work(self) -> None:
        """Until the queue is empty."""
        if not self._begun:
            await self._begin()
        while self._wanted and await self._some() == AT_ONCE:
            pass

    async def _begin(self) -> None:
        """What was left out while there was no index is looked at again."""
        async with self._database.transaction() as connection:
            if not self._wanted:
                await connection.execute("DELETE FROM search_documents")
            await connection.execute(
                "INSERT INTO indexing_queue (listing_id, operation)"
                " SELECT id, 'index' FROM listings WHERE status = 'active' AND NOT is_deleted"
                " AND NOT EXISTS (SELECT FROM search_documents WHERE listing_id = id) ON CONFLICT DO NOTHING"
            )
        self._begun = True

    async def _some(self) -> int:
        """How many listings were in the queue, at most 100.

        Whoever changes one of them meanwhile waits for the end, and queues it again.
        """
        async with self._database.transaction() as connection:
            cursor = await connection.execute(
                "DELETE FROM indexing_queue WHERE listing_id IN"
                " (SELECT listing_id FROM indexing_queue ORDER BY queued_at LIMIT %s FOR UPDATE SKIP LOCKED)"
                " RETURNING listing_id, operation",
                [AT_ONCE],
            )
            queue = await cursor.fetchall()
            ids = {
                operation: [row["listing_id"] for row in queue if row["operation"] == operation]
                for operation in ("index", "delete")
            }
            if not sabotaged("index-keeps-removed"):
                await connection.execute("DELETE FROM search_documents WHERE listing_id = ANY(%s)", [ids["delete"]])
            await connection.execute(
                f"INSERT INTO search_documents {SOURCE} WHERE id = ANY(%s)"
                " ON CONFLICT (listing_id) DO UPDATE SET category_id = excluded.category_id, price = excluded.price,"
                " document = excluded.document",
                [ids["index"]],
            )
        return len(queue)
