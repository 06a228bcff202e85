"""Reads the readiness of all workloads and the endpoints of their Services."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import ClassVar

from holdfast.base.waiting import Deadline
from holdfast.scenario.inspections.results import TimedResponses
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.services import Address, endpoints_without_listener
from holdfast.scenario.platform.workloads import PartState, Workload, seconds_since_deploy


@dataclass(frozen=True, slots=True)
class WorkloadsReadiness:
    """The workloads' states, and the seconds since the last of them was rolled out."""

    states: Sequence[PartState]
    since_delivery: float

    def left(self, limit: float) -> float:
        """Return how many of the `limit` seconds since the last rollout remain, or 0."""
        return max(0.0, limit - self.since_delivery)


@dataclass(frozen=True, slots=True)
class InternalAddresses(TimedResponses):
    """The Services' endpoints at one moment, and a function that probes them."""

    late_headline: ClassVar[str] = "A pod behind one of the system's Services does not respond"
    addresses: Sequence[Address]
    ask: Callable[[float], Sequence[str]]  # timeout in seconds -> the endpoints that failed

    def late_or_failed(self, limit: float) -> Sequence[str]:
        """Probe every endpoint, and return a message for each that does not respond within `limit` seconds."""
        return self.ask(limit)


class States(list[PartState]):
    """Workloads that print as one line."""

    def __str__(self) -> str:
        return ", ".join(map(str, self))


def read(system: Installation) -> WorkloadsReadiness:
    """Read the state of every workload, and the time since the last rollout."""
    states = system.parts.states()
    return WorkloadsReadiness(states, seconds_since_deploy(states, system.cluster.now()))


def observer_of(system: Installation) -> Callable[[Deadline], Sequence[PartState]]:
    """Return a function that reads the state of all workloads, for polling with `eventually`."""
    return lambda _: States(system.parts.states())


def look_up(system: Installation) -> InternalAddresses:
    """Read the current endpoints of each Service."""
    return InternalAddresses(system.addresses.read(), lambda within: _probe_endpoints(system, within))


def _probe_endpoints(system: Installation, within: float) -> list[str]:
    """Probe every Service endpoint in its own protocol, at the target port. Return a message for each failure."""
    targets = []
    for service in system.addresses.read():
        for endpoint in service.arrivals:
            if endpoint.ip not in service.strangers:
                targets.append((system.the(Workload, service.part), endpoint))
    if not targets:
        return ["no Service has an endpoint"]
    results = {endpoint: workload.silence(endpoint.ip, within, endpoint.target) for workload, endpoint in targets}
    errors = {endpoint: error for endpoint, error in results.items() if error}
    messages = [f"{endpoint.service}: {endpoint.ip}:{endpoint.target} {error}" for endpoint, error in errors.items()]
    # Without a health page, the only possible check is whether the workload accepts a connection.
    doubtful = [endpoint for workload, endpoint in targets if endpoint in errors or not workload.entry.health]
    return [*endpoints_without_listener(system.observer, doubtful), *messages]
