"""Checks whether nodes and add-ons are ready, ignoring stale status from before a power cut."""

from __future__ import annotations

from collections.abc import Sequence

from holdfast_lab.embedded import addons
from holdfast_lab.freshness import Object, condition, pod_ready, to_unix_time


def unready_components(items: Sequence[Object], nodes: Sequence[str], since: float) -> list[str]:
    """Return the names of the nodes and add-ons that are not ready, or whose status predates Unix time `since`."""
    add_ons = [item for item in items if item["metadata"].get("namespace") in addons.NAMESPACES]
    ready = {item["metadata"]["name"] for item in items if item["kind"] == "Node" and _node_ready(item, since)}
    unready = [f"node {name}" for name in nodes if name not in ready]
    workloads = [item for item in add_ons if item["kind"] in ("Deployment", "DaemonSet")]
    if len(workloads) < addons.MIN_WORKLOADS:
        unready.append("add-ons")
    unready += [item["metadata"]["name"] for item in workloads if not _all_replicas_ready(item)]
    unready += [item["metadata"]["name"] for item in add_ons if item["kind"] == "Pod" and not pod_ready(item, since)]
    return unready


def _node_ready(node: Object, since: float) -> bool:
    """Return whether a node is Ready, with a heartbeat at or after Unix time `since`."""
    ready = condition(node, "Ready")
    # API timestamps are truncated to whole seconds.
    return ready.get("status") == "True" and to_unix_time(ready["lastHeartbeatTime"]) + 1 >= since


def _all_replicas_ready(workload: Object) -> bool:
    status = workload.get("status", {})
    if workload["kind"] == "DaemonSet":
        desired, ready = status.get("desiredNumberScheduled", 0), status.get("numberReady", 0)
        return bool(desired > 0 and ready >= desired)
    return bool(status.get("readyReplicas", 0) >= workload["spec"].get("replicas", 1))
