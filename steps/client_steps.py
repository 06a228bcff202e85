"""The step that makes one of the team's own clients the traffic."""

from __future__ import annotations

from holdfast.journeys.client import traffic as client_traffic
from holdfast.language.grammar import given
from holdfast.scenario.traffic.traffic_guard import start_traffic
from holdfast.scenario.world import Context


@given('the client "{client}" is run again and again')
def client_is_repeated(context: Context, client: str) -> None:
    """Repeat one of the profile's `clients` on this machine, in the background. It continues during faults."""
    start_traffic(context.world, client_traffic.start(context.world.installation, client))
