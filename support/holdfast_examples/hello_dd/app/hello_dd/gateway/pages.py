"""Product pages, which combine the stock from the stock service with the price from the price service."""

import asyncio
import time
from collections.abc import Awaitable, Mapping
from typing import Any, TypeVar

from ref_common.errors import ServiceError
from ref_common.pages import parse_json_body
from ref_common.sabotage import sabotaged
from starlette.requests import Request
from starlette.responses import JSONResponse, Response
from starlette.routing import Route

from hello_dd import defects
from hello_dd.calls import Dependency
from hello_dd.gateway.shared_lookups import SharedLookups
from hello_dd.models import ApiModel, Price, Prices, Product, ProductIds, Products
from hello_dd.web import product_id

TIMEOUT_FACTOR = 1.8  # a page may take this many call timeouts: a first attempt and most of a retry
JsonObject = dict[str, Any]
S = TypeVar("S")
T = TypeVar("T")


class Pages:
    """The endpoints that show one product or several."""

    def __init__(self, inventory: Dependency, pricing: Dependency, call_timeout_s: float) -> None:
        self._inventory, self._pricing, self._timeout_s = inventory, pricing, TIMEOUT_FACTOR * call_timeout_s
        self._lookups = SharedLookups(self._look_up)

    def routes(self) -> list[Route]:
        """Return the routes of the product endpoints."""
        return [
            Route("/api/v1/products/bulk-check", self.bulk_check, methods=["POST"]),
            Route("/api/v1/products/{product_id}", self.get_product),
        ]

    async def get_product(self, request: Request) -> Response:
        """Respond with one product's stock and price."""
        requested_id = product_id(request)
        if sabotaged("slow-tail"):
            await defects.one_in_ten_waits()
        if sabotaged("page-cache"):
            return JSONResponse(await defects.cached_page(requested_id, self._load_page))
        return JSONResponse(await self._load_page(requested_id))

    async def _look_up(self, queried_id: str) -> tuple[Product | ServiceError, Price | ServiceError]:
        """Fetch a product's stock and price concurrently."""
        deadline = time.monotonic() + self._timeout_s
        return await _gather_results(
            self._inventory.call(
                Product, "GET", "/api/v1/products/{product_id}", until=deadline, product_id=queried_id
            ),
            self._pricing.call(Price, "GET", "/api/v1/prices/{product_id}", until=deadline, product_id=queried_id),
        )

    async def _load_page(self, requested_id: str) -> JsonObject:
        """Return a product's page. If its stock or its price is unavailable, mark the page as degraded."""
        queried_id = requested_id
        if sabotaged("one-in-eight-wrong"):
            queried_id = defects.sometimes_wrong_id(requested_id)
        stock, price = await self._lookups.find(queried_id)
        if isinstance(stock, ServiceError) and stock.code == "product_not_found":
            raise ServiceError(404, stock.code, f"There is no product {requested_id}.", productId=requested_id)
        if sabotaged("invented-goods"):
            stock = defects.made_up_stock(requested_id) if isinstance(stock, ServiceError) else stock
            price = defects.made_up_price(requested_id) if isinstance(price, ServiceError) else price
        _require_stock_or_price(stock, price)
        page: JsonObject = {
            "productId": requested_id,
            "inventory": _render_section(stock),
            "pricing": _render_section(price),
        }
        if sabotaged("no-price-part"):
            page["pricing"] = None
        return page | {"degraded": isinstance(stock, ServiceError) or isinstance(price, ServiceError)}

    async def bulk_check(self, request: Request) -> Response:
        """Respond with the stock and prices of up to 100 products, using one call to each service."""
        body = await parse_json_body(request, ProductIds)
        ids = list(dict.fromkeys(body.product_ids))  # remove duplicates, and keep the order
        if sabotaged("bulk-one-by-one"):
            return JSONResponse(await defects.one_by_one(ids, self._load_page))
        deadline, query = time.monotonic() + self._timeout_s, ProductIds(product_ids=ids)
        stock, prices = await _gather_results(
            self._inventory.call(Products, "POST", "/api/v1/products/bulk", until=deadline, body=query),
            self._pricing.call(Prices, "POST", "/api/v1/prices/bulk", until=deadline, body=query),
        )
        _require_stock_or_price(stock, prices)
        stock_by_id = stock if isinstance(stock, ServiceError) else {item.product_id: item for item in stock.products}
        price_by_id = (
            prices if isinstance(prices, ServiceError) else {price.product_id: price for price in prices.prices}
        )
        results = [_bulk_entry(requested_id, stock_by_id, price_by_id) for requested_id in ids]
        return JSONResponse({"results": results, "count": len(results)})


def _bulk_entry(
    requested_id: str,
    stock_by_id: Mapping[str, Product] | ServiceError,
    price_by_id: Mapping[str, Price] | ServiceError,
) -> JsonObject:
    """Return one product's entry in a bulk response.

    A `ServiceError` in place of a mapping means that its service failed.
    """
    if not isinstance(stock_by_id, ServiceError) and requested_id not in stock_by_id:
        return {"productId": requested_id, "status": "not_found", "inventory": None, "pricing": None}
    unpriced = ServiceError(404, "price_not_found", "This product has no price.")
    stock = stock_by_id if isinstance(stock_by_id, ServiceError) else stock_by_id[requested_id]
    price = price_by_id if isinstance(price_by_id, ServiceError) else price_by_id.get(requested_id, unpriced)
    status = "degraded" if isinstance(stock, ServiceError) or isinstance(price, ServiceError) else "ok"
    return {
        "productId": requested_id,
        "status": status,
        "inventory": _render_section(stock),
        "pricing": _render_section(price),
    }


def _render_section(result: ApiModel | ServiceError) -> JsonObject:
    """Return the stock or price section of a page. After an error, it has the reason and no values."""
    if isinstance(result, ServiceError):
        return {"status": "unavailable", "error": {"code": result.code, "message": result.message}}
    return {"status": "ok", **result.model_dump(mode="json")}


def _require_stock_or_price(stock: object, price: object) -> None:
    """Raise a 503 `ServiceError` if both the stock call and the price call failed."""
    if isinstance(stock, ServiceError) and isinstance(price, ServiceError):
        raise ServiceError(503, "dependencies_unavailable", "Neither stock nor prices can be shown at the moment.")


async def _gather_results(stock: Awaitable[S], price: Awaitable[T]) -> tuple[S | ServiceError, T | ServiceError]:
    """Await both calls concurrently, and return the result or error of each. One failing does not cancel the other."""
    if sabotaged("one-after-another"):
        return await _result_or_error(stock), await _result_or_error(price)
    return await asyncio.gather(_result_or_error(stock), _result_or_error(price))


async def _result_or_error(call: Awaitable[T]) -> T | ServiceError:
    """Await a call, and return its `ServiceError` instead of raising it."""
    try:
        return await call
    except ServiceError as refusal:
        return refusal
