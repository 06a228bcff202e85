"""Analyses a workload's update strategy: whether a rollout causes downtime, and whether holdfast can start one."""

from __future__ import annotations

import math
from collections.abc import Callable

from holdfast.kube.client import Cluster
from holdfast.kube.errors import NotFound
from holdfast.kube.kinds import Json
from holdfast.kube.rbac import Permission, find_missing_permissions
from holdfast.kube.workloads import PodOwners, desired_pod_count, objects_of

_DEFAULT = "25%"  # of both maxSurge and maxUnavailable


def rollout_downtime_cause(body: Json) -> str:
    """Describe the setting that lets all of a workload's pods be down during a rollout, or return "" if none does."""
    if "updateStrategy" in body["spec"]:
        return _in_place_downtime_cause(
            body["spec"]["updateStrategy"].get("rollingUpdate") or {}, desired_pod_count(body)
        )
    strategy, replicas = body["spec"].get("strategy") or {}, int(body["spec"].get("replicas", 1))
    if strategy.get("type") == "Recreate":
        return "strategy Recreate"
    rolling = strategy.get("rollingUpdate") or {}
    surge, unavailable = rolling.get("maxSurge", _DEFAULT), rolling.get("maxUnavailable", _DEFAULT)
    missing = _pod_count(unavailable, replicas, math.floor)
    if 0 < replicas <= missing:
        return f"maxUnavailable: {unavailable} with replicas: {replicas}"
    # If both round to 0, the controller uses a maxUnavailable of 1.
    if replicas == 1 and not _pod_count(surge, replicas, math.ceil):
        return f"maxSurge: {surge} with replicas: 1"
    return ""


def _in_place_downtime_cause(rolling: Json, replicas: int) -> str:
    """Describe why a StatefulSet or DaemonSet can have all pods down during a rollout, or return "" if it cannot.

    These stop a pod before they start its replacement, unless maxSurge is set.
    """
    unavailable = rolling.get("maxUnavailable", 1)
    if (
        _pod_count(rolling.get("maxSurge", 0), replicas, math.ceil)
        or _pod_count(unavailable, replicas, math.ceil) < replicas
    ):
        return ""
    if replicas > 1:
        return f"maxUnavailable: {unavailable} with {replicas} pods"
    return "its only pod is replaced in place"


def why_cannot_roll_out(cluster: Cluster, namespace: str, workload: PodOwners) -> str:
    """Return why holdfast cannot roll out this workload by changing its pod template, or "" if it can."""
    if workload.kind == "Deployment":
        return ""
    if workload.owner:
        return f"holdfast cannot release {workload.owner}: its controller has its own rollout procedure"
    permission = Permission("patch", "daemonsets", namespace)
    if workload.kind == "DaemonSet" and find_missing_permissions(cluster, [permission]):
        return f"this account may not {permission}"
    try:
        strategies = [body["spec"].get("updateStrategy") or {} for body in objects_of(cluster, namespace, workload)]
    except NotFound:  # the scenario reports the missing workload
        return ""
    for strategy in strategies:
        if strategy.get("type") == "OnDelete" or (strategy.get("rollingUpdate") or {}).get("partition"):
            return f"the {workload.kind} {workload.name} does not replace all its pods by itself (updateStrategy)"
    return ""


def _pod_count(setting: int | str, replicas: int, rounded: Callable[[float], int]) -> int:
    """Convert a maxSurge or maxUnavailable value, which may be a percentage, to a number of pods."""
    text = str(setting)
    return rounded(int(text[:-1]) * replicas / 100) if text.endswith("%") else int(text)
