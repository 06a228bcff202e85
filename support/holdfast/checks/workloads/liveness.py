"""Checks that the liveness probe detects a frozen process, and that the restarted container works."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from holdfast.base.english import the
from holdfast.base.errors import Unknown
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.faults.processes import ContainerRef, ContainerState, ProcessesFrozen, container_state
from holdfast.faults.scripts import Processes
from holdfast.kube.workloads import failed_probes, objects_of
from holdfast.scenario.injection.injector import injector
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.world import World

FREEZE_S = 150.0  # until the process resumes by itself: the promised time plus a minute


@dataclass(frozen=True, slots=True)
class HungProcess:
    """A pod whose main process is frozen."""

    part: str  # its entry of the profile
    pod: Pod
    before: ContainerState
    events_before: frozenset[tuple[str, int]]
    at: float  # on holdfast's clock


def freeze_main_process(world: World, workload: str) -> HungProcess:
    """Freeze the main process of one pod. Raise Unknown unless two pods are ready."""
    system = world.installation
    pods = system.parts.ready_pods(workload)
    if len(pods) < 2:  # one hangs, another one must be there to go on
        raise Unknown(f"this needs two ready pods of {the(workload)}, but it has {len(pods)}")
    pod, fault_injector = pods[0], injector(world)
    before, events = read_container_state(system, workload, pod), frozenset(_liveness_events(system, pod))
    at = SYSTEM_CLOCK.now()
    # Child processes keep running.
    fault = ProcessesFrozen([_main_container(system, workload, pod)], [Processes.MAIN], FREEZE_S)
    fault_injector.inject(fault, [world.traffic.run], [pod])
    return HungProcess(workload, pod, before, events, at)


@dataclass(frozen=True, slots=True)
class LivenessRestart:
    """How often a frozen container has restarted, why, and whether its process works again."""

    restarts: int
    because_of_liveness: bool
    problem: str  # why it does not work yet; empty when it does
    probe_command: str  # the command of the liveness probe

    def __str__(self) -> str:
        return f"{self.restarts} restarts, {self.problem or 'at work'}"


def was_restarted_by_liveness() -> ComplaintMatcher[LivenessRestart]:
    """Match if the liveness probe restarted the container exactly once, and its process works again."""

    def complaints(restart: LivenessRestart) -> list[str]:
        if restart.restarts == 0:
            return [f"the hung container was never restarted; liveness command: {restart.probe_command or 'none'}"]
        problems = []
        if restart.restarts != 1:
            problems.append(f"it was restarted {restart.restarts} times")
        if not restart.because_of_liveness:
            problems.append("no event shows that its liveness probe caused the restart")
        if restart.problem:
            problems.append(f"it {restart.problem}")
        return problems

    return without_complaints("one restart because of its liveness probe, and a process at work", complaints)


def assert_liveness_restart(world: World, hung: HungProcess, limit: float) -> None:
    """Raise Broken unless the container is restarted and works again within `limit` seconds of being frozen."""
    system = world.installation

    def poll(_: Deadline) -> LivenessRestart:
        now = read_container_state(system, hung.part, hung.pod)
        if now.uid != hung.before.uid:
            raise Unknown(f"{hung.pod.name} was replaced, so it is not known whether it would have been restarted")
        new = set(_liveness_events(system, hung.pod)) - hung.events_before
        restarts = now.restarts - hung.before.restarts
        problem = system.why_idle(hung.part, hung.pod, "") if restarts else "hangs"
        return LivenessRestart(restarts, bool(new), problem, _liveness_command(system, hung.part))

    remaining_s = max(0.0, limit - (SYSTEM_CLOCK.now() - hung.at))
    world.eventually(
        poll, was_restarted_by_liveness(), remaining_s, f"A {hung.part} that hung was not back within {limit:g} s"
    )


def read_container_state(system: Installation, workload: str, pod: Pod) -> ContainerState:
    """Return the state of the pod's main container, including its restart count."""
    return container_state(system.cluster, _main_container(system, workload, pod))


def _main_container(system: Installation, workload: str, pod: Pod) -> ContainerRef:
    entry = system.profile.entry(workload)
    return ContainerRef(system.profile.namespace_of(workload), pod.name, entry.container, entry.port)


def _liveness_events(system: Installation, pod: Pod) -> Sequence[tuple[str, int]]:
    """Return the UID and count of each event about a failed liveness probe of the pod."""
    events = failed_probes(system.cluster, pod.namespace or system.namespace, pod.uid, "liveness")
    return [(str(event["metadata"]["uid"]), int(event.get("count") or 1)) for event in events]


def _liveness_command(system: Installation, workload: str) -> str:
    """Return the command of the workload's exec liveness probe, or "" if it has none."""
    entry = system.profile.entry(workload)
    body = objects_of(system.cluster, system.profile.namespace_of(workload), entry)[0]
    containers = body["spec"]["template"]["spec"]["containers"]
    probe: dict[str, Any] = next(
        (container.get("livenessProbe", {}) for container in containers if container["name"] == entry.container), {}
    )
    return " ".join(map(str, probe.get("exec", {}).get("command", [])))
