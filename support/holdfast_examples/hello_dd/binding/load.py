"""The plan for the store's load test.

Uses holdfast's internal modules, because the plan of the load generator is not public.
"""

from __future__ import annotations

from decimal import Decimal

from holdfast.observer.load import LoadPlan
from holdfast_examples.hello_dd.binding import api
from holdfast_examples.hello_dd.binding.store import OnlineStore

_PAGES_PER_SECOND = 2  # for each customer
_RAMP_S = 90
_PEAK_S = 30
# A page repeats the requested ID even if it shows another product. So only a price that no other product has can tell
# a wrong page from the right one.
_UNIQUE_PRICE = Decimal("7531.86")


def crowd(system: OnlineStore, number: int) -> LoadPlan:
    """Return a load that ramps up to this many customers, who open the page of a product that nobody buys."""
    product = system.in_stock(price=_UNIQUE_PRICE)
    url = system.website.base + api.page(product.id).path
    headers = {"Host": system.website.host}
    expected_texts = (product.id, str(product.price))
    return LoadPlan(url, number * _PAGES_PER_SECOND, _RAMP_S + _PEAK_S, headers, grows=_RAMP_S, holds=expected_texts)
