"""Detects an example system that holdfast has scaled to zero, so that it is not mistaken for a broken one."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:  # `up` does not need the client, whose import takes half a second
    from holdfast.kube import Cluster

# Annotation of a workload scaled to zero: its former replica count. Reverting a sabotage leaves it alone.
FORMER_REPLICAS_ANNOTATION = "holdfast.dev/awake-size"


def is_scaled_to_zero(cluster: Cluster, namespace: str) -> bool:
    """Return whether holdfast has scaled any workload in the namespace to zero."""
    workloads = [*cluster.list("deployments", namespace), *cluster.list("statefulsets", namespace)]
    return any(FORMER_REPLICAS_ANNOTATION in (workload["metadata"].get("annotations") or {}) for workload in workloads)
