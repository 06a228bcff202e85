"""Orders: stored, reserved, priced and confirmed; or given back before the customer hears that it failed."""

import asyncio
import hashlib
import logging
import time
from typing import NoReturn
from uuid import uuid4

from prometheus_client import Counter
from psycopg import AsyncConnection
from psycopg.rows import DictRow
from ref_common import log
from ref_common.background import later
from ref_common.errors import Refusal
from ref_common.pages import invalid, read
from ref_common.request import ACCEPTED, present
from ref_common.sabotage import sabotaged
from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import Route

from hello_dd import defects
from hello_dd.calls import Dependency
from hello_dd.database import Database
from hello_dd.receipts import give_back, receipt
from hello_dd.shapes import Basket, Item, Price, Receipt, Reservation, Reserved

# Orders that one instance carries out at the same moment, as many as the stock service has database connections: the
# last of more would wait there for longer than a call may take.
AT_ONCE = 6
PATIENCE = 3  # times the limit of a call, for reservations and prices together
TWIN_S = 2.0  # for which an order waits for the one with the same key that came first
LOOK_S = 0.1  # between two looks at it
UNAVAILABLE = "orders_unavailable"
ORDERS = Counter("business_orders_created_total", "Orders by what became of them", ["status"])
# Whether the customer was refused -> status of the order, event and its level.
ENDS = {True: ("REJECTED", "order_refused", logging.WARNING), False: ("FAILED", "order_failed", logging.ERROR)}


class Orders:
    """Taken and looked up."""

    def __init__(self, database: Database, inventory: Dependency, pricing: Dependency, call_timeout_s: float) -> None:
        self._database, self._inventory, self._pricing, self._limit_s = database, inventory, pricing, call_timeout_s
        self._room = asyncio.Semaphore(AT_ONCE)
        for status in ("CONFIRMED", "REJECTED", "FAILED"):
            ORDERS.labels(status)  # a figure that is missing could be read as zero

    def routes(self) -> list[Route]:
        """Where they are."""
        return [
            Route("/api/v1/orders", self.place, methods=["POST"]),
            Route("/api/v1/orders/{order_id}", self.look_up),
        ]

    async def look_up(self, request: Request) -> Response:
        """An order by its number."""
        order_id = request.path_params["order_id"]
        found = None
        if ACCEPTED.fullmatch(order_id):
            async with self._database.transaction(UNAVAILABLE) as connection:
                found = await receipt(connection, order_id)
        if not found:
            raise Refusal(404, "order_not_found", "There is no such order.", orderId=order_id)
        return _told(found, 200)

    async def place(self, request: Request) -> Response:
        """An order; sent again with the same key, the answer of the first time."""
        if sabotaged("simulated-checkout"):
            return defects.simulated_checkout(await request.body())
        basket, key = await read(request, Basket), request.headers.get("idempotency-key")
        if key is not None and not ACCEPTED.fullmatch(key):
            raise invalid(
                {"field": "Idempotency-Key", "reason": "1 to 128 letters, digits, dots, _ or - are expected."}
            )
        if sabotaged("key-ignored"):
            key = None
        order_id = f"ORD-{uuid4()}"
        if before := await self._store(order_id, basket, key):
            return _told(before, 201, {"idempotency-replayed": "true"})
        async with self._room:
            return _told(await self._carry_out(order_id, basket), 201)

    async def _store(self, order_id: str, basket: Basket, key: str | None) -> Receipt | None:
        """Store a new order as pending; if its key is taken, return what has been confirmed under it."""
        fingerprint, until = _fingerprint(basket), time.monotonic() + TWIN_S
        while True:
            async with self._database.transaction(UNAVAILABLE) as connection:
                if await _insert(connection, order_id, basket, key, fingerprint):
                    return None
                cursor = await connection.execute(
                    "SELECT order_id, status, basket_hash FROM orders.orders"
                    " WHERE idempotency_key = %s AND status IN ('PENDING', 'CONFIRMED')",
                    [key],
                )
                first = await cursor.fetchone()
                if first and first["basket_hash"] != fingerprint:
                    raise Refusal(409, "idempotency_conflict", "This key belongs to another order.")
                if first and first["status"] == "CONFIRMED":
                    return await receipt(connection, first["order_id"])
            if first and time.monotonic() > until:
                raise Refusal(409, "order_in_progress", "This order is still being worked on.")
            await asyncio.sleep(LOOK_S)

    async def _carry_out(self, order_id: str, basket: Basket) -> Receipt:
        until, held = time.monotonic() + PATIENCE * self._limit_s, list[str]()
        try:
            for item in basket.items:
                held.append(item.product_id)  # from now on, even if no answer comes
                await self._reserve(order_id, item, until)
            prices = [await self._price(item, until) for item in basket.items]
        except Refusal as refusal:
            await self._give_up(order_id, held, refusal)
        confirmed = await self._confirm(order_id, prices)
        ORDERS.labels("CONFIRMED").inc()
        log.event("order_confirmed", "the order is confirmed", order_id=order_id, code="")
        return confirmed

    async def _reserve(self, order_id: str, item: Item, until: float) -> None:
        wanted = Reservation(order_id=order_id, product_id=item.product_id, quantity=item.quantity)
        await self._inventory.ask(Reserved, "POST", "/api/v1/stock/reserve", until=until, body=wanted)

    async def _price(self, item: Item, until: float) -> Price:
        route = "/api/v1/prices/{product_id}"
        return await self._pricing.ask(Price, "GET", route, until=until, product_id=item.product_id)

    async def _give_up(self, order_id: str, held: list[str], why: Refusal) -> NoReturn:
        """Write down that the order is over, give back what it holds, and only then tell the customer."""
        if why.code in ("product_not_found", "insufficient_stock"):
            held.pop()  # the stock service has refused it
        refusal = _for_customers(why)
        status, event, level = ENDS[refusal.status < 500]
        async with self._database.transaction(UNAVAILABLE) as connection:
            await connection.execute(
                "UPDATE orders.orders SET status = %s, failure_code = %s, compensated = %s, updated_at = now()"
                " WHERE order_id = %s AND status = 'PENDING'",
                [status, refusal.code, not held, order_id],
            )
        ORDERS.labels(status).inc()
        log.event(event, refusal.message, level, order_id=order_id, code=refusal.code)
        if held and (
            sabotaged("release-not-sent") or await give_back(self._inventory, order_id, held, within_s=self._limit_s)
        ):
            async with self._database.transaction(UNAVAILABLE) as connection:
                await connection.execute("UPDATE orders.orders SET compensated = true WHERE order_id = %s", [order_id])
        refusal.details = {**refusal.details, "orderId": order_id, "orderStatus": status}
        raise refusal from why

    async def _confirm(self, order_id: str, prices: list[Price]) -> Receipt:
        """Raises Refusal 503 without `orderStatus` if nobody can know whether it was written."""
        async with self._database.transaction(UNAVAILABLE) as connection:
            confirmed = await _write_confirmation(connection, order_id, prices)
            if sabotaged("confirm-before-commit"):
                await connection.rollback()
                later(lambda: self._confirm_late(order_id, prices), pause_s=2)
        return confirmed

    async def _confirm_late(self, order_id: str, prices: list[Price]) -> None:
        async with self._database.transaction(UNAVAILABLE) as connection:
            await _write_confirmation(connection, order_id, prices)


async def _insert(
    connection: AsyncConnection[DictRow], order_id: str, basket: Basket, key: str | None, fingerprint: str
) -> bool:
    """Whether the order could be stored: no other one has its key."""
    numbers = present.get()
    cursor = await connection.execute(
        "INSERT INTO orders.orders"
        " (order_id, customer_id, status, idempotency_key, basket_hash, correlation_id, request_id)"
        " VALUES (%s, %s, 'PENDING', %s, %s, %s, %s)"
        " ON CONFLICT (idempotency_key) WHERE status IN ('PENDING', 'CONFIRMED') DO NOTHING",
        [
            order_id,
            basket.customer_id,
            key,
            fingerprint,
            numbers and numbers.correlation_id,
            numbers and numbers.request_id,
        ],
    )
    if not cursor.rowcount:
        return False
    await connection.execute(
        "INSERT INTO orders.order_items (order_id, line, product_id, quantity)"
        " SELECT %s, line, product_id, quantity"
        " FROM unnest(%s::text[], %s::int[]) WITH ORDINALITY AS basket (product_id, quantity, line)",
        [order_id, [item.product_id for item in basket.items], [item.quantity for item in basket.items]],
    )
    return True


async def _write_confirmation(connection: AsyncConnection[DictRow], order_id: str, prices: list[Price]) -> Receipt:
    await connection.execute(
        "UPDATE orders.order_items SET unit_price = price"
        " FROM unnest(%s::text[], %s::numeric[]) AS prices (product, price)"
        " WHERE order_id = %s AND product_id = product",
        [[price.product_id for price in prices], [price.base_price for price in prices], order_id],
    )
    cursor = await connection.execute(
        "UPDATE orders.orders SET status = 'CONFIRMED', currency = %s, updated_at = now(),"
        " total = (SELECT sum(quantity * unit_price) FROM orders.order_items WHERE order_id = %s)"
        " WHERE order_id = %s AND status = 'PENDING'",
        [prices[0].currency, order_id, order_id],
    )
    confirmed = await receipt(connection, order_id)
    if not cursor.rowcount or confirmed is None:  # it took so long that the worker has given it up
        message = "The order took too long and was given up."
        raise Refusal(503, UNAVAILABLE, message, orderId=order_id, orderStatus="FAILED")
    return confirmed


def _fingerprint(basket: Basket) -> str:
    """Equal for equal baskets of a customer."""
    return hashlib.sha256(basket.model_dump_json().encode()).hexdigest()


def _for_customers(why: Refusal) -> Refusal:
    """What a service has refused, in the words of the store; what went wrong stays as it is."""
    product_id, left = why.details.get("productId"), why.details.get("available")
    match why.code:
        case "insufficient_stock":
            refusal = Refusal(400, why.code, f"Only {left} pieces of {product_id} are left.")
        case "product_not_found" | "price_not_found":
            refusal = Refusal(400, "unknown_product", f"There is no product {product_id}.")
        case _ if why.status < 500:
            return Refusal(503, UNAVAILABLE, "The order could not be carried out.")
        case _:
            return why
    refusal.details = why.details
    return refusal


def _told(found: Receipt, status: int, headers: dict[str, str] | None = None) -> Response:
    """An order as JSON; `failure` only if there is one."""
    place = {"location": f"/api/v1/orders/{found.order_id}"} if status == 201 else {}
    body = found.model_dump_json(exclude_defaults=True)
    return Response(body, status, place | (headers or {}), "application/json")
