"""Says whether a fault replaces a pod or restarts a container, for stores and applications alike."""

from __future__ import annotations

from holdfast.faults.base import Fault
from holdfast.faults.guards import LOAD_FAULT_KIND
from holdfast.faults.node_agent.effects import probed_ports
from holdfast.kube import Json

# Values of `Fault.kind`, by their effect on a pod. A kind that is not listed counts as one that ends a process but
# keeps its pod. Gentle faults leave the pod alone, and silencing ones keep it from responding.
GENTLE = {LOAD_FAULT_KIND, "copy-restored", "calls-disturbed", "database-switchover", "cache-master-move"}
FREEZING = {"processes-frozen", "containers-frozen", "clients-held", "cpu-starved"}
SILENCING = {*FREEZING, "packets-dropped", "packets-delayed", "parts-cut-off", "machine-cut-off"}
EVICTING = {"pod-deleted", "pods-deleted", "pods-evicted", "node-drained", "instances-stopped", "released"}
DELETING = {*EVICTING, "pods-killed"}
# Kubernetes evicts the pods of a node that stays unreachable.
REPLACING = {*DELETING, "size-set", "machine-power-off", "machine-cut-off", "cluster-power-off"}
# An autoscaler may answer these with more pods, and remove any pod afterwards.
PRESSURE = {"cpu-starved", "memory-exhausted"}


def fails_liveness_probe(container: Json, silent_s: float) -> bool:
    """Return whether the kubelet may restart a container that does not respond for this long."""
    probe = container.get("livenessProbe")
    if not probe:
        return False
    # The first failure may come at the very start of the silence.
    shortest_fatal_s = probe.get("periodSeconds", 10) * (probe.get("failureThreshold", 3) - 1)
    return bool(silent_s >= shortest_fatal_s)


def may_restart(fault: Fault, pod: Json, container: str) -> bool:
    """Return whether a fault may restart the container, by killing it or by making its liveness probe fail."""
    if fault.kind not in SILENCING:
        return fault.kind not in GENTLE
    for spec in pod["spec"]["containers"]:
        if spec["name"] != container or not spec.get("livenessProbe"):
            continue
        over_network = probed_ports({"spec": {"containers": [spec]}}, ["livenessProbe"])
        if fault.kind in FREEZING or (over_network and not getattr(fault, "probed", True)):
            return fails_liveness_probe(spec, fault.seconds)
    return False
