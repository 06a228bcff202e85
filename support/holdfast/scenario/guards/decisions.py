"""Decides which findings forbid a fault, from the fault's `Effects`. A run and `holdfast profile check` both ask here.

A run passes what it sees just before the injection. `profile check` passes only what is certain in advance.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator

from holdfast.faults.effects import Effects
from holdfast.faults.node_agent.effects import probed_ports
from holdfast.findings.finding import Stops
from holdfast.kube import Json
from holdfast.profiles.stores import StoreSection
from holdfast.profiles.workload import WorkloadSection


def may_restart(
    effects: Effects, pod: Json, seconds: float, container: str | None = None, *, blocks_kubelet: bool = False
) -> bool:
    """Return whether a fault may restart a container of the pod, by ending it or by making its liveness probe fail.

    With `container`, only the container of that name counts.
    """
    if not effects.silences_server:
        return effects.harms_pod
    for spec in pod["spec"].get("containers", []):
        probe = spec.get("livenessProbe")
        if not probe or container not in (None, spec["name"]):
            continue
        is_probed_over_network = probed_ports({"spec": {"containers": [spec]}}, ["livenessProbe"])
        if effects.freezes_processes or (blocks_kubelet and is_probed_over_network):
            # The first failure may come at the very start of the silence.
            shortest_fatal_s = probe.get("periodSeconds", 10) * (probe.get("failureThreshold", 3) - 1)
            if seconds >= shortest_fatal_s:
                return True
    return False


def blocking_categories_for_application(
    effects: Effects, entry: WorkloadSection, *, restarts_container: bool
) -> tuple[Stops, ...]:
    """Return the categories of finding that forbid a fault on an application's pod."""
    if effects.replaces_pod or (effects.may_trigger_autoscaler and entry.autoscaler):
        return (Stops.REPLACEMENT, Stops.RESTART)
    return (Stops.RESTART,) if restarts_container else ()


def blocking_categories_for_store(
    effects: Effects,
    entry: StoreSection,
    *,
    hits_all_members: bool,
    partitions_members: bool,
    restarts_container: bool,
    restart_erases_data: Callable[[], bool],
) -> Iterator[Stops]:
    """Yield the categories of finding that forbid a fault on a store's primary, or on all its members.

    `restart_erases_data` is called only if the decision depends on it, because it may have to query the store.
    """
    if not effects.harms_pod:
        return
    if entry.failover:
        yield Stops.FAULTS
        yield Stops.PRIMARY
        if not hits_all_members:
            if partitions_members or effects.isolates_node:
                yield Stops.PARTITION
            return  # the other members have a copy of the data
    elif restarts_container or not effects.silences_server:
        yield Stops.PRIMARY
    if effects.replaces_pod or restart_erases_data():
        yield Stops.OUTAGE
