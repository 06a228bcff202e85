"""The protocol's messages: what was sent, and listings as both sides tell them."""

from typing import Any

from google.protobuf.message import Message
from psycopg.rows import DictRow

from svetu import listings_pb2 as rpc

NAME = "listings.v1.ListingsService"
METHODS = rpc.DESCRIPTOR.services_by_name["ListingsService"].methods
SAME = ("id", "user_id", "storefront_id", "title", "description", "currency", "category_id", "status", "quantity")


def given(message: Message) -> dict[str, Any]:
    """What the sender has said; a field that may be left out counts only if it is there."""
    return {
        field.name: getattr(message, field.name)
        for field in message.DESCRIPTOR.fields
        if not field.has_presence or message.HasField(field.name)
    }


def listing(row: DictRow) -> rpc.Listing:
    """A listing as it is in the database."""
    times = {name: row[name] and row[name].isoformat() for name in ("created_at", "updated_at", "deleted_at")}
    return rpc.Listing(
        **{name: row[name] for name in (*SAME, "is_deleted")},
        **times,
        uuid=str(row["uuid"]),
        price=float(row["price"]),
        visibility="public",
        images=[rpc.Image(listing_id=row["id"], **picture) for picture in row["images"]],
        attributes=[rpc.Attribute(listing_id=row["id"], **attribute) for attribute in row["attributes"]],
    )


def versions(*rows: DictRow) -> dict[str, str]:
    """Goes beside the listings, since the real service's message has no field for it."""
    return {"x-listing-version": ",".join(str(row["version"]) for row in rows)}
