"""Copies what has changed on one side to the other."""

from dataclasses import dataclass

from prometheus_client import Gauge
from psycopg.rows import DictRow
from psycopg.sql import SQL, Identifier
from ref_common import log
from ref_common.database import Database
from ref_common.sabotage import sabotaged

from svetu.side import Connection, Side

AT_ONCE = 100  # changes in one transaction
PENDING = Gauge("listings_sync_pending", "Changes that are still to be copied", ["direction"])
COLUMNS = (
    *("id", "uuid", "user_id", "storefront_id", "source_type", "title", "description", "price", "currency"),
    *("category_id", "status", "quantity", "version", "created_at", "updated_at", "deleted_at", "is_deleted"),
)
WRITE = (  # unless the target has something newer
    f"INSERT INTO {{listings}} AS known ({', '.join(COLUMNS)})"  # noqa: S608, the names are those above
    f" VALUES ({', '.join(f'%({name})s' for name in COLUMNS)})"
    f" ON CONFLICT (id) DO UPDATE SET {', '.join(f'{name} = excluded.{name}' for name in COLUMNS)}"
    " WHERE (excluded.version, excluded.updated_at) > (known.version, known.updated_at)"
)


@dataclass(frozen=True)
class Copier:
    """One direction: `to-listings` or `to-monolith`."""

    direction: str
    source: Database
    source_side: Side
    target: Database
    target_side: Side

    async def copy(self) -> None:
        """Until nothing is left. A crash on the way repeats a copy that changes nothing."""
        while await self._some() == AT_ONCE:
            pass

    async def _some(self) -> int:
        """How many changes were taken. They are struck off the list when the target has them for good."""
        pending = PENDING.labels(self.direction)
        async with self.source.transaction() as source:
            cursor = await source.execute("SELECT count(*) AS left FROM sync_outbox")
            (row,) = await cursor.fetchall()
            pending.set(row["left"])
            cursor = await source.execute(
                "DELETE FROM sync_outbox WHERE seq IN"
                " (SELECT seq FROM sync_outbox ORDER BY seq LIMIT %s FOR UPDATE SKIP LOCKED) RETURNING listing_id",
                [AT_ONCE],
            )
            changes = await cursor.fetchall()
            if sabotaged("sync-ack-first"):
                await source.commit()
            if changes:
                listings = await self.source_side.several(source, [change["listing_id"] for change in changes])
                async with self.target.transaction() as target:
                    await target.execute("SET LOCAL svetu.copying = 'on'")
                    for listing in listings:
                        await self._write(target, listing)
                message = f"{len(listings)} listings are copied"
                log.event("copy", message, direction=self.direction, count=len(listings))
        pending.dec(len(changes))
        return len(changes)

    async def _write(self, target: Connection, listing: DictRow) -> None:
        if sabotaged("sync-whole-prices"):
            listing["price"] = max(1, int(listing["price"]))
        if sabotaged("sync-reversed-pictures"):
            places = [picture["display_order"] for picture in reversed(listing["images"])]
            listing["images"] = [
                picture | {"display_order": place} for picture, place in zip(listing["images"], places, strict=True)
            ]
        statement = WRITE + " AND false" if sabotaged("sync-insert-only") else WRITE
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
