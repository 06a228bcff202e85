"""A process that hangs without ending: does the liveness check of its container notice, and is it back after that?"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline, Unknown
from holdfast.faults.processes import ContainerState, Place, ProcessesFrozen, container_state
from holdfast.faults.scripts import Processes
from holdfast.kube.workloads import failed_checks
from holdfast.scenario.fault_injection import injector
from holdfast.scenario.installation import Installation
from holdfast.scenario.workloads import Pod
from holdfast.scenario.world import World

_HANGS_S = 150.0  # seconds after which the process goes on by itself: the promise and a minute


@dataclass(frozen=True, slots=True)
class HungProcess:
    """An instance whose main process stands still."""

    part: str  # its entry of the profile
    pod: Pod
    before: ContainerState
    events_before: frozenset[tuple[str, int]]
    at: float  # on the suite's clock


def hang(world: World, part: str) -> HungProcess:
    """The main process of one instance stands still. Raises Unknown when there are not two."""
    system = world.installation
    pods = system.parts.ready_pods(part)
    if len(pods) < 2:  # one hangs, another one must be there to go on
        raise Unknown(f"{len(pods)} instances of the {part} are ready, two are needed")
    pod, ready = pods[0], injector(world)
    before, events = restarts_of(system, part, pod), frozenset(_liveness_events(system, pod))
    at = SYSTEM_CLOCK.now()
    # Its children go on.
    fault = ProcessesFrozen([_place(system, part, pod)], [Processes.MAIN], _HANGS_S)
    ready.inject(fault, [world.traffic.run], [pod])
    return HungProcess(part, pod, before, events, at)


@dataclass(frozen=True, slots=True)
class LivenessRestart:
    """How often the container has started since, why, and whether its process works again."""

    restarts: int
    because_of_liveness: bool
    idle: str  # why it does not work yet; empty when it does
    check: str  # the command that is to notice a process that hangs

    def __str__(self) -> str:
        return f"{self.restarts} restarts, {self.idle or 'at work'}"


def is_revived() -> ComplaintMatcher[LivenessRestart]:
    """Matches a container that was restarted once because its check failed, with a process that works again."""

    def complaints(seen: LivenessRestart) -> list[str]:
        if seen.restarts == 0:
            weak = " (check only imports)" if "import " in seen.check else ""
            return [f"hung worker was never restarted{weak}; it is checked by: {seen.check or 'nothing'}"]
        found = [] if seen.restarts == 1 else [f"it was restarted {seen.restarts} times"]
        found += [] if seen.because_of_liveness else ["nobody tells that it was restarted because it did not live"]
        return found + ([f"it {seen.idle}"] if seen.idle else [])

    return without_complaints("one restart because of its failing check, and a process at work", complaints)


def demand_revival(world: World, hung: HungProcess, limit: float) -> None:
    """Raises Broken unless the instance is restarted and works again `limit` s after it began to hang."""
    system = world.installation

    def look(_: Deadline) -> LivenessRestart:
        now = restarts_of(system, hung.part, hung.pod)
        if now.uid != hung.before.uid:
            raise Unknown(f"{hung.pod.name} was replaced, so nobody can tell whether it would have been restarted")
        new = set(_liveness_events(system, hung.pod)) - hung.events_before
        restarts = now.restarts - hung.before.restarts
        idle = system.is_idle(hung.part, hung.pod, "") if restarts else "hangs"
        return LivenessRestart(restarts, bool(new), idle, _check(system, hung.part))

    left = max(0.0, limit - (SYSTEM_CLOCK.now() - hung.at))
    world.eventually(look, is_revived(), left, f"A {hung.part} that hung was not back within {limit:g} s")


def restarts_of(system: Installation, part: str, pod: Pod) -> ContainerState:
    """The container of an instance that does the work, and how often it was restarted."""
    return container_state(system.cluster, _place(system, part, pod))


def _place(system: Installation, part: str, pod: Pod) -> Place:
    entry = system.profile.entry(part)
    return Place(system.namespace, pod.name, entry.container, entry.port)


def _liveness_events(system: Installation, pod: Pod) -> Sequence[tuple[str, int]]:
    """Events that tell of a failed liveness check of an instance, each with how often it was told."""
    told = failed_checks(system.cluster, system.namespace, pod.uid, "liveness")
    return [(str(one["metadata"]["uid"]), int(one.get("count") or 1)) for one in told]


def _check(system: Installation, part: str) -> str:
    """The liveness check of a workload, as one line."""
    entry = system.profile.entry(part)
    body = system.cluster.get(f"{entry.kind.lower()}s", entry.name, system.namespace)
    containers = body["spec"]["template"]["spec"]["containers"]
    probe: dict[str, Any] = next(
        (one.get("livenessProbe", {}) for one in containers if one["name"] == entry.container), {}
    )
    return " ".join(map(str, probe.get("exec", {}).get("command", [])))
