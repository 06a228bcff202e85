"""Detects stale pod status after a node's power cut.

A status is what the kubelet last reported, so a pod stays Ready without any process until the kubelet is back.
"""

from __future__ import annotations

from datetime import datetime
from typing import Any

Object = dict[str, Any]


def to_unix_time(timestamp: str) -> float:
    """Convert an RFC 3339 timestamp to Unix time."""
    return datetime.fromisoformat(timestamp).timestamp()


def condition(item: Object, condition_type: str) -> Object:
    """Return an object's status condition of the given type, or an empty dict if it has none."""
    matching: Object = next(
        (entry for entry in item["status"].get("conditions", []) if entry["type"] == condition_type), {}
    )
    return matching


def pod_ready(pod: Object, since: float) -> bool:
    """Return whether a pod has succeeded, or is Ready with all containers started after Unix time `since`."""
    if pod["status"].get("phase") == "Succeeded":
        return True
    running = [status.get("state", {}).get("running") for status in pod["status"].get("containerStatuses", [])]
    # API timestamps are truncated to whole seconds.
    fresh = all(state and to_unix_time(state["startedAt"]) + 1 >= since for state in running)
    return condition(pod, "Ready").get("status") == "True" and fresh


def unready_reason(item: Object) -> str:
    """Return why a workload, Job, Backup or pod is not ready at its current revision, or "" if it is ready."""
    status = item.get("status", {})
    if item["kind"] == "Job":
        return "" if status.get("succeeded") else "has not finished"
    if item["kind"] == "Backup":  # of CloudNativePG
        return "" if status.get("phase") == "completed" else f"is {status.get('phase', 'not started')}"
    if item["kind"] == "Pod":
        return "" if pod_ready(item, since=0.0) else "is not ready"
    desired = item["spec"].get("replicas", 1)
    ready, updated = status.get("readyReplicas", 0), status.get("updatedReplicas", 0)
    if status.get("observedGeneration", 0) < item["metadata"]["generation"]:
        return "has not been reconciled by its controller yet"
    if item["kind"] == "StatefulSet" and item["spec"].get("updateStrategy", {}).get("type") == "OnDelete":
        updated = desired  # its pods are only updated when someone deletes them
    if ready == desired == updated == status.get("replicas", 0):
        return ""
    return f"has {ready} of {desired} replicas ready"
