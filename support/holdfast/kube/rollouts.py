"""What the strategy of a workload allows during a rollout."""

from __future__ import annotations

import math
from collections.abc import Callable

from holdfast.kube.client import Cluster
from holdfast.kube.errors import NotFound
from holdfast.kube.kinds import Json
from holdfast.kube.rbac import Permission, lacking
from holdfast.kube.workloads import PodOwners, desired_of, objects_of

_DEFAULT = "25%"  # of both maxSurge and maxUnavailable


def gap_in_rollout(body: Json) -> str:
    """The setting by which no replica has to be available during a rollout; empty when one always must."""
    if "updateStrategy" in body["spec"]:
        return _gap_in_place(body["spec"]["updateStrategy"].get("rollingUpdate") or {}, desired_of(body))
    strategy, replicas = body["spec"].get("strategy") or {}, int(body["spec"].get("replicas", 1))
    if strategy.get("type") == "Recreate":
        return "strategy Recreate"
    rolling = strategy.get("rollingUpdate") or {}
    surge, unavailable = rolling.get("maxSurge", _DEFAULT), rolling.get("maxUnavailable", _DEFAULT)
    missing = _pods(unavailable, replicas, math.floor)
    if 0 < replicas <= missing:
        return f"maxUnavailable: {unavailable} with replicas: {replicas}"
    # Where both come to 0, the controller takes maxUnavailable for 1.
    return f"maxSurge: {surge} with replicas: 1" if replicas == 1 and not _pods(surge, replicas, math.ceil) else ""


def _gap_in_place(rolling: Json, replicas: int) -> str:
    """A StatefulSet or a DaemonSet ends a pod before it starts its successor, unless the latter may surge."""
    unavailable = rolling.get("maxUnavailable", 1)
    if _pods(rolling.get("maxSurge", 0), replicas, math.ceil) or _pods(unavailable, replicas, math.ceil) < replicas:
        return ""
    return (
        f"maxUnavailable: {unavailable} with {replicas} pods" if replicas > 1 else "its only pod is replaced in place"
    )


def why_not_released(cluster: Cluster, namespace: str, workload: PodOwners) -> str:
    """Why a change of its template would not replace its pods, or may not be made; empty when it would."""
    if workload.kind == "Deployment":
        return ""
    if workload.owner:
        return f"holdfast cannot release {workload.owner}: its controller has steps of its own"
    if workload.kind == "DaemonSet" and lacking(cluster, [right := Permission("patch", "daemonsets", namespace)]):
        return f"this account may not {right}"
    try:
        strategies = [body["spec"].get("updateStrategy") or {} for body in objects_of(cluster, namespace, workload)]
    except NotFound:  # a difference, which the scenario reports
        return ""
    if any(one.get("type") == "OnDelete" or (one.get("rollingUpdate") or {}).get("partition") for one in strategies):
        return f"the {workload.kind} {workload.name} does not replace all its pods by itself (updateStrategy)"
    return ""


def _pods(setting: int | str, replicas: int, rounded: Callable[[float], int]) -> int:
    text = str(setting)
    return rounded(int(text[:-1]) * replicas / 100) if text.endswith("%") else int(text)
