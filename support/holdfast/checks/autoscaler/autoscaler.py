"""Reads the application's HPA and its metrics, and computes the replicas that usage and targets require."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import ClassVar

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.checks.quota import usage
from holdfast.kube import ApiError, Json
from holdfast.kube.lookups import condition_of, find
from holdfast.profiles.model import Profile
from holdfast.profiles.workload import Autoscaler
from holdfast.scenario.inspections.results import Inspection
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.world import World

CPU, MEMORY = "cpu", "memory"
NAMES = {CPU: "CPU", MEMORY: "memory"}
NO_METRICS = "autoscaler has no metrics: metrics API not available"
SLACK = 0.9  # the HPA's default tolerance is 10 %
_CONDITIONS = ("AbleToScale", "ScalingActive")


def quantity(text: str) -> float:
    """The number behind a quantity such as "150m" or "280Mi"."""
    return float(usage.quantity(text))


@dataclass(frozen=True, slots=True)
class PodMetrics:
    """Usage of the application's pods from the metrics API; `error` when that fails."""

    use: Mapping[str, float] = field(default_factory=dict)  # cores and bytes of all pods together
    ages: Mapping[str, float] = field(default_factory=dict)  # seconds, by pod
    error: str = ""


@dataclass(frozen=True, slots=True)
class AutoscalerView:
    """The HPA at one moment."""

    exists: bool
    steers: str = ""  # kind and name
    minimum: int = 0
    maximum: int = 0
    targets: Mapping[str, str] = field(default_factory=dict)  # by resource, as set: "300 %", "280Mi"
    further: Sequence[str] = ()  # targets beside one of each resource
    barred: Sequence[str] = ()  # directions with selectPolicy: Disabled
    sees: Mapping[str, str] = field(default_factory=dict)  # currentMetrics, by resource
    conditions: Mapping[str, str] = field(default_factory=dict)  # those that are not True, with the reason
    desired: int = 0
    figures: PodMetrics = field(default_factory=PodMetrics)
    instances: Sequence[str] = ()  # ready ones

    def __str__(self) -> str:
        seen = ", ".join(f"{NAMES.get(name, name)} {value}" for name, value in self.sees.items()) or "nothing"
        return f"sees {seen}; holds {self.minimum} to {self.maximum}; wants {self.desired}"


@dataclass(frozen=True, slots=True)
class HpaRules(Inspection):
    """The HPA's spec, compared with the profile."""

    mismatch_headline: ClassVar[str] = "The application does not grow by the agreed rules"
    view: AutoscalerView
    profile: Profile

    def __str__(self) -> str:
        targets = ", ".join(f"{NAMES.get(name, name)} {target}" for name, target in self.view.targets.items())
        return f"{self.view.minimum} to {self.view.maximum} replicas, scaled by {targets or 'nothing'}"

    def differences(self) -> Sequence[str]:
        part = self.profile.entry(growing(self.profile))
        return matches_profile(self.profile.autoscaler, f"{part.kind} {part.name}").complaints(self.view)


def growing(profile: Profile) -> str:
    """The name of the autoscaled workload. ValueError when the profile names no HPA."""
    agreed = profile.autoscaler
    return next(name for name, entry in profile.entries.items() if entry.autoscaler is agreed)


def read_pod_metrics(system: Installation) -> PodMetrics:
    """Usage of the application's pods, with the age of each sample."""
    selector = system.profile.entry(growing(system.profile)).selector
    try:
        found = system.cluster.list("podmetrics", system.namespace, selector)
    except ApiError as error:
        return PodMetrics(error=str(error))
    now = system.cluster.now()
    pods = [usage.pod_usage_of(body, now) for body in found]
    used = [pair for one in pods for pair in one.containers.values()]
    use = {CPU: float(sum(cores for cores, _ in used)), MEMORY: float(sum(memory for _, memory in used))}
    return PodMetrics(use if found else {}, {one.pod: one.age for one in pods})


def read_autoscaler(system: Installation) -> AutoscalerView:
    """The HPA and the pod metrics that it acts on."""
    body = find(system.cluster, "horizontalpodautoscalers", system.profile.autoscaler.name, system.namespace)
    if not body:
        return AutoscalerView(exists=False)
    names = [pod.name for pod in system.parts.ready_pods(growing(system.profile))]
    return view_of(body, read_pod_metrics(system), names)


def read_rules(system: Installation) -> HpaRules:
    """The HPA's current targets and replica bounds."""
    return HpaRules(read_autoscaler(system), system.profile)


def view_of(body: Json, figures: PodMetrics, instances: Sequence[str]) -> AutoscalerView:
    spec, status = body["spec"], body.get("status", {})
    return AutoscalerView(
        exists=True,
        steers=f"{spec['scaleTargetRef']['kind']} {spec['scaleTargetRef']['name']}",
        minimum=int(spec.get("minReplicas", 1)),  # as Kubernetes has it when nothing is set
        maximum=int(spec["maxReplicas"]),
        targets=dict(_values(spec.get("metrics", []), "target")),
        further=_further(spec.get("metrics", [])),
        barred=[way for way, rules in (spec.get("behavior") or {}).items() if rules.get("selectPolicy") == "Disabled"],
        sees=dict(_values(status.get("currentMetrics") or [], "current")),
        conditions={name: why for name in _CONDITIONS if (why := _why(condition_of(body, name)))},
        desired=int(status.get("desiredReplicas", 0)),
        figures=figures,
        instances=instances,
    )


def _values(metrics: Sequence[Json], side: str) -> list[tuple[str, str]]:
    """By resource: averageUtilization if present, else averageValue."""
    found = []
    for metric in metrics:
        resource = metric.get("resource") or {}
        told = resource.get(side, {})
        if told.get("averageUtilization") is not None:
            found.append((str(resource["name"]), f"{told['averageUtilization']} %"))
        elif told.get("averageValue") is not None:
            found.append((str(resource["name"]), str(told["averageValue"])))
    return found


def _further(metrics: Sequence[Json]) -> list[str]:
    """Metrics other than CPU and memory, and duplicates of those."""
    names = [str((metric.get("resource") or {}).get("name") or metric.get("type")) for metric in metrics]
    return [name for place, name in enumerate(names) if name not in NAMES or name in names[:place]]


def _why(condition: Json) -> str:
    if condition.get("status") == "True":
        return ""
    return f"{condition.get('reason', 'not told')}: {condition.get('message', '')}"


def sees_fresh_metrics(limit: float) -> ComplaintMatcher[AutoscalerView]:
    def complaints(view: AutoscalerView) -> list[str]:
        if not view.exists:
            return ["there is no HPA"]
        found = [f"{NO_METRICS} ({view.figures.error})"] if view.figures.error else []
        found += [f"the HPA is not {name}: {why}" for name, why in view.conditions.items()]
        found += [f"the HPA sees no {word} use" for name, word in NAMES.items() if name not in view.sees]
        if view.figures.error:
            return found
        if not view.instances:
            return [*found, "no pod is ready to have metrics"]
        found += [f"there are no metrics of {name}" for name in view.instances if name not in view.figures.ages]
        old = {name: age for name, age in view.figures.ages.items() if age > limit}
        return found + [f"the metrics of {name} are {age:.0f} s old" for name, age in old.items()]

    return without_complaints(f"CPU and memory metrics, none older than {limit:g} s", complaints)


def demand_known_use(world: World, limit: float) -> None:
    """Raises Broken unless every pod has fresh metrics; a new pod's arrive after a delay.

    If the scenario has read the HPA's rules, the HPA must see the metrics, too.
    """
    system = world.installation
    if world.things.find(HpaRules):
        reason = "The automatic scaling does not know how busy the application is"
        world.eventually(lambda _: read_autoscaler(system), sees_fresh_metrics(limit), limit, reason)
    else:
        reason = "Nobody knows how busy the system is"
        world.eventually(lambda _: usage.read(system), usage.is_known(limit), limit, reason)


def matches_profile(agreed: Autoscaler, part: str) -> ComplaintMatcher[AutoscalerView]:
    """Matches when the HPA targets `part` and has exactly the profile's targets and replica bounds."""
    wanted = {CPU: f"{agreed.cpu_percent} %", MEMORY: agreed.memory_average}

    def complaints(view: AutoscalerView) -> list[str]:
        if not view.exists:
            return ["there is no HPA"]
        pairs = [
            ("scaleTargetRef", view.steers, part),
            ("minReplicas", view.minimum, agreed.min),
            ("maxReplicas", view.maximum, agreed.max),
        ]
        found = [f"{name} is {seen} instead of {right}" for name, seen, right in pairs if seen != right]
        for name, word in NAMES.items():
            if not _same(view.targets.get(name, ""), wanted[name]):
                found.append(f"target of {word} is {view.targets.get(name) or 'not set'} instead of {wanted[name]}")
        found += [f"{way} is switched off (selectPolicy: Disabled)" for way in view.barred]
        # The HPA follows whichever metric asks for the most replicas.
        return found + [f"a further target of {NAMES.get(name, name)} was not agreed" for name in view.further]

    return without_complaints(f"{agreed.min} to {agreed.max} replicas, {wanted[CPU]} and {wanted[MEMORY]}", complaints)


def _same(seen: str, wanted: str) -> bool:
    if not seen or seen.endswith("%") or wanted.endswith("%"):
        return seen == wanted
    return quantity(seen) == quantity(wanted)


def needed(use: Mapping[str, float], request: float, agreed: Autoscaler, slack: float = 1.0) -> int:
    """Replicas that the profile's targets require for this usage, within its bounds.

    `request` is one pod's CPU request in cores. A `slack` below 1 allows for the HPA's tolerance.
    """
    share = {CPU: use.get(CPU, 0.0) / (request * agreed.cpu_percent / 100)}  # percent
    if agreed.memory_average:
        share[MEMORY] = use.get(MEMORY, 0.0) / quantity(agreed.memory_average)
    return min(max(math.ceil(max(share.values()) * slack), agreed.min), agreed.max)


def must_have(use: Mapping[str, float], request: float, agreed: Autoscaler, size: int) -> int:
    """The replicas that the HPA must set at this usage when it has set `size`: the same, or more."""
    wanted = needed(use, request, agreed)
    return wanted if needed(use, request, agreed, SLACK) > size else size


def requested_cores(system: Installation) -> float:
    """The CPU request of one pod in cores, as the HPA sums it: with injected and native sidecars."""
    name = growing(system.profile)
    pods = [body for body in system.parts.bodies(name) if "deletionTimestamp" not in body["metadata"]]
    spec = (pods[0] if pods else system.parts.objects(name)[0]["spec"]["template"])["spec"]
    sidecars = [one for one in spec.get("initContainers", []) if one.get("restartPolicy") == "Always"]
    asked = [one.get("resources", {}).get("requests", {}).get(CPU) for one in (spec, *spec["containers"], *sidecars)]
    return quantity(asked[0]) if asked[0] else sum(quantity(text or "0") for text in asked)
