"""What only the online store has that can be hit on purpose."""

from __future__ import annotations

from holdfast import World
from holdfast.plugin.faults import Victim, run
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.common.binding.shared_faults import ProxiedCalls
from holdfast_examples.hello_dd.binding.store import STOCK

_GIVE_BACK = "/api/v1/stock/release"


def _fail_to_give_back(world: World, seconds: float) -> None:
    demand_open(world.installation.profile, "stock_release")
    ProxiedCalls(STOCK).disturb(world, f"kind=status,arg=500,match={_GIVE_BACK}", seconds)


OWN = [
    # Of an order that fails: the stock service still reserves, and tells what is left.
    Victim("giving pieces back", troubles={"fails": run(_fail_to_give_back).hitting(ProxiedCalls(STOCK).hit())}),
]
