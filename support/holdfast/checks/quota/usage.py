"""Current CPU and memory usage from the metrics API."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from decimal import Decimal

from holdfast.kube import ApiError, Json
from holdfast.kube.lookups import condition_of, find
from holdfast.kube.quantities import amount
from holdfast.scenario.platform.installation import Installation
lazy from holdfast.base.matchers import ComplaintMatcher, without_complaints

_SERVICE = "v1beta1.metrics.k8s.io"
_SKEW_S = 5.0  # by which a node's clock may be ahead of holdfast's


@dataclass(frozen=True, slots=True)
class PodUsage:
    """The CPU and memory usage of one pod's containers."""

    pod: str
    age: float  # seconds
    containers: Mapping[str, tuple[Decimal, Decimal]]  # cores, bytes


@dataclass(frozen=True, slots=True)
class Usage:
    """The pod metrics, and the pods that are running."""

    running: Mapping[str, frozenset[str]]  # pods and their containers
    pod_metrics: Sequence[PodUsage]
    api_service_error: str  # why the APIService is not Available; empty when it is
    error: str = ""  # why the pod metrics could not be listed

    def __str__(self) -> str:
        ages = [pod_usage.age for pod_usage in self.pod_metrics]
        oldest = max(ages, default=0)
        return f"metrics for {len(self.pod_metrics)} of {len(self.running)} pods, oldest {oldest:.0f} s, {self.error}"


def read(system: Installation) -> Usage:
    """Read the metrics of the system's pods, and which pods are running.

    The metrics are read first, so that a pod that has just started counts as missing instead of being overlooked.
    """
    service_error, metrics, error = _api_service_error(system), [], ""
    try:
        now = system.cluster.now()
        metrics = [parse_pod_metrics(body, now) for body in system.cluster.list("podmetrics", system.namespace)]
    except ApiError as failed:
        error = f"{failed}"
    pods = system.cluster.list("pods", system.namespace)
    system_pods: set[str] = set()
    for name in system.profile.entries:
        system_pods.update(pod.name for pod in system.parts.pods(name))
    # Foreign pods may be idle, new or on a dead node. Metrics of a pod that does not exist stay in, as an error.
    foreign = {pod["metadata"]["name"] for pod in pods} - system_pods
    running = {
        pod["metadata"]["name"]: _container_names(pod)
        for pod in pods
        if _is_running(pod) and pod["metadata"]["name"] in system_pods
    }
    return Usage(running, [pod_usage for pod_usage in metrics if pod_usage.pod not in foreign], service_error, error)


def _api_service_error(system: Installation) -> str:
    """Return why the metrics APIService is unavailable, or "" if it is available."""
    if not (service := find(system.cluster, "apiservices", _SERVICE)):
        return "its APIService is not registered"
    if not (available := condition_of(service, "Available")):
        return "its APIService has no Available condition"
    return "" if available["status"] == "True" else f"{available.get('reason')}: {available.get('message')}"


def _is_running(pod: Json) -> bool:
    return pod.get("status", {}).get("phase") == "Running" and "deletionTimestamp" not in pod["metadata"]


def _container_names(pod: Json) -> frozenset[str]:
    return frozenset(container["name"] for container in pod["spec"]["containers"])


def parse_pod_metrics(body: Json, now: datetime) -> PodUsage:
    """Parse one PodMetrics object."""
    age = (now - datetime.fromisoformat(body["timestamp"])).total_seconds()
    containers = {}
    for container in body.get("containers", []):
        used = container.get("usage", {})
        containers[container["name"]] = (amount(used.get("cpu", "0")), amount(used.get("memory", "0")))
    return PodUsage(body["metadata"]["name"], age, containers)


def is_fresh_and_complete(seconds: float) -> ComplaintMatcher[Usage]:
    """Match if exactly the running pods have metrics, all above zero and at most `seconds` old."""

    def complaints(usage: Usage) -> list[str]:
        if usage.api_service_error or usage.error:
            return [f"autoscaler has no metrics: metrics API not available ({usage.api_service_error or usage.error})"]
        problems = [] if usage.running else ["no pod is running"]
        known = {pod_usage.pod for pod_usage in usage.pod_metrics}
        problems += [f"there are no metrics of {name}" for name in sorted(set(usage.running) - known)]
        problems += [f"{name} has metrics and does not run" for name in sorted(known - set(usage.running))]
        for pod_usage in usage.pod_metrics:
            if pod_usage.age > seconds or pod_usage.age < -_SKEW_S:
                problems.append(f"the metrics of {pod_usage.pod} are {pod_usage.age:.0f} s old")
            mismatched = usage.running.get(pod_usage.pod, frozenset()) ^ set(pod_usage.containers)
            problems += [f"{pod_usage.pod}: {name} is missing or unexpected" for name in sorted(mismatched)]
            for name, (cores, memory) in pod_usage.containers.items():
                if memory <= 0 or cores <= 0:
                    problems.append(f"{pod_usage.pod} ({name}) uses {cores} cores and {memory} bytes")
        return problems

    return without_complaints(f"metrics of exactly the running pods, at most {seconds:g} s old", complaints)
