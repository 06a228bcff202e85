"""Rejects faults early, before the traffic is warmed up, if all of a system's nodes are cordoned."""

from __future__ import annotations

from holdfast.base.errors import ExitCode, Refusal
from holdfast.scenario.platform.workloads import InstallationView, all_pods


def reject_if_all_cordoned(system: InstallationView) -> None:
    """Raise Refusal if every pod of the system is on a cordoned node, because the guards would reject any fault."""
    if not system.platform.is_kubernetes:
        return
    nodes = system.cluster.list("nodes")
    cordoned = {node["metadata"]["name"] for node in nodes if node.get("spec", {}).get("unschedulable")}
    if not cordoned:
        return
    in_use = sorted({pod.node for pod in all_pods(system) if pod.node})
    if in_use and cordoned.issuperset(in_use):
        names = ", ".join(in_use)
        raise Refusal(
            f"Every node of the system is cordoned ({names}), so a pod that is stopped might not come back.",
            f"End the maintenance first: kubectl uncordon {' '.join(in_use)}",
            ExitCode.UNSAFE_TARGET,
        )
