"""Refuses faults early, before any traffic is waited for, when all of a system's nodes are cordoned."""

from __future__ import annotations

from holdfast.base.errors import ExitCode, Refusal
from holdfast.scenario.platform.workloads import Target, all_pods


def refuse_cordoned(system: Target) -> None:
    """Raises Refusal when every pod of the system is on a cordoned node: the guards would refuse each fault."""
    nodes = system.cluster.list("nodes")
    cordoned = {node["metadata"]["name"] for node in nodes if node.get("spec", {}).get("unschedulable")}
    used = sorted({pod.node for pod in all_pods(system) if pod.node}) if cordoned else []
    if used and cordoned.issuperset(used):
        raise Refusal(
            f"Every node of the system is cordoned ({', '.join(used)}), so a pod that is stopped might not come back.",
            f"End the maintenance first: kubectl uncordon {' '.join(used)}",
            ExitCode.UNSAFE_TARGET,
        )
