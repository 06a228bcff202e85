"""Places orders, and compares the responses with the stored orders and stock."""

from __future__ import annotations

import secrets
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from decimal import Decimal
from typing import Any

from holdfast import ComplaintMatcher, HttpRequest, HttpResponse, Unknown, World, expect, without_complaints
from holdfast.plugin.checks import Comparison
from holdfast_examples.common.binding import sales
from holdfast_examples.common.binding.capabilities import require_capabilities
from holdfast_examples.common.binding.mistake_tables import read_mistakes
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests, RequestBatch
from holdfast_examples.common.binding.responses import describe_status, has_http_status
from holdfast_examples.common.binding.rows import Row, differences
from holdfast_examples.common.binding.sales import ConcurrentSales, PricedSale, RemainingStock, Sale
from holdfast_examples.hello_dd.binding import api, stock_audit
from holdfast_examples.hello_dd.binding.products import require_product_field
from holdfast_examples.hello_dd.binding.reasons import insufficient_stock
from holdfast_examples.hello_dd.binding.store import STOCK, Product, store_of

_SETTLE_S = 3.0  # the worker cleans up after rejected orders every 2 s
_ORDER_FIELDS = ("status", "total", "currency")
_LINE_FIELDS = ("productId", "quantity", "unitPrice", "lineTotal")
# The columns are named like the fields of a receipt.
_CONFIRMED_ORDERS_QUERY = """
SELECT order_id AS "orderId", status, total, currency, product_id AS "productId", quantity, unit_price AS "unitPrice",
       quantity * unit_price AS "lineTotal"
FROM orders.orders JOIN orders.order_items USING (order_id) WHERE product_id = %s AND status = 'CONFIRMED'
"""
_STOCK_QUERY = "SELECT stock_level, reserved_stock FROM inventory.products WHERE product_id = %s"
_STOCK_FIELDS = {"the stock": "stockLevel", "the reserved stock": "reservedStock"}  # display name -> the API's field
# The column names appear in failure messages.
_SNAPSHOT_QUERY = """
SELECT p.stock_level AS "the stock", p.reserved_stock AS "the reserved stock",
       (SELECT count(*) FROM inventory.stock_transactions t WHERE t.product_id = p.product_id)
           AS "the number of stock transactions",
       (SELECT count(*) FROM orders.order_items i WHERE i.product_id = p.product_id) AS "the number of orders"
FROM inventory.products p WHERE p.product_id = %s
"""


@dataclass(frozen=True, slots=True)
class Orders(RequestBatch, Sale, PricedSale, ConcurrentSales):
    """The responses to a batch of orders, each for the same quantity of the same product."""

    product: Product
    pieces: int

    @property
    def confirmed(self) -> Sequence[HttpResponse]:
        """The responses that confirmed an order."""
        return [response for response in self.answers if response.status == 201]

    @property
    def refused(self) -> Sequence[HttpResponse]:
        """The responses that did not confirm an order."""
        return [response for response in self.answers if response.status != 201]

    @property
    def stock(self) -> int:
        """The number of pieces that were available before the orders."""
        return self.product.left

    @property
    def confirmed_ids(self) -> Sequence[str]:
        """The IDs of the confirmed orders."""
        return [str(response.json_field("orderId")) for response in self.confirmed]

    @property
    def causes(self) -> Sequence[str]:
        """The error message of each order that was not confirmed."""
        return [response.describe_error() for response in self.refused]

    def rejection_problems(self, world: World) -> Sequence[str]:
        """Describe the rejections that did not state the remaining stock, and any mismatch with the stored orders."""
        problems: list[str] = []
        for response in self.refused:
            if not _reports_insufficient_stock(response, self.pieces):
                problems.append(
                    f"an order {describe_status(response)} without the correct remaining stock: "
                    f"{response.describe_error()}"
                )
        if not store_of(world).own.store_tables:
            return problems
        stored_ids = {str(row["orderId"]) for row in _read_confirmed_orders(world, self.product)}
        if stored_ids != set(self.confirmed_ids):
            problems.append(f"{len(stored_ids)} orders are stored as confirmed, which does not match the receipts")
        return problems

    def amount_problems(self, total: Decimal) -> Sequence[str]:
        """Describe each failed order and wrong receipt field. Raises Unknown if `total` is not quantity times price."""
        if total != self.pieces * self.product.price:
            raise Unknown(f"{self.pieces} pieces at {self.product.price} cannot cost {total}: correct the step's total")
        line = {"quantity": self.pieces, "unitPrice": self.product.price, "lineTotal": total}
        expected = {"status": "CONFIRMED", "total": total, "currency": self.product.currency, **line}
        problems: list[str] = []
        for response in self.confirmed:
            problems.extend(differences(expected, _flatten_receipt(response.body), list(expected)))
        return [*self.causes, *problems]

    def beside_stored(self, world: World) -> Comparison:
        """Compare each receipt with the order in the database, and with the order that the API returns for its ID."""
        rows = {str(row["orderId"]): row for row in _read_confirmed_orders(world, self.product)}
        system = store_of(world)
        for response in self.answers:
            expect(response, has_http_status(201), "The order was not confirmed")
        problems: list[str] = []
        for order_id, response in zip(self.confirmed_ids, self.confirmed, strict=True):
            receipt = _flatten_receipt(response.body)
            lookup = system.website.ask(system.look_up(order_id))
            expect(lookup, has_http_status(200), "A confirmed order cannot be found by its ID")
            for source, order in (("stored", rows.get(order_id, {})), ("shown", _flatten_receipt(lookup.body))):
                for difference in differences(receipt, order, [*_ORDER_FIELDS, *_LINE_FIELDS]):
                    problems.append(f"{source}: {difference}")
        return Comparison("the order", problems)


def _flatten_receipt(receipt: Mapping[str, Any]) -> Mapping[str, Any]:
    """Merge a receipt's fields with those of its first line item."""
    first_item: Row = next(iter(receipt.get("items") or []), {})
    return {**receipt, **first_item}


def _reports_insufficient_stock(response: HttpResponse, pieces: int) -> bool:
    """Return whether a response rejects an order for `pieces`, and states that quantity and the smaller stock."""
    available = response.json_field("error.details.available")
    requested = response.json_field("error.details.requested")
    if not insufficient_stock(available).matches(response):
        return False
    return isinstance(available, int) and available < pieces and requested == pieces


def _read_confirmed_orders(world: World, product: Product) -> list[Row]:
    """Query the database for this product's confirmed orders, and return one row for each."""
    return store_of(world).stored(_CONFIRMED_ORDERS_QUERY, [product.id])


def new_customer() -> str:
    """Return a unique customer ID, which can be searched for in logs and tables."""
    return f"customer-{secrets.token_hex(8)}"


def buy(world: World, pieces: int, count: int = 1, at_once: int = 1) -> Orders:
    """Place `count` orders for `pieces` of the scenario's product, `at_once` of them concurrently."""
    product = world.things.get(Product)
    requests = [api.order(product.id, pieces, new_customer()) for _ in range(count)]
    return _send_orders(world, product, pieces, requests, at_once)


def buy_too_much(world: World, count: int = 1, at_once: int = 1) -> Orders:
    """Place `count` orders, each for one piece more of the scenario's product than is available."""
    return buy(world, world.things.get(Product).left + 1, count, at_once)


def buy_twice(world: World, pieces: int, at_once: int) -> Orders:
    """Send the same order twice with one idempotency key: concurrently if `at_once` is 2, and otherwise in turn."""
    require_capabilities(world.installation.profile, "order_keys")
    product = world.things.get(Product)
    order = api.order(product.id, pieces, new_customer(), key=secrets.token_hex(8))
    return _send_orders(world, product, pieces, [order] * 2, at_once)


def _send_orders(world: World, product: Product, pieces: int, requests: Sequence[HttpRequest], at_once: int) -> Orders:
    """Send the order requests, `at_once` at a time, and return their responses."""
    return Orders("An order", store_of(world).website.send_all(requests, at_once), product, pieces)


def have_one_receipt() -> ComplaintMatcher[Orders]:
    """Match an order that was sent several times and confirmed each time with the same receipt."""

    def complaints(orders: Orders) -> list[str]:
        if orders.refused:
            return list(orders.causes)
        receipts = {response.text for response in orders.confirmed}
        return [f"one order that was sent again became {len(receipts)} orders"] if len(receipts) != 1 else []

    return without_complaints("the same receipt each time", complaints)


def pieces_left(world: World) -> RemainingStock:
    """Read the stock of the scenario's product from the API and the database. Raises Unknown if the API fails."""
    system, product = store_of(world), world.things.get(Product)
    response = system.service(STOCK).ask(api.get_stock(product.id))
    if response.status != 200:
        raise Unknown(f"the stock level could not be read from the stock service: {response.describe_error()}")
    available = int(require_product_field(STOCK, product.id, response, "availableStock"))
    if not system.own.store_tables:
        level, reserved = (
            int(require_product_field(STOCK, product.id, response, name)) for name in _STOCK_FIELDS.values()
        )
        return RemainingStock(product.left, available, level - reserved)
    (row,) = system.stored(_STOCK_QUERY, [product.id])
    inconsistencies = stock_audit.complaints(stock_audit.read(system.stored, [product.id]))
    return RemainingStock(product.left, available, row["stock_level"] - row["reserved_stock"], inconsistencies)


def require_stock_reduced(world: World, pieces: int) -> None:
    """Raise Broken unless the available stock of the scenario's product has dropped by exactly `pieces`."""
    stock = pieces_left(world)
    expected = stock.before - pieces
    expect(stock, sales.has_stock_of(expected), f"There should be {expected} left in stock")


def _snapshot_product(world: World) -> Row:
    """Return every readable value of the scenario's product that an order could change, by display name."""
    system, product_id = store_of(world), world.things.get(Product).id
    if system.own.store_tables:
        return system.stored(_SNAPSHOT_QUERY, [product_id])[0]
    response = system.service(STOCK).ask(api.get_stock(product_id))
    return {label: require_product_field(STOCK, product_id, response, name) for label, name in _STOCK_FIELDS.items()}


# A mistake's name in the feature -> a function that introduces it into a valid order.
_MISTAKES: Mapping[str, Callable[[Any], Any]] = {
    "no goods at all": lambda valid_order: {**valid_order, "items": []},
    "no customer": lambda valid_order: {"items": valid_order["items"]},
    "a quantity of zero": lambda valid_order: _with_quantity(valid_order, 0),
    "a quantity below zero": lambda valid_order: _with_quantity(valid_order, -1),
    "a quantity in words": lambda valid_order: _with_quantity(valid_order, "two"),
    "the same goods on two lines": lambda valid_order: {**valid_order, "items": valid_order["items"] * 2},
    "unknown goods": lambda valid_order: {
        **valid_order,
        "items": [api.line_item(f"{valid_order['items'][0]['productId']}-x")],
    },
    "no order at all": lambda _: None,
}


def _with_quantity(valid_order: Any, quantity: object) -> Any:
    """Return a copy of a one-item order with another quantity."""
    return {**valid_order, "items": [{**valid_order["items"][0], "quantity": quantity}]}


def place_invalid_orders(world: World, table: Any) -> InvalidRequests:
    """Place one invalid order for each mistake in the step's table, and return the responses."""
    system, product = store_of(world), world.things.get(Product)
    valid_order = {"items": [api.line_item(product.id)], "customerId": new_customer()}
    before = _snapshot_product(world)
    tried: list[InvalidRequest] = []
    for mistake in read_mistakes(table, _MISTAKES):
        body = _MISTAKES[mistake](valid_order)
        tried.append(InvalidRequest(f"an order with {mistake}", system.website.ask(api.raw_order(body))))

    def changes() -> Sequence[str]:
        return differences(before, _snapshot_product(world), list(before))

    return InvalidRequests("An order with a mistake", tried, changes, _SETTLE_S)
