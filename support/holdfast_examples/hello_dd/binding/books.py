"""Do stock and orders agree? Pieces are set aside for confirmed orders and for nothing else, and totals are right."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

from holdfast import ComplaintMatcher, without_complaints
from holdfast_examples.common.binding.rows import Row

# For each product: pieces that are set aside, by three accounts, and confirmed orders that do not agree in themselves.
_BOOKS = """
SELECT p.product_id AS product, p.reserved_stock AS reserved,
       (SELECT coalesce(sum(CASE t.transaction_type WHEN 'RESERVE' THEN t.quantity ELSE -t.quantity END), 0)
        FROM inventory.stock_transactions t WHERE t.product_id = p.product_id)::int AS booked,
       count(o.order_id) AS orders, coalesce(sum(i.quantity), 0)::int AS ordered,
       count(*) FILTER (WHERE o.total <> (SELECT sum(quantity * unit_price) FROM orders.order_items
                                          WHERE order_id = o.order_id)) AS wrong_totals,
       count(*) FILTER (WHERE i.quantity <> coalesce(
           (SELECT sum(CASE t.transaction_type WHEN 'RESERVE' THEN t.quantity ELSE -t.quantity END)
            FROM inventory.stock_transactions t
            WHERE t.reference_id = o.order_id AND t.product_id = p.product_id), 0)) AS not_reserved
FROM inventory.products p
LEFT JOIN (orders.order_items i JOIN orders.orders o ON o.order_id = i.order_id AND o.status = 'CONFIRMED')
       ON i.product_id = p.product_id
WHERE p.product_id = ANY(%s) GROUP BY p.product_id
"""


def read(ask: Callable[[str, Sequence[Any]], list[Row]], products: Sequence[str]) -> Sequence[Row]:
    """The books of these products, all of one moment."""
    return ask(_BOOKS, [list(products)])


def add_up() -> ComplaintMatcher[Sequence[Row]]:
    """Matches when exactly the pieces of confirmed orders are set aside, and each order has its total."""
    return without_complaints(
        "exactly the pieces of confirmed orders set aside, and totals of quantity times price", complaints
    )


def complaints(rows: Sequence[Row]) -> list[str]:
    """What does not add up, product by product."""
    return [text for row in rows for text in _of_product(row)]


def _of_product(row: Row) -> list[str]:
    product, ordered, reserved, booked = row["product"], *(int(row[key]) for key in ("ordered", "reserved", "booked"))
    found = []
    if int(row["not_reserved"]):
        found.append(f"{row['not_reserved']} orders for {product} were confirmed, and nothing was reserved for them")
    if int(row["wrong_totals"]):
        found.append(f"{row['wrong_totals']} of {row['orders']} orders for {product} have a wrong total")
    if reserved > booked:
        found.append(f"{reserved - booked} pieces of {product} were reserved again for the same order")
    elif reserved < booked:
        found.append(f"{booked - reserved} pieces of {product} are booked as reserved, and are not")
    if booked > ordered:
        found.append(f"{booked - ordered} pieces of {product} never went back into stock after their order had failed")
    elif booked < ordered:
        found.append(f"{ordered - booked} pieces of {product} are sold and not reserved")
    return found
