"""The marketplace as customers see it."""

import json
import re
import time
from collections.abc import Awaitable, Callable, Mapping
from typing import Any, TypeVar
from uuid import uuid4

from google.protobuf.json_format import ParseDict, ParseError
from google.protobuf.message import Message
from ref_common import errors
from ref_common import request as present
from ref_common.database import Database
from ref_common.errors import Refusal
from ref_common.pages import invalid
from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import Route

from svetu import listings_pb2 as rpc
from svetu.monolith import metrics
from svetu.monolith.client import Listings, Unanswered
from svetu.monolith.publishing import Publishing
from svetu.monolith.router import Router
from svetu.monolith.way import Way, unavailable
from svetu.side import Missing, Side
from svetu.tokens import Tokens, signed_in

M = TypeVar("M", bound=Message)
Page = Callable[[Request, Way], Awaitable[Response]]
PATH = "/api/v1/marketplace"
UUID_FORM = re.compile(r"[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}")
PRICE = re.compile(r'"price":"([0-9.]+)"')


class Marketplace:
    """Served by the monolith itself, or through the listings service, as the router decides."""

    def __init__(
        self, tokens: Tokens, router: Router, service: Listings, database: Database, side: Side, may_fall_back: bool
    ) -> None:
        self._tokens, self._router, self._service = tokens, router, service
        self._database, self._side, self._may_fall_back = database, side, may_fall_back
        self._publishing = Publishing(database, side, service)

    def routes(self) -> list[Route]:
        """Where the pages are."""
        one = f"{PATH}/listings/{{id}}"
        return [
            Route(one, self._page("get", self._get)),
            Route(one, self._page("update", self._update), methods=["PUT"]),
            Route(one, self._page("delete", self._delete), methods=["DELETE"]),
            Route(f"{PATH}/listings", self._page("create", self._create), methods=["POST"]),
            Route(f"{PATH}/search", self._page("search", self._search)),
        ]

    def _page(self, operation: str, work: Page) -> Callable[[Request], Awaitable[Response]]:
        """Around each page: who asks, and what headers, log and figures say of its way."""

        async def page(request: Request) -> Response:
            began, way = time.monotonic(), Way(may_fall_back=self._may_fall_back)
            try:
                way.customer = self._tokens.customer(request.headers.get("authorization"))
                response = await work(request, way)
            except Refusal as refusal:
                response = await errors.refused(request, refusal)
            response.headers["x-served-side"] = way.served
            if way.fallback:
                response.headers["x-fallback"] = way.fallback
            if response.status_code == 503:
                response.headers["retry-after"] = "1"
            metrics.SECONDS.labels(way.decision.side, operation).observe(time.monotonic() - began)
            present.note(
                user_id=way.customer.number,
                side=way.decision.side,
                reason=way.decision.reason,
                served_side=way.served,
                fallback=way.fallback,
            )
            return response

        return page

    async def _get(self, request: Request, way: Way) -> Response:
        wanted = _sent(rpc.GetListingRequest(), request.path_params)
        reply, beside = await self._either(way, "GetListing", wanted, _source(request.query_params))
        return _answer({"success": True, "data": _shown(reply.listing, beside["x-listing-version"])})

    async def _search(self, request: Request, way: Way) -> Response:
        source = _source(request.query_params, "all")
        wanted = _sent(rpc.SearchListingsRequest(limit=20), request.query_params)
        reply, beside = await self._either(way, "SearchListings", wanted, None if source == "all" else source)
        found = list(map(_shown, reply.listings, beside["x-listing-version"].split(",")))
        return _answer(
            {"success": True, "data": found, "total": reply.total, "limit": wanted.limit, "offset": wanted.offset}
        )

    async def _update(self, request: Request, way: Way) -> Response:
        customer, values = signed_in(way.customer), await _body(request)
        wanted = _sent(rpc.UpdateListingRequest(), values | request.path_params | {"user_id": customer.number})
        await self._either(way, "UpdateListing", wanted, _source(values))
        return _answer({"success": True})

    async def _delete(self, request: Request, way: Way) -> Response:
        customer, values = signed_in(way.customer), await _body(request)
        wanted = _sent(rpc.DeleteListingRequest(), request.path_params | {"user_id": customer.number})
        await self._either(way, "DeleteListing", wanted, _source(values))
        return _answer({"success": True})

    async def _create(self, request: Request, way: Way) -> Response:
        customer, values = signed_in(way.customer), await _body(request)
        source, key = _source(values), request.headers.get("idempotency-key")
        shop = {"storefront_id": values.get("storefront_id") if source == "b2c" else None}
        if source == "b2c" and not shop["storefront_id"]:
            raise invalid({"field": "storefront_id", "reason": "A shop's listing needs its number."}, status=400)
        if key and not UUID_FORM.fullmatch(key):
            raise invalid({"field": "Idempotency-Key", "reason": "A UUID is expected."}, status=400)
        wanted = _sent(
            rpc.CreateListingRequest(currency="RSD", quantity=1), values | shop | {"user_id": customer.number}
        )
        way.decision = self._router.decide(customer, private=source == "c2c")
        listing_id, again = await self._publishing.publish(way, wanted, key or str(uuid4()))
        headers = {"idempotent-replay": "true"} if again else {}
        return _answer({"success": True, "id": listing_id, "source_type": source}, 201, headers)

    async def _either(
        self, way: Way, method: str, message: Message, source: str | None
    ) -> tuple[Any, Mapping[str, str]]:
        """By the service if the router says so and it answers, else by the monolith itself."""
        way.decision = self._router.decide(way.customer, private=source == "c2c")
        way.go()
        if way.decision.moved:
            try:
                return await self._service.ask(method, message, way.customer)
            except Unanswered as failure:
                way.fall_back(failure)
        try:
            async with self._database.transaction() as connection:
                done: tuple[Any, Mapping[str, str]] = await getattr(self._side, method)(
                    connection, way.customer, message, source
                )
                return done
        except Missing as missing:
            if way.fallback and not missing.removed:  # it may be there on the side that is away
                raise unavailable() from missing
            raise


def _source(values: Mapping[str, Any], otherwise: str = "c2c") -> str:
    source = values.get("source_type", otherwise)
    if source not in ("c2c", "b2c", otherwise):
        raise invalid({"field": "source_type", "reason": "It is c2c or b2c."}, status=400)
    return str(source)


async def _body(request: Request) -> dict[str, Any]:
    """What was sent in the address, and as JSON."""
    try:
        values = json.loads(await request.body() or "{}")
    except ValueError:
        values = None
    if not isinstance(values, dict):
        raise invalid({"field": "body", "reason": "A JSON object is expected."}, status=400)
    return dict(request.query_params) | values


def _sent(message: M, values: Mapping[str, Any]) -> M:
    """As the protocol has it. Whether it makes sense is for the side to say that serves the request."""
    try:
        return ParseDict(dict(values), message, ignore_unknown_fields=True)
    except ParseError as error:
        found = re.search(r"parse (\w+) field", str(error))
        raise invalid({"field": found[1] if found else "body", "reason": str(error)}, status=400) from None


def _shown(listing: rpc.Listing, version: str) -> dict[str, Any]:
    """A listing as customers see it."""
    shop = listing.storefront_id if listing.HasField("storefront_id") else None
    pictures = [
        {
            "url": picture.url,
            "thumbnail_url": picture.thumbnail_url,
            "is_main": picture.is_primary,
            "display_order": picture.display_order,
        }
        for picture in listing.images
    ]
    return {
        "id": listing.id,
        "source_type": "b2c" if shop else "c2c",
        "user_id": listing.user_id,
        "category_id": listing.category_id,
        "title": listing.title,
        "description": listing.description,
        "price": f"{listing.price:.2f}",
        "status": listing.status,
        "storefront_id": shop,
        "images": pictures,
        "version": int(version),
        "created_at": listing.created_at,
        "updated_at": listing.updated_at,
    }


def _answer(body: dict[str, Any], status: int = 200, headers: dict[str, str] | None = None) -> Response:
    text = json.dumps(body, ensure_ascii=False, separators=(",", ":"))
    # A price is a number with both decimals, which Python's own do not keep. In a customer's text quotes are escaped.
    text = PRICE.sub(r'"price":\1', text)
    return Response(text, status, headers, "application/json")
