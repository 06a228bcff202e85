"""Control plane settings that enter recovery budgets, read from the flags of its pods where visible."""

from __future__ import annotations

import re
from collections.abc import Sequence

from holdfast.kube import ApiError, Cluster, Json

_SYSTEM = "kube-system"
# Kubernetes' defaults.
_STOCK_NOT_READY_S = 50.0  # without a heartbeat until a node counts as lost (node-monitor-grace-period)
_STOCK_EVICTION_S = 300.0  # until what ran on it is replaced (default tolerations)
_UNITS = {"ms": 0.001, "s": 1.0, "m": 60.0, "h": 3600.0}


def metrics_resolution(cluster: Cluster, otherwise: float) -> float:
    """metrics-server's --metric-resolution in seconds; `otherwise` if it is not visible."""
    found = _flag(_commands(cluster, "k8s-app=metrics-server"), "metric-resolution")
    return span(found) if found else otherwise


def autoscaler_period(cluster: Cluster, otherwise: float) -> float:
    found = _flag(_commands(cluster, "component=kube-controller-manager"), "horizontal-pod-autoscaler-sync-period")
    return span(found) if found else otherwise


def not_ready_after(cluster: Cluster) -> float:
    """Seconds without a heartbeat until a node is NotReady."""
    found = _flag(_commands(cluster, "component=kube-controller-manager"), "node-monitor-grace-period")
    return span(found) if found else _STOCK_NOT_READY_S


def evicted_after(cluster: Cluster) -> float:
    """The default toleration, in seconds, before pods are evicted from an unreachable node."""
    found = _flag(_commands(cluster, "component=kube-apiserver"), "default-unreachable-toleration-seconds")
    return float(found) if found else _STOCK_EVICTION_S


def span(text: str) -> float:
    """Seconds of a Go duration such as "16s" or "1m30s"."""
    return sum(float(number) * _UNITS[unit] for number, unit in re.findall(r"([\d.]+)(ms|s|m|h)", text))


def _commands(cluster: Cluster, labels: str) -> list[str]:
    """Command and args of a control plane component; empty where it is hidden, as on managed clusters."""
    try:
        pods = cluster.list("pods", _SYSTEM, labels)
    except ApiError:
        return []
    return [word for pod in pods for container in pod["spec"]["containers"] for word in _words(container)]


def _words(container: Json) -> Sequence[str]:
    return [*container.get("command", []), *container.get("args", [])]


def _flag(words: Sequence[str], name: str) -> str:
    return next((word.partition("=")[2] for word in words if word.startswith(f"--{name}=")), "")
