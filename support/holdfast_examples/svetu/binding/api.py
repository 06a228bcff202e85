"""The marketplace's two interfaces: the monolith's over HTTP, and that of the listings service over gRPC.

Both are asked by calls that are still to be made, and both answers tell the same of a listing.
"""

from __future__ import annotations

import secrets
import uuid
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from decimal import Decimal
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

from holdfast import HttpRequest, HttpResponse

DESCRIPTIONS, SERVICE = Path(__file__).with_name("listings.binpb"), "listings.v1.ListingsService"
MONOLITH, LISTINGS, COPIER = "monolith", "listings service", "copier"  # as profiles call them
OPEN, LIST, SEARCH, PUBLISH, CHANGE, REMOVE = "open", "list", "search", "publish", "change", "remove"
READS = (OPEN, LIST, SEARCH)
SIDE, HELPED = "x-served-side", "x-fallback"  # headers: who has answered, and why the monolith did for the other one
SIDES = {"monolith": MONOLITH, "microservice": LISTINGS}  # as the first of them calls each
_PATH = "/api/v1/marketplace"
_PRIVATE = {"source_type": "c2c"}  # a listing of a private seller: those of shops always stay with the monolith
TITLE = "Test lamp"  # with which that of every listing of the suite begins
DESCRIPTION = "Made by the acceptance tests"
PRICE = Decimal("45.50")  # with cents, which must survive every copy
_MOST = 100  # listings in one answer


@dataclass(frozen=True, slots=True)
class Listing:
    """A listing as its seller knows it."""

    id: int  # 0: it has none yet
    title: str
    price: Decimal
    seller: int
    description: str = ""
    removed: bool = False
    key: str = ""  # what is published with the same one is published once
    category: int = 1
    pictures: Sequence[tuple[str, bool]] = ()  # in their order: the address, and whether it is the main one
    of_shop: bool = False

    @property
    def told(self) -> Mapping[str, Any]:
        """What a seller says of it."""
        return {"title": self.title, "price": float(self.price), "description": self.description}


def new_listing(seller: int) -> Listing:
    """What nobody else sells: its title is found by nothing else."""
    title = f"{TITLE} {secrets.token_hex(6)}"
    return Listing(0, title, PRICE, seller, DESCRIPTION, key=str(uuid.uuid4()))


def _over_http(method: str, one: Listing, body: Any = None, **headers: str) -> HttpRequest:
    source = "b2c" if one.of_shop else "c2c"
    return HttpRequest(method, f"{_PATH}/listings{f'/{one.id}' if one.id else ''}?source_type={source}", body, headers)


def search(**terms: object) -> HttpRequest:
    """Among private listings, by words (`query`), `category_id`, `min_price` and `max_price`."""
    return HttpRequest("GET", f"{_PATH}/search?{urlencode({**_PRIVATE, 'limit': _MOST, **terms})}")


# What people do with a listing -> how it is asked for, of the monolith over HTTP.
OVER_HTTP: Mapping[str, Callable[[Listing], HttpRequest]] = {
    OPEN: lambda one: _over_http("GET", one),
    SEARCH: lambda one: search(query=one.title),
    PUBLISH: lambda one: _over_http(
        "POST", one, {**_PRIVATE, "category_id": one.category, **one.told}, **{"Idempotency-Key": one.key}
    ),
    CHANGE: lambda one: _over_http("PUT", one, {**_PRIVATE, **one.told}),
    REMOVE: lambda one: _over_http("DELETE", one, _PRIVATE),
}
_NEW = {"currency": "RSD", "quantity": 1}
# The same of the listings service over gRPC.
OVER_GRPC: Mapping[str, Callable[[Listing], HttpRequest]] = {
    OPEN: lambda one: HttpRequest("", "GetListing", {"id": one.id}),
    LIST: lambda one: HttpRequest("", "ListListings", {"user_id": one.seller, "limit": _MOST}),
    SEARCH: lambda one: HttpRequest("", "SearchListings", {"query": one.title, "limit": _MOST}),
    PUBLISH: lambda one: HttpRequest(
        "",
        "CreateListing",
        {**_NEW, "category_id": one.category, "user_id": one.seller, **one.told},
        {"X-Idempotency-Key": one.key},
    ),
    CHANGE: lambda one: HttpRequest("", "UpdateListing", {"id": one.id, "user_id": one.seller, **one.told}),
    REMOVE: lambda one: HttpRequest("", "DeleteListing", {"id": one.id, "user_id": one.seller}),
}


def shown(answer: HttpResponse) -> Sequence[Mapping[str, Any]]:
    """The listings in an answer of either; one that only has the number of a new listing tells that."""
    body = answer.body if isinstance(answer.body, dict) else {}
    found = next((body[key] for key in ("data", "listing", "listings") if key in body), body)
    return found if isinstance(found, list) else [found]


def pictures_of(listing: Mapping[str, Any]) -> list[tuple[str, bool]]:
    """Those of a listing in an answer of either, in the order in which they are shown."""
    return [(one["url"], bool(one.get("is_main", one.get("is_primary")))) for one in listing.get("images", ())]
