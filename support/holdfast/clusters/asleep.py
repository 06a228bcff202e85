"""Recognises an example that holdfast has scaled to zero, which is not a broken one."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:  # `up` does not need the client, whose import takes half a second
    from holdfast.kube import Cluster

# Annotation of a workload scaled to zero: its former replica count. Reverting a sabotage leaves it alone.
AWAKE_SIZE = "holdfast.dev/awake-size"


def is_asleep(cluster: Cluster, namespace: str) -> bool:
    """Whether holdfast has scaled a workload of the namespace to zero."""
    bodies = [body for kind in ("deployments", "statefulsets") for body in cluster.list(kind, namespace)]
    return any(AWAKE_SIZE in (body["metadata"].get("annotations") or {}) for body in bodies)
