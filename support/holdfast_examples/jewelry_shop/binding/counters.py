"""Sends a known number of requests and sales, to check the shop's Prometheus counters against them."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence

from holdfast import Unknown, World
from holdfast_examples.common.binding.counter_checks import CounterReadings, ExpectedRise, scrape_during
from holdfast_examples.jewelry_shop.binding.shop import shop_of
from holdfast_examples.jewelry_shop.binding.store import TenantShop

_RESPONSES_METRIC = "django_http_responses_total_by_status_view_method_total"
_SALES_METRIC = "shop_sales_confirmed_total"
# The Django views for health probes and metric scrapes, whose requests holdfast does not count.
_MONITORING_VIEWS = re.compile(r"health|metrics|prometheus", re.IGNORECASE)
# Enough for every process of every pod to serve some, which exposes a process that does not share its counters.
_REQUESTS, _SALES_MADE = 200, 20
_READ_EVERY = 20  # requests between two scrapes of all pods


def read_counters_under_traffic(world: World) -> CounterReadings:
    """Send a fixed number of requests and sales while scraping every pod's Prometheus counters.

    Return the readings with the expected increases. Raise Unknown if a request fails or the set of pods changes,
    because the counts cannot be compared then.
    """
    work = _send_requests(world.things.get(TenantShop), _REQUESTS, _SALES_MADE)
    rises = expected_counter_increases(_REQUESTS, _SALES_MADE, own_metric=shop_of(world).own.sales_metric)
    return CounterReadings(rises, scrape_during(world.installation, "application", work))


def expected_counter_increases(requests: int, sales: int, *, own_metric: bool = True) -> Sequence[ExpectedRise]:
    """Return by how much each Prometheus counter must increase for this many GET requests and sales.

    `own_metric` says whether the shop exports `shop_sales_confirmed_total` in addition to Django's metrics.
    """
    increases = [
        ExpectedRise(
            "answered requests", requests, _RESPONSES_METRIC, lambda labels: _matches_request(labels, "GET", "200")
        ),
        ExpectedRise(
            "answered sales", sales, _RESPONSES_METRIC, lambda labels: _matches_request(labels, "POST", "201")
        ),
    ]
    if own_metric:
        increases.append(ExpectedRise("confirmed sales", sales, _SALES_METRIC))
    return increases


def _matches_request(labels: Mapping[str, str], method: str, status: str) -> bool:
    """Return whether a metric's labels have this method and status, and are not of a health or metrics view."""
    if _MONITORING_VIEWS.search(labels.get("view", "")):
        return False
    return labels.get("method") == method and labels.get("status") == status


def _send_requests(store: TenantShop, requests: int, sales: int) -> Iterator[None]:
    """Send GET requests and then sales, yielding whenever the caller should scrape the counters."""
    for index in range(requests):
        response = store.till.profile()
        if response.status != 200:
            raise Unknown(f"request {index + 1} of {requests} was not served: {response}")
        if index % _READ_EVERY == _READ_EVERY - 1:
            yield
    for index in range(sales):
        response = store.sell((store.stock_items[0], 1))
        if response.status != 201:
            raise Unknown(f"sale {index + 1} of {sales} was not confirmed: {response}")
