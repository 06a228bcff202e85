"""Checks the readiness and liveness responses of every application pod while the database is down."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass

from holdfast import ComplaintMatcher, Unknown, World, without_complaints
from holdfast.plugin.traffic import Attempt, Incident
from holdfast_examples.jewelry_shop.binding.customers import ALIVE, READY, add_health_probes, add_sales_at_pods
from holdfast_examples.jewelry_shop.binding.shop import shop_of

_OK, _UNAVAILABLE = 200, 503
_DATABASE_UNAVAILABLE = re.compile(r'"database"\s*:\s*\{[^}]*"unavailable"')


def probe_every_pod(world: World) -> None:
    """Add probes to the traffic that poll the health of every ready application pod, and make sales at each."""
    system, traffic = shop_of(world), world.traffic
    pods = system.parts.ready_pods("application")
    if not pods:
        raise Unknown("no pod of the application is ready")
    add_sales_at_pods(system, traffic, pods)
    add_health_probes(system, traffic, pods)


@dataclass(frozen=True, slots=True)
class PodHealthResponse:
    """One response of a pod's readiness or liveness endpoint."""

    instance: str
    page: str
    after: float  # seconds after the database went down
    status: int
    text: str


@dataclass(frozen=True, slots=True)
class HealthInOutage:
    """The health responses of all pods while the database was down."""

    instances: Sequence[str]
    responses: Sequence[PodHealthResponse]

    def __str__(self) -> str:
        return f"{len(self.responses)} responses from {len(self.instances)} pods"


def collect_health_responses(world: World) -> HealthInOutage:
    """Wait until the database freeze ends, and return the pods' health responses from that period.

    Raise Unknown unless all pods were healthy before the fault.
    """
    incident = Incident.of(world)
    incident.stop_all(incident.end())  # a later step may evaluate the traffic from then on
    attempts = incident.traffic.attempts(READY, ALIVE)
    earlier = [attempt for attempt in attempts if attempt.end < incident.fault_started_at]
    if not earlier or any(attempt.status != _OK for attempt in earlier):
        raise Unknown("not every pod passed its readiness and liveness checks before the fault")
    thawed = incident.fault_started_at + incident.injection.fault.seconds  # the earliest time that a member can resume
    during = [attempt for attempt in attempts if attempt.start >= incident.injected_at and attempt.end <= thawed]
    return HealthInOutage(
        incident.traffic.running_probes.addressed_pods, [_to_health_response(incident, attempt) for attempt in during]
    )


def _to_health_response(incident: Incident, attempt: Attempt) -> PodHealthResponse:
    """Convert a health probe's attempt into a record of the pod, the time since the fault, and the response."""
    names = incident.traffic.running_probes.addressed_pods
    return PodHealthResponse(
        names[attempt.seq % len(names)],
        attempt.probe,
        attempt.start - incident.injected_at,
        attempt.status,
        attempt.error,
    )


def reports_database_outage(within: float) -> ComplaintMatcher[HealthInOutage]:
    """Match if every pod's readiness endpoint returns 503 and blames the database within `within` seconds.

    It must do so for the rest of the outage, while the liveness endpoint keeps returning 200.
    """

    def complaints(outage: HealthInOutage) -> list[str]:
        ready = [response for response in outage.responses if response.page == READY and response.after >= within]
        alive = [response for response in outage.responses if response.page == ALIVE]
        polled_pods = {response.instance for response in ready} & {response.instance for response in alive}
        for name in outage.instances:
            if name not in polled_pods:
                raise Unknown(f"the health of {name} was not polled while the database was down")
        falsely_ready = [response for response in ready if response.status == _OK]
        unexplained = [response for response in ready if response.status != _OK and not _blames_database(response)]
        not_alive = [response for response in alive if response.status != _OK]
        return [
            *_summarize("health page said ok while the database was down", falsely_ready),
            *_summarize("a pod that was not ready did not name the database as the cause", unexplained),
            *_summarize("a pod failed its liveness check", not_alive),
        ]

    return without_complaints(f"not ready because of the database after {within:g} s, and always alive", complaints)


def _blames_database(response: PodHealthResponse) -> bool:
    """Return whether the response is a 503 that reports the database as unavailable."""
    return response.status == _UNAVAILABLE and _DATABASE_UNAVAILABLE.search(response.text) is not None


def _summarize(problem: str, responses: Sequence[PodHealthResponse]) -> list[str]:
    """Return one message with the problem, the number of such responses and the first of them, or [] if none."""
    if not responses:
        return []
    first = responses[0]
    detail = f"{first.status or 'no response'} {first.text}".strip()
    return [f"{problem}: {len(responses)} times, first at {first.instance} after {first.after:.1f} s ({detail})"]
