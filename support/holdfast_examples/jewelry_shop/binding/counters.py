"""The shop's own counters, and the requests and sales that they must count."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence

from holdfast import Unknown, World
from holdfast_examples.common.binding.counter_checks import CounterReadings, ExpectedRise, read_while
from holdfast_examples.jewelry_shop.binding.shop import shop_of
from holdfast_examples.jewelry_shop.binding.store import Store

_RESPONSES = "django_http_responses_total_by_status_view_method_total"
_SALES = "shop_sales_confirmed_total"
# Views that answer probes and whoever reads the counters: nobody whose requests the suite has counted.
_PROBES = re.compile(r"health|metrics|prometheus", re.IGNORECASE)
# So many that each process of each instance serves some, and one that counts for itself alone is found out.
_REQUESTS, _SALES_MADE = 200, 20
_READ_EVERY = 20  # requests between two readings of every instance


def count(world: World) -> CounterReadings:
    """The salesperson looks at the own profile again and again, and sells; the counters are read all the while.

    Raises Unknown when a request was not served, or when instances came or went: then nothing can be compared.
    """
    work = _serve(world.things.get(Store), _REQUESTS, _SALES_MADE)
    rises = served(_REQUESTS, _SALES_MADE, own_metric=shop_of(world).own.sales_metric)
    return CounterReadings(rises, read_while(world.installation, "application", work))


def served(requests: int, sales: int, *, own_metric: bool = True) -> Sequence[ExpectedRise]:
    """What the counters must say of so many requests and sales."""
    return [
        ExpectedRise("answered requests", requests, _RESPONSES, lambda labels: _is(labels, "GET", "200")),
        ExpectedRise("answered sales", sales, _RESPONSES, lambda labels: _is(labels, "POST", "201")),
        *([ExpectedRise("confirmed sales", sales, _SALES)] if own_metric else []),
    ]


def _is(labels: Mapping[str, str], method: str, status: str) -> bool:
    return (labels.get("method"), labels.get("status")) == (method, status) and not _PROBES.search(
        labels.get("view", "")
    )


def _serve(store: Store, requests: int, sales: int) -> Iterator[None]:
    for index in range(requests):
        answer = store.till.profile()
        if answer.status != 200:
            raise Unknown(f"request {index + 1} of {requests} was not served: {answer}")
        if index % _READ_EVERY == _READ_EVERY - 1:
            yield
    for index in range(sales):
        answer = store.sell((store.pieces[0], 1))
        if answer.status != 201:
            raise Unknown(f"sale {index + 1} of {sales} was not confirmed: {answer}")
