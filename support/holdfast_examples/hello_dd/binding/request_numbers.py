"""Looks for a request's number in logs of any format, as support would with grep."""

from __future__ import annotations

from holdfast import ComplaintMatcher, World, without_complaints
from holdfast_examples.common.binding import telemetry
from holdfast_examples.common.binding.rejections import RequestBatch
from holdfast_examples.hello_dd.binding.store import GATEWAY, PRICE, STOCK

_RECENT_S = 120  # of log that are read: a scenario's requests are younger


def demand_found(world: World) -> None:
    """Raises Broken unless the logs of the gateway and of both services have the number of each latest request."""
    found: ComplaintMatcher[list[str]] = without_complaints("every number in every log", lambda missing: missing)
    world.eventually(
        lambda _: _not_logged(world), found, telemetry.LOG_DELAY_S, "A request cannot be found in the logs"
    )


def _not_logged(world: World) -> list[str]:
    """Each service whose log lacks a number."""
    system, numbers = world.installation, [answer.sent_id for answer in world.things.latest(RequestBatch).answers]
    missing = []
    for part in (GATEWAY, STOCK, PRICE):
        container, pods = system.profile.entry(part).container, system.parts.ready_pods(part)
        log = "\n".join(system.cluster.logs(system.namespace, pod.name, container, since_s=_RECENT_S) for pod in pods)
        if absent := sum(not number or number not in log for number in numbers):
            missing.append(f"{absent} of {len(numbers)} requests are not in the log of the {part}")
    return missing
