"""One side's listings: the monolith and the listings service do the same with the tables of their own."""

from collections.abc import Mapping
from typing import Any

from psycopg import AsyncConnection, AsyncCursor
from psycopg.rows import DictRow
from psycopg.sql import SQL, Identifier, Placeholder
from ref_common.errors import Refusal
from ref_common.pages import invalid, taken

from svetu import listings_pb2 as rpc
from svetu.messages import given, listing, versions
from svetu.shapes import Change, Listed, Search, Shelf
from svetu.tokens import Customer, admit

Connection = AsyncConnection[DictRow]
Reply = tuple[Any, dict[str, str]]  # a message, and what goes beside it
# Where listings are looked for: all that there are, those for sale, and the latter by the search index. The expression
# for the words is that of the table's own index.
ROWS = "(SELECT * FROM {listings} WHERE NOT is_deleted) AS one"
TABLE = (
    "(SELECT *, to_tsvector('simple', title || ' ' || description) AS document FROM {listings}"
    " WHERE status = 'active' AND NOT is_deleted) AS one"
)
INDEX = "(SELECT *, listing_id AS id FROM search_documents) AS one"
# What limits a list, where it is asked for.
CONDITIONS = {
    "query": "matches(document, %(query)s)",
    "user_id": "user_id = %(user_id)s",
    "storefront_id": "storefront_id = %(storefront_id)s",
    "category_id": "category_id = %(category_id)s",
    "source_type": "source_type = %(source_type)s",
    "status": "status = %(status)s",
    "min_price": "price >= %(min_price)s",
    "max_price": "price <= %(max_price)s",
}


class Missing(Refusal):
    """There is no such listing; `removed` if there was one, which is certain even when the other side is away."""

    def __init__(self, removed: bool = False) -> None:
        super().__init__(404, "listing_not_found", "There is no such listing.")
        self.removed = removed


class Side:
    """The protocol's methods under their names, each within a transaction of the caller's. They raise Refusal."""

    def __init__(self, listings: str, categories: str, main: str, searched: str = TABLE) -> None:
        names = {"listings": listings, "categories": categories, "main": main}
        self._names, self._searched = {name: Identifier(value) for name, value in names.items()}, searched

    async def GetListing(
        self, connection: Connection, _customer: Customer, message: rpc.GetListingRequest, source_type: str = "c2c"
    ) -> Reply:
        """One listing, whatever its status."""
        rows = await self.several(connection, [_id(message)])
        if not rows or rows[0]["is_deleted"] or rows[0]["source_type"] != source_type:
            raise Missing(removed=bool(rows))
        return rpc.GetListingResponse(listing=listing(rows[0])), versions(*rows)

    async def CreateListing(
        self,
        connection: Connection,
        _customer: Customer,
        message: rpc.CreateListingRequest,
        listing_id: int | None = None,
    ) -> Reply:
        """A new listing, under a number chosen here unless it was before; with a storefront it is a shop's."""
        content = taken(Listed, given(message), status=400)
        known = await self.execute(
            connection, "SELECT FROM {categories} WHERE id = %(category_id)s AND is_active", content.model_dump()
        )
        if not known.rowcount:
            raise invalid({"field": "category_id", "reason": "Nothing is published in this category."}, status=400)
        cursor = await self.execute(
            connection,
            "INSERT INTO {listings} (id, user_id, storefront_id, source_type,"
            " title, description, price, currency, category_id, quantity)"
            " VALUES (coalesce(%(id)s, nextval('listings_id_seq')), %(user_id)s, %(storefront_id)s, %(source_type)s,"
            " %(title)s, %(description)s, %(price)s, %(currency)s, %(category_id)s, %(quantity)s) RETURNING id",
            content.model_dump()
            | {"id": listing_id, "source_type": "b2c" if message.HasField("storefront_id") else "c2c"},
        )
        (row,) = await self.several(connection, [one["id"] for one in await cursor.fetchall()])
        return rpc.CreateListingResponse(listing=listing(row)), versions(row)

    async def UpdateListing(
        self, connection: Connection, customer: Customer, message: rpc.UpdateListingRequest, source_type: str = "c2c"
    ) -> Reply:
        """A changed listing; what is not named stays."""
        values = taken(Change, given(message), status=400).model_dump(exclude_none=True)
        await self._admit(connection, customer, _id(message), source_type)
        columns = SQL(", ").join(SQL("{} = {}").format(Identifier(name), Placeholder(name)) for name in values)
        statement = SQL("UPDATE {listings} SET ").format(**self._names) + columns + SQL(" WHERE id = %(id)s")
        await connection.execute(statement, values | {"id": message.id})
        (row,) = await self.several(connection, [message.id])
        return rpc.UpdateListingResponse(listing=listing(row)), versions(row)

    async def DeleteListing(
        self, connection: Connection, customer: Customer, message: rpc.DeleteListingRequest, source_type: str = "c2c"
    ) -> Reply:
        """The row stays; nobody sees it any more."""
        await self._admit(connection, customer, _id(message), source_type)
        await connection.execute("DELETE FROM listing_images WHERE listing_id = %s", [message.id])
        remove = "UPDATE {listings} SET is_deleted = true, deleted_at = now() WHERE id = %(id)s"
        await self.execute(connection, remove, {"id": message.id})
        return rpc.DeleteListingResponse(success=True), {}

    async def SearchListings(
        self,
        connection: Connection,
        _customer: Customer,
        message: rpc.SearchListingsRequest,
        source_type: str | None = None,
    ) -> Reply:
        """What is for sale and has all the words, newest first."""
        wanted = taken(Search, given(message), status=400).model_dump() | {"source_type": source_type}
        rows, total = await self._page(connection, self._searched, wanted)
        source = {"x-search-source": "index" if self._searched == INDEX else "table"}
        return rpc.SearchListingsResponse(listings=map(listing, rows), total=total), versions(*rows) | source

    async def ListListings(
        self, connection: Connection, _customer: Customer, message: rpc.ListListingsRequest
    ) -> Reply:
        """What is there, of one seller, shop, category or status; newest first."""
        rows, total = await self._page(connection, ROWS, taken(Shelf, given(message), status=400).model_dump())
        return rpc.ListListingsResponse(listings=map(listing, rows), total=total), versions(*rows)

    async def several(self, connection: Connection, ids: list[int]) -> list[DictRow]:
        """Whole rows with pictures and attributes in order, also of removed listings; newest first."""
        cursor = await self.execute(
            connection,
            "SELECT one.*,"
            " (SELECT coalesce(json_agg(json_build_object('id', id, 'url', url, 'thumbnail_url', thumbnail_url,"
            " 'display_order', display_order, 'is_primary', {main}) ORDER BY display_order, id), '[]')"
            " FROM listing_images WHERE listing_id = one.id) AS images,"
            " (SELECT coalesce(json_agg(json_build_object('id', id, 'attribute_key', attribute_key,"
            " 'attribute_value', attribute_value) ORDER BY attribute_key), '[]')"
            " FROM listing_attributes WHERE listing_id = one.id) AS attributes"
            " FROM {listings} AS one WHERE id = ANY(%(ids)s) ORDER BY created_at DESC, id",
            {"ids": ids},
        )
        return await cursor.fetchall()

    async def execute(self, connection: Connection, statement: str, values: Mapping[str, Any]) -> AsyncCursor[DictRow]:
        """A statement in which {listings}, {categories} and {main} stand for the side's own names."""
        return await connection.execute(SQL(statement).format(**self._names), values)

    async def _admit(self, connection: Connection, customer: Customer, listing_id: int, source_type: str) -> None:
        """Nobody else changes the listing until the transaction ends."""
        lock = "SELECT user_id, source_type, is_deleted FROM {listings} WHERE id = %(id)s FOR UPDATE"
        row = await (await self.execute(connection, lock, {"id": listing_id})).fetchone()
        if row is None or row["is_deleted"] or row["source_type"] != source_type:
            raise Missing(removed=row is not None)
        admit(customer, row["user_id"])

    async def _page(self, connection: Connection, source: str, wanted: Mapping[str, Any]) -> tuple[list[DictRow], int]:
        """The part of all that fits which is wanted, and how many fit."""
        asked = [condition for name, condition in CONDITIONS.items() if wanted.get(name) not in (None, "")]
        found = SQL(source).format(**self._names) + SQL(" WHERE ") + SQL(" AND ").join(map(SQL, ["true", *asked]))
        cursor = await connection.execute(
            SQL("WITH found AS (SELECT id, created_at FROM ")
            + found
            + SQL(
                ") SELECT (SELECT count(*) FROM found) AS total,"
                " ARRAY(SELECT id FROM found ORDER BY created_at DESC, id LIMIT %(limit)s OFFSET %(offset)s) AS ids"
            ),
            wanted,
        )
        (row,) = await cursor.fetchall()
        return await self.several(connection, row["ids"]), row["total"]


def of_monolith() -> Side:
    """With the names that the old program has always used."""
    return Side("marketplace_listings", "marketplace_categories", "is_main")


def of_listings(searched: str = INDEX) -> Side:
    """Of the listings service."""
    return Side("listings", "categories", "is_primary", searched)


def _id(message: rpc.GetListingRequest | rpc.UpdateListingRequest | rpc.DeleteListingRequest) -> int:
    if message.id < 1:
        raise invalid({"field": "id", "reason": "A listing's number is expected."}, status=400)
    return message.id
