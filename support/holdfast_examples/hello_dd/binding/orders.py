"""Orders: what customers were told, beside what is stored of them."""

from __future__ import annotations

import secrets
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from decimal import Decimal
from typing import Any

from holdfast import ComplaintMatcher, HttpRequest, HttpResponse, Unknown, World, expect, without_complaints
from holdfast.plugin.checks import Comparison
from holdfast_examples.common.binding import sales
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.common.binding.former_cells import mistakes_of
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests, RequestBatch
from holdfast_examples.common.binding.responses import answered
from holdfast_examples.common.binding.rows import Row, differences
from holdfast_examples.common.binding.sales import ConcurrentSales, PricedSale, Remaining, Sale
from holdfast_examples.hello_dd.binding import api, books
from holdfast_examples.hello_dd.binding.products import figure
from holdfast_examples.hello_dd.binding.reasons import only_left
from holdfast_examples.hello_dd.binding.store import STOCK, Product, store_of

_SETTLED_S = 3.0  # seconds: the worker looks every 2 s for what is left of refused orders
_ORDER, _LINE = ("status", "total", "currency"), ("productId", "quantity", "unitPrice", "lineTotal")
# Confirmed orders for a product, in the words of the receipts.
_CONFIRMED = """
SELECT order_id AS "orderId", status, total, currency, product_id AS "productId", quantity, unit_price AS "unitPrice",
       quantity * unit_price AS "lineTotal"
FROM orders.orders JOIN orders.order_items USING (order_id) WHERE product_id = %s AND status = 'CONFIRMED'
"""
_STOCK = "SELECT stock_level, reserved_stock FROM inventory.products WHERE product_id = %s"
_FIGURES = {"the stock": "stockLevel", "what is set aside": "reservedStock"}  # as the stock service tells them
_TRACES = """
SELECT p.stock_level AS "the stock", p.reserved_stock AS "what is set aside",
       (SELECT count(*) FROM inventory.stock_transactions t WHERE t.product_id = p.product_id) AS "its bookings",
       (SELECT count(*) FROM orders.order_items i WHERE i.product_id = p.product_id) AS "the number of orders"
FROM inventory.products p WHERE p.product_id = %s
"""


@dataclass(frozen=True, slots=True)
class Orders(RequestBatch, Sale, PricedSale, ConcurrentSales):
    """Orders that were placed at one time, each for as many pieces of the same product."""

    product: Product
    pieces: int

    @property
    def confirmed(self) -> Sequence[HttpResponse]:
        """The receipts."""
        return [answer for answer in self.answers if answer.status == 201]

    @property
    def refused(self) -> Sequence[HttpResponse]:
        """Every other answer."""
        return [answer for answer in self.answers if answer.status != 201]

    @property
    def stock(self) -> int:
        """See ConcurrentSales."""
        return self.product.left

    @property
    def numbers(self) -> Sequence[str]:
        """See ConcurrentSales."""
        return [str(answer.json_field("orderId")) for answer in self.confirmed]

    @property
    def causes(self) -> Sequence[str]:
        """See ConcurrentSales."""
        return [answer.describe_error() for answer in self.refused]

    def misled(self, world: World) -> Sequence[str]:
        """See ConcurrentSales."""
        found = [
            f"a refusal was answered {one.status or 'not at all'}: {one.describe_error()}"
            for one in self.refused
            if not _tells_what_is_left(one, self.pieces)
        ]
        if not store_of(world).own.store_tables:
            return found
        stored = {str(row["orderId"]) for row in _confirmed(world, self.product)}
        return found if stored == set(self.numbers) else [*found, f"{len(stored)} orders are stored as confirmed"]

    def wrong_sums(self, total: Decimal) -> Sequence[str]:
        """See PricedSale."""
        if total != self.pieces * self.product.price:
            raise Unknown(f"{self.pieces} pieces at {self.product.price} cannot cost {total}")
        line = {"quantity": self.pieces, "unitPrice": self.product.price, "lineTotal": total}
        wanted = {"status": "CONFIRMED", "total": total, "currency": self.product.currency, **line}
        found = [text for one in self.confirmed for text in differences(wanted, _flat(one.body), list(wanted))]
        return [*self.causes, *found]

    def beside_stored(self, world: World) -> Comparison:
        """See Confirmed: in the database, and as the store shows it to whoever has the number."""
        rows, website = {str(row["orderId"]): row for row in _confirmed(world, self.product)}, store_of(world).website
        for answer in self.answers:
            expect(answer, answered(201), "The order was not confirmed")
        found = []
        for number, answer in zip(self.numbers, self.confirmed, strict=True):
            receipt, shown = _flat(answer.body), website.ask(store_of(world).look_up(number))
            expect(shown, answered(200), "A confirmed order is not found by its number")
            for where, other in {"stored": rows.get(number, {}), "shown": _flat(shown.body)}.items():
                found += [f"{where}: {text}" for text in differences(receipt, other, [*_ORDER, *_LINE])]
        return Comparison("the order", found)


def _flat(receipt: Mapping[str, Any]) -> Mapping[str, Any]:
    """An order of one line as one row."""
    return {**receipt, **next(iter(receipt.get("items") or []), {})}


def _tells_what_is_left(answer: HttpResponse, pieces: int) -> bool:
    left = answer.json_field("error.details.available")
    asked = answer.json_field("error.details.requested")
    return only_left(left).matches(answer) and isinstance(left, int) and left < pieces == asked


def _confirmed(world: World, product: Product) -> list[Row]:
    return store_of(world).stored(_CONFIRMED, [product.id])


def new_customer() -> str:
    """A customer whom nobody else has the name of, so that it is found wherever it stands."""
    return f"customer-{secrets.token_hex(8)}"


def buy(world: World, pieces: int, number: int = 1, at_once: int = 1) -> Orders:
    """So many customers buy as many pieces each of the scenario's product, so many of them at the same time."""
    product = world.things.get(Product)
    calls = [api.order(product.id, pieces, new_customer()) for _ in range(number)]
    return _place(world, product, pieces, calls, at_once)


def buy_too_much(world: World, number: int = 1, at_once: int = 1) -> Orders:
    """So many customers order one piece more than is left of the scenario's product."""
    return buy(world, world.things.get(Product).left + 1, number, at_once)


def buy_twice(world: World, pieces: int, at_once: int) -> Orders:
    """One customer sends the same order twice."""
    demand_open(world.installation.profile, "order_keys")
    product = world.things.get(Product)
    order = api.order(product.id, pieces, new_customer(), key=secrets.token_hex(8))
    return _place(world, product, pieces, [order] * 2, at_once)


def _place(world: World, product: Product, pieces: int, calls: Sequence[HttpRequest], at_once: int) -> Orders:
    return Orders("An order", store_of(world).website.send_all(calls, at_once), product, pieces)


def have_one_receipt() -> ComplaintMatcher[Orders]:
    """Matches an order that was sent several times and confirmed each time with the same receipt."""

    def complaints(orders: Orders) -> list[str]:
        if orders.refused:
            return list(orders.causes)
        receipts = {answer.text for answer in orders.confirmed}
        return [f"one order that was sent again became {len(receipts)} orders"] if len(receipts) != 1 else []

    return without_complaints("the same receipt each time", complaints)


def pieces_left(world: World) -> Remaining:
    """Of the scenario's product. Raises Unknown when the stock service does not tell."""
    system, product = store_of(world), world.things.get(Product)
    shown = system.service(STOCK).ask(api.stocked(product.id))
    if shown.status != 200:
        raise Unknown(f"the stock service does not tell what is left: {shown.describe_error()}")
    available = int(figure(STOCK, product.id, shown, "availableStock"))
    if not system.own.store_tables:
        level, reserved = (int(figure(STOCK, product.id, shown, name)) for name in _FIGURES.values())
        return Remaining(product.left, available, level - reserved)
    (row,) = system.stored(_STOCK, [product.id])
    wrong = books.complaints(books.read(system.stored, [product.id]))
    return Remaining(product.left, available, row["stock_level"] - row["reserved_stock"], wrong)


def demand_sold(world: World, pieces: int) -> None:
    """Raises Broken unless exactly so many pieces fewer are left than when the scenario took its product."""
    left = pieces_left(world)
    expect(left, sales.leaves(left.before - pieces), f"There should be {left.before - pieces} left")


def _traces(world: World) -> Row:
    """Everything about the scenario's product that an order can change, as far as it can be seen."""
    system, product = store_of(world), world.things.get(Product).id
    if system.own.store_tables:
        return system.stored(_TRACES, [product])[0]
    told = system.service(STOCK).ask(api.stocked(product))
    return {what: figure(STOCK, product, told, name) for what, name in _FIGURES.items()}


# By the words of the feature: what makes a good order one with this mistake.
_MISTAKES: Mapping[str, Callable[[Any], Any]] = {
    "no goods at all": lambda good: {**good, "items": []},
    "no customer": lambda good: {"items": good["items"]},
    "a quantity of zero": lambda good: _with_quantity(good, 0),
    "a quantity below zero": lambda good: _with_quantity(good, -1),
    "a quantity in words": lambda good: _with_quantity(good, "two"),
    "the same goods on two lines": lambda good: {**good, "items": good["items"] * 2},
    "unknown goods": lambda good: {**good, "items": [api.line(f"{good['items'][0]['productId']}-x")]},
    "no order at all": lambda _: None,
}


def _with_quantity(good: Any, quantity: object) -> Any:
    return {**good, "items": [{**good["items"][0], "quantity": quantity}]}


def enter_mistakes(world: World, table: Any) -> InvalidRequests:
    """A customer places an order with each mistake of the table."""
    system, product = store_of(world), world.things.get(Product)
    good = {"items": [api.line(product.id)], "customerId": new_customer()}
    before = _traces(world)
    names = mistakes_of(table, _MISTAKES)
    tried = [
        InvalidRequest(f"an order with {name}", system.website.ask(api.place(_MISTAKES[name](good)))) for name in names
    ]

    def changes() -> Sequence[str]:
        return differences(before, _traces(world), list(before))

    return InvalidRequests("An order with a mistake", tried, changes, _SETTLED_S)
