"""Computes the quota that a system needs at maxReplicas with every workload mid-rollout."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from decimal import Decimal

from holdfast.base.errors import Unknown
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.checks.quota.quota import Amounts, ResourceQuota, read_quota
from holdfast.kube import Json
from holdfast.kube.quantities import amounts
from holdfast.kube.workloads import is_finished, names_of_owners
from holdfast.scenario.platform.installation import Installation

_PERCENT = 100
# Kubernetes' default maxSurge.
_DEFAULT_SURGE = "25%"
_COMPUTED = ("pods", "count/pods", "requests.cpu", "requests.memory", "limits.cpu", "limits.memory", "cpu", "memory")


@dataclass(frozen=True, slots=True)
class Demand:
    """One workload's largest number of pods, and the resources of each."""

    name: str
    instances: int
    each: Amounts


@dataclass(frozen=True, slots=True)
class Line:
    """One resource of the ResourceQuota: the need and the hard limit."""

    name: str
    need: Decimal
    hard: Decimal

    @property
    def left(self) -> Decimal:
        """What is left, in percent of the quota; below zero when it does not fit."""
        return (self.hard - self.need) * _PERCENT / self.hard if self.hard else Decimal(-_PERCENT)

    def __str__(self) -> str:
        return f"{self.name}: {self.need.normalize():f} of {self.hard.normalize():f} needed, {self.left:.1f} % left"


@dataclass(frozen=True, slots=True)
class ResourceNeed:
    """The need for every resource of the ResourceQuota."""

    lines: Sequence[Line]

    def __str__(self) -> str:
        return "; ".join(map(str, self.lines))


def add_up(system: Installation) -> ResourceNeed:
    """The need of every workload from its live manifest. Raises Unknown when a part of the profile is missing."""
    quota, scalers = read_quota(system), _max_replicas(system)
    demands = [
        *(_deployment(body, scalers, quota) for body in system.cluster.list("deployments", system.namespace)),
        *(_workload(body, "replicas", quota) for body in system.cluster.list("statefulsets", system.namespace)),
        *(
            _workload(body, "parallelism", quota)
            for body in _one_run_each(system.cluster.list("jobs", system.namespace))
        ),
        *(_bare_pod(body, quota) for body in system.cluster.list("pods", system.namespace) if _is_bare(body)),
    ]
    missing = {part.name for part in system.profile.entries.values()} - {demand.name for demand in demands}
    if missing:
        raise Unknown(f"the need of {', '.join(sorted(missing))} is not known: there is no such workload")
    return ResourceNeed(lines_of(demands, quota))


def lines_of(demands: Sequence[Demand], quota: ResourceQuota) -> list[Line]:
    """One line per quota resource; those not computed from pod specs take their current usage."""
    need: Counter[str] = Counter()
    for demand in demands:
        need["pods"] += demand.instances
        for name, figure in demand.each.items():
            need[name] += figure * demand.instances  # type: ignore[assignment]  # a Counter counts Decimals as well
    used = quota.used
    return [
        Line(name, Decimal(need[_plain_name(name)]) if name in _COMPUTED else used.get(name, Decimal(0)), hard)
        for name, hard in quota.hard.items()
    ]


def _plain_name(line: str) -> str:
    return {"count/pods": "pods", "cpu": "requests.cpu", "memory": "requests.memory"}.get(line, line)


def _max_replicas(system: Installation) -> Mapping[str, int]:
    """The largest replica count of each autoscaled workload: maxReplicas, or the profile's maximum if higher."""
    found = system.cluster.list("horizontalpodautoscalers", system.namespace)
    sizes = {body["spec"]["scaleTargetRef"]["name"]: int(body["spec"]["maxReplicas"]) for body in found}
    agreed = system.profile.autoscaler
    for body in found:
        if body["metadata"]["name"] == agreed.name:
            name = body["spec"]["scaleTargetRef"]["name"]
            sizes[name] = max(sizes[name], agreed.max)
    return sizes


def _deployment(body: Json, scalers: Mapping[str, int], quota: ResourceQuota) -> Demand:
    name, spec = body["metadata"]["name"], body["spec"]
    size = scalers.get(name, int(spec.get("replicas", 1)))
    return Demand(name, size + surge(spec.get("strategy", {}), size), each_of(spec["template"]["spec"], quota))


def surge(strategy: Json, size: int) -> int:
    """Extra pods during a rollout of `size` replicas."""
    if strategy.get("type") == "Recreate":
        return 0
    told = str(strategy.get("rollingUpdate", {}).get("maxSurge", _DEFAULT_SURGE))
    return math.ceil(size * int(told.removesuffix("%")) / _PERCENT) if told.endswith("%") else int(told)


def _workload(body: Json, count: str, quota: ResourceQuota) -> Demand:
    spec = body["spec"]
    return Demand(body["metadata"]["name"], int(spec.get(count, 1)), each_of(spec["template"]["spec"], quota))


def _one_run_each(jobs: Sequence[Json]) -> Collection[Json]:
    """Jobs that may run again; one per CronJob, whose finished runs are kept but use no quota."""
    return {min(names_of_owners(one, "CronJob"), default=one["metadata"]["name"]): one for one in jobs}.values()


def _is_bare(body: Json) -> bool:
    return not is_finished(body) and not body["metadata"].get("ownerReferences")


def _bare_pod(body: Json, quota: ResourceQuota) -> Demand:
    return Demand(body["metadata"]["name"], 1, each_of(body["spec"], quota))


def each_of(spec: Json, quota: ResourceQuota) -> Amounts:
    """A pod's requests and limits: the sum of its containers or its largest init container, with defaults applied."""
    found: dict[str, Decimal] = {}
    usual = {"requests": quota.sizes("defaultRequest"), "limits": quota.sizes("default")}
    for kind in ("requests", "limits"):
        running = [_sizes(container, kind, usual) for container in spec.get("containers", [])]
        first = [_sizes(container, kind, usual) for container in spec.get("initContainers", [])]
        for measure in ("cpu", "memory"):
            together = sum((sizes.get(measure, Decimal(0)) for sizes in running), Decimal(0))
            found[f"{kind}.{measure}"] = max([together, *(sizes.get(measure, Decimal(0)) for sizes in first)])
    return found


def _sizes(container: Json, kind: str, usual: Mapping[str, Amounts]) -> Amounts:
    given = container.get("resources", {})
    own = amounts(given.get(kind))
    # A container with a limit and no request gets the limit as its request.
    implied = amounts(given.get("limits")) if kind == "requests" else {}
    return {**usual[kind], **implied, **own}


def leaves(percent: Decimal) -> ComplaintMatcher[ResourceNeed]:
    def complaints(need: ResourceNeed) -> list[str]:
        if not need.lines:
            return ["there is no ResourceQuota"]
        found = [str(line) for line in need.lines if line.left < percent]
        pods = [line for line in need.lines if line.name in ("pods", "count/pods") and line.left < 0]
        return [f"quota forbids further pods: {line}" for line in pods] + found

    return without_complaints(f"at least {percent:g} % of every quota resource left", complaints)
