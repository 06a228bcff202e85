"""Checks that the monolith's counters and logs show which backend served each request, and why."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import partial

from holdfast import ComplaintMatcher, World, without_complaints
from holdfast_examples.common.binding import telemetry
from holdfast_examples.common.binding.capabilities import require_capabilities
from holdfast_examples.common.binding.counter_checks import CounterReadings, ExpectedRise, scrape_during
from holdfast_examples.svetu.binding.api import LISTINGS, MONOLITH, SERVED_SIDE_HEADER
from holdfast_examples.svetu.binding.market import INVITED, ORDINARY, STAFF, market_of
from holdfast_examples.svetu.binding.visits import Visit, Visits, perform_action, require_known_backends

_USERS_PER_KIND = 10
# The expected routing at a rollout of 0 %, for each kind of user: (backend, `user_type` label, routing reason).
_EXPECTED_ROUTING: Mapping[str, tuple[str, str, str]] = {
    ORDINARY: ("monolith", "regular", "rollout_zero_percent"),
    INVITED: ("microservice", "canary", "canary_user"),
    STAFF: ("microservice", "admin", "admin_override"),
}


@dataclass(frozen=True, slots=True)
class VisitsByUserKind:
    """The requests that each kind of user made, with their responses."""

    kinds: Mapping[str, Visits]


@dataclass(frozen=True, slots=True)
class RoutingLogs:
    """Requests with their expected routing, and what the two backends logged about them."""

    requests: Sequence[tuple[Visit, str, str]]  # (request, expected backend, expected routing reason)
    monolith_lines: Mapping[str, Mapping[str, object]]  # the monolith's log lines, by request id
    logged_by_service: frozenset[str]  # the request ids in the listings service's log

    def __str__(self) -> str:
        return f"{len(self.requests)} requests, {len(self.logged_by_service)} of them in the log of the {LISTINGS}"


def visit_as_every_user_kind(world: World) -> CounterReadings:
    """Open listings as each kind of user, and return the monolith's counter readings with the expected increases."""
    system = market_of(world)
    visits_by_kind: dict[str, Visits] = {}

    def open_listings() -> Iterator[None]:
        for kind in _EXPECTED_ROUTING:
            visits_by_kind[kind] = perform_action(world, system.people(kind, _USERS_PER_KIND), "open a listing")
            yield

    readings = scrape_during(system, MONOLITH, open_listings())
    world.things.put(VisitsByUserKind(visits_by_kind))
    fallbacks = 0
    for kind in (INVITED, STAFF):
        fallbacks += sum(visit.served_by == MONOLITH for visit in visits_by_kind[kind].visits)
    require_known_backends(system, [visit for visits in visits_by_kind.values() for visit in visits.visits])
    expected_rises = [
        ExpectedRise(
            f"{user_type} requests to the {destination}",
            _USERS_PER_KIND,
            "marketplace_route_total",
            partial(_has_route_labels, destination, user_type),
        )
        for destination, user_type, _ in _EXPECTED_ROUTING.values()
    ]
    expected_rises.append(ExpectedRise("fallback responses from the monolith", fallbacks, "marketplace_fallback_total"))
    served_itself = sum(visit.served_by == MONOLITH for visit in visits_by_kind[ORDINARY].visits)
    if served_itself != _USERS_PER_KIND:  # the counters may show the routing rule, and not what really happened
        labels = partial(_has_route_labels, "monolith", "regular")
        description = "regular requests that the monolith really served"
        expected_rises.append(ExpectedRise(description, served_itself, "marketplace_route_total", labels))
    return CounterReadings(expected_rises, readings)


def _has_route_labels(destination: str, user_type: str, labels: Mapping[str, str]) -> bool:
    """Return whether a metric's labels have this destination and user type."""
    return (labels.get("destination"), labels.get("user_type")) == (destination, user_type)


def read_routing_logs(world: World) -> RoutingLogs:
    """Read what both backends logged about the requests that `visit_as_every_user_kind` last sent."""
    system = market_of(world)
    require_capabilities(system.profile, "side_headers", "market_telemetry")
    requests: list[tuple[Visit, str, str]] = []
    for kind, batch in world.things.get(VisitsByUserKind).kinds.items():
        side, _, reason = _EXPECTED_ROUTING[kind]
        requests.extend((visit, side, reason) for visit in batch.visits)
    all_visits = Visits("", [visit.response for visit, _, _ in requests])
    logged_by_service = telemetry.logged_ids(system, all_visits, LISTINGS)
    monolith_lines = {str(line.get("request_id")): line for line in system.log_events(MONOLITH, "request")}
    return RoutingLogs(requests, monolith_lines, logged_by_service)


def show_correct_routing() -> ComplaintMatcher[RoutingLogs]:
    """Match logs that name, for each request, the routing rule that applied and the backend that really served it."""
    return without_complaints(
        "the right backend and routing reason for each request", lambda logs: list(_find_log_problems(logs))
    )


def _find_log_problems(logs: RoutingLogs) -> Iterator[str]:
    """Yield a message for each request whose log lines disagree with its response or its expected routing."""
    for visit, expected_side, expected_reason in logs.requests:
        request_id = visit.response.request_id
        served_side = visit.response.headers.get(SERVED_SIDE_HEADER)
        reached_service = request_id in logs.logged_by_service
        if expected_side == "monolith" and reached_service:
            yield f"requests reached the {LISTINGS} although the rollout does not allow it: {request_id}"
        elif reached_service != (served_side == "microservice"):
            yield (
                f"the response to request {request_id} says that the {served_side} served it, "
                f"but the log of the {LISTINGS} says otherwise"
            )

        line = logs.monolith_lines.get(request_id, {})
        if not line:
            yield f"request {request_id} is not in the log of the {MONOLITH}"
        elif line.get("reason") != expected_reason:
            yield f"the monolith logged the wrong routing reason: {line.get('reason')} instead of {expected_reason}"
        elif (line.get("side"), line.get("served_side")) != (expected_side, served_side):
            yield (
                f"the monolith logged side={line.get('side')} and served_side={line.get('served_side')} "
                f"instead of side={expected_side} and served_side={served_side}"
            )


def assert_routing_logged(world: World, within: float = 10.0) -> None:
    """Raise Broken unless the logs show which backend served each request, and why.

    Waits up to `within` seconds, because lines take a moment to appear in a pod's log.
    """
    headline = "The logs do not show correctly which backend served each request, and why"
    world.eventually(lambda _: read_routing_logs(world), show_correct_routing(), within, headline)
