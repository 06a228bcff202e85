"""Background traffic during a fault: customers who buy, view products or look up their orders."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass

from holdfast import expect
from holdfast.plugin.traffic import (
    MAX_PROBE_RUN_S,
    HttpProbe,
    ProbePlan,
    ResponsePattern,
    StoredRow,
    Traffic,
    TrafficSpec,
    WriteProbe,
    new_ledger,
)
from holdfast_examples.common.binding.capabilities import require_capabilities
from holdfast_examples.common.binding.responses import has_http_status
from holdfast_examples.common.binding.rows import row_of_item
from holdfast_examples.hello_dd.binding import api
from holdfast_examples.hello_dd.binding.store import OnlineStore

_SALES, _LOOKS, _LOOK_UPS = "sales", "looks", "look-ups"
_TITLES = {_SALES: "orders", _LOOKS: "looks at goods", _LOOK_UPS: "looks at orders"}
_ORDERS_TO_LOOK_UP = 10
_READ_TIMEOUT_S = 15.0  # enough to read a few thousand rows on a busy node
# Responses that prove that an order was not placed. After any other failure, its outcome is unknown.
_REJECTED = (ResponsePattern(400, 499), ResponsePattern(500, 599, "error.details.orderStatus", "FAILED"))
_IN_PROGRESS = ResponsePattern(409, 409, "error.code", "order_in_progress")
_ORDERS_QUERY = """
SELECT customer_id AS note, order_id AS id, total, product_id AS item, quantity
FROM orders.orders JOIN orders.order_items USING (order_id) WHERE status = 'CONFIRMED' AND customer_id LIKE %s
"""
_MAX_RATE_FACTOR = 4  # how far the request rate may be raised around a fault


@dataclass(slots=True)
class Customers(Traffic):
    """Customer traffic on the store. Each order's customer ID is the marker that identifies it in the database."""

    system: OnlineStore | None = None

    def stored(self, host: str) -> Iterable[StoredRow]:
        """Yield this traffic's confirmed orders from the database server at `host`. Raises SqlError."""
        assert self.system is not None
        require_capabilities(self.system.profile, "store_tables")
        for row in self.system.sql.ask(host, _ORDERS_QUERY, [f"lg:{self.ledger}:%"], within=_READ_TIMEOUT_S):
            facts = {"id": str(row["id"]), "total": str(row["total"])}
            order = row_of_item(str(row["note"]), self.ledger, str(row["item"]), int(row["quantity"]), facts)
            if order:
                yield order


def _start_buying(system: OnlineStore, rate: float) -> Customers:
    """Start traffic that places `rate` orders per second, each for one piece, rotating through several products."""
    product_ids, ledger = [product.id for product in system.in_plenty()], new_ledger(system)
    order = api.order("{item}", 1, "{note}")
    probe = WriteProbe(
        _SALES,
        rate,
        [system.website.base + order.path],
        {"Host": system.website.host},
        order.body,
        {"id": "orderId", "total": "total"},
        ledger,
        {"item": product_ids},
        {"item": "{item}", "quantity": "1"},
        rejected=_REJECTED,
        indeterminate=(_IN_PROGRESS,),
    )
    return _start_probe(system, probe, ledger)


def _start_viewing(system: OnlineStore, rate: float) -> Customers:
    """Start traffic that opens a product's page. A page without the right stock or price counts as a failure."""
    product = system.in_stock()  # nobody buys it, so its stock stays the same
    expected_fields = {
        "productId": product.id,
        "inventory.availableStock": str(product.left),
        "pricing.basePrice": str(product.price),
    }
    return _start_probe(system, _read_probe(system, _LOOKS, rate, [api.page(product.id).path], expected_fields))


def _start_order_lookups(system: OnlineStore, rate: float) -> Customers:
    """Place a few orders, then start traffic that reads them in turn."""
    require_capabilities(system.profile, "order_look_up")  # before anything is ordered
    product = system.in_stock(_ORDERS_TO_LOOK_UP)
    orders = [api.order(product.id, 1, f"customer-{number}") for number in range(_ORDERS_TO_LOOK_UP)]
    receipts = system.website.send_all(orders, at_once=1)
    for receipt in receipts:
        expect(receipt, has_http_status(201), "An order failed before any fault was injected")
    paths = [system.look_up(str(receipt.json_field("orderId"))).path for receipt in receipts]
    return _start_probe(system, _read_probe(system, _LOOK_UPS, rate, paths, {"status": "CONFIRMED"}))


def _read_probe(
    system: OnlineStore, name: str, rate: float, paths: Sequence[str], expected_fields: Mapping[str, str]
) -> HttpProbe:
    """Return a probe that requests these paths in turn, and expects these JSON fields in each response."""
    urls = [system.website.base + path for path in paths]
    return HttpProbe(name, rate, urls, {"Host": system.website.host}, expect_fields=expected_fields)


def _start_probe(system: OnlineStore, probe: HttpProbe | WriteProbe, ledger: str = "") -> Customers:
    """Have the in-cluster observer pod start sending the probe's requests, and return a handle to that traffic.

    `ledger` is the ID that marks this traffic's orders in the database. It is empty for read-only traffic.
    """
    run = system.observer.start(ProbePlan([probe], MAX_PROBE_RUN_S))
    spec = TrafficSpec(titles=_TITLES, writes_noun="sales", max_rate=_MAX_RATE_FACTOR * probe.rate)
    return Customers(run, ledger, probe.name, specification=spec, system=system)


# Each activity's start function and requests per second. Ten seconds of buying are enough for a verdict, and a minute
# of viewing reveals even a single failed request.
ACTIVITIES: Mapping[str, tuple[Callable[[OnlineStore, float], Customers], float]] = {
    "buying": (_start_buying, 20.0),
    "looking at goods": (_start_viewing, 50.0),
    "looking at goods as usual": (_start_viewing, 10.0),  # beside a page whose own response time is judged
    "looking up their orders": (_start_order_lookups, 50.0),
}


def start_customer_traffic(system: OnlineStore, activity: str) -> Customers:
    """Start continuous traffic for an activity, such as "buying".

    Its rate does not depend on the store's responses.
    """
    start, rate = ACTIVITIES[activity]
    return start(system, system.pace(rate))
