"""Checks that the liveness probe detects a frozen process, and that the restarted container works."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from holdfast.base.english import the
from holdfast.base.errors import Unknown
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.faults.processes import ContainerState, Place, ProcessesFrozen, container_state
from holdfast.faults.scripts import Processes
from holdfast.kube.workloads import failed_probes, objects_of
from holdfast.scenario.injection.injector import injector
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.world import World

HANGS_S = 150.0  # until the process resumes by itself: the promised time plus a minute


@dataclass(frozen=True, slots=True)
class HungProcess:
    """A pod whose main process is frozen."""

    part: str  # its entry of the profile
    pod: Pod
    before: ContainerState
    events_before: frozenset[tuple[str, int]]
    at: float  # on the suite's clock


def hang(world: World, part: str) -> HungProcess:
    """Freezes the main process of one pod. Raises Unknown unless two pods are ready."""
    system = world.installation
    pods = system.parts.ready_pods(part)
    if len(pods) < 2:  # one hangs, another one must be there to go on
        raise Unknown(f"{len(pods)} pods of {the(part)} are ready, two are needed")
    pod, ready = pods[0], injector(world)
    before, events = restarts_of(system, part, pod), frozenset(_liveness_events(system, pod))
    at = SYSTEM_CLOCK.now()
    # Child processes keep running.
    fault = ProcessesFrozen([_place(system, part, pod)], [Processes.MAIN], HANGS_S)
    ready.inject(fault, [world.traffic.run], [pod])
    return HungProcess(part, pod, before, events, at)


@dataclass(frozen=True, slots=True)
class LivenessRestart:
    """How often the container has started since, why, and whether its process works again."""

    restarts: int
    because_of_liveness: bool
    idle: str  # why it does not work yet; empty when it does
    check: str  # the command of the liveness probe

    def __str__(self) -> str:
        return f"{self.restarts} restarts, {self.idle or 'at work'}"


def is_revived() -> ComplaintMatcher[LivenessRestart]:
    def complaints(seen: LivenessRestart) -> list[str]:
        if seen.restarts == 0:
            return [f"the hung container was never restarted; liveness command: {seen.check or 'none'}"]
        found = [] if seen.restarts == 1 else [f"it was restarted {seen.restarts} times"]
        found += [] if seen.because_of_liveness else ["no event shows that its liveness probe caused the restart"]
        return found + ([f"it {seen.idle}"] if seen.idle else [])

    return without_complaints("one restart because of its liveness probe, and a process at work", complaints)


def demand_revival(world: World, hung: HungProcess, limit: float) -> None:
    """Raises Broken unless the pod is restarted and works again `limit` s after it began to hang."""
    system = world.installation

    def look(_: Deadline) -> LivenessRestart:
        now = restarts_of(system, hung.part, hung.pod)
        if now.uid != hung.before.uid:
            raise Unknown(f"{hung.pod.name} was replaced, so it is not known whether it would have been restarted")
        new = set(_liveness_events(system, hung.pod)) - hung.events_before
        restarts = now.restarts - hung.before.restarts
        idle = system.is_idle(hung.part, hung.pod, "") if restarts else "hangs"
        return LivenessRestart(restarts, bool(new), idle, _liveness_command(system, hung.part))

    left = max(0.0, limit - (SYSTEM_CLOCK.now() - hung.at))
    world.eventually(look, is_revived(), left, f"A {hung.part} that hung was not back within {limit:g} s")


def restarts_of(system: Installation, part: str, pod: Pod) -> ContainerState:
    return container_state(system.cluster, _place(system, part, pod))


def _place(system: Installation, part: str, pod: Pod) -> Place:
    entry = system.profile.entry(part)
    return Place(system.namespace, pod.name, entry.container, entry.port)


def _liveness_events(system: Installation, pod: Pod) -> Sequence[tuple[str, int]]:
    """UID and count of each event about a failed liveness probe of the pod."""
    told = failed_probes(system.cluster, system.namespace, pod.uid, "liveness")
    return [(str(one["metadata"]["uid"]), int(one.get("count") or 1)) for one in told]


def _liveness_command(system: Installation, part: str) -> str:
    entry = system.profile.entry(part)
    body = objects_of(system.cluster, system.namespace, entry)[0]
    containers = body["spec"]["template"]["spec"]["containers"]
    probe: dict[str, Any] = next(
        (one.get("livenessProbe", {}) for one in containers if one["name"] == entry.container), {}
    )
    return " ".join(map(str, probe.get("exec", {}).get("command", [])))
