"""Reads stored orders, and releases their reserved stock."""

import logging
import time
from collections.abc import Sequence

from psycopg import AsyncConnection
from psycopg.rows import DictRow
from ref_common import log
from ref_common.errors import Refusal

from hello_dd.calls import Dependency
from hello_dd.shapes import Held, Line, Receipt, Released, Why


async def receipt(connection: AsyncConnection[DictRow], order_id: str) -> Receipt | None:
    """Load an order with its line items. Return None if it does not exist."""
    cursor = await connection.execute("SELECT * FROM orders.orders WHERE order_id = %s", [order_id])
    if not (order := await cursor.fetchone()):
        return None
    cursor = await connection.execute(
        "SELECT *, quantity * unit_price AS line_total FROM orders.order_items WHERE order_id = %s ORDER BY line",
        [order_id],
    )
    lines = [Line.model_validate(row) for row in await cursor.fetchall()]
    failure = Why(code=order["failure_code"]) if order["failure_code"] else None
    return Receipt.model_validate(order | {"items": lines, "failure": failure})


async def give_back(inventory: Dependency, order_id: str, product_ids: Sequence[str], within_s: float) -> bool:
    """Release any reservations that an order has for these products, in reverse order. Return whether all
    succeeded.
    """
    deadline, all_released = time.monotonic() + within_s, True
    for product_id in reversed(product_ids):
        reservation = Held(order_id=order_id, product_id=product_id)
        try:
            await inventory.ask(Released, "POST", "/api/v1/stock/release", until=deadline, body=reservation)
        except Refusal as refusal:
            all_released = False
            log.event("release_failed", refusal.message, logging.ERROR, order_id=order_id, product_id=product_id)
    return all_released
