"""Reads the control plane settings that affect recovery times, from its pods or from the nodes of k3s."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Sequence
from itertools import pairwise

from holdfast.kube import Cluster, Forbidden, Json

_SYSTEM_NAMESPACE = "kube-system"
_K3S_ARGUMENTS = "k3s.io/node-args"  # a node annotation with the command line of k3s, and its configuration file
_UNREACHABLE = "node.kubernetes.io/unreachable"
# Kubernetes' defaults.
_DEFAULT_NOT_READY_S = 50.0  # without a heartbeat until a node is NotReady (node-monitor-grace-period)
_DEFAULT_NOT_READY_BEFORE_1_32_S = 40.0
_DEFAULT_EVICTION_S = 300.0  # until that node's pods are evicted (default tolerations)
_UNITS = {"ms": 0.001, "s": 1.0, "m": 60.0, "h": 3600.0}


def metrics_resolution(cluster: Cluster, default: float) -> float:
    """Return metrics-server's --metric-resolution in seconds, or `default` if that flag is not visible."""
    value = _flag_value(_pod_arguments(cluster, "k8s-app=metrics-server"), "metric-resolution")
    return parse_go_duration(value) if value else default


def autoscaler_period(cluster: Cluster, default: float) -> float:
    """Return the HorizontalPodAutoscaler sync period in seconds, or `default` if that flag is not visible."""
    value = _component_flag(cluster, "kube-controller-manager", "horizontal-pod-autoscaler-sync-period")
    return parse_go_duration(value) if value else default


def not_ready_after(cluster: Cluster) -> float:
    """Return the seconds without a heartbeat after which a node becomes NotReady."""
    if value := _component_flag(cluster, "kube-controller-manager", "node-monitor-grace-period"):
        return parse_go_duration(value)
    version = [int(number) for number in re.findall(r"\d+", cluster.version())[:2]]
    return _DEFAULT_NOT_READY_BEFORE_1_32_S if version < [1, 32] else _DEFAULT_NOT_READY_S


def evicted_after(cluster: Cluster, pods: Iterable[Json]) -> float:
    """Return the seconds within which these pods should be evicted from an unreachable node.

    That is their longest toleration, but at most the cluster's default: a pod that asks for more is slow to recover.
    The API server adds its default to each pod, so the pods reveal a shorter default even where the flag is hidden.
    """
    value = _component_flag(cluster, "kube-apiserver", "default-unreachable-toleration-seconds")
    default = float(value) if value else _DEFAULT_EVICTION_S
    tolerated = [(unreachable_toleration(pod) or {}).get("tolerationSeconds", default) for pod in pods]
    return float(min(default, max(tolerated, default=default)))


def unreachable_toleration(pod: Json) -> Json | None:
    """Return the toleration that decides how long a pod stays on an unreachable node, or None if it has none."""
    for toleration in pod["spec"].get("tolerations") or []:
        key, effect = toleration.get("key") or _UNREACHABLE, toleration.get("effect") or "NoExecute"  # none means all
        if (key, effect) == (_UNREACHABLE, "NoExecute"):
            return dict(toleration)
    return None


def parse_go_duration(text: str) -> float:
    """Convert a Go duration, such as "16s" or "1m30s", to seconds."""
    return sum(float(number) * _UNITS[unit] for number, unit in re.findall(r"([\d.]+)(ms|s|m|h)", text))


def _component_flag(cluster: Cluster, component: str, name: str) -> str:
    """Return a flag of a control plane component, or "" if it is not set or is hidden, as on managed clusters."""
    return _flag_value(_pod_arguments(cluster, f"component={component}") or _k3s_arguments(cluster), name)


def _pod_arguments(cluster: Cluster, labels: str) -> list[str]:
    """Return the command and args of the matching pods in kube-system, or [] if they are hidden."""
    try:
        pods = cluster.list("pods", _SYSTEM_NAMESPACE, labels)
    except Forbidden:
        return []
    arguments: list[str] = []
    for pod in pods:
        for container in pod["spec"]["containers"]:
            arguments.extend(container.get("command", []))
            arguments.extend(container.get("args", []))
    return arguments


def _k3s_arguments(cluster: Cluster) -> list[str]:
    """Return the arguments of k3s, which runs the control plane in its own process, or [] on another cluster."""
    try:
        nodes = cluster.list("nodes")
    except Forbidden:
        return []
    arguments: list[str] = []
    for node in nodes:
        arguments += json.loads((node["metadata"].get("annotations") or {}).get(_K3S_ARGUMENTS, "[]"))
    return arguments


def _flag_value(arguments: Sequence[str], name: str) -> str:
    """Return the last value of a flag, or "" if there is none.

    It may be written as `--name=value`, as `--name value`, or for k3s as `--kube-apiserver-arg name=value`.
    """
    words = "=".join(arguments).split("=")
    values = [value for word, value in pairwise(words) if word.lstrip("-") == name]
    return values[-1] if values else ""
