"""Converts between protobuf messages, dictionaries and database rows, for both backends."""

from typing import Any

from google.protobuf.message import Message
from psycopg.rows import DictRow

from svetu import listings_pb2 as rpc

GRPC_SERVICE_NAME = "listings.v1.ListingsService"
METHODS = rpc.DESCRIPTOR.services_by_name["ListingsService"].methods
UNCONVERTED_FIELDS = (
    "id",
    "user_id",
    "storefront_id",
    "title",
    "description",
    "currency",
    "category_id",
    "status",
    "quantity",
)


def present_fields(message: Message) -> dict[str, Any]:
    """Return the fields of a protobuf message as a dictionary, without the optional fields that are unset."""
    return {
        field.name: getattr(message, field.name)
        for field in message.DESCRIPTOR.fields
        if not field.has_presence or message.HasField(field.name)
    }


def listing_from_row(row: DictRow) -> rpc.Listing:
    """Convert a listing's database row, with its pictures and attributes, into a protobuf message."""
    times = {name: row[name].isoformat() if row[name] else None for name in ("created_at", "updated_at", "deleted_at")}
    return rpc.Listing(
        **{name: row[name] for name in (*UNCONVERTED_FIELDS, "is_deleted")},
        **times,
        uuid=str(row["uuid"]),
        price=float(row["price"]),
        visibility="public",
        images=[rpc.Image(listing_id=row["id"], **picture) for picture in row["images"]],
        attributes=[rpc.Attribute(listing_id=row["id"], **attribute) for attribute in row["attributes"]],
    )


def version_metadata(*rows: DictRow) -> dict[str, str]:
    """Return gRPC metadata with the listings' versions. The real service's message has no field for them."""
    return {"x-listing-version": ",".join(str(row["version"]) for row in rows)}
