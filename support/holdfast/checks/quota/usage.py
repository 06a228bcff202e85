"""Current CPU and memory usage from the metrics API."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from decimal import Decimal

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.kube import ApiError, Json
from holdfast.kube.lookups import condition_of, find
from holdfast.kube.quantities import amount
from holdfast.scenario.platform.installation import Installation

_SERVICE = "v1beta1.metrics.k8s.io"
_SKEW_S = 5.0  # by which a node's clock may be ahead of holdfast's
quantity = amount


@dataclass(frozen=True, slots=True)
class PodUsage:
    """The use of one pod."""

    pod: str
    age: float  # seconds
    containers: Mapping[str, tuple[Decimal, Decimal]]  # cores, bytes


@dataclass(frozen=True, slots=True)
class Usage:
    """The pod metrics, and the pods that are running."""

    running: Mapping[str, frozenset[str]]  # pods and their containers
    figures: Sequence[PodUsage]
    announced: str  # why the APIService is not Available; empty when it is
    error: str = ""  # why there are none

    def __str__(self) -> str:
        ages = [figure.age for figure in self.figures]
        return f"{len(self.figures)} of {len(self.running)} known, oldest {max(ages, default=0):.0f} s, {self.error}"


def read(system: Installation) -> Usage:
    """Reads metrics before pods, so that a pod that has just started counts as missing instead of being overlooked."""
    announced, figures, error = _api_service_error(system), [], ""
    try:
        now = system.cluster.now()
        figures = [pod_usage_of(body, now) for body in system.cluster.list("podmetrics", system.namespace)]
    except ApiError as failed:
        error = f"{failed}"
    pods = system.cluster.list("pods", system.namespace)
    own = {pod.name for word in system.profile.entries for pod in system.parts.pods(word)}
    # Foreign pods may be idle, new or on a dead node. Metrics of a pod that does not exist stay in, as an error.
    foreign = {pod["metadata"]["name"] for pod in pods} - own
    running = {
        pod["metadata"]["name"]: _containers(pod) for pod in pods if _is_running(pod) and pod["metadata"]["name"] in own
    }
    return Usage(running, [one for one in figures if one.pod not in foreign], announced, error)


def _api_service_error(system: Installation) -> str:
    if not (service := find(system.cluster, "apiservices", _SERVICE)):
        return "its APIService is not registered"
    if not (available := condition_of(service, "Available")):
        return "its APIService has no Available condition"
    return "" if available["status"] == "True" else f"{available.get('reason')}: {available.get('message')}"


def _is_running(pod: Json) -> bool:
    return pod.get("status", {}).get("phase") == "Running" and "deletionTimestamp" not in pod["metadata"]


def _containers(pod: Json) -> frozenset[str]:
    return frozenset(one["name"] for one in pod["spec"]["containers"])


def pod_usage_of(body: Json, now: datetime) -> PodUsage:
    """Parses one PodMetrics object."""
    age = (now - datetime.fromisoformat(body["timestamp"])).total_seconds()
    containers = {
        one["name"]: (quantity(used.get("cpu", "0")), quantity(used.get("memory", "0")))
        for one in body.get("containers", [])
        for used in [one.get("usage", {})]
    }
    return PodUsage(body["metadata"]["name"], age, containers)


def is_known(seconds: float) -> ComplaintMatcher[Usage]:
    def complaints(usage: Usage) -> list[str]:
        if usage.announced or usage.error:
            return [f"autoscaler has no metrics: metrics API not available ({usage.announced or usage.error})"]
        found = [] if usage.running else ["nothing runs"]
        known = {figure.pod for figure in usage.figures}
        found += [f"there are no metrics of {name}" for name in sorted(set(usage.running) - known)]
        found += [f"{name} has metrics and does not run" for name in sorted(known - set(usage.running))]
        for figure in usage.figures:
            if figure.age > seconds or figure.age < -_SKEW_S:
                found.append(f"the metrics of {figure.pod} are {figure.age:.0f} s old")
            lacking = usage.running.get(figure.pod, frozenset()) ^ set(figure.containers)
            found += [f"{figure.pod}: {name} is missing or unexpected" for name in sorted(lacking)]
            for name, (processors, memory) in figure.containers.items():
                if memory <= 0 or processors <= 0:
                    found.append(f"{figure.pod} ({name}) uses {processors} cores and {memory} bytes")
        return found

    return without_complaints(f"metrics of exactly the running pods, at most {seconds:g} s old", complaints)
