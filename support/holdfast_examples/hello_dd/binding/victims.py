"""What only the online store has that can be hit on purpose."""

from __future__ import annotations

from holdfast.checks.calls.proxy_faults import disturb
from holdfast.scenario.injection.hits import calls_to
from holdfast.scenario.injection.victim import Victim, run
from holdfast.scenario.world import World
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.hello_dd.binding.store import STOCK

_GIVE_BACK = "/api/v1/stock/release"


def _fail_to_give_back(world: World, seconds: float) -> None:
    demand_open(world.installation.profile, "stock_release")
    disturb(world, STOCK, f"kind=status,arg=500,match={_GIVE_BACK}", seconds)


OWN = [
    # Of an order that fails: the stock service still reserves, and tells what is left.
    Victim("giving pieces back", troubles={"fails": run(_fail_to_give_back).hitting(calls_to(STOCK))}),
]
