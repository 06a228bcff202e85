"""What customers see of products: stock and price, each from the service that knows it."""

import asyncio
import time
from collections.abc import Awaitable, Mapping
from typing import Any, TypeVar

from ref_common.errors import Refusal
from ref_common.pages import read
from ref_common.sabotage import sabotaged
from starlette.requests import Request
from starlette.responses import JSONResponse, Response
from starlette.routing import Route

from hello_dd import defects
from hello_dd.calls import Dependency
from hello_dd.shapes import Price, Prices, Product, ProductIds, Products, Shape
from hello_dd.web import product_id

PATIENCE = 1.8  # times the limit of a call: a first attempt and most of a second one
Part = dict[str, Any]
S = TypeVar("S")
T = TypeVar("T")


class Pages:
    """One product or several."""

    def __init__(self, inventory: Dependency, pricing: Dependency, call_timeout_s: float) -> None:
        self._inventory, self._pricing, self._limit_s = inventory, pricing, PATIENCE * call_timeout_s

    def routes(self) -> list[Route]:
        """Where they are."""
        return [
            Route("/api/v1/products/bulk-check", self.several, methods=["POST"]),
            Route("/api/v1/products/{product_id}", self.one),
        ]

    async def one(self, request: Request) -> Response:
        """A product's page."""
        wanted = product_id(request)
        if sabotaged("slow-tail"):
            await defects.one_in_ten_waits()
        if sabotaged("page-cache"):
            return JSONResponse(await defects.kept(wanted, self._page))
        return JSONResponse(await self._page(wanted))

    async def _page(self, wanted: str) -> Part:
        until, asked = time.monotonic() + self._limit_s, wanted
        if sabotaged("one-in-eight-wrong"):
            asked = defects.one_in_eight(wanted)
        stock, price = await _both(
            self._inventory.ask(Product, "GET", "/api/v1/products/{product_id}", until=until, product_id=asked),
            self._pricing.ask(Price, "GET", "/api/v1/prices/{product_id}", until=until, product_id=asked),
        )
        if isinstance(stock, Refusal) and stock.code == "product_not_found":
            raise Refusal(404, stock.code, f"There is no product {wanted}.", productId=wanted)
        if sabotaged("invented-goods"):
            stock = defects.made_up_stock(wanted) if isinstance(stock, Refusal) else stock
            price = defects.made_up_price(wanted) if isinstance(price, Refusal) else price
        _not_without_both(stock, price)
        page: Part = {"productId": wanted, "inventory": _part(stock), "pricing": _part(price)}
        if sabotaged("no-price-part"):
            page["pricing"] = None
        return page | {"degraded": isinstance(stock, Refusal) or isinstance(price, Refusal)}

    async def several(self, request: Request) -> Response:
        """Up to 100 products, with one call to each service."""
        wanted = await read(request, ProductIds)
        ids = list(dict.fromkeys(wanted.product_ids))  # each once, in the order first named
        if sabotaged("bulk-one-by-one"):
            return JSONResponse(await defects.one_by_one(ids, self._page))
        until, asked = time.monotonic() + self._limit_s, ProductIds(product_ids=ids)
        stock, prices = await _both(
            self._inventory.ask(Products, "POST", "/api/v1/products/bulk", until=until, body=asked),
            self._pricing.ask(Prices, "POST", "/api/v1/prices/bulk", until=until, body=asked),
        )
        _not_without_both(stock, prices)
        in_stock = stock if isinstance(stock, Refusal) else {one.product_id: one for one in stock.products}
        priced = prices if isinstance(prices, Refusal) else {one.product_id: one for one in prices.prices}
        results = [_result(one, in_stock, priced) for one in ids]
        return JSONResponse({"results": results, "count": len(results)})


def _result(wanted: str, in_stock: Mapping[str, Product] | Refusal, priced: Mapping[str, Price] | Refusal) -> Part:
    if not isinstance(in_stock, Refusal) and wanted not in in_stock:
        return {"productId": wanted, "status": "not_found", "inventory": None, "pricing": None}
    unpriced = Refusal(404, "price_not_found", "This product has no price.")
    stock = in_stock if isinstance(in_stock, Refusal) else in_stock[wanted]
    price = priced if isinstance(priced, Refusal) else priced.get(wanted, unpriced)
    status = "degraded" if isinstance(stock, Refusal) or isinstance(price, Refusal) else "ok"
    return {"productId": wanted, "status": status, "inventory": _part(stock), "pricing": _part(price)}


def _part(found: Shape | Refusal) -> Part:
    """A part that is missing has a reason and no figure."""
    if isinstance(found, Refusal):
        return {"status": "unavailable", "error": {"code": found.code, "message": found.message}}
    return {"status": "ok", **found.model_dump(mode="json")}


def _not_without_both(stock: object, price: object) -> None:
    if isinstance(stock, Refusal) and isinstance(price, Refusal):
        raise Refusal(503, "dependencies_unavailable", "Neither stock nor prices can be shown at the moment.")


async def _both(stock: Awaitable[S], price: Awaitable[T]) -> tuple[S | Refusal, T | Refusal]:
    """Both at the same time; a refusal of one does not touch the other."""
    if sabotaged("one-after-another"):
        return await _or_refusal(stock), await _or_refusal(price)
    return await asyncio.gather(_or_refusal(stock), _or_refusal(price))


async def _or_refusal(answer: Awaitable[T]) -> T | Refusal:
    try:
        return await answer
    except Refusal as refusal:
        return refusal
