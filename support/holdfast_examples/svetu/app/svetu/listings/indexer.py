"""Keeps the search index in sync with the listings."""

from ref_common.database import Database
from ref_common.sabotage import sabotaged

BATCH_SIZE = 100  # listings in one transaction
SELECT_DOCUMENTS = (
    "SELECT id, category_id, price, created_at, to_tsvector('simple', title || ' ' || description) FROM listings"
)


class Indexer:
    """Applies queued listing changes to the search index. If not `enabled`, it clears the index and stays idle."""

    def __init__(self, database: Database, enabled: bool) -> None:
        self._database = database
        self._enabled = enabled
        self._initialised = False

    async def drain_queue(self) -> None:
        """Process the indexing queue until it is empty."""
        if not self._initialised:
            await self._initialise()
        while self._enabled and await self._index_batch() == BATCH_SIZE:
            pass

    async def _initialise(self) -> None:
        """Clear the index if it is disabled, and queue every active listing that is missing from it."""
        async with self._database.transaction() as connection:
            if not self._enabled:
                await connection.execute("DELETE FROM search_documents")
            await connection.execute(
                "INSERT INTO indexing_queue (listing_id, operation)"
                " SELECT id, 'index' FROM listings WHERE status = 'active' AND NOT is_deleted"
                " AND NOT EXISTS (SELECT FROM search_documents WHERE listing_id = id) ON CONFLICT DO NOTHING"
            )
        self._initialised = True

    async def _index_batch(self) -> int:
        """Index up to `BATCH_SIZE` queued listings in one transaction, and return how many there were.

        A concurrent change to one of them waits for the commit, and then queues the listing again.
        """
        async with self._database.transaction() as connection:
            cursor = await connection.execute(
                "DELETE FROM indexing_queue WHERE listing_id IN"
                " (SELECT listing_id FROM indexing_queue ORDER BY queued_at LIMIT %s FOR UPDATE SKIP LOCKED)"
                " RETURNING listing_id, operation",
                [BATCH_SIZE],
            )
            queue = await cursor.fetchall()
            to_index = [row["listing_id"] for row in queue if row["operation"] == "index"]
            to_delete = [row["listing_id"] for row in queue if row["operation"] == "delete"]
            if not sabotaged("index-keeps-removed"):
                await connection.execute("DELETE FROM search_documents WHERE listing_id = ANY(%s)", [to_delete])
            await connection.execute(
                f"INSERT INTO search_documents {SELECT_DOCUMENTS} WHERE id = ANY(%s)"
                " ON CONFLICT (listing_id) DO UPDATE SET category_id = excluded.category_id, price = excluded.price,"
                " document = excluded.document",
                [to_index],
            )
        return len(queue)
