"""Searches logs of any format for request IDs, as a support engineer would with grep."""

from __future__ import annotations

import re

from holdfast import ComplaintMatcher, World, without_complaints
from holdfast_examples.common.binding import telemetry
from holdfast_examples.common.binding.rejections import RequestBatch
from holdfast_examples.hello_dd.binding.store import GATEWAY, PRICE, STOCK

_LOG_WINDOW_S = 120  # long enough to include all of a scenario's requests
_PROBLEM = re.compile(r'\b(warn|warning|error)\b(?!"\s*:)', re.IGNORECASE)  # but not a JSON key


def require_ids_logged(world: World) -> None:
    """Raise Broken unless the gateway and both services have logged the ID of every request in the latest batch."""
    all_logged: ComplaintMatcher[list[str]] = without_complaints("every request ID in every log", lambda gaps: gaps)
    world.eventually(
        lambda _: _not_logged(world), all_logged, telemetry.LOG_DELAY_S, "A request cannot be found in the logs"
    )


def _not_logged(world: World) -> list[str]:
    """Return a message for each service whose log lacks the ID of a request in the latest batch."""
    request_ids = _sent_ids(world)
    problems = []
    for workload in (GATEWAY, STOCK, PRICE):
        log = _recent_log(world, workload)
        if missing_count := sum(not request_id or request_id not in log for request_id in request_ids):
            problems.append(f"{missing_count} of {len(request_ids)} requests are not in the log of the {workload}")
    return problems


def require_logged_as_problem(world: World) -> None:
    """Raise Broken unless the gateway has logged a warning or an error for every request in the latest batch."""
    logged: ComplaintMatcher[list[str]] = without_complaints("a warning or an error for each request", list)
    reason = "A refused request cannot be found among the problems in the log"
    world.eventually(lambda _: _not_logged_as_problem(world), logged, telemetry.LOG_DELAY_S, reason)


def _not_logged_as_problem(world: World) -> list[str]:
    problems = "\n".join(filter(_PROBLEM.search, _recent_log(world, GATEWAY).splitlines()))
    missing = [request_id for request_id in _sent_ids(world) if not request_id or request_id not in problems]
    return [f"no warning or error of the {GATEWAY} has the request ID {request_id}" for request_id in missing]


def _sent_ids(world: World) -> list[str]:
    return [response.sent_id for response in world.things.latest(RequestBatch).answers]


def _recent_log(world: World, workload: str) -> str:
    system = world.installation
    container, pods = system.profile.entry(workload).container, system.parts.ready_pods(workload)
    return "\n".join(system.platform.logs(system.namespace, pod.name, container, since_s=_LOG_WINDOW_S) for pod in pods)
