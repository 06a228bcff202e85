"""Stores, reserves, prices and confirms orders. A failed order releases its stock before the customer is told."""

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
from ref_common.background import run_later
from ref_common.errors import ServiceError
from ref_common.pages import invalid_request_error, parse_json_body
from ref_common.request import VALID_ID_PATTERN, current_request_ids
from ref_common.sabotage import sabotaged
from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import Route

from hello_dd import defects
from hello_dd.calls import Dependency
from hello_dd.database import Database
from hello_dd.models import Basket, Item, Price, Receipt, Reservation, Reserved
from hello_dd.receipts import load_receipt, release_stock

# The number of orders that one pod processes concurrently. It equals the stock service's database connections, because
# further orders would queue there until their calls time out.
MAX_CONCURRENT_ORDERS = 6
TIMEOUT_FACTOR = 3  # an order's reservations and prices may together take this many call timeouts
DUPLICATE_WAIT_S = 2.0  # how long an order waits for an earlier one with the same idempotency key
POLL_INTERVAL_S = 0.1  # the poll interval during that wait
UNAVAILABLE = "orders_unavailable"
ORDERS = Counter("business_orders_created_total", "Orders by final status", ["status"])
# Whether the error is a 4xx -> the order's status, the log event and the log level.
ABORT_OUTCOMES = {
    True: ("REJECTED", "order_refused", logging.WARNING),
    False: ("FAILED", "order_failed", logging.ERROR),
}


class Orders:
    """The endpoints that place and read orders."""

    def __init__(self, database: Database, inventory: Dependency, pricing: Dependency, call_timeout_s: float) -> None:
        self._database, self._inventory, self._pricing, self._call_timeout_s = (
            database,
            inventory,
            pricing,
            call_timeout_s,
        )
        self._order_slots = asyncio.Semaphore(MAX_CONCURRENT_ORDERS)
        for status in ("CONFIRMED", "REJECTED", "FAILED"):
            ORDERS.labels(status)  # export an explicit zero, since a missing series is ambiguous

    def routes(self) -> list[Route]:
        """Return the routes of the order endpoints."""
        return [
            Route("/api/v1/orders", self.place, methods=["POST"]),
            Route("/api/v1/orders/{order_id}", self.look_up),
        ]

    async def look_up(self, request: Request) -> Response:
        """Respond with the order whose ID is in the path, or with 404."""
        order_id = request.path_params["order_id"]
        order = None
        if VALID_ID_PATTERN.fullmatch(order_id):
            async with self._database.transaction(UNAVAILABLE) as connection:
                order = await load_receipt(connection, order_id)
        if not order:
            raise ServiceError(404, "order_not_found", "There is no such order.", orderId=order_id)
        return _receipt_response(order, 200)

    async def place(self, request: Request) -> Response:
        """Place an order. If its idempotency key is already confirmed, respond with the original receipt."""
        if sabotaged("simulated-checkout"):
            return defects.simulated_checkout(await request.body())
        basket, key = await parse_json_body(request, Basket), request.headers.get("idempotency-key")
        if key is not None and not VALID_ID_PATTERN.fullmatch(key):
            raise invalid_request_error(
                {"field": "Idempotency-Key", "reason": "1 to 128 letters, digits, dots, _ or - are expected."}
            )
        if sabotaged("key-ignored"):
            key = None
        order_id = f"ORD-{uuid4()}"
        if earlier_receipt := await self._store_pending(order_id, basket, key):
            return _receipt_response(earlier_receipt, 201, {"idempotency-replayed": "true"})
        async with self._order_slots:
            return _receipt_response(await self._process(order_id, basket), 201)

    async def _store_pending(self, order_id: str, basket: Basket, key: str | None) -> Receipt | None:
        """Store a new order as pending and return None, or return the receipt of an earlier order with the
        same key.
        """
        fingerprint, deadline = _fingerprint(basket), time.monotonic() + DUPLICATE_WAIT_S
        while True:
            async with self._database.transaction(UNAVAILABLE) as connection:
                if await _insert_order(connection, order_id, basket, key, fingerprint):
                    return None
                cursor = await connection.execute(
                    "SELECT order_id, status, basket_hash FROM orders.orders"
                    " WHERE idempotency_key = %s AND status IN ('PENDING', 'CONFIRMED')",
                    [key],
                )
                earlier = await cursor.fetchone()
                if earlier and earlier["basket_hash"] != fingerprint:
                    raise ServiceError(409, "idempotency_conflict", "This key belongs to another order.")
                if earlier and earlier["status"] == "CONFIRMED":
                    return await load_receipt(connection, earlier["order_id"])
            if earlier and time.monotonic() > deadline:
                raise ServiceError(409, "order_in_progress", "This order is still being worked on.")
            await asyncio.sleep(POLL_INTERVAL_S)

    async def _process(self, order_id: str, basket: Basket) -> Receipt:
        """Reserve and price each item, then confirm the order. If a call fails, abort the order and raise."""
        deadline = time.monotonic() + TIMEOUT_FACTOR * self._call_timeout_s
        reserved_ids: list[str] = []
        try:
            for item in basket.items:
                reserved_ids.append(item.product_id)  # it may get reserved even if no response arrives
                await self._reserve(order_id, item, deadline)
            prices = [await self._fetch_price(item, deadline) for item in basket.items]
        except ServiceError as refusal:
            await self._abort(order_id, reserved_ids, refusal)
        confirmed = await self._confirm(order_id, prices)
        ORDERS.labels("CONFIRMED").inc()
        log.event("order_confirmed", "the order is confirmed", order_id=order_id, code="")
        return confirmed

    async def _reserve(self, order_id: str, item: Item, deadline: float) -> None:
        """Reserve one item of an order in the stock service."""
        reservation = Reservation(order_id=order_id, product_id=item.product_id, quantity=item.quantity)
        await self._inventory.call(Reserved, "POST", "/api/v1/stock/reserve", until=deadline, body=reservation)

    async def _fetch_price(self, item: Item, deadline: float) -> Price:
        """Get an item's unit price from the price service. `deadline` is a `time.monotonic()` value."""
        route = "/api/v1/prices/{product_id}"
        return await self._pricing.call(Price, "GET", route, until=deadline, product_id=item.product_id)

    async def _abort(self, order_id: str, reserved_ids: list[str], cause: ServiceError) -> NoReturn:
        """Mark the order as rejected or failed, release its stock, and only then raise the error for the customer."""
        if cause.code in ("product_not_found", "insufficient_stock"):
            reserved_ids.pop()  # the stock service rejected the last reservation
        refusal = _customer_error(cause)
        status, event, level = ABORT_OUTCOMES[refusal.status < 500]
        async with self._database.transaction(UNAVAILABLE) as connection:
            await connection.execute(
                "UPDATE orders.orders SET status = %s, failure_code = %s, compensated = %s, updated_at = now()"
                " WHERE order_id = %s AND status = 'PENDING'",
                [status, refusal.code, not reserved_ids, order_id],
            )
        ORDERS.labels(status).inc()
        log.event(event, refusal.message, level, order_id=order_id, code=refusal.code)
        if reserved_ids and (
            sabotaged("release-not-sent")
            or await release_stock(self._inventory, order_id, reserved_ids, within_s=self._call_timeout_s)
        ):
            async with self._database.transaction(UNAVAILABLE) as connection:
                await connection.execute("UPDATE orders.orders SET compensated = true WHERE order_id = %s", [order_id])
        refusal.details = {**refusal.details, "orderId": order_id, "orderStatus": status}
        raise refusal from cause

    async def _confirm(self, order_id: str, prices: list[Price]) -> Receipt:
        """Commit the confirmation, and return the receipt.

        Raises a 503 `ServiceError` without `orderStatus` if it is unknown whether the commit succeeded.
        """
        async with self._database.transaction(UNAVAILABLE) as connection:
            confirmed = await _write_confirmation(connection, order_id, prices)
            if sabotaged("confirm-before-commit"):
                await connection.rollback()
                run_later(lambda: self._confirm_late(order_id, prices), pause_s=2)
        return confirmed

    async def _confirm_late(self, order_id: str, prices: list[Price]) -> None:
        """Write the confirmation after the response has been sent, for the sabotage confirm-before-commit."""
        async with self._database.transaction(UNAVAILABLE) as connection:
            await _write_confirmation(connection, order_id, prices)


async def _insert_order(
    connection: AsyncConnection[DictRow], order_id: str, basket: Basket, key: str | None, fingerprint: str
) -> bool:
    """Insert a pending order and its items. Return False if another order has the same idempotency key."""
    request_ids = current_request_ids.get()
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
            request_ids.correlation_id if request_ids else None,
            request_ids.request_id if request_ids else None,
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
    """Store the prices and the total, mark the order as confirmed, and return its receipt."""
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
    confirmed = await load_receipt(connection, order_id)
    if not cursor.rowcount or confirmed is None:  # the worker has already failed the order as abandoned
        message = "The order took too long and was given up."
        raise ServiceError(503, UNAVAILABLE, message, orderId=order_id, orderStatus="FAILED")
    return confirmed


def _fingerprint(basket: Basket) -> str:
    """Return a hash of the customer and the items, to detect an idempotency key that is reused for another order."""
    return hashlib.sha256(basket.model_dump_json().encode()).hexdigest()


def _customer_error(cause: ServiceError) -> ServiceError:
    """Translate a backend's 4xx error into the error that the customer sees. A 5xx error is returned unchanged."""
    product_id, left = cause.details.get("productId"), cause.details.get("available")
    match cause.code:
        case "insufficient_stock":
            refusal = ServiceError(400, cause.code, f"Only {left} pieces of {product_id} are left.")
        case "product_not_found" | "price_not_found":
            refusal = ServiceError(400, "unknown_product", f"There is no product {product_id}.")
        case _ if cause.status < 500:
            return ServiceError(503, UNAVAILABLE, "The order could not be carried out.")
        case _:
            return cause
    refusal.details = cause.details
    return refusal


def _receipt_response(order: Receipt, status: int, headers: dict[str, str] | None = None) -> Response:
    """Return an order as a JSON response. The field `failure` is left out unless the order has failed."""
    location_header = {"location": f"/api/v1/orders/{order.order_id}"} if status == 201 else {}
    body = order.model_dump_json(exclude_defaults=True)
    return Response(body, status, location_header | (headers or {}), "application/json")
