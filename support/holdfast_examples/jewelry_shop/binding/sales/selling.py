"""Sales over the counter: what is left, what is stored of them, and the day of which they are a part."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from datetime import datetime
from decimal import Decimal
from typing import Any

from holdfast import ComplaintMatcher, HttpResponse, Installation, Unknown, World, expect, without_complaints
from holdfast.plugin.checks import Comparison
from holdfast_examples.common.binding.responses import answered
from holdfast_examples.common.binding.rows import differences
from holdfast_examples.common.binding.sales import Remaining, Sale, leaves
from holdfast_examples.jewelry_shop.binding.answers import answered_within, tells
from holdfast_examples.jewelry_shop.binding.api import spelt_alike
from holdfast_examples.jewelry_shop.binding.sales import visibility
from holdfast_examples.jewelry_shop.binding.sales.visibility import ReplicaVisibility
from holdfast_examples.jewelry_shop.binding.shop import Shop, shop_of
from holdfast_examples.jewelry_shop.binding.store import Piece, Store

_VALUES_OF_A_SALE = ("sale_number", "subtotal", "total", "status", "payment_method")
_VALUES_OF_A_LINE = ("quantity", "unit_price", "discount", "subtotal")


@dataclass(frozen=True, slots=True)
class Selling(Sale):
    """An attempt to sell pieces of one kind."""

    store: Store
    piece: Piece
    quantity: int
    answer: HttpResponse

    def beside_stored(self, world: World) -> Comparison:
        """The sale as it was confirmed, beside the database and what every instance of the application shows."""
        expect(self.answer, answered(201), "The sale was not confirmed")
        return same_everywhere(shop_of(world), self)


def sell(store: Store, number: int, tax: Decimal) -> Selling:
    """One attempt to sell pieces of the shop's first kind."""
    piece = store.pieces[0]
    return Selling(store, piece, number, store.sell((piece, number), tax=f"{tax:.2f}"))


def demand_completed(selling: Selling, limit: float, table: Any) -> None:
    """Raises Broken unless the sale was confirmed in time with the sums of this table of one row."""
    if table is None or len(table.rows) != 1:
        raise Unknown("the sentence needs a table of one row")
    sums: Mapping[str, str] = dict(zip(table.headings, table.rows[0].cells, strict=True))
    expect(selling.answer, answered_within(201, limit), "The sale was not completed in time")
    expect(selling.answer, tells(status="COMPLETED", **sums), "The sums of the sale are wrong")


def number_of(system: Shop, selling: Selling) -> Comparison:
    """The sale's number has the agreed form, with the day, and occurs once in the shop."""
    number = str(selling.answer.json_field("sale_number"))
    shop = selling.store.shop.tenant_id
    rows = system.truth.ask("SELECT id FROM sales WHERE tenant_id = %s AND sale_number = %s", [shop, number])
    found = [] if len(rows) == 1 else [f"{len(rows)} sales are stored under {number}"]
    if not re.fullmatch(r"SALE-\d{8}-\d{6}", number):
        found.append(f"{number} is not of the form SALE-YYYYMMDD-NNNNNN")
    elif abs((system.cluster.now().date() - datetime.strptime(number[5:13], "%Y%m%d").date()).days) > 1:
        found.append(f"{number} names another day")  # one day off is midnight passing by
    return Comparison("the number", found)


def copies_of(system: Installation, selling: Selling) -> ReplicaVisibility:
    """On which followers a confirmed sale is visible. Raises Broken when it was not confirmed at all."""
    expect(selling.answer, answered(201), "The sale was not confirmed")
    return visibility.copies_of(system, "SELECT id FROM sales WHERE id = %s", selling.answer.json_field("id"))


def remaining(system: Shop, store: Store, piece: Piece) -> Remaining:
    """Asks the shop, and the database."""
    shown = store.till.item(piece.id)
    expect(shown, answered(200), "The shop does not show its goods")
    return Remaining(piece.opening, int(shown.json_field("quantity")), int(system.truth.item(piece.id)[0]["quantity"]))


def rings_left(world: World) -> Remaining:
    """Of the kind that the scenario's shop has."""
    return remaining(shop_of(world), world.things.get(Store), world.things.get(Piece))


def stored_sale(system: Shop, selling: Selling) -> Comparison:
    """Sale and lines are stored exactly once and equal what the customer was told, field by field."""
    told = spelt_alike(selling.answer.body, discount_amount="discount")
    rows, lines = system.truth.sale(told["id"]), system.truth.lines(told["id"])
    if len(rows) != 1 or len(lines) != len(told["items"]):
        return Comparison("the sale", [f"confirmed sale is stored {len(rows)} times, with {len(lines)} lines"])
    found = differences(told, rows[0], [*_VALUES_OF_A_SALE, "discount_amount", "tax"])
    ids = {"tenant_id": selling.store.shop.tenant_id, "terminal_id": told["terminal"], "branch_id": told["branch"]}
    found += differences({**ids, "employee_id": told["employee"]}, rows[0], [*ids, "employee_id"])
    for line, row in zip(told["items"], lines, strict=True):
        found += differences(line, row, _VALUES_OF_A_LINE)
        found += differences({"inventory_item_id": line["inventory_item"]}, row, ["inventory_item_id"])
    return Comparison("the sale", found)


def same_everywhere(system: Shop, selling: Selling) -> Comparison:
    """The database has the sale as it was confirmed, and every instance of the application shows it so.

    Where instances may not be asked one by one, the public entrance is.
    """
    told, till = selling.answer.body, selling.store.till
    if system.profile.lacks.instance_access:
        everywhere = {"the entrance": till.sale(told["id"])}
    else:
        everywhere = system.every_instance(lambda pod: system.at_instance(till, pod).sale(told["id"]))
    found = list(stored_sale(system, selling).differences)
    for name, shown in everywhere.items():
        if shown.status != 200:
            found.append(f"{name}: {shown.describe_error()}")
        else:
            found += [f"{name}: {text}" for text in differences(told, shown.body, _VALUES_OF_A_SALE)]
    return Comparison("the sale", found)


@dataclass(frozen=True, slots=True)
class WorkingDay:
    """A day from sign-in to a stored sale, and how long it took."""

    selling: Selling
    remaining: Remaining
    seconds: float

    def __str__(self) -> str:
        return f"{self.seconds:.1f} s, {self.remaining}"


def go_through_working_day(system: Shop, company: str, clock: Callable[[], float] | None = None) -> WorkingDay:
    """Opens a shop, signs in, takes goods into stock, sells one and reads it back, all under the public name.

    Raises Broken with the shop's own cause at the first thing that is refused.
    """
    system.demand_new_shops()
    clock = clock or system.busy_seconds
    started = clock()
    store = system.open_store(company)
    piece = store.stock("RING", "750.00", 10)  # ten pieces: what the journey promises to bring down to nine
    answer = store.sell((piece, 1))
    expect(answer, answered(201), "The sale of the working day was not confirmed")
    shown = store.till.sale(str(answer.json_field("id")))
    expect(shown, answered(200), "The sale of the working day cannot be read back")
    seconds = clock() - started
    return WorkingDay(Selling(store, piece, 1, answer), remaining(system, store, piece), seconds)


def succeeds_within(seconds: float) -> ComplaintMatcher[WorkingDay]:
    """Matches a day that lowered the stock by its one sale, in time."""
    stock = leaves(9)  # of the ten that the day begins with

    def complaints(day: WorkingDay) -> list[str]:
        found = stock.complaints(day.remaining)
        return [*found, f"the day took {day.seconds:.1f} s"] if day.seconds > seconds else [*found]

    return without_complaints(f"a whole working day within {seconds:g} s", complaints)
