"""Checks how many pods of a website, a workload or a store are ready."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from holdfast.base.english import the
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.checks.full_recovery import WEBSITE, assert_were_ready_in_time
from holdfast.checks.lost_pods import lost_pods
from holdfast.scenario.incident import Incident
from holdfast.scenario.injection.injector import InjectedFault, find_injector
from holdfast.scenario.platform.workloads import Pod, Workload
from holdfast.scenario.world import World


@dataclass(frozen=True, slots=True)
class PodCount:
    """The number of ready pods that a step expects."""

    number: int
    or_more: bool = False

    def complaints(self, ready: Sequence[Pod]) -> list[str]:
        """Return a message if these pods are too few or too many."""
        if len(ready) == self.number or (self.or_more and len(ready) > self.number):
            return []
        if not ready:
            return ["no pod is ready"]
        return [f"{PodCount(len(ready))}: {', '.join(pod.name for pod in ready)}"]

    def __str__(self) -> str:
        pods = "1 ready pod" if self.number == 1 else f"{self.number} ready pods"
        return f"at least {pods}" if self.or_more else pods


def assert_ready_pods(world: World, part: str, expected: PodCount, limit: float | None = None) -> None:
    """Raise Broken unless the part has these ready pods. A website's pods are those behind its proxies.

    `limit` counts from the start of the latest fault, or from now if there is none.
    """
    system = world.installation
    name = system.application if part == WEBSITE else world.the(Workload, part).name

    def read_ready_pods(_: Deadline) -> list[Pod]:
        _end_fault_if_due(world)
        pods = system.parts.ready_pods(name)
        lost = lost_pods(world, pods)
        return [pod for pod in pods if pod not in lost]

    matcher: ComplaintMatcher[list[Pod]] = without_complaints(str(expected), expected.complaints)
    headline = f"{the(part, 'The')} does not have {expected}"
    if limit is None:
        world.eventually(read_ready_pods, matcher, usual_wait(world), headline)
        return
    fault = latest_fault(world)
    started_at = fault.started_at if fault else SYSTEM_CLOCK.now()
    remaining = max(0.0, started_at + limit - SYSTEM_CLOCK.now())
    ready = world.eventually(read_ready_pods, matcher, remaining, f"{headline} within {limit:g} s")
    if fault and not remaining:
        earliest = sorted(ready, key=lambda pod: pod.ready_since)[: expected.number]
        assert_were_ready_in_time(world, part, earliest, limit, elapsed=SYSTEM_CLOCK.now() - started_at)


def latest_fault(world: World) -> InjectedFault | None:
    """Return the fault that the scenario has injected last, or None."""
    injector = find_injector(world)
    return injector.injected[-1] if injector and injector.injected else None


def usual_wait(world: World) -> float:
    """Return the seconds that a step without a limit waits: for a recovery after a fault, and otherwise briefly."""
    return world.suite.limits.rejoin if latest_fault(world) else world.suite.limits.at_rest


def _end_fault_if_due(world: World) -> None:
    """Revert a fault whose duration is over, so that stopped pods can come back."""
    incident = world.find_incident(Incident)
    if incident and incident.is_ongoing and not incident.seconds_left(incident.injection.fault.seconds):
        incident.await_end()
