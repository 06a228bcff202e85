"""Finds PodDisruptionBudgets that block every drain, or that protect nothing."""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence

from holdfast.discovery.namespace import Namespace
from holdfast.findings import rules
from holdfast.findings.finding import Finding
from holdfast.kube import Json
from holdfast.kube.workloads import is_finished


def budget_findings(
    namespace: Namespace, budget: Json, pods: Sequence[Json], replicas: int, promises: str
) -> Iterator[Finding]:
    """Check one budget of the workload that has these pods and this number of desired replicas.

    A budget counts every pod that it selects. Strimzi, for example, has one budget for brokers and controllers.
    """
    name, spec = budget["metadata"]["name"], budget["spec"]
    selected = replicas + _count_other_pods(namespace, spec.get("selector") or {}, pods)
    if "maxUnavailable" in spec:
        evictable = _as_pod_count(spec["maxUnavailable"], selected)
    elif "minAvailable" in spec:
        evictable = selected - _as_pod_count(spec["minAvailable"], selected)
    else:
        return
    if evictable <= 0:
        message = f"the PodDisruptionBudget {name} allows no eviction: no node with one of its pods can be drained"
        yield rules.BUDGET_BLOCKS_DRAIN.found(message, promises).of(budget=name)
    elif evictable >= replicas:
        message = f"the PodDisruptionBudget {name} allows the eviction of all {replicas} pods at once"
        yield rules.BUDGET_ALLOWS_ALL.found(message, promises).of(budget=name)


def _count_other_pods(namespace: Namespace, selector: Json, workload_pods: Sequence[Json]) -> int:
    """Count the pods outside the workload that the selector matches, except Job, finished and terminating pods."""
    workload_names = {pod["metadata"]["name"] for pod in workload_pods}
    count = 0
    for pod in namespace.index("pods").selected(selector):
        metadata = pod["metadata"]
        from_job = any(owner["kind"] == "Job" for owner in metadata.get("ownerReferences", []))
        temporary = from_job or is_finished(pod) or "deletionTimestamp" in metadata
        if metadata["name"] not in workload_names and not temporary:
            count += 1
    return count


def _as_pod_count(value: int | str, total: int) -> int:
    """Resolve a number or a percentage. Kubernetes rounds a percentage up."""
    if isinstance(value, int):
        return value
    return math.ceil(int(value.removesuffix("%")) * total / 100)
