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
        """Seconds left for the system to become ready; 0 when the promised time is over."""
        return max(0.0, limit - self.since_delivery)


@dataclass(frozen=True, slots=True)
class InternalAddresses(TimedResponses):
    """The Services' endpoints at one moment, and a function that probes them."""

    late_headline: ClassVar[str] = "A part behind an internal address does not answer"
    addresses: Sequence[Address]
    ask: Callable[[float], Sequence[str]]  # timeout in seconds -> the endpoints that failed

    def late_or_failed(self, limit: float) -> Sequence[str]:
        return self.ask(limit)


class States(list[PartState]):
    """Workloads that print as one line."""

    def __str__(self) -> str:
        return ", ".join(map(str, self))


def read(system: Installation) -> WorkloadsReadiness:
    states = system.parts.states()
    return WorkloadsReadiness(states, seconds_since_deploy(states, system.cluster.now()))


def observer_of(system: Installation) -> Callable[[Deadline], Sequence[PartState]]:
    """An observation of all workloads for `eventually`."""
    return lambda _: States(system.parts.states())


def look_up(system: Installation) -> InternalAddresses:
    """The current endpoints of each Service."""
    return InternalAddresses(system.addresses.read(), lambda within: _silent(system, within))


def _silent(system: Installation, within: float) -> list[str]:
    """Probes every endpoint of every Service in its own protocol, at the target port."""
    called = [
        (system.the(Workload, address.part), one)
        for address in system.addresses.read()
        for one in address.arrivals
        if one.ip not in address.strangers
    ]
    if not called:
        return ["no Service has an endpoint"]
    answers = {one: part.silence(one.ip, within, one.target) for part, one in called}
    silent = {one: trouble for one, trouble in answers.items() if trouble}
    told = [f"{one.service}: {one.ip}:{one.target} {trouble}" for one, trouble in silent.items()]
    # Of a workload without a health page nothing is known but whether it accepts a connection.
    doubtful = [one for part, one in called if one in silent or not part.entry.health]
    return [*endpoints_without_listener(system.observer, doubtful), *told]
