"""What customers do on any day, well and not so well; figures and logs must tell of it."""

from __future__ import annotations

import secrets
from collections.abc import Iterator, Mapping, Sequence
from functools import partial

from holdfast import HttpRequest, HttpResponse, World, expect
from holdfast_examples.common.binding.counter_checks import CounterReadings, ExpectedRise, read_while
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.common.binding.log_checks import ExpectedLogs, LogFormat, LoggedRequest
from holdfast_examples.common.binding.responses import answered
from holdfast_examples.hello_dd.binding import api
from holdfast_examples.hello_dd.binding.orders import new_customer
from holdfast_examples.hello_dd.binding.store import GATEWAY, PRICE, STOCK, WORKER, Product, store_of

_ALL = (GATEWAY, STOCK, PRICE)
_REQUEST = ("request_id", "correlation_id", "method", "path", "status", "route", "duration_ms")
# What is done again and again: how it is answered, and which services work on it.
_DONE: Mapping[str, tuple[int, Sequence[str]]] = {
    "a page": (200, _ALL),
    "the page of an unknown product": (404, _ALL),
    "an order with a mistake": (422, [GATEWAY]),
    "an order": (201, _ALL),
    "an order for too much": (400, [GATEWAY, STOCK]),
}
_EVENTS = {"an order": "order_confirmed", "an order for too much": "order_refused"}
# What the lines of each service call it.
_SERVICES = {GATEWAY: "api-gateway", STOCK: "inventory-service", PRICE: "pricing-service", WORKER: "gateway-worker"}
FORMAT = LogFormat(
    own=tuple(_SERVICES),
    jobs={},
    titles={},
    fields=("ts", "level", "service", "pod", "version", "event", "msg"),
    levels=frozenset({"DEBUG", "INFO", "WARNING", "ERROR"}),
    further_fields=lambda _, event: _REQUEST if event == "request" else (),
    other_lines={},
)


def live(world: World) -> tuple[CounterReadings, ExpectedLogs]:
    """As often as there are pieces of the scenario's product, each of these things is done once.

    The gateway's counters are read all the while. Raises Broken when something is not answered as it has to be.
    """
    demand_open(world.installation.profile, "store_telemetry", "new_products")  # it sells the product out
    times, customer, key = world.things.get(Product).pieces, new_customer(), secrets.token_hex(16)
    latest: dict[str, HttpResponse] = {}
    readings = read_while(world.installation, GATEWAY, _live(world, times, customer, key, latest))
    requests = {
        what: LoggedRequest(answer.request_id, _DONE[what][1], _events(what)) for what, answer in latest.items()
    }
    trace = HttpRequest.trace_id_for(latest["a page"].request_id)
    return (
        CounterReadings(served(times), readings),
        ExpectedLogs(FORMAT, requests, trace, {key: "key"}, _SERVICES, people=[customer]),
    )


def _live(world: World, times: int, customer: str, key: str, latest: dict[str, HttpResponse]) -> Iterator[None]:
    website, product = store_of(world).website, world.things.get(Product)
    for number in range(times):
        calls: Mapping[str, HttpRequest] = {
            "a page": api.page(product.id),
            "the page of an unknown product": api.page(f"{product.id}-x"),
            "an order with a mistake": api.order(product.id, 0, customer),
            "an order": api.order(product.id, 1, customer, f"{key}-{number}"),
            "an order for too much": api.order(product.id, times + 1, customer),
        }
        for what, call in calls.items():
            latest[what] = website.ask(call)
            expect(latest[what], answered(_DONE[what][0]), f"Something is wrong with {what}")
        yield


def _events(what: str) -> Mapping[str, frozenset[str]]:
    return {GATEWAY: frozenset({_EVENTS[what]})} if what in _EVENTS else {}


def served(times: int) -> Sequence[ExpectedRise]:
    """What the gateway's counters must say when each thing was done so often."""
    answers = {f"answers to {what}": str(status) for what, (status, _) in _DONE.items()}
    orders = {"confirmed orders": "CONFIRMED", "refused orders": "REJECTED"}
    return [
        ExpectedRise(what, times, counter, partial(_has, status))
        for counter, kinds in {"http_requests_total": answers, "business_orders_created_total": orders}.items()
        for what, status in kinds.items()
    ]


def _has(status: str, labels: Mapping[str, str]) -> bool:
    """Whoever looks at the health of the store is none of the customers."""
    return labels.get("status") == status and "health" not in labels.get("route", "")
