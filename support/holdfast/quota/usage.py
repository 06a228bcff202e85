"""Current use of processor and memory, as the cluster knows it."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from decimal import Decimal

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.kube import ApiError, Json, NotFound
from holdfast.scenario.installation import Installation

_SERVICE = "v1beta1.metrics.k8s.io"
_SKEW_S = 5.0  # seconds by which the clock of a machine may be ahead of the suite's
# The suffixes of Kubernetes quantities that figures of use come with.
_SUFFIXES = {"n": -9, "u": -6, "m": -3, "k": 3, "M": 6, "G": 9}
_BINARY = {"Ki": 2**10, "Mi": 2**20, "Gi": 2**30}


@dataclass(frozen=True, slots=True)
class PodUsage:
    """The use of one instance."""

    pod: str
    age: float  # seconds
    containers: Mapping[str, tuple[Decimal, Decimal]]  # processors, bytes


@dataclass(frozen=True, slots=True)
class Usage:
    """Everything that is known of use, beside what is running."""

    running: Mapping[str, frozenset[str]]  # instances and their containers
    figures: Sequence[PodUsage]
    announced: str  # why the figures are not announced as available; empty when they are
    error: str = ""  # why there are none

    def __str__(self) -> str:
        ages = [figure.age for figure in self.figures]
        return f"{len(self.figures)} of {len(self.running)} known, oldest {max(ages, default=0):.0f} s, {self.error}"


def read(system: Installation) -> Usage:
    """Figures first, then the running instances, so that one that has just begun is missing and not forgotten."""
    announced, figures, error = _announced(system), [], ""
    try:
        now = system.cluster.now()
        figures = [figure_of(body, now) for body in system.cluster.list("podmetrics", system.namespace)]
    except ApiError as failed:
        error = f"{failed}"
    pods = system.cluster.list("pods", system.namespace)
    own = {pod.name for word in system.profile.entries for pod in system.parts.pods(word)}
    # They may be idle, just begun, or on a dead machine. Figures of a pod that is not there at all stay, and are wrong.
    guests = {pod["metadata"]["name"] for pod in pods} - own
    running = {
        pod["metadata"]["name"]: _containers(pod) for pod in pods if _is_running(pod) and pod["metadata"]["name"] in own
    }
    return Usage(running, [one for one in figures if one.pod not in guests], announced, error)


def _announced(system: Installation) -> str:
    try:
        service = system.cluster.get("apiservices", _SERVICE)
    except NotFound:
        return "it is not announced at all"
    for one in service.get("status", {}).get("conditions", []):
        if one["type"] == "Available":
            return "" if one["status"] == "True" else f"{one.get('reason')}: {one.get('message')}"
    return "nobody says whether it is available"


def _is_running(pod: Json) -> bool:
    return pod.get("status", {}).get("phase") == "Running" and "deletionTimestamp" not in pod["metadata"]


def _containers(pod: Json) -> frozenset[str]:
    return frozenset(one["name"] for one in pod["spec"]["containers"])


def figure_of(body: Json, now: datetime) -> PodUsage:
    """The figures of one instance as the cluster tells them."""
    age = (now - datetime.fromisoformat(body["timestamp"])).total_seconds()
    used = {
        one["name"]: (quantity(one["usage"].get("cpu", "0")), quantity(one["usage"].get("memory", "0")))
        for one in body.get("containers", [])
    }
    return PodUsage(body["metadata"]["name"], age, used)


def quantity(text: str) -> Decimal:
    """A Kubernetes quantity as a number."""
    for suffix, factor in _BINARY.items():
        if text.endswith(suffix):
            return Decimal(text.removesuffix(suffix)) * factor
    if text and text[-1] in _SUFFIXES:
        return Decimal(text[:-1]).scaleb(_SUFFIXES[text[-1]])
    return Decimal(text)


def is_known(seconds: float) -> ComplaintMatcher[Usage]:
    """Matches figures above zero of exactly the running instances, none older than so many seconds."""

    def complaints(usage: Usage) -> list[str]:
        if usage.announced or usage.error:
            return [f"autoscaler has no metrics: metrics API not available ({usage.announced or usage.error})"]
        found = [] if usage.running else ["nothing runs"]
        known = {figure.pod for figure in usage.figures}
        found += [f"nothing is known of {name}" for name in sorted(set(usage.running) - known)]
        found += [f"{name} is told of and does not run" for name in sorted(known - set(usage.running))]
        for figure in usage.figures:
            if figure.age > seconds or figure.age < -_SKEW_S:
                found.append(f"the figures of {figure.pod} are {figure.age:.0f} s old")
            lacking = usage.running.get(figure.pod, frozenset()) ^ set(figure.containers)
            found += [f"{figure.pod}: {name} is missing or strange" for name in sorted(lacking)]
            for name, (processors, memory) in figure.containers.items():
                if memory <= 0 or processors <= 0:
                    found.append(f"{figure.pod} ({name}) uses {processors} processors and {memory} bytes")
        return found

    return without_complaints(f"the use of exactly the running instances, at most {seconds:g} s old", complaints)
