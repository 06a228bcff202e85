"""Computes the quota that a system needs at maxReplicas with every workload mid-rollout."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from decimal import Decimal

from holdfast.base.errors import Unknown
from holdfast.checks.quota.quota import Amounts, ResourceQuota, read_quota
from holdfast.kube import Json
from holdfast.kube.quantities import amounts
from holdfast.kube.workloads import is_finished, names_of_owners
from holdfast.scenario.platform.installation import Installation
lazy from holdfast.base.matchers import ComplaintMatcher, without_complaints

_PERCENT = 100
# Kubernetes' default maxSurge.
_DEFAULT_SURGE = "25%"
_COMPUTED = ("pods", "count/pods", "requests.cpu", "requests.memory", "limits.cpu", "limits.memory", "cpu", "memory")


@dataclass(frozen=True, slots=True)
class WorkloadDemand:
    """One workload's largest number of pods, and the resources of each."""

    name: str
    pods: int
    per_pod: Amounts


@dataclass(frozen=True, slots=True)
class QuotaLine:
    """One resource of the ResourceQuota: the need and the hard limit."""

    name: str
    need: Decimal
    hard: Decimal

    @property
    def percent_free(self) -> Decimal:
        """The unused share of the quota in percent. It is negative if the need exceeds the quota."""
        return (self.hard - self.need) * _PERCENT / self.hard if self.hard else Decimal(-_PERCENT)

    def __str__(self) -> str:
        need, hard = self.need.normalize(), self.hard.normalize()
        return f"{self.name}: {need:f} of {hard:f} needed, {self.percent_free:.1f} % left"


@dataclass(frozen=True, slots=True)
class ResourceNeed:
    """The need for every resource of the ResourceQuota."""

    lines: Sequence[QuotaLine]

    def __str__(self) -> str:
        return "; ".join(map(str, self.lines))


def compute_peak_need(system: Installation) -> ResourceNeed:
    """Sum up the peak resource needs of all workloads. Raise Unknown if one of the profile's does not exist."""
    quota, max_replicas = read_quota(system), _max_replicas(system)
    demands = []
    for body in system.cluster.list("deployments", system.namespace):
        demands.append(_deployment_demand(body, max_replicas, quota))
    for body in system.cluster.list("statefulsets", system.namespace):
        demands.append(_fixed_size_demand(body, "replicas", quota))
    for body in _one_job_per_cron_job(system.cluster.list("jobs", system.namespace)):
        demands.append(_fixed_size_demand(body, "parallelism", quota))
    for body in system.cluster.list("pods", system.namespace):
        if _is_standalone_pod(body):
            demands.append(_standalone_pod_demand(body, quota))
    missing = {entry.name for entry in system.profile.entries.values()} - {demand.name for demand in demands}
    if missing:
        raise Unknown(f"cannot add up the resources of {', '.join(sorted(missing))}: there is no such workload")
    return ResourceNeed(compare_with_quota(demands, quota))


def compare_with_quota(demands: Sequence[WorkloadDemand], quota: ResourceQuota) -> list[QuotaLine]:
    """Return the need and the hard limit for each resource of the quota.

    For a resource that does not follow from pod specs, such as storage, the need is its current usage.
    """
    need: Counter[str] = Counter()
    for demand in demands:
        need["pods"] += demand.pods
        for name, amount in demand.per_pod.items():
            need[name] += amount * demand.pods  # type: ignore[assignment]  # a Counter counts Decimals as well
    used = quota.used
    lines = []
    for name, hard in quota.hard.items():
        needed = Decimal(need[_canonical_resource(name)]) if name in _COMPUTED else used.get(name, Decimal(0))
        lines.append(QuotaLine(name, needed, hard))
    return lines


def _canonical_resource(resource: str) -> str:
    """Resolve an alias of a quota resource: "cpu" becomes "requests.cpu"."""
    return {"count/pods": "pods", "cpu": "requests.cpu", "memory": "requests.memory"}.get(resource, resource)


def _max_replicas(system: Installation) -> Mapping[str, int]:
    """Return each autoscaled workload's maxReplicas, or the profile's maximum if that is higher."""
    autoscalers = system.cluster.list("horizontalpodautoscalers", system.namespace)
    sizes = {body["spec"]["scaleTargetRef"]["name"]: int(body["spec"]["maxReplicas"]) for body in autoscalers}
    expected = system.profile.autoscaler
    for body in autoscalers:
        if body["metadata"]["name"] == expected.name:
            name = body["spec"]["scaleTargetRef"]["name"]
            sizes[name] = max(sizes[name], expected.max)
    return sizes


def _deployment_demand(body: Json, max_replicas: Mapping[str, int], quota: ResourceQuota) -> WorkloadDemand:
    """Return what a Deployment needs at its maximum size in the middle of a rolling update."""
    name, spec = body["metadata"]["name"], body["spec"]
    size = max_replicas.get(name, int(spec.get("replicas", 1)))
    return WorkloadDemand(
        name, size + surge(spec.get("strategy", {}), size), pod_resources(spec["template"]["spec"], quota)
    )


def surge(strategy: Json, size: int) -> int:
    """Return how many extra pods a Deployment with this strategy and `size` replicas runs during a rollout."""
    if strategy.get("type") == "Recreate":
        return 0
    max_surge = str(strategy.get("rollingUpdate", {}).get("maxSurge", _DEFAULT_SURGE))
    return math.ceil(size * int(max_surge.removesuffix("%")) / _PERCENT) if max_surge.endswith("%") else int(max_surge)


def _fixed_size_demand(body: Json, count_field: str, quota: ResourceQuota) -> WorkloadDemand:
    """Return what a StatefulSet or Job needs. `count_field` is the field of its spec with the number of pods."""
    spec = body["spec"]
    return WorkloadDemand(
        body["metadata"]["name"], int(spec.get(count_field, 1)), pod_resources(spec["template"]["spec"], quota)
    )


def _one_job_per_cron_job(jobs: Sequence[Json]) -> Collection[Json]:
    """Return the Jobs, with only one for each CronJob, whose finished runs are kept but use no quota."""
    return {min(names_of_owners(job, "CronJob"), default=job["metadata"]["name"]): job for job in jobs}.values()


def _is_standalone_pod(body: Json) -> bool:
    """Return whether the pod has no owner and has not finished."""
    return not is_finished(body) and not body["metadata"].get("ownerReferences")


def _standalone_pod_demand(body: Json, quota: ResourceQuota) -> WorkloadDemand:
    return WorkloadDemand(body["metadata"]["name"], 1, pod_resources(body["spec"], quota))


def pod_resources(spec: Json, quota: ResourceQuota) -> Amounts:
    """Return a pod's effective requests and limits, with the LimitRange's defaults applied.

    Each is the sum over its containers, or the value of its largest init container if that is higher.
    """
    resources: dict[str, Decimal] = {}
    defaults = {"requests": quota.container_limits("defaultRequest"), "limits": quota.container_limits("default")}
    for kind in ("requests", "limits"):
        running = [_container_resources(container, kind, defaults) for container in spec.get("containers", [])]
        init = [_container_resources(container, kind, defaults) for container in spec.get("initContainers", [])]
        for resource in ("cpu", "memory"):
            total = sum((sizes.get(resource, Decimal(0)) for sizes in running), Decimal(0))
            resources[f"{kind}.{resource}"] = max([total, *(sizes.get(resource, Decimal(0)) for sizes in init)])
    return resources


def _container_resources(container: Json, kind: str, defaults: Mapping[str, Amounts]) -> Amounts:
    """Return a container's "requests" or "limits" (`kind`), with the defaults filled in."""
    resources = container.get("resources", {})
    explicit = amounts(resources.get(kind))
    # A container with a limit and no request gets the limit as its request.
    implied = amounts(resources.get("limits")) if kind == "requests" else {}
    return {**defaults[kind], **implied, **explicit}


def leaves_headroom(percent: Decimal) -> ComplaintMatcher[ResourceNeed]:
    """Match if at least `percent` of every quota resource is still free at peak need."""

    def complaints(need: ResourceNeed) -> list[str]:
        if not need.lines:
            return ["there is no ResourceQuota"]
        problems = [str(line) for line in need.lines if line.percent_free < percent]
        pods = [line for line in need.lines if line.name in ("pods", "count/pods") and line.percent_free < 0]
        return [f"quota forbids further pods: {line}" for line in pods] + problems

    return without_complaints(f"at least {percent:g} % of every quota resource left", complaints)
