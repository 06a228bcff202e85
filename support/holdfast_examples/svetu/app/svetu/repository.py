"""Database access for listings. The monolith and the listings service share this code, but each has its own tables."""

from collections.abc import Mapping
from typing import Any

from psycopg import AsyncConnection, AsyncCursor
from psycopg.rows import DictRow
from psycopg.sql import SQL, Identifier, Placeholder
from ref_common.errors import ServiceError
from ref_common.pages import invalid_request_error, validate_input

from svetu import listings_pb2 as rpc
from svetu.messages import listing_from_row, present_fields, version_metadata
from svetu.request_models import ListingUpdate, ListRequest, NewListing, Search
from svetu.tokens import Customer, require_owner_or_staff

Connection = AsyncConnection[DictRow]
Reply = tuple[Any, dict[str, str]]  # a protobuf message and its trailing metadata
# Subqueries to select from: all listings that are not deleted, those for sale, and the search index of those for sale.
# The to_tsvector expression must match that of the table's GIN index.
ALL_LISTINGS = "(SELECT * FROM {listings} WHERE NOT is_deleted) AS one"
SEARCH_TABLE = (
    "(SELECT *, to_tsvector('simple', title || ' ' || description) AS document FROM {listings}"
    " WHERE status = 'active' AND NOT is_deleted) AS one"
)
SEARCH_INDEX = "(SELECT *, listing_id AS id FROM search_documents) AS one"
# The SQL condition for each filter that a request can set.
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


class ListingNotFound(ServiceError):
    """The listing does not exist. `removed` says that a row was found, so the other backend need not be asked."""

    def __init__(self, removed: bool = False) -> None:
        super().__init__(404, "listing_not_found", "There is no such listing.")
        self.removed = removed


class ListingRepository:
    """Implements the methods of listings.proto on one backend's tables.

    Each method runs in the caller's transaction, and raises ServiceError to reject a request.
    """

    def __init__(
        self, listings_table: str, categories_table: str, main_picture_column: str, search_source: str = SEARCH_TABLE
    ) -> None:
        self._identifiers = {
            "listings": Identifier(listings_table),
            "categories": Identifier(categories_table),
            "main": Identifier(main_picture_column),
        }
        self._search_source = search_source

    async def GetListing(
        self, connection: Connection, _customer: Customer, message: rpc.GetListingRequest, source_type: str = "c2c"
    ) -> Reply:
        """Return one listing, whatever its status. Raises ListingNotFound if it does not exist or was deleted."""
        rows = await self.fetch_listings(connection, [_require_listing_id(message)])
        if not rows or rows[0]["is_deleted"] or rows[0]["source_type"] != source_type:
            raise ListingNotFound(removed=bool(rows))
        return rpc.GetListingResponse(listing=listing_from_row(rows[0])), version_metadata(*rows)

    async def CreateListing(
        self,
        connection: Connection,
        _customer: Customer,
        message: rpc.CreateListingRequest,
        listing_id: int | None = None,
    ) -> Reply:
        """Insert a listing, under `listing_id` or else a new id. If it has a storefront_id, it belongs to a shop."""
        content = validate_input(NewListing, present_fields(message), status=400)
        category = await self.execute(
            connection, "SELECT FROM {categories} WHERE id = %(category_id)s AND is_active", content.model_dump()
        )
        if not category.rowcount:
            raise invalid_request_error(
                {"field": "category_id", "reason": "Nothing is published in this category."}, status=400
            )
        cursor = await self.execute(
            connection,
            "INSERT INTO {listings} (id, user_id, storefront_id, source_type,"
            " title, description, price, currency, category_id, quantity)"
            " VALUES (coalesce(%(id)s, nextval('listings_id_seq')), %(user_id)s, %(storefront_id)s, %(source_type)s,"
            " %(title)s, %(description)s, %(price)s, %(currency)s, %(category_id)s, %(quantity)s) RETURNING id",
            content.model_dump()
            | {"id": listing_id, "source_type": "b2c" if message.HasField("storefront_id") else "c2c"},
        )
        (row,) = await self.fetch_listings(connection, [inserted["id"] for inserted in await cursor.fetchall()])
        return rpc.CreateListingResponse(listing=listing_from_row(row)), version_metadata(row)

    async def UpdateListing(
        self, connection: Connection, customer: Customer, message: rpc.UpdateListingRequest, source_type: str = "c2c"
    ) -> Reply:
        """Update the fields that the request sets, and return the changed listing."""
        values = validate_input(ListingUpdate, present_fields(message), status=400).model_dump(exclude_none=True)
        await self._lock_for_change(connection, customer, _require_listing_id(message), source_type)
        columns = SQL(", ").join(SQL("{} = {}").format(Identifier(name), Placeholder(name)) for name in values)
        statement = SQL("UPDATE {listings} SET ").format(**self._identifiers) + columns + SQL(" WHERE id = %(id)s")
        await connection.execute(statement, values | {"id": message.id})
        (row,) = await self.fetch_listings(connection, [message.id])
        return rpc.UpdateListingResponse(listing=listing_from_row(row)), version_metadata(row)

    async def DeleteListing(
        self, connection: Connection, customer: Customer, message: rpc.DeleteListingRequest, source_type: str = "c2c"
    ) -> Reply:
        """Soft-delete a listing: remove its pictures, and mark its row as deleted."""
        await self._lock_for_change(connection, customer, _require_listing_id(message), source_type)
        await connection.execute("DELETE FROM listing_images WHERE listing_id = %s", [message.id])
        statement = "UPDATE {listings} SET is_deleted = true, deleted_at = now() WHERE id = %(id)s"
        await self.execute(connection, statement, {"id": message.id})
        return rpc.DeleteListingResponse(success=True), {}

    async def SearchListings(
        self,
        connection: Connection,
        _customer: Customer,
        message: rpc.SearchListingsRequest,
        source_type: str | None = None,
    ) -> Reply:
        """Return one page of the listings that are for sale and contain every search word, newest first."""
        filters = validate_input(Search, present_fields(message), status=400).model_dump() | {
            "source_type": source_type
        }
        rows, total = await self._fetch_page(connection, self._search_source, filters)
        source = {"x-search-source": "index" if self._search_source == SEARCH_INDEX else "table"}
        return rpc.SearchListingsResponse(listings=map(listing_from_row, rows), total=total), version_metadata(
            *rows
        ) | source

    async def ListListings(
        self, connection: Connection, _customer: Customer, message: rpc.ListListingsRequest
    ) -> Reply:
        """Return one page of listings, filtered by seller, shop, category or status, newest first."""
        rows, total = await self._fetch_page(
            connection, ALL_LISTINGS, validate_input(ListRequest, present_fields(message), status=400).model_dump()
        )
        return rpc.ListListingsResponse(listings=map(listing_from_row, rows), total=total), version_metadata(*rows)

    async def fetch_listings(self, connection: Connection, ids: list[int]) -> list[DictRow]:
        """Return the rows of these listings, newest first, with their pictures and attributes.

        Includes deleted ones.
        """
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
        """Execute a statement, replacing {listings}, {categories} and {main} with this backend's table and column
        names.
        """
        return await connection.execute(SQL(statement).format(**self._identifiers), values)

    async def _lock_for_change(
        self, connection: Connection, customer: Customer, listing_id: int, source_type: str
    ) -> None:
        """Lock a listing until the transaction ends.

        Raises ServiceError unless it exists and the customer may change it.
        """
        lock = "SELECT user_id, source_type, is_deleted FROM {listings} WHERE id = %(id)s FOR UPDATE"
        cursor = await self.execute(connection, lock, {"id": listing_id})
        row = await cursor.fetchone()
        if row is None or row["is_deleted"] or row["source_type"] != source_type:
            raise ListingNotFound(removed=row is not None)
        require_owner_or_staff(customer, row["user_id"])

    async def _fetch_page(
        self, connection: Connection, source: str, filters: Mapping[str, Any]
    ) -> tuple[list[DictRow], int]:
        """Return one page of the listings in the subquery `source` that match the filters, and the total of
        matches.
        """
        conditions = [condition for name, condition in CONDITIONS.items() if filters.get(name) not in (None, "")]
        filtered_source = (
            SQL(source).format(**self._identifiers)
            + SQL(" WHERE ")
            + SQL(" AND ").join(map(SQL, ["true", *conditions]))
        )
        cursor = await connection.execute(
            SQL("WITH found AS (SELECT id, created_at FROM ")
            + filtered_source
            + SQL(
                ") SELECT (SELECT count(*) FROM found) AS total,"
                " ARRAY(SELECT id FROM found ORDER BY created_at DESC, id LIMIT %(limit)s OFFSET %(offset)s) AS ids"
            ),
            filters,
        )
        (row,) = await cursor.fetchall()
        return await self.fetch_listings(connection, row["ids"]), row["total"]


def monolith_repository() -> ListingRepository:
    """Return the database access for the monolith, with its legacy table and column names."""
    return ListingRepository("marketplace_listings", "marketplace_categories", "is_main")


def service_repository(search_source: str = SEARCH_INDEX) -> ListingRepository:
    """Return the database access for the listings service. Searches select from the subquery `search_source`."""
    return ListingRepository("listings", "categories", "is_primary", search_source)


def _require_listing_id(message: rpc.GetListingRequest | rpc.UpdateListingRequest | rpc.DeleteListingRequest) -> int:
    """Return the listing id of a request. Raises ServiceError 400 if it is not positive."""
    if message.id < 1:
        raise invalid_request_error({"field": "id", "reason": "A listing's number is expected."}, status=400)
    return message.id
