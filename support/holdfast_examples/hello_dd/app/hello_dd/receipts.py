"""Reads stored orders, and releases their reserved stock."""

import logging
import time
from collections.abc import Sequence

from psycopg import AsyncConnection
from psycopg.rows import DictRow
from ref_common import log
from ref_common.errors import ServiceError

from hello_dd.calls import Dependency
from hello_dd.models import OrderFailure, Receipt, ReceiptLine, Released, ReservationKey


async def load_receipt(connection: AsyncConnection[DictRow], order_id: str) -> Receipt | None:
    """Load an order with its line items. Return None if it does not exist."""
    cursor = await connection.execute("SELECT * FROM orders.orders WHERE order_id = %s", [order_id])
    if not (order := await cursor.fetchone()):
        return None
    cursor = await connection.execute(
        "SELECT *, quantity * unit_price AS line_total FROM orders.order_items WHERE order_id = %s ORDER BY line",
        [order_id],
    )
    lines = [ReceiptLine.model_validate(row) for row in await cursor.fetchall()]
    failure = OrderFailure(code=order["failure_code"]) if order["failure_code"] else None
    return Receipt.model_validate(order | {"items": lines, "failure": failure})


async def release_stock(inventory: Dependency, order_id: str, product_ids: Sequence[str], within_s: float) -> bool:
    """Release any reservations that an order has for these products, in reverse order.

    Return whether all succeeded.
    """
    deadline, all_released = time.monotonic() + within_s, True
    for product_id in reversed(product_ids):
        reservation = ReservationKey(order_id=order_id, product_id=product_id)
        try:
            await inventory.call(Released, "POST", "/api/v1/stock/release", until=deadline, body=reservation)
        except ServiceError as refusal:
            all_released = False
            log.event("release_failed", refusal.message, logging.ERROR, order_id=order_id, product_id=product_id)
    return all_released
