"""Reads the readiness of all workloads and the endpoints of their Services."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import ClassVar

from holdfast.base.waiting import Deadline
from holdfast.scenario.inspections.results import TimedResponses
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Workload, WorkloadState, seconds_since_deploy
lazy from holdfast.scenario.platform.services import ServiceState, endpoints_without_listener


@dataclass(frozen=True, slots=True)
class WorkloadsReadiness:
    """The workloads' states, and the seconds since the last of them was rolled out."""

    states: Sequence[WorkloadState]
    since_rollout: float

    def left(self, limit: float) -> float:
        """Return how many of the `limit` seconds since the last rollout remain, or 0."""
        return max(0.0, limit - self.since_rollout)


@dataclass(frozen=True, slots=True)
class InternalAddresses(TimedResponses):
    """The Services' endpoints at one moment, and a function that probes them."""

    late_headline: ClassVar[str] = "A pod behind one of the system's Services does not respond"
    addresses: Sequence[ServiceState]
    probe: Callable[[float], Sequence[str]]  # timeout in seconds -> the endpoints that failed

    def late_or_failed(self, limit: float) -> Sequence[str]:
        """Probe every endpoint, and return a message for each that does not respond within `limit` seconds."""
        return self.probe(limit)


class WorkloadStates(list[WorkloadState]):
    """Workloads that print as one line."""

    def __str__(self) -> str:
        return ", ".join(map(str, self))


def read(system: Installation) -> WorkloadsReadiness:
    """Read the state of every workload, and the time since the last rollout."""
    states = system.parts.states()
    return WorkloadsReadiness(states, seconds_since_deploy(states, system.platform.now()))


def state_poller(system: Installation) -> Callable[[Deadline], Sequence[WorkloadState]]:
    """Return a function that reads the state of all workloads, for polling with `eventually`."""
    return lambda _: WorkloadStates(system.parts.states())


def read_service_endpoints(system: Installation) -> InternalAddresses:
    """Read the current endpoints of each Service."""
    return InternalAddresses(system.service_reader.read(), lambda within: _probe_endpoints(system, within))


def _probe_endpoints(system: Installation, within: float) -> list[str]:
    """Probe every Service endpoint in its own protocol, at the target port. Return a message for each failure."""
    targets = []
    for service in system.service_reader.read():
        for endpoint in service.endpoints:
            if endpoint.ip not in service.foreign_pods:
                targets.append((system.the(Workload, service.workload), endpoint))
    if not targets:
        return ["no Service has an endpoint"]
    results = {
        endpoint: workload.health_check_error(endpoint.ip, within, endpoint.target) for workload, endpoint in targets
    }
    errors = {endpoint: error for endpoint, error in results.items() if error}
    messages = [f"{endpoint.service}: {endpoint.ip}:{endpoint.target} {error}" for endpoint, error in errors.items()]
    # Without a health page, the only possible check is whether the workload accepts a connection.
    doubtful = [endpoint for workload, endpoint in targets if endpoint in errors or not workload.entry.health]
    return [*endpoints_without_listener(system.observer, doubtful), *messages]
