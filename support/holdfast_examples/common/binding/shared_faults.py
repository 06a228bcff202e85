"""Connects the examples to the shared fault steps: chooses their targets, and reads what they have recorded.

Uses holdfast's internal modules, because the records and actions of those steps are not public.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from holdfast import Installation, Pod, ScenarioFaults, Workload, World
from holdfast.checks import served
from holdfast.checks.calls import proxy_faults
from holdfast.checks.calls.proxy import find_proxy
from holdfast.checks.victims import generic_victims
from holdfast.checks.workloads import liveness, replacement
from holdfast.plugin.faults import Hit, PodLoss, Victim, Whom, means, stored_action
from holdfast.plugin.traffic import Attempt, Incident
from holdfast.scenario.injection.hits import calls_to
from holdfast.scenario.injection.injector import warm_up
from holdfast.scenario.traffic.traffic_guard import guard_of


def aim_at(world: World, pod_name: str) -> None:
    """Choose the pod that the next pod-deleting step for its workload will delete."""
    world.things.put(replacement.BusyPod(pod_name))


def latest_deletion(world: World) -> replacement.Deletion:
    """Return which pod a step has deleted, and when. Raises Unknown if none has."""
    return world.things.get(replacement.Deletion)


def kill_all_pods(world: World, workloads: Sequence[Workload]) -> None:
    """Kill every ready pod of these workloads in turn, then wait until all are replaced."""
    targets: list[tuple[Workload, Pod]] = []
    for workload in workloads:
        targets.extend((workload, pod) for pod in workload.ready_pods())
    for workload, pod in targets:
        ScenarioFaults(world).inject_once(workload.lost(pod, PodLoss.KILL), [pod], alongside=True)
    for workload in workloads:
        replacement.await_all_replicas(world, workload.name)


def hanging_victim(name: str, workload: str) -> Victim:
    """Return a fault target for the step "<name> hangs", which freezes the main process of one pod of the workload."""
    hit = Hit(means.FREEZE_PROCESS, Whom.ONE, workload, liveness.FREEZE_S)
    return Victim(name, {"hangs": stored_action(liveness.freeze_main_process, workload).hitting(hit)})


def pod_victims(name: str, workload: str) -> list[Victim]:
    """Return "a pod of the <name>" and "every pod of the <name>", for a workload that the profile calls otherwise."""
    shared = {victim.name: victim for victim in generic_victims([workload])}
    phrases = ("a pod of the", "every pod of the")
    return [replace(shared[f"{phrase} {workload}"], name=f"{phrase} {name}") for phrase in phrases]


def latest_hang(world: World) -> liveness.HungProcess:
    """Return which pod a step has frozen, and when. Raises Unknown if none has."""
    return world.things.get(liveness.HungProcess)


def prepare_direct_fault(world: World) -> None:
    """Prepare for a fault that does not pass through `inject`, so that the traffic's failures are expected."""
    if world.find_traffic():
        warm_up(world)
    ScenarioFaults(world).prepare()
    guard_of(world).allow_failures()


def unconfirmed_writes(world: World) -> Sequence[Attempt]:
    """Stop the traffic, and return the writes that failed since the fault. Raises Unknown if there are none."""
    return served.collect_failed_writes(Incident.of(world)).attempts


@dataclass(frozen=True)
class ProxiedCalls:
    """The calls to one service that pass through the fault proxy."""

    service: str

    def hit(self, seconds: float = 0.0) -> Hit:
        """Return the declaration that a step disrupts these calls, for the guards and the fault plan."""
        return calls_to(self.service, seconds)

    def disturb(self, world: World, plan: str, seconds: float) -> None:
        """Make the proxy inject a fault, such as "kind=status,arg=500", into these calls for `seconds`."""
        proxy_faults.inject_call_fault(world, self.service, plan, seconds)

    def recorded(self, system: Installation) -> Sequence[Mapping[str, Any]]:
        """Return the proxy's record of each call."""
        return find_proxy(system).calls(self.service)
