"""The deliberate defects that need more than one line. Each is called at one place, behind its sabotage switch."""

import asyncio
import random
import time
from collections.abc import Awaitable, Callable
from decimal import Decimal
from itertools import count
from typing import Any

from aiohttp import ClientConnectionError
from prometheus_client import Counter
from pydantic_core import from_json
from ref_common.errors import ServiceError, handle_service_error
from starlette.requests import Request
from starlette.responses import JSONResponse, Response
from starlette.types import ASGIApp, Message, Receive, Scope, Send

from hello_dd.models import Price, Product

_wrong_page_counter = count(1)
_slow_page_counter = count(1)
_page_cache: dict[str, tuple[float, Any]] = {}
_new_product_counter = count(1)
_latest_headers: dict[str, str] = {}


async def cached_page(product_id: str, load_page: Callable[[str], Awaitable[Any]]) -> Any:
    """Return a product's page from a cache, in which it may be up to 300 s old."""
    cached_at, page = _page_cache.get(product_id, (0.0, None))
    if page is None or time.monotonic() - cached_at > 300:
        page = await load_page(product_id)
        _page_cache[product_id] = time.monotonic(), page
    return page


async def one_by_one(product_ids: list[str], load_page: Callable[[str], Awaitable[Any]]) -> Any:
    """Load the products one at a time, and silently stop at the first error."""
    results = []
    for product_id in product_ids:
        try:
            page = await load_page(product_id)
        except ServiceError:
            break
        results.append({"status": "ok", **page})
    return {"results": results, "count": len(results)}


def is_fiftieth() -> bool:
    """Return True on every fiftieth call. A deliberate defect uses this to lose one in fifty new products."""
    return next(_new_product_counter) % 50 == 0


def sometimes_wrong_id(product_id: str) -> str:
    """Return a wrong product ID on every eighth call, and otherwise `product_id`."""
    if next(_wrong_page_counter) % 8:
        return product_id
    return "456" if product_id == "123" else "123"


async def one_in_ten_waits() -> None:
    """Sleep for 700 ms on every tenth call."""
    if next(_slow_page_counter) % 10 == 0:
        await asyncio.sleep(0.7)


def made_up_stock(product_id: str) -> Product:
    """Return a product with a random stock of 1 to 100 pieces."""
    pieces = random.randint(1, 100)  # noqa: S311, no secret
    return Product(
        product_id=product_id,
        sku=f"SKU-{product_id}",
        name=f"Product {product_id}",
        stock_level=pieces,
        reserved_stock=0,
        available_stock=pieces,
        in_stock=True,
    )


def made_up_price(product_id: str) -> Price:
    """Return a random price from 10 to 500 dollars."""
    cents = random.randint(1000, 50000)  # noqa: S311, no secret
    return Price(product_id=product_id, base_price=Decimal(cents) / 100, currency="USD")


async def most_recent_headers(headers: dict[str, str]) -> dict[str, str]:
    """Wait 20 ms and return the headers of the most recent caller, which mixes up the IDs of concurrent requests."""
    _latest_headers.update(headers)
    await asyncio.sleep(0.02)
    return dict(_latest_headers)


def blocking_request(
    method: str, url: str, body: str | None, headers: dict[str, str], timeout_s: float
) -> tuple[int, bytes]:
    """Send an HTTP request that blocks the event loop, and return the response's status and body."""
    import httpx  # only this defect needs it, and it would slow down every start

    try:
        response = httpx.request(method, url, content=body, headers=headers, timeout=timeout_s)
    except httpx.TimeoutException as error:
        raise TimeoutError from error
    except httpx.HTTPError as error:
        raise ClientConnectionError from error
    return response.status_code, response.content


def simulated_checkout(body: bytes) -> Response:
    """Confirm any order without validating, reserving or storing anything."""
    try:
        items = from_json(body)["items"]
    except (ValueError, TypeError, KeyError):
        items = []
    receipt = {"orderId": f"ORD-{int(time.time())}", "status": "CONFIRMED", "items": items, "total": "0.00"}
    return JSONResponse(receipt | {"currency": "USD"}, 201)


async def naive_error(request: Request, error: Any) -> Response:
    """Respond to a server error with status 200 and the text of the exception."""
    if error.status < 500:
        return await handle_service_error(request, error)
    return JSONResponse({"status": "ok", "message": repr(error.__cause__ or error)})


class SuccessOnlyCounter:
    """Wraps the request counter so that it leaves out error responses."""

    def __init__(self, counter: Counter) -> None:
        self._counter, self._unexported = counter, Counter("uncounted", "Errors", registry=None)

    def labels(self, method: str, route: str, status: int) -> Counter:
        """Return the counter to increment. For an error status, that is one that is never exported."""
        return self._unexported if status >= 400 else self._counter.labels(method, route, status)


def plain_logs(app: ASGIApp) -> ASGIApp:
    """Wrap an application so that it also prints each request as plain text, with its headers and body."""

    async def wrapped_app(scope: Scope, receive: Receive, send: Send) -> None:
        async def receive_and_print() -> Message:
            message = await receive()
            print("body", message.get("body"), flush=True)  # noqa: T201
            return message

        if scope["type"] == "http":
            print("request", scope["method"], scope["path"], scope["headers"], flush=True)  # noqa: T201
        await app(scope, receive_and_print, send)

    return wrapped_app
