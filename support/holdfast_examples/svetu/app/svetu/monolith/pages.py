"""The marketplace's HTTP API."""

import json
import re
import time
from collections.abc import Awaitable, Callable, Mapping
from typing import Any, TypeVar
from uuid import uuid4

from google.protobuf.json_format import ParseDict, ParseError
from google.protobuf.message import Message
from ref_common import errors
from ref_common import request as request_context
from ref_common.database import Database
from ref_common.errors import ServiceError
from ref_common.pages import invalid_request_error
from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import Route

from svetu import listings_pb2 as rpc
from svetu.monolith import metrics
from svetu.monolith.client import ListingsClient, ServiceCallFailed
from svetu.monolith.publishing import Publishing
from svetu.monolith.request_routing import RequestRouting, unavailable
from svetu.monolith.router import Router
from svetu.repository import ListingNotFound, ListingRepository
from svetu.tokens import TokenVerifier, require_signed_in

M = TypeVar("M", bound=Message)
Handler = Callable[[Request, RequestRouting], Awaitable[Response]]
PATH = "/api/v1/marketplace"
UUID_FORM = re.compile(r"[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}")
PRICE = re.compile(r'"price":"([0-9.]+)"')


class Marketplace:
    """The HTTP handlers. Each serves a request locally or through the listings service, as the router decides."""

    def __init__(
        self,
        tokens: TokenVerifier,
        router: Router,
        service: ListingsClient,
        database: Database,
        side: ListingRepository,
        may_fall_back: bool,
        documented_only: bool,
    ) -> None:
        self._documented_only = documented_only
        self._tokens, self._router, self._service = tokens, router, service
        self._database, self._side, self._may_fall_back = database, side, may_fall_back
        self._publishing = Publishing(database, side, service)

    def routes(self) -> list[Route]:
        """Return the routes of the HTTP API."""
        listing_path = f"{PATH}/listings/{{id}}"
        return [
            Route(listing_path, self._wrap_handler("get", self._get)),
            Route(listing_path, self._wrap_handler("update", self._update), methods=["PUT"]),
            Route(listing_path, self._wrap_handler("delete", self._delete), methods=["DELETE"]),
            Route(f"{PATH}/listings", self._wrap_handler("create", self._create), methods=["POST"]),
            Route(f"{PATH}/search", self._wrap_handler("search", self._search)),
        ]

    def _wrap_handler(self, operation: str, handler: Handler) -> Callable[[Request], Awaitable[Response]]:
        """Wrap a handler so that it authenticates the customer, and reports the routing in headers, logs
        and metrics.
        """

        async def page(request: Request) -> Response:
            started = time.monotonic()
            routing = RequestRouting(may_fall_back=self._may_fall_back)
            try:
                routing.customer = self._tokens.authenticate(request.headers.get("authorization"))
                response = await handler(request, routing)
            except ServiceError as refusal:
                if self._documented_only:
                    response = _json_response({"error": f"marketplace.{refusal.code}"}, refusal.status)
                else:
                    response = await errors.handle_service_error(request, refusal)
            metrics.REQUEST_DURATION.labels(routing.decision.side, operation).observe(time.monotonic() - started)
            if self._documented_only:
                return response
            response.headers["x-served-side"] = routing.served_by
            if routing.fallback:
                response.headers["x-fallback"] = routing.fallback
            if response.status_code == 503:
                response.headers["retry-after"] = "1"
            request_context.add_log_fields(
                user_id=routing.customer.user_id,
                side=routing.decision.side,
                reason=routing.decision.reason,
                served_side=routing.served_by,
                fallback=routing.fallback,
            )
            return response

        return page

    async def _get(self, request: Request, routing: RequestRouting) -> Response:
        """Handle GET /listings/{id}: return one listing."""
        message = _fill_message(rpc.GetListingRequest(), request.path_params)
        reply, metadata = await self._call_backend(routing, "GetListing", message, _source_type(request.query_params))
        return _json_response({"success": True, "data": _listing_to_json(reply.listing, metadata["x-listing-version"])})

    async def _search(self, request: Request, routing: RequestRouting) -> Response:
        """Handle GET /search: return one page of the matching listings."""
        source = _source_type(request.query_params, "all")
        message = _fill_message(rpc.SearchListingsRequest(limit=20), request.query_params)
        reply, metadata = await self._call_backend(
            routing, "SearchListings", message, None if source == "all" else source
        )
        listings = list(map(_listing_to_json, reply.listings, metadata["x-listing-version"].split(",")))
        return _json_response(
            {"success": True, "data": listings, "total": reply.total, "limit": message.limit, "offset": message.offset}
        )

    async def _update(self, request: Request, routing: RequestRouting) -> Response:
        """Handle PUT /listings/{id}: change a listing."""
        customer, values = require_signed_in(routing.customer), await _read_parameters(request)
        message = _fill_message(
            rpc.UpdateListingRequest(), values | request.path_params | {"user_id": customer.user_id}
        )
        await self._call_backend(routing, "UpdateListing", message, _source_type(values))
        return _json_response({"success": True})

    async def _delete(self, request: Request, routing: RequestRouting) -> Response:
        """Handle DELETE /listings/{id}: remove a listing."""
        customer, values = require_signed_in(routing.customer), await _read_parameters(request)
        message = _fill_message(rpc.DeleteListingRequest(), request.path_params | {"user_id": customer.user_id})
        await self._call_backend(routing, "DeleteListing", message, _source_type(values))
        return _json_response({"success": True})

    async def _create(self, request: Request, routing: RequestRouting) -> Response:
        """Handle POST /listings: publish a listing, at most once for each Idempotency-Key."""
        customer, values = require_signed_in(routing.customer), await _read_parameters(request)
        source, key = _source_type(values), None if self._documented_only else request.headers.get("idempotency-key")
        shop = {"storefront_id": values.get("storefront_id") if source == "b2c" else None}
        if source == "b2c" and not shop["storefront_id"]:
            raise invalid_request_error(
                {"field": "storefront_id", "reason": "A shop's listing needs its number."}, status=400
            )
        if key and not UUID_FORM.fullmatch(key):
            raise invalid_request_error({"field": "Idempotency-Key", "reason": "A UUID is expected."}, status=400)
        message = _fill_message(
            rpc.CreateListingRequest(currency="RSD", quantity=1), values | shop | {"user_id": customer.user_id}
        )
        routing.decision = self._router.decide(customer, private=source == "c2c")
        listing_id, is_replay = await self._publishing.publish(routing, message, key or str(uuid4()))
        headers = {"idempotent-replay": "true"} if is_replay else {}
        return _json_response({"success": True, "id": listing_id, "source_type": source}, 201, headers)

    async def _call_backend(
        self, routing: RequestRouting, method: str, message: Message, source: str | None
    ) -> tuple[Any, Mapping[str, str]]:
        """Run a method in the backend that the router chooses, and return the reply and its metadata.

        If the call to the listings service fails, fall back to the monolith's own database.
        """
        routing.decision = self._router.decide(routing.customer, private=source == "c2c")
        routing.record_dispatch()
        if routing.decision.moved:
            try:
                return await self._service.call_method(method, message, routing.customer)
            except ServiceCallFailed as failure:
                routing.fall_back(failure)
        try:
            async with self._database.transaction() as connection:
                result: tuple[Any, Mapping[str, str]] = await getattr(self._side, method)(
                    connection, routing.customer, message, source
                )
                return result
        except ListingNotFound as missing:
            if routing.fallback and not missing.removed:  # it may exist in the listings service, which is down
                raise unavailable() from missing
            raise


def _source_type(values: Mapping[str, Any], default: str = "c2c") -> str:
    """Return the request's source_type, such as "c2c" (private sellers) or "b2c" (shops).

    Raises ServiceError if invalid.
    """
    source = values.get("source_type", default)
    if source not in ("c2c", "b2c", default):
        raise invalid_request_error({"field": "source_type", "reason": "It is c2c or b2c."}, status=400)
    return str(source)


async def _read_parameters(request: Request) -> dict[str, Any]:
    """Return the query parameters merged with the JSON body.

    Raises ServiceError 400 if the body is not a JSON object.
    """
    try:
        values = json.loads(await request.body() or "{}")
    except ValueError:
        values = None
    if not isinstance(values, dict):
        raise invalid_request_error({"field": "body", "reason": "A JSON object is expected."}, status=400)
    return dict(request.query_params) | values


def _fill_message(message: M, values: Mapping[str, Any]) -> M:
    """Fill a protobuf message from the request's values. Raises ServiceError 400 if one has the wrong type.

    All further validation is left to the backend that serves the request.
    """
    try:
        return ParseDict(dict(values), message, ignore_unknown_fields=True)
    except ParseError as error:
        match = re.search(r"parse (\w+) field", str(error))
        raise invalid_request_error(
            {"field": match[1] if match else "body", "reason": str(error)}, status=400
        ) from None


def _listing_to_json(listing: rpc.Listing, version: str) -> dict[str, Any]:
    """Convert a protobuf listing into the JSON object of the HTTP API."""
    storefront_id = listing.storefront_id if listing.HasField("storefront_id") else None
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
        "source_type": "b2c" if storefront_id else "c2c",
        "user_id": listing.user_id,
        "category_id": listing.category_id,
        "title": listing.title,
        "description": listing.description,
        "price": f"{listing.price:.2f}",
        "status": listing.status,
        "storefront_id": storefront_id,
        "images": pictures,
        "version": int(version),
        "created_at": listing.created_at,
        "updated_at": listing.updated_at,
    }


def _json_response(body: dict[str, Any], status: int = 200, headers: dict[str, str] | None = None) -> Response:
    """Build a JSON response in which prices are numbers with two decimals."""
    text = json.dumps(body, ensure_ascii=False, separators=(",", ":"))
    # A float would drop trailing zeros, so prices are strings until here. The pattern cannot match inside a
    # customer's text, where quotes are escaped.
    text = PRICE.sub(r'"price":\1', text)
    return Response(text, status, headers, "application/json")
