"""Reads the application's HPA and its metrics, and computes the replicas that usage and targets require."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from itertools import chain
from typing import ClassVar

from holdfast.checks.quota import usage
from holdfast.kube import ApiError, Json
from holdfast.kube.lookups import condition_of, find
from holdfast.kube.quantities import amount
from holdfast.profiles.model import Profile
from holdfast.profiles.workload import Autoscaler
from holdfast.scenario.inspections.results import Inspection
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.world import World
lazy from holdfast.base.matchers import ComplaintMatcher, without_complaints

CPU, MEMORY = "cpu", "memory"
RESOURCE_TITLES = {CPU: "CPU", MEMORY: "memory"}
NO_METRICS = "autoscaler has no metrics: metrics API not available"
HPA_TOLERANCE_FACTOR = 0.9  # the HPA's default tolerance is 10 %
_CONDITIONS = ("AbleToScale", "ScalingActive")


def quantity(text: str) -> float:
    """Parse a Kubernetes quantity such as "150m" or "280Mi"."""
    return float(amount(text))


@dataclass(frozen=True, slots=True)
class PodMetrics:
    """The CPU and memory usage of the application's pods, or the error that the metrics API returned."""

    use: Mapping[str, float] = field(default_factory=dict)  # cores and bytes of all pods together
    ages: Mapping[str, float] = field(default_factory=dict)  # seconds, by pod
    error: str = ""


@dataclass(frozen=True, slots=True)
class AutoscalerView:
    """A snapshot of the HorizontalPodAutoscaler's spec and status, with the pod metrics that it acts on."""

    exists: bool
    scale_target: str = ""  # kind and name
    minimum: int = 0
    maximum: int = 0
    targets: Mapping[str, str] = field(default_factory=dict)  # by resource, as set: "300 %", "280Mi"
    extra_metrics: Sequence[str] = ()  # targets beside one of each resource
    disabled_directions: Sequence[str] = ()  # directions with selectPolicy: Disabled
    current_metrics: Mapping[str, str] = field(default_factory=dict)  # currentMetrics, by resource
    conditions: Mapping[str, str] = field(default_factory=dict)  # those that are not True, with the reason
    desired: int = 0
    pod_metrics: PodMetrics = field(default_factory=PodMetrics)
    ready_pods: Sequence[str] = ()

    def __str__(self) -> str:
        values = [f"{RESOURCE_TITLES.get(name, name)} {value}" for name, value in self.current_metrics.items()]
        metrics = ", ".join(values) or "none"
        return f"current metrics: {metrics}; {self.minimum} to {self.maximum} replicas allowed; {self.desired} desired"


@dataclass(frozen=True, slots=True)
class HpaRules(Inspection):
    """The HPA's spec, compared with the profile."""

    mismatch_headline: ClassVar[str] = "The application's autoscaling rules differ from the profile"
    view: AutoscalerView
    profile: Profile

    def __str__(self) -> str:
        targets = ", ".join(f"{RESOURCE_TITLES.get(name, name)} {target}" for name, target in self.view.targets.items())
        return f"{self.view.minimum} to {self.view.maximum} replicas, scaled by {targets or 'nothing'}"

    def differences(self) -> Sequence[str]:
        """Return a message for each setting of the HPA that differs from the profile."""
        entry = self.profile.entry(autoscaled_workload(self.profile))
        return matches_profile(self.profile.autoscaler, f"{entry.kind} {entry.name}").complaints(self.view)


def autoscaled_workload(profile: Profile) -> str:
    """Return the name of the autoscaled workload. Raise ValueError if the profile names no HPA."""
    expected = profile.autoscaler
    return next(name for name, entry in profile.entries.items() if entry.autoscaler is expected)


def autoscaler_namespace(profile: Profile) -> str:
    """Return the namespace of the profile's autoscaler and its workload."""
    return profile.namespace_of(autoscaled_workload(profile))


def read_pod_metrics(system: Installation) -> PodMetrics:
    """Read the total CPU and memory usage of the autoscaled pods, and the age of each pod's metrics."""
    selector = system.profile.entry(autoscaled_workload(system.profile)).selector
    try:
        bodies = system.cluster.list("podmetrics", autoscaler_namespace(system.profile), selector)
    except ApiError as error:
        return PodMetrics(error=str(error))
    now = system.cluster.now()
    pods = [usage.parse_pod_metrics(body, now) for body in bodies]
    used = list(chain.from_iterable(pod.containers.values() for pod in pods))
    use = {CPU: float(sum(cores for cores, _ in used)), MEMORY: float(sum(memory for _, memory in used))}
    return PodMetrics(use if bodies else {}, {pod.pod: pod.age for pod in pods})


def read_autoscaler(system: Installation) -> AutoscalerView:
    """Read the HPA and the pod metrics that it acts on."""
    body = find(
        system.cluster, "horizontalpodautoscalers", system.profile.autoscaler.name, autoscaler_namespace(system.profile)
    )
    if not body:
        return AutoscalerView(exists=False)
    names = [pod.name for pod in system.parts.ready_pods(autoscaled_workload(system.profile))]
    return parse_autoscaler(body, read_pod_metrics(system), names)


def read_rules(system: Installation) -> HpaRules:
    """Read the HPA's targets and replica bounds, for comparison with the profile."""
    return HpaRules(read_autoscaler(system), system.profile)


def parse_autoscaler(body: Json, metrics: PodMetrics, ready_pods: Sequence[str]) -> AutoscalerView:
    """Build a snapshot from an HPA's manifest, the pod metrics and the names of the ready pods."""
    spec, status = body["spec"], body.get("status", {})
    return AutoscalerView(
        exists=True,
        scale_target=f"{spec['scaleTargetRef']['kind']} {spec['scaleTargetRef']['name']}",
        minimum=int(spec.get("minReplicas", 1)),  # Kubernetes' default
        maximum=int(spec["maxReplicas"]),
        targets=dict(_metric_values(spec.get("metrics", []), "target")),
        extra_metrics=_extra_metrics(spec.get("metrics", [])),
        disabled_directions=[
            direction
            for direction, rules in (spec.get("behavior") or {}).items()
            if rules.get("selectPolicy") == "Disabled"
        ],
        current_metrics=dict(_metric_values(status.get("currentMetrics") or [], "current")),
        conditions={name: problem for name in _CONDITIONS if (problem := _condition_problem(condition_of(body, name)))},
        desired=int(status.get("desiredReplicas", 0)),
        pod_metrics=metrics,
        ready_pods=ready_pods,
    )


def _metric_values(metrics: Sequence[Json], key: str) -> list[tuple[str, str]]:
    """Return (resource, value) for each resource metric of an HPA. `key` is "target" or "current".

    The value is averageUtilization if that is present, and otherwise averageValue.
    """
    pairs = []
    for metric in metrics:
        resource = metric.get("resource") or {}
        value = resource.get(key, {})
        if value.get("averageUtilization") is not None:
            pairs.append((str(resource["name"]), f"{value['averageUtilization']} %"))
        elif value.get("averageValue") is not None:
            pairs.append((str(resource["name"]), str(value["averageValue"])))
    return pairs


def _extra_metrics(metrics: Sequence[Json]) -> list[str]:
    """Return the names of an HPA's metrics other than the first for CPU and the first for memory."""
    names = [str((metric.get("resource") or {}).get("name") or metric.get("type")) for metric in metrics]
    return [name for index, name in enumerate(names) if name not in RESOURCE_TITLES or name in names[:index]]


def _condition_problem(condition: Json) -> str:
    """Return the reason and message of a status condition, or "" if its status is True."""
    if condition.get("status") == "True":
        return ""
    return f"{condition.get('reason', 'no reason given')}: {condition.get('message', '')}"


def has_fresh_metrics(limit: float) -> ComplaintMatcher[AutoscalerView]:
    """Match if the HPA is active, and every ready pod has CPU and memory metrics at most `limit` seconds old."""

    def complaints(view: AutoscalerView) -> list[str]:
        if not view.exists:
            return ["there is no HPA"]
        problems = [f"{NO_METRICS} ({view.pod_metrics.error})"] if view.pod_metrics.error else []
        problems += [f"the HPA is not {name}: {reason}" for name, reason in view.conditions.items()]
        problems += [
            f"the HPA sees no {title} use"
            for name, title in RESOURCE_TITLES.items()
            if name not in view.current_metrics
        ]
        if view.pod_metrics.error:
            return problems
        if not view.ready_pods:
            return [*problems, "no pod is ready, so there are no metrics"]
        problems += [f"there are no metrics of {name}" for name in view.ready_pods if name not in view.pod_metrics.ages]
        old = {name: age for name, age in view.pod_metrics.ages.items() if age > limit}
        return problems + [f"the metrics of {name} are {age:.0f} s old" for name, age in old.items()]

    return without_complaints(f"CPU and memory metrics, none older than {limit:g} s", complaints)


def assert_fresh_metrics(world: World, limit: float) -> None:
    """Raise Broken unless every pod has fresh metrics within `limit` seconds. A new pod's arrive after a delay.

    If the scenario has read the HPA's rules, the HPA must receive the metrics too.
    """
    system = world.installation
    if world.things.find(HpaRules):
        reason = "The automatic scaling does not know how busy the application is"
        world.eventually(lambda _: read_autoscaler(system), has_fresh_metrics(limit), limit, reason)
    else:
        reason = "The system has no current CPU and memory metrics"
        world.eventually(lambda _: usage.read(system), usage.is_fresh_and_complete(limit), limit, reason)


def matches_profile(expected: Autoscaler, workload: str) -> ComplaintMatcher[AutoscalerView]:
    """Match if the HPA scales `workload`, with exactly the profile's targets and replica bounds."""
    wanted = {CPU: f"{expected.cpu_percent} %", MEMORY: expected.memory_average}

    def complaints(view: AutoscalerView) -> list[str]:
        if not view.exists:
            return ["there is no HPA"]
        pairs = [
            ("scaleTargetRef", view.scale_target, workload),
            ("minReplicas", view.minimum, expected.min),
            ("maxReplicas", view.maximum, expected.max),
        ]
        problems = [
            f"{name} is {actual} instead of {required}" for name, actual, required in pairs if actual != required
        ]
        for name, title in RESOURCE_TITLES.items():
            if not _is_same_target(view.targets.get(name, ""), wanted[name]):
                problems.append(f"target of {title} is {view.targets.get(name) or 'not set'} instead of {wanted[name]}")
        problems += [f"{direction} is switched off (selectPolicy: Disabled)" for direction in view.disabled_directions]
        # The HPA follows whichever metric asks for the most replicas.
        return problems + [
            f"an extra target for {RESOURCE_TITLES.get(name, name)} is not in the profile"
            for name in view.extra_metrics
        ]

    return without_complaints(
        f"{expected.min} to {expected.max} replicas, {wanted[CPU]} and {wanted[MEMORY]}", complaints
    )


def _is_same_target(actual: str, wanted: str) -> bool:
    """Return whether two HPA targets are equal. Quantities are compared by value, so "1Gi" equals "1024Mi"."""
    if not actual or actual.endswith("%") or wanted.endswith("%"):
        return actual == wanted
    return quantity(actual) == quantity(wanted)


def required_replicas(
    total_usage: Mapping[str, float], cpu_request: float, expected: Autoscaler, slack: float = 1.0
) -> int:
    """Return how many replicas the profile's targets require at this total usage, within its replica bounds.

    `cpu_request` is that of one pod, in cores. A `slack` below 1 allows for the HPA's tolerance.
    """
    replicas_by_resource = {CPU: total_usage.get(CPU, 0.0) / (cpu_request * expected.cpu_percent / 100)}  # percent
    if expected.memory_average:
        replicas_by_resource[MEMORY] = total_usage.get(MEMORY, 0.0) / quantity(expected.memory_average)
    return min(max(math.ceil(max(replicas_by_resource.values()) * slack), expected.min), expected.max)


def expected_replicas(
    total_usage: Mapping[str, float], cpu_request: float, expected: Autoscaler, current_replicas: int
) -> int:
    """Return the replica count that the HPA must scale up to at this usage.

    If the usage is within the HPA's tolerance, that is the current count.
    """
    wanted = required_replicas(total_usage, cpu_request, expected)
    return (
        wanted
        if required_replicas(total_usage, cpu_request, expected, HPA_TOLERANCE_FACTOR) > current_replicas
        else current_replicas
    )


def requested_cores(system: Installation) -> float:
    """Return one pod's CPU request in cores, as the HPA sums it: including injected and native sidecars."""
    name = autoscaled_workload(system.profile)
    pods = [body for body in system.parts.pod_objects(name) if "deletionTimestamp" not in body["metadata"]]
    spec = (pods[0] if pods else system.parts.objects(name)[0]["spec"]["template"])["spec"]
    if pod_level_request := spec.get("resources", {}).get("requests", {}).get(CPU):
        return quantity(pod_level_request)
    sidecars = [container for container in spec.get("initContainers", []) if container.get("restartPolicy") == "Always"]
    requests = [container.get("resources", {}).get("requests", {}) for container in (*spec["containers"], *sidecars)]
    return sum(quantity(request.get(CPU) or "0") for request in requests)
