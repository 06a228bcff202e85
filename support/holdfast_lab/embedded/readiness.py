"""Whether nodes and add-ons are Ready now, ignoring stale status from before a power cut."""

from __future__ import annotations

from collections.abc import Sequence

from holdfast_lab.embedded import addons
from holdfast_lab.freshness import Object, condition, pod_ready, seconds


def missing(items: Sequence[Object], nodes: Sequence[str], since: float) -> list[str]:
    """Names of nodes and add-ons that are not ready, or were last ready before `since` (seconds, wall clock)."""
    own = [item for item in items if item["metadata"].get("namespace") in addons.NAMESPACES]
    ready = {item["metadata"]["name"] for item in items if item["kind"] == "Node" and _node_ready(item, since)}
    lacking = [f"node {name}" for name in nodes if name not in ready]
    workloads = [item for item in own if item["kind"] in ("Deployment", "DaemonSet")]
    if len(workloads) < addons.WORKLOADS:
        lacking.append("add-ons")
    lacking += [item["metadata"]["name"] for item in workloads if not _complete(item)]
    lacking += [item["metadata"]["name"] for item in own if item["kind"] == "Pod" and not pod_ready(item, since)]
    return lacking


def _node_ready(node: Object, since: float) -> bool:
    ready = condition(node, "Ready")
    # Times of the API are whole seconds.
    return ready.get("status") == "True" and seconds(ready["lastHeartbeatTime"]) + 1 >= since


def _complete(workload: Object) -> bool:
    status = workload.get("status", {})
    if workload["kind"] == "DaemonSet":
        wanted, ready = status.get("desiredNumberScheduled", 0), status.get("numberReady", 0)
        return bool(wanted > 0 and ready >= wanted)
    return bool(status.get("readyReplicas", 0) >= workload["spec"].get("replicas", 1))
