"""Makes a sale, and checks its amounts, its stored rows and the remaining stock."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from datetime import datetime
from decimal import Decimal
from typing import Any

from holdfast import ComplaintMatcher, HttpResponse, Installation, Unknown, World, expect, without_complaints
from holdfast.plugin.checks import Comparison
from holdfast_examples.common.binding.responses import has_http_status
from holdfast_examples.common.binding.rows import differences
from holdfast_examples.common.binding.sales import RemainingStock, Sale, has_stock_of
from holdfast_examples.jewelry_shop.binding.api import with_field_aliases
from holdfast_examples.jewelry_shop.binding.response_matchers import has_json_fields, has_status_within
from holdfast_examples.jewelry_shop.binding.sales import visibility
from holdfast_examples.jewelry_shop.binding.sales.visibility import ReplicaVisibility
from holdfast_examples.jewelry_shop.binding.shop import Shop, shop_of
from holdfast_examples.jewelry_shop.binding.store import StockItem, TenantShop

_SALE_FIELDS = ("sale_number", "subtotal", "total", "status", "payment_method")
_LINE_FIELDS = ("quantity", "unit_price", "discount", "subtotal")


@dataclass(frozen=True, slots=True)
class SaleAttempt(Sale):
    """A request to sell some units of one item, with its response."""

    store: TenantShop
    piece: StockItem
    quantity: int
    response: HttpResponse

    def beside_stored(self, world: World) -> Comparison:
        """Compare the sale's confirmation with the database and with what every application pod returns."""
        expect(self.response, has_http_status(201), "The sale was not confirmed")
        return compare_sale_everywhere(shop_of(world), self)


def sell(store: TenantShop, number: int, tax: Decimal) -> SaleAttempt:
    """Try to sell `number` units of the shop's first item, with `tax` percent tax."""
    piece = store.stock_items[0]
    return SaleAttempt(store, piece, number, store.sell((piece, number), tax=f"{tax:.2f}"))


def assert_sale_completed(sale: SaleAttempt, limit: float, table: Any) -> None:
    """Raise Broken unless the sale was confirmed within `limit` seconds, with the amounts in the step's table."""
    if table is None or len(table.rows) != 1:
        raise Unknown("the step needs a table with exactly one row")
    sums: Mapping[str, str] = dict(zip(table.headings, table.rows[0].cells, strict=True))
    expect(sale.response, has_status_within(201, limit), "The sale was not completed in time")
    expect(sale.response, has_json_fields(status="COMPLETED", **sums), "The amounts of the sale are wrong")


def check_sale_number(system: Shop, sale: SaleAttempt) -> Comparison:
    """Check that the sale's number is unique in the shop, and has the form SALE-YYYYMMDD-NNNNNN with today's date."""
    number = str(sale.response.json_field("sale_number"))
    shop = sale.store.shop.tenant_id
    rows = system.stored_data.query("SELECT id FROM sales WHERE tenant_id = %s AND sale_number = %s", [shop, number])
    problems = [] if len(rows) == 1 else [f"{len(rows)} sales are stored under {number}"]
    if not re.fullmatch(r"SALE-\d{8}-\d{6}", number):
        problems.append(f"{number} is not of the form SALE-YYYYMMDD-NNNNNN")
    elif abs((system.cluster.now().date() - datetime.strptime(number[5:13], "%Y%m%d").date()).days) > 1:
        problems.append(f"{number} does not have today's date")  # one day off is allowed, for runs around midnight
    return Comparison("the number", problems)


def find_sale_on_replicas(system: Installation, sale: SaleAttempt) -> ReplicaVisibility:
    """Return which database replicas have the sale. Raise Broken if the sale was not confirmed."""
    expect(sale.response, has_http_status(201), "The sale was not confirmed")
    return visibility.find_row_on_replicas(system, "SELECT id FROM sales WHERE id = %s", sale.response.json_field("id"))


def read_remaining_stock(system: Shop, store: TenantShop, piece: StockItem) -> RemainingStock:
    """Return an item's initial quantity, and its current quantity according to the API and to the database."""
    response = store.till.item(piece.id)
    expect(response, has_http_status(200), "The shop does not show its goods")
    return RemainingStock(
        piece.initial_quantity,
        int(response.json_field("quantity")),
        int(system.stored_data.item(piece.id)[0]["quantity"]),
    )


def rings_left(world: World) -> RemainingStock:
    """Return the initial and the current stock of the item that an earlier step added to the scenario's shop."""
    return read_remaining_stock(shop_of(world), world.things.get(TenantShop), world.things.get(StockItem))


def compare_stored_sale(system: Shop, sale: SaleAttempt) -> Comparison:
    """Compare the sale's confirmation, field by field, with its rows in the database, which must exist
    exactly once.
    """
    confirmation = with_field_aliases(sale.response.body, discount_amount="discount")
    rows, lines = system.stored_data.sale(confirmation["id"]), system.stored_data.lines(confirmation["id"])
    if len(rows) != 1 or len(lines) != len(confirmation["items"]):
        return Comparison("the sale", [f"confirmed sale is stored {len(rows)} times, with {len(lines)} lines"])
    problems = differences(confirmation, rows[0], [*_SALE_FIELDS, "discount_amount", "tax"])
    ids = {
        "tenant_id": sale.store.shop.tenant_id,
        "terminal_id": confirmation["terminal"],
        "branch_id": confirmation["branch"],
    }
    problems += differences({**ids, "employee_id": confirmation["employee"]}, rows[0], [*ids, "employee_id"])
    for line, row in zip(confirmation["items"], lines, strict=True):
        problems += differences(line, row, _LINE_FIELDS)
        problems += differences({"inventory_item_id": line["inventory_item"]}, row, ["inventory_item_id"])
    return Comparison("the sale", problems)


def compare_sale_everywhere(system: Shop, sale: SaleAttempt) -> Comparison:
    """Compare the sale's confirmation with the database and with what every application pod returns.

    If the profile does not allow direct access to pods, read the sale through the ingress instead.
    """
    confirmation, till = sale.response.body, sale.store.till
    if system.profile.lacks.instance_access:
        responses = {"the ingress": till.sale(confirmation["id"])}
    else:
        responses = system.query_every_pod(lambda pod: system.session_at_pod(till, pod).sale(confirmation["id"]))
    problems = list(compare_stored_sale(system, sale).differences)
    for name, response in responses.items():
        if response.status != 200:
            problems.append(f"{name}: {response.describe_error()}")
        else:
            problems += [f"{name}: {text}" for text in differences(confirmation, response.body, _SALE_FIELDS)]
    return Comparison("the sale", problems)


@dataclass(frozen=True, slots=True)
class FirstSaleResult:
    """The first sale of a new shop, the remaining stock, and the time from creating the shop to reading the sale."""

    selling: SaleAttempt
    remaining: RemainingStock
    seconds: float

    def __str__(self) -> str:
        return f"{self.seconds:.1f} s, {self.remaining}"


def open_shop_and_sell(system: Shop, company: str, clock: Callable[[], float] | None = None) -> FirstSaleResult:
    """Create a shop, sign in, add stock, make a sale and read it back through the ingress, and time all of that.

    Raise Broken as soon as the shop rejects a request.
    """
    system.require_new_shops()
    clock = clock or system.clock_without_waits
    started = clock()
    store = system.open_store(company)
    piece = store.stock("RING", "750.00", 10)  # `succeeds_within` expects nine to remain
    response = store.sell((piece, 1))
    expect(response, has_http_status(201), "The first sale of the new shop was not confirmed")
    read_back = store.till.sale(str(response.json_field("id")))
    expect(read_back, has_http_status(200), "The first sale of the new shop cannot be read back")
    seconds = clock() - started
    return FirstSaleResult(SaleAttempt(store, piece, 1, response), read_remaining_stock(system, store, piece), seconds)


def succeeds_within(seconds: float) -> ComplaintMatcher[FirstSaleResult]:
    """Match if creating a shop and making its first sale took at most `seconds`, and reduced the stock by one."""
    stock = has_stock_of(9)  # of the initial ten

    def complaints(result: FirstSaleResult) -> list[str]:
        problems = list(stock.complaints(result.remaining))
        if result.seconds > seconds:
            problems.append(f"creating the shop and making its first sale took {result.seconds:.1f} s")
        return problems

    return without_complaints(f"a new shop and its first sale within {seconds:g} s", complaints)
