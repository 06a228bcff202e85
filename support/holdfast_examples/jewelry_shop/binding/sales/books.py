"""Checks a shop's books: reads its stock and sales from the database, and recomputes quantities and amounts."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass
from decimal import ROUND_HALF_UP, Decimal

from holdfast import ComplaintMatcher, without_complaints
from holdfast_examples.common.binding.rows import Row
from holdfast_examples.jewelry_shop.binding.stored_rows import ShopDatabase

_CENT = Decimal("0.01")
_SALE_NUMBER = re.compile(r"SALE-\d{8}-\d{6}")

_ITEMS_SQL = """
SELECT i.id, i.sku, i.quantity, b.tenant_id AS branch_shop, c.tenant_id AS category_shop, i.tenant_id, {history}
       coalesce((SELECT sum(l.quantity) FROM sale_items l JOIN sales s ON s.id = l.sale_id
                 WHERE l.inventory_item_id = i.id AND s.status = 'COMPLETED'), 0) AS sold
FROM inventory_items i
LEFT JOIN branches b ON b.id = i.branch_id
LEFT JOIN inventory_categories c ON c.id = i.category_id
WHERE i.tenant_id = %s
"""
_HISTORY_COLUMNS = """
coalesce((SELECT sum(a.delta) FROM stock_adjustments a WHERE a.item_id = i.id), 0) AS booked,
coalesce((SELECT sum(a.delta) FROM stock_adjustments a WHERE a.item_id = i.id AND a.kind <> 'SALE'), 0) AS stocked,
"""
# The published shop calls the discount `discount`, and its lines have no tenant_id: to_jsonb reads either layout.
_SALES_SQL = """
SELECT s.id, s.sale_number, s.subtotal, s.tax, s.total,
       coalesce(to_jsonb(s) ->> 'discount_amount', to_jsonb(s) ->> 'discount') AS discount_amount,
       (SELECT sum(l.subtotal) FROM sale_items l WHERE l.sale_id = s.id) AS lines
FROM sales s WHERE s.tenant_id = %s
"""
_LINES_SQL = """
SELECT l.id, l.quantity, l.unit_price, l.discount, l.subtotal,
       coalesce((to_jsonb(l) ->> 'tenant_id')::uuid, s.tenant_id) AS tenant_id,
       s.tenant_id AS sale_shop, i.tenant_id AS item_shop
FROM sale_items l
LEFT JOIN sales s ON s.id = l.sale_id
LEFT JOIN inventory_items i ON i.id = l.inventory_item_id
WHERE %s::uuid IN (s.tenant_id, i.tenant_id)
"""
_ONLY_THESE_ITEMS = " AND i.id::text = ANY(%s)"
_SINCE_THESE_ITEMS = " AND s.created_at >= (SELECT min(i.created_at) FROM inventory_items i WHERE i.id::text = ANY(%s))"


@dataclass(frozen=True, slots=True)
class Books:
    """The stored inventory items, sales and sale lines of one shop, which must be consistent with each other."""

    slug: str
    items: list[Row]
    sales: list[Row]
    lines: list[Row]
    tax_rate: Decimal | None = None  # set it if all sales had the same rate, to have their tax checked

    def __str__(self) -> str:
        return f"{self.slug}: {len(self.items)} items, {len(self.sales)} sales, {len(self.lines)} lines"


def read_books(database: ShopDatabase, slug: str, tenant: str, tax_rate: Decimal | None = None) -> Books:
    """Read a shop's items, sales and sale lines. The shop must be idle, because these are separate queries."""
    items = database.query(_ITEMS_SQL.format(history=_HISTORY_COLUMNS), [tenant])
    return Books(slug, items, database.query(_SALES_SQL, [tenant]), database.query(_LINES_SQL, [tenant]), tax_rate)


def read_books_for_items(database: ShopDatabase, slug: str, tenant: str, stocked: Mapping[str, int]) -> Books:
    """Read only the given items of a shop, their sale lines, and the sales since the first item was created.

    `stocked` maps each item's id to the quantity that was added to its stock.
    """
    if not stocked:
        return Books(slug, [], [], [])
    params = [tenant, sorted(stocked)]
    rows = database.query(_ITEMS_SQL.format(history="") + _ONLY_THESE_ITEMS, params)
    items: list[Row] = [{**row, "stocked": stocked[str(row["id"])]} for row in rows]
    return Books(
        slug,
        items,
        database.query(_SALES_SQL + _SINCE_THESE_ITEMS, params),
        database.query(_LINES_SQL + _ONLY_THESE_ITEMS, params),
    )


def adds_up() -> ComplaintMatcher[Books]:
    """Match a shop whose stock quantities, sale amounts, sale numbers and references are all consistent."""
    return without_complaints(
        "stock equals initial stock plus adjustments minus sales, and is never negative; every sale's amounts are "
        "right to the cent; every sale line belongs to the same shop as its sale and its item",
        lambda books: [
            *_check_stock(books),
            *_check_amounts(books),
            *_check_sale_numbers(books),
            *_check_references(books),
        ],
    )


def _check_stock(books: Books) -> list[str]:
    """Return a message for each item whose quantity is negative or does not match its sales and adjustments."""
    problems = []
    for item in books.items:
        quantity, stocked, sold = (int(item[name]) for name in ("quantity", "stocked", "sold"))
        quantities = f"{item['sku']} had {stocked}, sold {sold}, has {quantity}"
        if sold > stocked:
            problems.append(f"more pieces sold than were in stock: {quantities}")
        elif quantity == stocked and sold:
            problems.append(f"stock unchanged after a confirmed sale: {quantities}")
        elif quantity < stocked - sold:
            problems.append(f"stock lowered by a refused sale: {quantities}")
        elif quantity != stocked - sold:
            problems.append(f"the stock is higher than it should be after the sales: {quantities}")
        elif quantity != int(item.get("booked", quantity)):
            problems.append(f"the adjustments of {item['sku']} add up to {item['booked']} instead of {quantity}")
        if quantity < 0:
            problems.append(f"stock below zero: {quantities}")
    return problems


def _check_amounts(books: Books) -> list[str]:
    """Return a message for each sale or sale line whose subtotal, tax or total is wrong."""
    problems = []
    for sale in books.sales:
        subtotal, discount, tax, total = (
            Decimal(str(sale[column])) for column in ("subtotal", "discount_amount", "tax", "total")
        )
        if Decimal(str(sale["lines"] or 0)) != subtotal:
            problems.append(f"{sale['sale_number']}: its lines add up to {sale['lines']} instead of {subtotal}")
        if subtotal - discount + tax != total:
            problems.append(f"{sale['sale_number']}: {subtotal} - {discount} + {tax} is not {total}")
        if books.tax_rate is not None and tax != _compute_tax(subtotal - discount, books.tax_rate):
            problems.append(f"{sale['sale_number']}: tax {tax} is not {books.tax_rate} % of {subtotal - discount}")
    for line in books.lines:
        expected = int(line["quantity"]) * Decimal(str(line["unit_price"])) - Decimal(str(line["discount"]))
        if expected != Decimal(str(line["subtotal"])):
            problems.append(
                f"a sale line of {line['quantity']} x {line['unit_price']} costs {line['subtotal']} "
                f"instead of {expected}"
            )
    return problems


def _compute_tax(amount: Decimal, rate: Decimal) -> Decimal:
    """Return `rate` percent of the amount, rounded half up to the cent."""
    return (amount * rate / 100).quantize(_CENT, ROUND_HALF_UP)


def _check_sale_numbers(books: Books) -> list[str]:
    """Return a message for each sale number that is duplicated or malformed."""
    numbers = [str(sale["sale_number"]) for sale in books.sales]
    problems = []
    for number, count in Counter(numbers).items():
        if count > 1:
            problems.append(f"the sale number {number} was assigned {count} times")
    problems += [f"{number} is not a valid sale number" for number in numbers if not _SALE_NUMBER.fullmatch(number)]
    return problems


def _check_references(books: Books) -> list[str]:
    """Return a message for each sale line or item that refers to a row outside its own shop."""
    problems = []
    for line in books.lines:
        if not line["tenant_id"] == line["sale_shop"] == line["item_shop"]:
            problems.append("a sale line does not belong to the same shop as its sale and its item")
    for item in books.items:
        if not item["tenant_id"] == item["branch_shop"] == item["category_shop"]:
            problems.append(f"{item['sku']} belongs to a branch or category of another shop")
    return problems
