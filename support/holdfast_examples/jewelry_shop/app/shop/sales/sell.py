"""Makes a sale: allocates its number, and then stores it in one transaction. It needs neither cache nor queue."""

import threading
import time
from collections.abc import Callable
from dataclasses import dataclass
from datetime import UTC, datetime
from decimal import Decimal
from queue import SimpleQueue
from typing import Any
from uuid import UUID, uuid4

from django.db import connection

from shop.database.tenancy import Shop, active_shop_transaction
from shop.errors import RequestRejected, invalid_request
from shop.inventory.models import Item, StockAdjustment
from shop.sabotage import sabotaged
from shop.sales.arithmetic import DiscountError, Line, Totals, compute_totals, tax_before_discount
from shop.sales.models import Sale, SaleCounter, SaleItem, Terminal

_LATE_COMMIT_S = 0.3  # of the sabotage ack_before_commit
_LOCKLESS_PAUSE_S = 0.1  # of the sabotage no_stock_lock
# These statements are sent together, so they form one transaction. It need not wait for a replica, because the sale's
# commit comes later in the WAL, and does wait.
_NEXT_NUMBER_SQL = """
SELECT set_config('app.current_tenant', %(shop)s, true), set_config('synchronous_commit', 'off', true);
INSERT INTO sale_counters (tenant_id, day, last) SELECT id, %(day)s, 1 FROM tenants WHERE id = %(shop)s
ON CONFLICT (tenant_id, day) DO UPDATE SET last = sale_counters.last + 1 RETURNING last
"""


@dataclass(frozen=True)
class ConfirmedSale:
    """A stored sale and the database member and timeline that stored it."""

    sale: Sale
    lines: list[SaleItem]
    confirmed_by: str


def next_sale_number(tenant_id: str) -> tuple[str, datetime]:
    """Allocate the shop's next sale number, and return it with the time of the sale.

    Call this before the sale's transaction, or all tills would wait for each other's commits. A rejected sale leaves a
    gap in the numbers. A deleted shop gets an empty number, and `active_shop_transaction` then rejects the request.
    """
    now = datetime.now(UTC)
    with connection.cursor() as cursor:
        cursor.execute(_NEXT_NUMBER_SQL, {"shop": tenant_id, "day": now.date()})
        cursor.nextset()
        row = cursor.fetchone()
    number = f"SALE-{now:%Y%m%d}-{row[0]:06d}" if row else ""
    return number, now


def sell(shop: Shop, user_id: int, order: dict[str, Any], number: tuple[str, datetime]) -> ConfirmedSale:
    """Store a sale and deduct its stock in the caller's transaction. `number` is the result of `next_sale_number`.

    Raise RequestRejected (400), and store nothing, if the order is invalid or exceeds the stock.
    """
    till = _get_active_till(shop, order["terminal_id"])
    items = _load_items(shop, order["items"], lock=True)
    totals, priced_lines = price_order(order, items)
    if not sabotaged("two_commits"):
        _check_stock(order["items"], items)
    sale = _build_sale(shop, till, user_id, order["payment_method"], totals)
    lines = [
        _build_sale_line(shop, sale, order_line, priced_line)
        for order_line, priced_line in zip(order["items"], priced_lines, strict=True)
    ]
    sale.sale_number, sale.created_at = number
    sale.save(force_insert=True)
    SaleItem.objects.bulk_create(lines)
    _deduct_stock(shop, user_id, items, lines)
    if sabotaged("keep_blocked_connections"):  # one commit that hangs then blocks every sale of the shop
        list(SaleCounter.objects.filter(tenant_id=shop.id).select_for_update())
    return ConfirmedSale(sale, lines, _member_and_timeline())


def preview(shop: Shop, order: dict[str, Any]) -> Totals:
    """Compute the totals of an order, without storing it or checking the stock."""
    return price_order(order, _load_items(shop, order["items"], lock=False))[0]


def price_order(order: dict[str, Any], items: dict[UUID, Item]) -> tuple[Totals, list[Line]]:
    """Return an order's totals and priced lines. Raise RequestRejected for an invalid discount or split payment."""
    lines = []
    for order_line in order["items"]:
        unit_price = order_line.get("unit_price")
        if unit_price is None:
            unit_price = items[order_line["inventory_item_id"]].selling_price
        lines.append(Line(order_line["quantity"], unit_price, order_line.get("discount") or Decimal("0.00")))
    try:
        totals = compute_totals(lines, order["discount_type"], order["discount_value"], order["tax_rate"])
    except DiscountError as error:
        raise invalid_request(str(error)) from error
    if sabotaged("tax_before_discount"):
        totals = tax_before_discount(totals, order["tax_rate"])
    if order["payment_method"] == "SPLIT":
        paid = sum((part["amount"] for part in order["split_payments"]), Decimal("0.00"))
        if paid != totals.total:
            raise invalid_request(f"The split payments add up to {paid:.2f}, the total is {totals.total:.2f}.")
    return totals, lines


def deduct_stock_early(user: Any, order: dict[str, Any]) -> None:
    """Deduct each line's stock in its own transaction, before later lines are checked (sabotage `two_commits`)."""
    for order_line in order["items"]:
        with active_shop_transaction(user) as shop:
            items = _load_items(shop, [order_line], lock=True)
            _check_stock([order_line], items)
            item = items[order_line["inventory_item_id"]]
            item.quantity -= order_line["quantity"]
            item.save(update_fields=["quantity"])


def confirm_then_commit(user: Any, work: Callable[[Shop], ConfirmedSale]) -> ConfirmedSale:
    """Run `work` in a thread's transaction, and return its result before the commit (sabotage `ack_before_commit`)."""
    results: SimpleQueue[ConfirmedSale | BaseException] = SimpleQueue()
    connection.close()  # the thread takes its own

    def run_and_commit_late() -> None:
        try:
            with active_shop_transaction(user) as shop:
                results.put(work(shop))
                time.sleep(_LATE_COMMIT_S)
        except BaseException as error:
            results.put(error)  # the request raises it, unless it has already responded

    threading.Thread(target=run_and_commit_late, daemon=True).start()
    result = results.get()
    if isinstance(result, BaseException):
        raise result
    return result


def confirm_unstored(shop: Shop, user_id: int, order: dict[str, Any]) -> ConfirmedSale:
    """Return a confirmation for a sale that a full disk kept from being stored (sabotage `ignore_full_disk`)."""
    items = _load_items(shop, order["items"], lock=False)
    totals, priced_lines = price_order(order, items)
    sale = _build_sale(shop, _get_active_till(shop, order["terminal_id"]), user_id, order["payment_method"], totals)
    sale.sale_number = f"SALE-{sale.created_at:%Y%m%d-%H%M%S}"
    lines = [
        _build_sale_line(shop, sale, order_line, priced_line)
        for order_line, priced_line in zip(order["items"], priced_lines, strict=True)
    ]
    return ConfirmedSale(sale, lines, _member_and_timeline())


def _build_sale(shop: Shop, till: Terminal, user_id: int, payment_method: str, totals: Totals) -> Sale:
    """Build a Sale that is not saved yet and has no number."""
    return Sale(
        tenant_id=shop.id,
        branch_id=till.branch_id,
        terminal_id=till.id,
        employee_id=user_id,
        subtotal=totals.subtotal,
        discount_amount=totals.discount,
        tax=totals.tax,
        total=totals.total,
        payment_method=payment_method,
    )


def _get_active_till(shop: Shop, terminal_id: UUID) -> Terminal:
    """Return the shop's active till with this id, or raise RequestRejected (400)."""
    till = Terminal.objects.filter(tenant_id=shop.id, id=terminal_id, is_active=True).first()
    if till is None:
        raise invalid_request("There is no such till.")
    return till


def _load_items(shop: Shop, order_lines: list[dict[str, Any]], *, lock: bool) -> dict[UUID, Item]:
    """Return the items of an order by id, locking their rows if `lock` is set. Reject an unknown item with a 400."""
    item_ids = {line["inventory_item_id"] for line in order_lines}
    rows = Item.objects.filter(tenant_id=shop.id, id__in=item_ids, is_active=True).order_by("id")
    if lock and not sabotaged("no_stock_lock"):
        # All tills lock in the order of the ids, so that two sales of the same items cannot deadlock.
        rows = rows.select_for_update()
    items = {item.id: item for item in rows}
    missing = item_ids - items.keys()
    if missing:
        raise invalid_request(f"There is no item {min(missing)}.")
    if lock and sabotaged("no_stock_lock"):
        time.sleep(_LOCKLESS_PAUSE_S)
    return items


def _check_stock(order_lines: list[dict[str, Any]], items: dict[UUID, Item]) -> None:
    """Raise RequestRejected (400) if a line of the order needs more units than are in stock."""
    for line in order_lines:
        item, requested = items[line["inventory_item_id"]], line["quantity"]
        if item.quantity < requested:
            raise RequestRejected(
                400,
                {
                    "detail": f"Only {item.quantity} of {item.sku} are in stock, {requested} were asked for.",
                    "code": "insufficient_stock",
                    "available": item.quantity,
                    "requested": requested,
                },
            )


def _build_sale_line(shop: Shop, sale: Sale, order_line: dict[str, Any], priced_line: Line) -> SaleItem:
    """Build an unsaved SaleItem from a line of the order and its computed prices."""
    return SaleItem(
        id=uuid4(),
        tenant_id=shop.id,
        sale=sale,
        inventory_item_id=order_line["inventory_item_id"],
        quantity=priced_line.quantity,
        unit_price=priced_line.unit_price,
        discount=priced_line.discount,
        subtotal=priced_line.subtotal,
        notes=order_line.get("notes", ""),
    )


def _deduct_stock(shop: Shop, user_id: int, items: dict[UUID, Item], lines: list[SaleItem]) -> None:
    """Subtract the sold quantities from the items, and record a stock adjustment for each line."""
    if sabotaged("keep_stock"):
        return
    for line in lines:
        item = items[line.inventory_item_id]
        item.quantity -= line.quantity
        if not sabotaged("two_commits"):
            item.save(update_fields=["quantity"])
    StockAdjustment.objects.bulk_create(
        StockAdjustment(
            tenant_id=shop.id,
            item_id=line.inventory_item_id,
            kind=StockAdjustment.SALE,
            delta=-line.quantity,
            sale_item_id=line.id,
            user_id=user_id,
        )
        for line in lines
    )


def _member_and_timeline() -> str:
    """Return "<pod>/<timeline>" for the PostgreSQL server that this connection uses."""
    with connection.cursor() as cursor:
        cursor.execute("SELECT current_setting('shop.member', true), left(pg_walfile_name(pg_current_wal_lsn()), 8)")
        member, timeline = cursor.fetchone()
    return f"{member}/{timeline}"
