"""Sends a mix of valid and invalid customer requests, which the store's metrics and logs must then reflect."""

from __future__ import annotations

import secrets
from collections.abc import Iterator, Mapping, Sequence
from functools import partial

from holdfast import HttpRequest, HttpResponse, World, expect
from holdfast_examples.common.binding.capabilities import require_capabilities
from holdfast_examples.common.binding.counter_checks import CounterReadings, ExpectedRise, scrape_during
from holdfast_examples.common.binding.log_checks import ExpectedLogs, LogFormat, LoggedRequest
from holdfast_examples.common.binding.responses import has_http_status
from holdfast_examples.hello_dd.binding import api
from holdfast_examples.hello_dd.binding.orders import new_customer
from holdfast_examples.hello_dd.binding.store import GATEWAY, PRICE, STOCK, WORKER, Product, store_of

_HTTP_SERVICES = (GATEWAY, STOCK, PRICE)
_REQUEST_LOG_FIELDS = ("request_id", "correlation_id", "method", "path", "status", "route", "duration_ms")
# For each kind of request: the expected status, and the services that handle it.
_REQUEST_KINDS: Mapping[str, tuple[int, Sequence[str]]] = {
    "a page": (200, _HTTP_SERVICES),
    "the page of an unknown product": (404, _HTTP_SERVICES),
    "an order with a mistake": (422, [GATEWAY]),
    "an order": (201, _HTTP_SERVICES),
    "an order for too much": (400, [GATEWAY, STOCK]),
}
_EVENTS = {"an order": "order_confirmed", "an order for too much": "order_refused"}
# The value of the `service` field in each workload's log lines.
_SERVICES = {GATEWAY: "api-gateway", STOCK: "inventory-service", PRICE: "pricing-service", WORKER: "gateway-worker"}
FORMAT = LogFormat(
    workloads=tuple(_SERVICES),
    jobs={},
    titles={},
    fields=("ts", "level", "service", "pod", "version", "event", "msg"),
    levels=frozenset({"DEBUG", "INFO", "WARNING", "ERROR"}),
    further_fields=lambda _, event: _REQUEST_LOG_FIELDS if event == "request" else (),
    other_lines={},
)


def send_mixed_requests(world: World) -> tuple[CounterReadings, ExpectedLogs]:
    """Send each kind of request once per piece of the scenario's product, while scraping the gateway's counters.

    Return the scrapes, and what the logs must contain. Raises Broken if a response has an unexpected status.
    """
    require_capabilities(world.installation.profile, "store_telemetry", "new_products")  # the product gets sold out
    rounds = world.things.get(Product).pieces
    customer = new_customer()
    key_prefix = secrets.token_hex(16)
    last_responses: dict[str, HttpResponse] = {}
    readings = scrape_during(
        world.installation, GATEWAY, _send_rounds(world, rounds, customer, key_prefix, last_responses)
    )
    requests: dict[str, LoggedRequest] = {}
    for kind, response in last_responses.items():
        _, services = _REQUEST_KINDS[kind]
        requests[kind] = LoggedRequest(response.request_id, services, _expected_events(kind))
    trace_id = HttpRequest.trace_id_for(last_responses["a page"].request_id)
    return (
        CounterReadings(expected_counter_rises(rounds), readings),
        ExpectedLogs(FORMAT, requests, trace_id, {key_prefix: "key"}, _SERVICES, customer_names=[customer]),
    )


def _send_rounds(
    world: World, rounds: int, customer: str, key_prefix: str, last_responses: dict[str, HttpResponse]
) -> Iterator[None]:
    """Send one request of each kind per round, and yield after each round. Store the responses in `last_responses`."""
    website, product = store_of(world).website, world.things.get(Product)
    for number in range(rounds):
        requests: Mapping[str, HttpRequest] = {
            "a page": api.page(product.id),
            "the page of an unknown product": api.page(f"{product.id}-x"),
            "an order with a mistake": api.order(product.id, 0, customer),
            "an order": api.order(product.id, 1, customer, f"{key_prefix}-{number}"),
            "an order for too much": api.order(product.id, rounds + 1, customer),
        }
        for kind, request in requests.items():
            last_responses[kind] = website.ask(request)
            expected_status, _ = _REQUEST_KINDS[kind]
            expect(
                last_responses[kind], has_http_status(expected_status), f"The store gave the wrong response to {kind}"
            )
        yield


def _expected_events(kind: str) -> Mapping[str, frozenset[str]]:
    """Return the log events that this kind of request must cause, by workload."""
    return {GATEWAY: frozenset({_EVENTS[kind]})} if kind in _EVENTS else {}


def expected_counter_rises(rounds: int) -> Sequence[ExpectedRise]:
    """Return how the gateway's counters must increase if each kind of request is sent `rounds` times."""
    rises: list[ExpectedRise] = []
    for kind, (status, _) in _REQUEST_KINDS.items():
        selector = partial(_is_customer_series, str(status))
        rises.append(ExpectedRise(f"responses to {kind}", rounds, "http_requests_total", selector))
    for description, order_status in (("confirmed orders", "CONFIRMED"), ("rejected orders", "REJECTED")):
        selector = partial(_is_customer_series, order_status)
        rises.append(ExpectedRise(description, rounds, "business_orders_created_total", selector))
    return rises


def _is_customer_series(status: str, labels: Mapping[str, str]) -> bool:
    """Return whether a metric's labels have this status and do not belong to a health check."""
    return labels.get("status") == status and "health" not in labels.get("route", "")
