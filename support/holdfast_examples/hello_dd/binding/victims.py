"""What only the online store has that can be hit on purpose."""

from __future__ import annotations

from holdfast.calls.proxy_faults import lasting
from holdfast.scenario.victim import Victim
from holdfast_examples.hello_dd.binding.store import STOCK

_GIVE_BACK = "/api/v1/stock/release"

OWN = [
    # Of an order that fails: the stock service still reserves, and tells what is left.
    Victim("giving pieces back", troubles={"fails": lasting(STOCK, f"kind=status,arg=500,match={_GIVE_BACK}")}),
]
