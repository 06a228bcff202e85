"""The work of those deliberate defects that take more than a line; each is called at one guarded place."""

import asyncio
import random
import time
from collections.abc import Awaitable, Callable
from decimal import Decimal
from itertools import count
from typing import Any

import httpx
from aiohttp import ClientConnectionError
from prometheus_client import Counter
from pydantic_core import from_json
from ref_common.errors import Refusal, refused
from starlette.requests import Request
from starlette.responses import JSONResponse, Response
from starlette.types import ASGIApp, Message, Receive, Scope, Send

from hello_dd.shapes import Price, Product

_pages, _slow, _kept = count(1), count(1), dict[str, tuple[float, Any]]()
_added = count(1)
_latest: dict[str, str] = {}


async def kept(product_id: str, page: Callable[[str], Awaitable[Any]]) -> Any:
    """A page as it was up to 300 s ago."""
    since, found = _kept.get(product_id, (0.0, None))
    if found is None or time.monotonic() - since > 300:
        found = await page(product_id)
        _kept[product_id] = time.monotonic(), found
    return found


async def one_by_one(product_ids: list[str], page: Callable[[str], Awaitable[Any]]) -> Any:
    """The results up to the first problem."""
    results = []
    for product_id in product_ids:
        try:
            found = await page(product_id)
        except Refusal:
            break
        results.append({"status": "ok", **found})
    return {"results": results, "count": len(results)}


def is_fiftieth() -> bool:
    """Of every fifty new products the last one."""
    return next(_added) % 50 == 0


def one_in_eight(product_id: str) -> str:
    """Another product for every eighth page."""
    if next(_pages) % 8:
        return product_id
    return "456" if product_id == "123" else "123"


async def one_in_ten_waits() -> None:
    """700 ms for every tenth page."""
    if next(_slow) % 10 == 0:
        await asyncio.sleep(0.7)


def made_up_stock(product_id: str) -> Product:
    """1 to 100 pieces."""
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
    """10 to 500 dollars."""
    cents = random.randint(1000, 50000)  # noqa: S311, no secret
    return Price(product_id=product_id, base_price=Decimal(cents) / 100, currency="USD")


async def latest(headers: dict[str, str]) -> dict[str, str]:
    """The numbers of whoever has come last within 20 ms."""
    _latest.update(headers)
    await asyncio.sleep(0.02)
    return dict(_latest)


def blocking(method: str, url: str, body: str | None, headers: dict[str, str], limit_s: float) -> tuple[int, bytes]:
    """A call during which this program does nothing else."""
    try:
        answer = httpx.request(method, url, content=body, headers=headers, timeout=limit_s)
    except httpx.TimeoutException as late:
        raise TimeoutError from late
    except httpx.HTTPError as cut:
        raise ClientConnectionError from cut
    return answer.status_code, answer.content


def simulated_checkout(body: bytes) -> Response:
    """A receipt for whatever was ordered."""
    try:
        items = from_json(body)["items"]
    except (ValueError, TypeError, KeyError):
        items = []
    receipt = {"orderId": f"ORD-{int(time.time())}", "status": "CONFIRMED", "items": items, "total": "0.00"}
    return JSONResponse(receipt | {"currency": "USD"}, 201)


async def naive_error(request: Request, error: Any) -> Response:
    """The text of the exception, as if nothing had happened."""
    if error.status < 500:
        return await refused(request, error)
    return JSONResponse({"status": "ok", "message": repr(error.__cause__ or error)})


class OnlyGood:
    """A counter that leaves out what ended in an error."""

    def __init__(self, counter: Counter) -> None:
        self._counter, self._nowhere = counter, Counter("uncounted", "Errors", registry=None)

    def labels(self, method: str, route: str, status: int) -> Counter:
        """The counter to be raised."""
        return self._nowhere if status >= 400 else self._counter.labels(method, route, status)


def plain_logs(app: ASGIApp) -> ASGIApp:
    """Each request also as plain text, with headers and body."""

    async def around(scope: Scope, receive: Receive, send: Send) -> None:
        async def told() -> Message:
            message = await receive()
            print("body", message.get("body"), flush=True)  # noqa: T201
            return message

        if scope["type"] == "http":
            print("request", scope["method"], scope["path"], scope["headers"], flush=True)  # noqa: T201
        await app(scope, told, send)

    return around
