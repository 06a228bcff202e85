"""Checks before a scenario's first fault that the system is healthy, so that no earlier problem is blamed on it."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from datetime import datetime, timedelta

from holdfast.base.errors import Broken, ExitCode, Refusal, unsafe_target
from holdfast.base.explanation import Advice, Complaint, Explanation, findings_among
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Deadline
from holdfast.faults.base import FaultRunner
from holdfast.findings.finding import Finding
from holdfast.kube.workloads import is_ready
from holdfast.scenario.guards.cordons import reject_if_all_cordoned
from holdfast.scenario.injection.hits import get_declared_hits
from holdfast.scenario.judging.blame import suggested_fixes
from holdfast.scenario.platform.workloads import Workload, all_pods
from holdfast.scenario.traffic.watch import FULL_RECOVERY_S
from holdfast.scenario.world import World

_KILL_DELAY_S = 10.0  # a pod that does not exit is gone this long after its grace period
_LONGEST_DEPARTURE_S = 600.0  # far above the usual grace periods of 30 to 120 s


def require_disruptive_tag(world: World) -> None:
    """Raise Refusal unless the scenario's tags say that it injects faults."""
    if world.tags is not None and not world.tags & {"disruptive", "destructive"}:
        raise Refusal(
            "This step injects a fault, but its scenario is not tagged as disruptive. No fault was injected.",
            "Write @disruptive above the scenario, and declare the step with disruptive=True.",
            ExitCode.USAGE,
        )


def require_healthy_system(world: World, runner: FaultRunner) -> None:
    """Wait until the platform is healthy enough for a first fault. Raise Refusal on a timeout.

    Raise Broken instead if the fault's target is configured so that it can never become stable.
    """
    system = world.installation
    reject_if_all_cordoned(system)
    await_starting_pods(world)
    await_terminating_pods(world)
    runner.check(system.namespace)
    require_running_pods(world)
    require_all_replicas(world)
    require_settled_components(world)


def await_starting_pods(world: World) -> None:
    """Wait for pods that an autoscaler has just added. If one stays unready, the later checks reject the fault."""
    system = world.installation
    autoscaled = [name for name, entry in system.profile.entries.items() if entry.autoscaler]
    if not autoscaled:
        return

    def starting_pods(_: Deadline) -> list[str]:
        names = []
        for workload in autoscaled:
            for pod in system.parts.pod_objects(workload):
                metadata = pod["metadata"]
                if is_ready(pod) or "deletionTimestamp" in metadata:
                    continue
                age = system.platform.now() - datetime.fromisoformat(metadata["creationTimestamp"])
                if age.total_seconds() < FULL_RECOVERY_S:
                    names.append(metadata["name"])
        return names

    none_starting: ComplaintMatcher[list[str]] = without_complaints("no starting pod", list)
    reason = "New pods did not become ready before the fault"
    with suppress(Broken):
        world.eventually(starting_pods, none_starting, FULL_RECOVERY_S, reason)


def await_terminating_pods(world: World) -> None:
    """Wait for terminating pods, such as those that a rollout has just replaced.

    A pod that outlives its grace period is not waited for. The later checks then reject the fault.
    """
    system = world.installation

    def terminating_pods(_: Deadline) -> list[str]:
        overdue_before = system.platform.now() - timedelta(seconds=_KILL_DELAY_S)
        names = []
        for workload in system.profile.entries:
            names.extend(system.parts.terminating(workload, overdue_before))
        return list(dict.fromkeys(names))  # two workloads can share a pod

    none_terminating: ComplaintMatcher[list[str]] = without_complaints("no terminating pod", list)
    reason = "Pods are still terminating, so no fault was injected"
    world.eventually(terminating_pods, none_terminating, _LONGEST_DEPARTURE_S, reason)


def require_running_pods(world: World) -> None:
    """Raise Refusal if a pod does not start or keeps crashing.

    A crash-looping pod is ready for moments, and its restarts would be blamed on the fault. Restarts that earlier
    faults explain do not count. A system that has just started gets as long to stabilise as it would after a fault.
    """

    def failing_pods(_: Deadline) -> list[str]:
        return [f"{pod.name} {pod.problem}" for pod in all_pods(world.installation) if pod.problem and not pod.leaving]

    all_running: ComplaintMatcher[list[str]] = without_complaints("every pod running before the first fault", list)
    reason = "A pod does not start or keeps crashing, even before any fault"
    try:
        world.eventually(failing_pods, all_running, FULL_RECOVERY_S, reason)
    except Broken as error:
        raise _unhealthy_system_error(reason, failing_pods(Deadline(world.suite.limits.at_rest))) from error


def require_all_replicas(world: World) -> None:
    """Raise Refusal unless every workload has its replicas. The same is required after the fault."""
    system = world.installation

    def workload_findings(_: Deadline) -> list[Finding]:
        findings: list[Finding] = []
        for state in system.parts.states():
            findings.extend(state.findings())
        return findings

    timeout = world.suite.limits.at_rest
    if any(entry.autoscaler for entry in system.profile.entries.values()):
        timeout = FULL_RECOVERY_S  # the autoscaler may just have added pods
    no_findings: ComplaintMatcher[list[Finding]] = without_complaints("all replicas of every workload ready", list)
    reason = "A workload does not have the expected ready pods, even before any fault"
    try:
        world.eventually(workload_findings, no_findings, timeout, reason)
    except Broken as error:
        remaining = workload_findings(Deadline(world.suite.limits.at_rest))
        raise _unhealthy_system_error(reason, remaining, to_fix=remaining) from error


def require_settled_components(world: World) -> None:
    """Wait until every component is stable before the first fault. Raise Refusal on a timeout.

    A problem before the fault says nothing about the promise. But if the fault's own target is configured so that it
    can never become stable, raise Broken.
    """
    hits = get_declared_hits(world).hits
    timeout = world.suite.limits.at_rest
    settled: ComplaintMatcher[Sequence[Complaint]] = without_complaints("a stable state before the first fault", list)
    for component in world.components:
        reason = f'"{component.name}" is not stable, even before any fault'
        try:
            world.eventually(component.unsettled, settled, timeout, reason)
        except Broken as error:
            main_entry_of = world.installation.profile.main_entry_of  # a fault on a Sentinel targets its store
            is_target = hits is None or any(component.name in map(main_entry_of, hit.entries) for hit in hits)
            if is_target and isinstance(component, Workload) and component.never_settles():
                raise
            raise _unhealthy_system_error(reason, component.unsettled(Deadline(timeout))) from error


def _unhealthy_system_error(reason: str, problems: Sequence[Complaint], to_fix: Sequence[Finding] = ()) -> Refusal:
    """Build the error that rejects a fault because the system is already unhealthy."""
    summary = "; ".join(str(problem) for problem in problems) or "the problem is intermittent"
    explanation = Explanation(
        f"{reason}: {summary}.", findings=findings_among(problems), advice=Advice(suggested_fixes(to_fix))
    )
    return unsafe_target(explanation, "Fix that, then run the test again.")
