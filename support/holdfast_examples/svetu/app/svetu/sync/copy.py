"""Copies changed listings from one backend's database to the other's."""

from dataclasses import dataclass

from prometheus_client import Gauge
from psycopg.rows import DictRow
from psycopg.sql import SQL, Identifier
from ref_common import log
from ref_common.database import Database
from ref_common.sabotage import sabotaged

from svetu.repository import Connection, ListingRepository
from svetu.settings import ROLLOUT_OFF

BATCH_SIZE = 100  # changes in one transaction
PENDING = Gauge("listings_sync_pending", "Changes that are still to be copied", ["direction"])
COLUMNS = (
    *("id", "uuid", "user_id", "storefront_id", "source_type", "title", "description", "price", "currency"),
    *("category_id", "status", "quantity", "version", "created_at", "updated_at", "deleted_at", "is_deleted"),
)
_COLUMN_LIST = ", ".join(COLUMNS)
_PLACEHOLDERS = ", ".join(f"%({name})s" for name in COLUMNS)
_ASSIGNMENTS = ", ".join(f"{name} = excluded.{name}" for name in COLUMNS)
UPSERT_LISTING = (  # inserts or updates a listing, unless the target has a newer version
    f"INSERT INTO {{listings}} AS known ({_COLUMN_LIST})"  # noqa: S608, the names are constants
    f" VALUES ({_PLACEHOLDERS})"
    f" ON CONFLICT (id) DO UPDATE SET {_ASSIGNMENTS}"
    " WHERE (excluded.version, excluded.updated_at) > (known.version, known.updated_at)"
)


@dataclass(frozen=True)
class Copier:
    """Replicates listings in one direction: `to-listings` or `to-monolith`."""

    direction: str
    source: Database
    source_side: ListingRepository
    target: Database
    target_side: ListingRepository

    async def copy(self) -> None:
        """Copy changes until the outbox is empty. After a crash a batch may be copied again, which is harmless."""
        while await self._copy_batch() == BATCH_SIZE:
            pass

    async def _copy_batch(self) -> int:
        """Copy one batch of changes, and return its size.

        They leave the outbox only after the target has committed.
        """
        pending = PENDING.labels(self.direction)
        async with self.source.transaction() as source:
            cursor = await source.execute(
                "SELECT count(*) AS left, EXISTS (SELECT FROM pg_stat_activity WHERE application_name = %s) AS off"
                " FROM sync_outbox",
                [ROLLOUT_OFF],
            )
            (row,) = await cursor.fetchall()
            pending.set(row["left"])
            if row["off"]:  # the monolith was switched off, even if this program was not told
                return 0
            cursor = await source.execute(
                "DELETE FROM sync_outbox WHERE seq IN"
                " (SELECT seq FROM sync_outbox ORDER BY seq LIMIT %s FOR UPDATE SKIP LOCKED) RETURNING listing_id",
                [BATCH_SIZE],
            )
            changes = await cursor.fetchall()
            if sabotaged("sync-ack-first"):
                await source.commit()
            if changes:
                listings = await self.source_side.fetch_listings(source, [change["listing_id"] for change in changes])
                async with self.target.transaction() as target:
                    await target.execute("SET LOCAL svetu.copying = 'on'")
                    for listing in listings:
                        await self._upsert_listing(target, listing)
                message = f"{len(listings)} listings are copied"
                log.event("copy", message, direction=self.direction, count=len(listings))
        pending.dec(len(changes))
        return len(changes)

    async def _upsert_listing(self, target: Connection, listing: DictRow) -> None:
        """Write a listing with its pictures and attributes to the target, unless the target is already up to date."""
        if sabotaged("sync-whole-prices"):
            listing["price"] = max(1, int(listing["price"]))
        if sabotaged("sync-reversed-pictures"):
            positions = [picture["display_order"] for picture in reversed(listing["images"])]
            listing["images"] = [
                picture | {"display_order": position}
                for picture, position in zip(listing["images"], positions, strict=True)
            ]
        statement = UPSERT_LISTING + " AND false" if sabotaged("sync-insert-only") else UPSERT_LISTING
        written = await self.target_side.execute(target, statement, listing)
        if not written.rowcount:
            return
        for table in ("listing_images", "listing_attributes"):
            await target.execute(SQL("DELETE FROM {} WHERE listing_id = %s").format(Identifier(table)), [listing["id"]])
        for picture in listing["images"]:
            await self.target_side.execute(
                target,
                "INSERT INTO listing_images (listing_id, url, thumbnail_url, display_order, {main})"
                " VALUES (%(listing_id)s, %(url)s, %(thumbnail_url)s, %(display_order)s, %(is_primary)s)",
                picture | {"listing_id": listing["id"]},
            )
        for attribute in listing["attributes"]:
            await target.execute(
                "INSERT INTO listing_attributes (listing_id, attribute_key, attribute_value)"
                " VALUES (%(listing_id)s, %(attribute_key)s, %(attribute_value)s)",
                attribute | {"listing_id": listing["id"]},
            )
