"""The fault targets that are specific to the online store."""

from __future__ import annotations

from holdfast import World
from holdfast.plugin.faults import Victim, run
from holdfast_examples.common.binding.capabilities import require_capabilities
from holdfast_examples.common.binding.shared_faults import ProxiedCalls
from holdfast_examples.hello_dd.binding.store import STOCK

_RELEASE_PATH = "/api/v1/stock/release"


def _fail_stock_releases(world: World, seconds: float) -> None:
    """Make every request to release reserved stock fail with 500 for `seconds`."""
    require_capabilities(world.installation.profile, "stock_release")
    ProxiedCalls(STOCK).disturb(world, f"kind=status,arg=500,match={_RELEASE_PATH}", seconds)


OWN = [
    # Only the release for a failed order is affected. Reserving and reading stock still work.
    Victim("giving pieces back", timed_faults={"fails": run(_fail_stock_releases).hitting(ProxiedCalls(STOCK).hit())}),
]
