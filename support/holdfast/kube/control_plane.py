"""Reads the control plane settings that affect recovery times from the flags of its pods, where those are visible."""

from __future__ import annotations

import re
from collections.abc import Sequence

from holdfast.kube import Cluster, Forbidden

_SYSTEM_NAMESPACE = "kube-system"
# Kubernetes' defaults.
_DEFAULT_NOT_READY_S = 50.0  # without a heartbeat until a node is NotReady (node-monitor-grace-period)
_DEFAULT_EVICTION_S = 300.0  # until that node's pods are evicted (default tolerations)
_UNITS = {"ms": 0.001, "s": 1.0, "m": 60.0, "h": 3600.0}


def metrics_resolution(cluster: Cluster, default: float) -> float:
    """Return metrics-server's --metric-resolution in seconds, or `default` if that flag is not visible."""
    value = _flag_value(_read_arguments(cluster, "k8s-app=metrics-server"), "metric-resolution")
    return parse_go_duration(value) if value else default


def autoscaler_period(cluster: Cluster, default: float) -> float:
    """Return the HorizontalPodAutoscaler sync period in seconds, or `default` if that flag is not visible."""
    value = _flag_value(
        _read_arguments(cluster, "component=kube-controller-manager"), "horizontal-pod-autoscaler-sync-period"
    )
    return parse_go_duration(value) if value else default


def not_ready_after(cluster: Cluster) -> float:
    """Return the seconds without a heartbeat after which a node becomes NotReady."""
    value = _flag_value(_read_arguments(cluster, "component=kube-controller-manager"), "node-monitor-grace-period")
    return parse_go_duration(value) if value else _DEFAULT_NOT_READY_S


def evicted_after(cluster: Cluster) -> float:
    """Return the default toleration, in seconds, before pods are evicted from an unreachable node."""
    value = _flag_value(_read_arguments(cluster, "component=kube-apiserver"), "default-unreachable-toleration-seconds")
    return float(value) if value else _DEFAULT_EVICTION_S


def parse_go_duration(text: str) -> float:
    """Convert a Go duration, such as "16s" or "1m30s", to seconds."""
    return sum(float(number) * _UNITS[unit] for number, unit in re.findall(r"([\d.]+)(ms|s|m|h)", text))


def _read_arguments(cluster: Cluster, labels: str) -> list[str]:
    """Return the command and args of the matching control plane pods, or [] if hidden, as on managed clusters."""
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


def _flag_value(arguments: Sequence[str], name: str) -> str:
    """Return the value of the first `--name=value` argument, or "" if there is none."""
    return next((argument.partition("=")[2] for argument in arguments if argument.startswith(f"--{name}=")), "")
