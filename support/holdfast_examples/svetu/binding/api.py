"""Builds requests and parses responses for the monolith's HTTP API and the listings service's gRPC API.

Nothing is sent from here. Both APIs return the same information about a listing.
"""

from __future__ import annotations

import secrets
import uuid
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass
from decimal import Decimal
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

from holdfast import HttpRequest, HttpResponse

DESCRIPTOR_SET = Path(__file__).with_name("listings.binpb")
SERVICE = "listings.v1.ListingsService"
MONOLITH, LISTINGS, COPIER = "monolith", "listings service", "copier"  # the workloads' names in a profile
OPEN, LIST, SEARCH, PUBLISH, CHANGE, REMOVE = "open", "list", "search", "publish", "change", "remove"
READS = (OPEN, LIST, SEARCH)
SERVED_SIDE_HEADER = "x-served-side"  # names the backend that served the request
FALLBACK_HEADER = "x-fallback"  # says why the monolith responded in place of the listings service
BACKENDS_BY_HEADER = {"monolith": MONOLITH, "microservice": LISTINGS}  # by the value of x-served-side
_PATH = "/api/v1/marketplace"
_PRIVATE_SELLER = {"source_type": "c2c"}  # listings of shops (b2c) always stay with the monolith
TITLE = "Test lamp"  # the title of every test listing starts with this
DESCRIPTION = "Made by the acceptance tests"
INVALID_DESCRIPTION = "With a mistake, by"  # the description of every invalid test listing starts with this
PRICE = Decimal("45.50")  # has cents, to check that replication keeps them
_PAGE_SIZE = 100
GRPC_METHODS = {
    OPEN: "GetListing",
    LIST: "ListListings",
    SEARCH: "SearchListings",
    PUBLISH: "CreateListing",
    CHANGE: "UpdateListing",
    REMOVE: "DeleteListing",
}


@dataclass(frozen=True, slots=True)
class Listing:
    """An item for sale, with the content that the marketplace is expected to have for it."""

    id: int  # 0 until it is published
    title: str
    price: Decimal
    seller: int
    description: str = ""
    removed: bool = False
    idempotency_key: str = ""  # requests with the same idempotency key publish only one listing
    category: int = 1
    pictures: Sequence[tuple[str, bool]] = ()  # (URL, whether it is the main picture), in display order
    belongs_to_shop: bool = False

    @property
    def editable_fields(self) -> Mapping[str, Any]:
        """The fields that a seller enters: title, price and description."""
        return {"title": self.title, "price": float(self.price), "description": self.description}


def new_listing(seller: int, category: int) -> Listing:
    """Return an unpublished listing with a unique title, so that a search for it finds no other."""
    title = f"{TITLE} {secrets.token_hex(6)}"
    return Listing(0, title, PRICE, seller, DESCRIPTION, idempotency_key=str(uuid.uuid4()), category=category)


def _listing_request(method: str, listing: Listing, body: Any = None, **headers: str) -> HttpRequest:
    """Build an HTTP request to the listing's URL, or to the collection if the listing has no id yet."""
    source_type = "b2c" if listing.belongs_to_shop else "c2c"
    path = f"{_PATH}/listings/{listing.id}" if listing.id else f"{_PATH}/listings"
    return HttpRequest(method, f"{path}?source_type={source_type}", body, headers)


def search_request(**terms: object) -> HttpRequest:
    """Build a request that searches private sellers' listings by `query`, `category_id`, `min_price` or
    `max_price`.
    """
    query_string = urlencode({**_PRIVATE_SELLER, "limit": _PAGE_SIZE, **terms})
    return HttpRequest("GET", f"{_PATH}/search?{query_string}")


# For each operation, the function that builds the HTTP request to the monolith.
HTTP_REQUEST_BUILDERS: Mapping[str, Callable[[Listing], HttpRequest]] = {
    OPEN: lambda listing: _listing_request("GET", listing),
    SEARCH: lambda listing: search_request(query=listing.title),
    PUBLISH: lambda listing: _listing_request(
        "POST",
        listing,
        {**_PRIVATE_SELLER, "category_id": listing.category, **listing.editable_fields},
        **{"Idempotency-Key": listing.idempotency_key},
    ),
    CHANGE: lambda listing: _listing_request("PUT", listing, {**_PRIVATE_SELLER, **listing.editable_fields}),
    REMOVE: lambda listing: _listing_request("DELETE", listing, _PRIVATE_SELLER),
}
_CREATE_DEFAULTS = {"currency": "RSD", "quantity": 1}
# For each operation, the function that builds the gRPC call to the listings service.
GRPC_REQUEST_BUILDERS: Mapping[str, Callable[[Listing], HttpRequest]] = {
    OPEN: lambda listing: HttpRequest("", GRPC_METHODS[OPEN], {"id": listing.id}),
    LIST: lambda listing: HttpRequest("", GRPC_METHODS[LIST], {"user_id": listing.seller, "limit": _PAGE_SIZE}),
    SEARCH: lambda listing: HttpRequest("", GRPC_METHODS[SEARCH], {"query": listing.title, "limit": _PAGE_SIZE}),
    PUBLISH: lambda listing: HttpRequest(
        "",
        GRPC_METHODS[PUBLISH],
        {**_CREATE_DEFAULTS, "category_id": listing.category, "user_id": listing.seller, **listing.editable_fields},
        {"X-Idempotency-Key": listing.idempotency_key},
    ),
    CHANGE: lambda listing: HttpRequest(
        "", GRPC_METHODS[CHANGE], {"id": listing.id, "user_id": listing.seller, **listing.editable_fields}
    ),
    REMOVE: lambda listing: HttpRequest("", GRPC_METHODS[REMOVE], {"id": listing.id, "user_id": listing.seller}),
}


def listings_in_response(response: HttpResponse) -> Sequence[Mapping[str, Any]]:
    """Return the listings in a response from either backend.

    If the body wraps no listing, as when it only has a new listing's id, the body itself is the only item.
    """
    body = response.body if isinstance(response.body, dict) else {}
    payload = next((body[key] for key in ("data", "listing", "listings") if key in body), body)
    return payload if isinstance(payload, list) else [payload]


def pictures_of(listing: Mapping[str, Any]) -> list[tuple[str, bool]]:
    """Return (URL, whether it is the main picture) for each picture of a listing from either backend, in order."""
    return [(image["url"], bool(image.get("is_main", image.get("is_primary")))) for image in listing.get("images", ())]


def summarise_ids(listing_ids: Collection[int]) -> str:
    """Return the number of listings and an example, such as "2 listings, such as id 5"."""
    return f"{len(listing_ids)} listings, such as id {min(listing_ids)}"
