"""Checks that stock and orders are consistent: only confirmed orders reserve stock, and their totals are correct."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

from holdfast import ComplaintMatcher, without_complaints
from holdfast_examples.common.binding.rows import Row

# For each product: the reserved quantity according to the product, its stock transactions and its confirmed orders,
# and the number of confirmed orders with a wrong total or reservation.
_AUDIT_QUERY = """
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


def read(run_query: Callable[[str, Sequence[Any]], list[Row]], product_ids: Sequence[str]) -> Sequence[Row]:
    """Return one row per product with its reserved and ordered quantities, all from one database snapshot."""
    return run_query(_AUDIT_QUERY, [list(product_ids)])


def is_consistent() -> ComplaintMatcher[Sequence[Row]]:
    """Match if the reserved stock equals the confirmed orders, and every order's total is correct."""
    return without_complaints(
        "reserved stock that equals the confirmed orders, and totals that equal quantity times price", complaints
    )


def complaints(rows: Sequence[Row]) -> list[str]:
    """Describe every inconsistency between stock and orders in the rows that `read` returned."""
    problems: list[str] = []
    for row in rows:
        problems.extend(_product_problems(row))
    return problems


def _product_problems(row: Row) -> list[str]:
    """Describe the inconsistencies between one product's stock, its stock transactions and its orders."""
    product = row["product"]
    ordered = int(row["ordered"])
    reserved = int(row["reserved"])
    booked = int(row["booked"])  # the sum of the stock transactions
    problems: list[str] = []
    if int(row["not_reserved"]):
        problems.append(f"{row['not_reserved']} orders for {product} were confirmed without a matching reservation")
    if int(row["wrong_totals"]):
        problems.append(f"{row['wrong_totals']} of {row['orders']} orders for {product} have a wrong total")
    if reserved > booked:
        duplicates = reserved - booked
        problems.append(
            f"{duplicates} pieces of {product} were reserved again for the same order (a duplicate reservation)"
        )
    elif reserved < booked:
        problems.append(f"{booked - reserved} pieces of {product} have a reservation but still count as available")
    if booked > ordered:
        problems.append(
            f"{booked - ordered} pieces of {product} never went back into stock after their order had failed"
        )
    elif booked < ordered:
        problems.append(f"{ordered - booked} pieces of {product} are in confirmed orders but have no stock reservation")
    return problems
