"""Finds the pods that a fault has taken down, but that Kubernetes still lists as ready."""

from __future__ import annotations

from collections.abc import Sequence

from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.faults.crashes.sigkill import PodsCrashed, ProcessesKilled
from holdfast.faults.nodes import NodeFault
from holdfast.scenario.injection.injector import InjectedFault, find_injector
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.world import World

# The kubelet reports a crash within this time. It never does if a supervisor restarts the process in its container.
_STATUS_DELAY_S = 5.0


def lost_pods(world: World, pods: Sequence[Pod]) -> list[Pod]:
    """Return those of the pods that are on a lost node, or whose status does not show their crash yet."""
    injector = find_injector(world)
    records = injector.injected if injector else []
    return [pod for pod in pods if any(_is_lost(pod, record) for record in records)]


def _is_lost(pod: Pod, record: InjectedFault) -> bool:
    fault, now = record.fault, SYSTEM_CLOCK.now()
    if isinstance(fault, NodeFault):
        return pod.node == fault.node_name and now < record.ended_at
    if not isinstance(fault, PodsCrashed | ProcessesKilled) or now > record.ended_at + _STATUS_DELAY_S:
        return False
    places = fault.places if isinstance(fault, PodsCrashed) else [fault.place]
    has_crashed = any(place.pod == pod.name for place in places)
    return has_crashed and any((before.uid, before.restarts) == (pod.uid, pod.restarts) for before in record.hit)
