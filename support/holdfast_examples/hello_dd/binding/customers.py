"""The store's customers: they buy, look at goods and look up their orders while something breaks."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass

from holdfast import expect
from holdfast.plugin.traffic import (
    LONGEST_S,
    HttpProbe,
    ProbePlan,
    ResponsePattern,
    StoredRow,
    Traffic,
    TrafficSpec,
    WriteProbe,
    new_ledger,
)
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.common.binding.responses import answered
from holdfast_examples.common.binding.rows import row_of_item
from holdfast_examples.hello_dd.binding import api
from holdfast_examples.hello_dd.binding.store import OnlineStore

_SALES, _LOOKS, _LOOK_UPS = "sales", "looks", "look-ups"
_TITLES = {_SALES: "orders", _LOOKS: "looks at goods", _LOOK_UPS: "looks at orders"}
_ORDERED = 10  # orders that are looked up in turn
_READ_S = 15.0  # seconds for one reading of a few thousand rows on a busy machine
# What surely was not carried out; any other answer than a receipt leaves it open.
_REFUSED = (ResponsePattern(400, 499), ResponsePattern(500, 599, "error.details.orderStatus", "FAILED"))
_IN_PROGRESS = ResponsePattern(409, 409, "error.code", "order_in_progress")
_ORDERS = """
SELECT customer_id AS note, order_id AS id, total, product_id AS item, quantity
FROM orders.orders JOIN orders.order_items USING (order_id) WHERE status = 'CONFIRMED' AND customer_id LIKE %s
"""
_HURRY = 4  # multiple of their rate at most, before a fault and after it


@dataclass(slots=True)
class Customers(Traffic):
    """Traffic of people who order in the store; the name of each is the mark by which the order is known again."""

    system: OnlineStore | None = None

    def stored(self, host: str) -> Iterable[StoredRow]:
        """The confirmed orders of this ledger as the database at this address has them. Raises SqlError."""
        assert self.system is not None
        demand_open(self.system.profile, "store_tables")
        for row in self.system.sql.ask(host, _ORDERS, [f"lg:{self.ledger}:%"], within=_READ_S):
            facts = {"id": str(row["id"]), "total": str(row["total"])}
            if found := row_of_item(str(row["note"]), self.ledger, str(row["item"]), int(row["quantity"]), facts):
                yield found


def _buy(system: OnlineStore, rate: float) -> Customers:
    """Each order is for one piece, of several kinds of goods in turn."""
    goods, ledger = [product.id for product in system.in_plenty()], new_ledger(system)
    order = api.order("{item}", 1, "{note}")
    probe = WriteProbe(
        _SALES,
        rate,
        [system.website.base + order.path],
        {"Host": system.website.host},
        order.body,
        {"id": "orderId", "total": "total"},
        ledger,
        {"item": goods},
        {"item": "{item}", "quantity": "1"},
        rejected=_REFUSED,
        indeterminate=(_IN_PROGRESS,),
    )
    return _come(system, probe, ledger)


def _look(system: OnlineStore, rate: float) -> Customers:
    """A page without stock or price is no page."""
    product = system.in_stock()  # nobody buys them
    figures = {"inventory.availableStock": str(product.left), "pricing.basePrice": str(product.price)}
    shown = {"productId": product.id, **figures}
    return _come(system, _asking(system, _LOOKS, rate, [api.page(product.id).path], shown))


def _look_up(system: OnlineStore, rate: float) -> Customers:
    """Each has ordered one piece before."""
    demand_open(system.profile, "order_look_up")  # before anything is ordered
    product = system.in_stock(_ORDERED)
    orders = [api.order(product.id, 1, f"customer-{number}") for number in range(_ORDERED)]
    receipts = system.website.send_all(orders, at_once=1)
    for receipt in receipts:
        expect(receipt, answered(201), "An order was not confirmed before anything was broken")
    paths = [system.look_up(str(receipt.json_field("orderId"))).path for receipt in receipts]
    return _come(system, _asking(system, _LOOK_UPS, rate, paths, {"status": "CONFIRMED"}))


def _asking(system: OnlineStore, name: str, rate: float, paths: Sequence[str], shown: Mapping[str, str]) -> HttpProbe:
    urls = [system.website.base + path for path in paths]
    return HttpProbe(name, rate, urls, {"Host": system.website.host}, expect_fields=shown)


def _come(system: OnlineStore, probe: HttpProbe | WriteProbe, ledger: str = "") -> Customers:
    run = system.observer.start(ProbePlan([probe], LONGEST_S))
    spec = TrafficSpec(titles=_TITLES, writes_noun="sales", max_rate=_HURRY * probe.rate)
    return Customers(run, ledger, probe.name, specification=spec, system=system)


# What customers do, and how often in a second: ten seconds of buying are enough for a verdict, and a minute of looking
# shows a single one who is turned away.
DOING: Mapping[str, tuple[Callable[[OnlineStore, float], Customers], float]] = {
    "buying": (_buy, 20.0),
    "looking at goods": (_look, 50.0),
    "looking up their orders": (_look_up, 50.0),
}


def come(system: OnlineStore, doing: str) -> Customers:
    """Customers who do this all the time, whatever the store does."""
    begin, rate = DOING[doing]
    return begin(system, system.pace(rate))
