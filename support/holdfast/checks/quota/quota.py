"""Checks ResourceQuotas and LimitRanges: their values, their enforcement, and the room to scale up."""

from __future__ import annotations

import math
import re
import secrets
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from decimal import Decimal
from typing import ClassVar

from holdfast.base.errors import Unknown
from holdfast.base.waiting import is_cluster_connection_error
from holdfast.kube import ApiError, Json
from holdfast.kube.admission import denial_message, not_admitted
from holdfast.kube.quantities import amount, amounts
from holdfast.observer.install import RESTRICTED
from holdfast.observer.own_pods import PROBES, outside_mesh
from holdfast.profiles import Profile
from holdfast.profiles.model import ContainerSizes
from holdfast.profiles.observer import ObserverSection
from holdfast.scenario.inspections.refusals import QUOTA_EXCEEDED, Forbidden, RejectionReason
from holdfast.scenario.inspections.results import Inspection
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.world import World
lazy from holdfast.base.matchers import ComplaintMatcher, without_complaints

_PODS = ("pods", "count/pods")  # quota resources that count pods
_EXCESS_FACTOR = Decimal("1.1")  # times the LimitRange maximum: clearly above it
_RUN, _NEWCOMER = "holdfast.dev/run", "holdfast.dev/newcomer"
# No node has this label: an admitted pod passes admission control but is never scheduled.
_UNSCHEDULABLE_SELECTOR = {"holdfast.dev/nowhere": "true"}

Amounts = Mapping[str, Decimal]


@dataclass(frozen=True, slots=True)
class ResourceQuota(Inspection):
    """The namespace's ResourceQuotas and LimitRanges, compared with the profile."""

    mismatch_headline: ClassVar[str] = "The system's resource limits differ from the profile"
    quotas: Sequence[Json]
    ranges: Sequence[Json]
    profile: Profile

    @property
    def _unscoped(self) -> list[Json]:
        """The quotas without scopes, which count every pod."""
        return [quota for quota in self.quotas if not _scopes(quota)]

    @property
    def hard(self) -> dict[str, Decimal]:
        """The hard limit of each resource; the tightest where several quotas set it."""
        limits: dict[str, Decimal] = {}
        for quota in self._unscoped:
            for resource, value in amounts(quota["spec"].get("hard")).items():
                limits[resource] = min(value, limits.get(resource, value))
        return limits

    @property
    def used(self) -> dict[str, Decimal]:
        """The current usage of each resource, from the quotas' status."""
        usage: dict[str, Decimal] = {}
        for quota in self._unscoped:
            usage.update(_status_amounts(quota, "used"))
        return usage

    def container_limits(self, name: str) -> dict[str, Decimal]:
        """Return the LimitRanges' "max", "default" or "defaultRequest" for containers, by resource."""
        values: dict[str, Decimal] = {}
        for item in self._limit_range_items("Container"):
            values.update(amounts(item.get(name)))
        for item in self._limit_range_items("Pod"):  # no container can be larger than its pod
            for resource, value in amounts(item.get(name)).items():
                values[resource] = min(value, values.get(resource, value))
        return values

    def _limit_range_items(self, kind: str) -> list[Json]:
        """Return the entries of all LimitRanges that have this type, such as "Container"."""
        return [item for body in self.ranges for item in body["spec"]["limits"] if item["type"] == kind]

    def contradictions(self) -> list[str]:
        """Return a message for each container limit that two LimitRanges set differently. Both are enforced."""
        problems = []
        for name in ("max", "default", "defaultRequest"):
            values_by_resource: dict[str, set[Decimal]] = {}
            for item in self._limit_range_items("Container"):
                for resource, value in amounts(item.get(name)).items():
                    values_by_resource.setdefault(resource, set()).add(value)
            for resource, values in sorted(values_by_resource.items()):
                if len(values) > 1:
                    both = " and ".join(map(_format_amount, sorted(values)))
                    problems.append(f"the {name} of a container has {resource} {both} in different LimitRanges")
        return problems

    def differences(self) -> Sequence[str]:
        """Return a message for each limit that is higher or lower than in the profile, or is not enforced."""
        if not self._unscoped:
            return ["there is no ResourceQuota"]
        problems = _differences("the quota", self.hard, amounts(self.profile.quota))
        names = " and ".join(quota["metadata"]["name"] for quota in self._unscoped)
        if problems:
            problems.append(f"the quota is set by the ResourceQuota {names}")
        expected = expected_container_sizes(self.profile)
        rows = {"max": expected.max, "default": expected.default, "defaultRequest": expected.default_request}
        for name, values in rows.items():
            problems += _differences(f"the {name} of a container", self.container_limits(name), amounts(values))
        problems += self.contradictions()
        for quota in self.quotas:
            if _status_amounts(quota, "hard") != amounts(quota["spec"].get("hard")):
                problems.append(f"{quota['metadata']['name']} is not in force: its status differs from its spec")
        return problems

    def __str__(self) -> str:
        return ", ".join(f"{resource} {value:f}" for resource, value in self.hard.items())


def _scopes(quota: Json) -> list[str]:
    """Return a ResourceQuota's scopes. The list is empty if the quota counts all pods."""
    terms = quota["spec"].get("scopeSelector", {}).get("matchExpressions", [])
    return [*quota["spec"].get("scopes", []), *(str(term["scopeName"]) for term in terms)]


def _status_amounts(quota: Json, name: str) -> dict[str, Decimal]:
    """Return the "hard" or "used" amounts in a ResourceQuota's status."""
    return amounts(quota.get("status", {}).get(name))


def _differences(title: str, actual: Amounts, expected: Amounts) -> list[str]:
    """Return a message, starting with `title`, for each resource whose amount is not the expected one."""
    return [
        f"{title} has {resource} {_format_amount(actual.get(resource))} "
        f"instead of {_format_amount(expected.get(resource))}"
        for resource in sorted({*actual, *expected})
        if actual.get(resource) != expected.get(resource)
    ]


def _format_amount(value: Decimal | None) -> str:
    return "nothing" if value is None else f"{value.normalize():f}"


def expected_container_sizes(profile: Profile) -> ContainerSizes:
    """Return the container requests and limits that the profile expects. Raise Unknown if it has none."""
    if profile.container_sizes is None:
        raise Unknown("the profile has no container sizes (key `sizes`)")
    return profile.container_sizes


def pod_quota_shortfalls(quota: ResourceQuota, more: int) -> list[str]:
    """Return a message for each pod count quota that has no room for `more` pods. CPU and memory are not checked."""
    lines = [
        (quota.hard[resource], quota.used.get(resource, Decimal(0))) for resource in _PODS if resource in quota.hard
    ]
    short = [(hard, used) for hard, used in lines if hard - used < more]
    return [
        f"quota forbids further pods: {used:f} of {hard:f} are there, {more} more are needed for maxReplicas"
        for hard, used in short
    ]


def read_quota(system: Installation) -> ResourceQuota:
    """Read the namespace's ResourceQuotas and LimitRanges."""
    quotas = system.cluster.list("resourcequotas", system.namespace)
    return ResourceQuota(quotas, system.cluster.list("limitranges", system.namespace), system.profile)


@dataclass(frozen=True, slots=True)
class AdmissionAttempt(Forbidden):
    """The outcome of an attempt to create a pod, and what it left behind."""

    pod_request: str
    created: Json | None  # the admitted pod; None when it was refused
    refusal: str
    left_behind: Sequence[str]

    def title(self) -> str:
        """Return how messages refer to the pod that holdfast tried to create."""
        return f"A program that {self.pod_request}"

    def complaints(self, reason: RejectionReason) -> Sequence[str]:
        """Return a message unless the pod was rejected with an error that names the limit that it exceeds."""
        rule = _POD_REQUESTS[self.pod_request].rule
        if self.created or reason is not QUOTA_EXCEEDED or not rule:
            outcome = "admitted" if self.created else "refused"
            return [f"a program that {self.pod_request} was {outcome}: {self.refusal}"]
        # A LimitRange's maximum for a whole pod is checked before the quota, so no pod can reach the quota past it.
        exceeds_pod_maximum = re.search(r"maximum \w+ usage per Pod is \S+, but", self.refusal)
        named = rule.lower() in self.refusal.lower() or exceeds_pod_maximum
        return [] if named else [f'the refusal does not name the rule "{rule}": {self.refusal}']


def _container_maximum(system: Installation, resource: str) -> Decimal:
    """Return the most "cpu" or "memory" that the profile allows for one container."""
    return amount(expected_container_sizes(system.profile).max[resource])


def _above_limit_range(resource: str) -> Callable[[Installation], list[Json]]:
    """Return a function that builds the `resources` of one container that exceeds the LimitRange's maximum."""

    def sizes(system: Installation) -> list[Json]:
        value = _container_maximum(system, resource) * _EXCESS_FACTOR
        # CPU in millicores, memory in bytes.
        text = f"{math.ceil(value * 1000)}m" if resource == "cpu" else str(math.ceil(value))
        return [{"limits": {resource: text}, "requests": {resource: text}}]

    return sizes


def _above_quota(system: Installation) -> list[Json]:
    """Return the `resources` of enough maximum-size containers to exceed the namespace's memory quota."""
    largest = expected_container_sizes(system.profile).max
    number = math.floor(amount(system.profile.quota["limits.memory"]) / _container_maximum(system, "memory")) + 1
    return [{"limits": largest, "requests": largest}] * number


@dataclass(frozen=True, slots=True)
class _PodRequest:
    """The resources that a test pod requests, and the rejection that is expected for them."""

    sizes: Callable[[Installation], list[Json]]  # of each container
    rule: str  # what the API server's error must contain; empty if the pod must be admitted


_POD_REQUESTS: Mapping[str, _PodRequest] = {
    "needs more memory than one pod may have": _PodRequest(
        _above_limit_range("memory"), "maximum memory usage per Container"
    ),
    "needs more CPU time than one pod may have": _PodRequest(
        _above_limit_range("cpu"), "maximum cpu usage per Container"
    ),
    "needs more than the whole system may have": _PodRequest(_above_quota, "exceeded quota"),
    "does not say what it needs": _PodRequest(lambda _: [{}], ""),
}


def pod_request_phrases() -> dict[str, str]:
    """Return the phrases with which a step can describe a test pod's resources, each mapped to itself."""
    return {name: name for name in _POD_REQUESTS}


def try_to_create_pod(world: World, pod_request: str) -> AdmissionAttempt:
    """Try to create a pod with the resources that the phrase `pod_request` describes.

    The pod is never scheduled, and is deleted after the scenario. Raise Unknown if RBAC forbids creating pods, because
    a rejection would then say nothing about the quota.
    """
    system = world.installation
    if not system.cluster.allowed("create", "pods", system.namespace):
        raise Unknown("RBAC forbids creating pods here, so the ResourceQuota cannot be tested")
    name = f"newcomer-{secrets.token_hex(4)}"
    body = _unschedulable_pod(
        name, world.suite.run, _POD_REQUESTS[pod_request].sizes(system), _any_image(system), system.profile.observer
    )
    world.clean_ups.add(
        f"delete the quota test pod {name}", lambda: system.cluster.delete("pods", name, system.namespace, grace=0)
    )
    created, refusal = None, ""
    try:
        created = system.cluster.create("pods", body, system.namespace)
    except ApiError as error:
        if is_cluster_connection_error(error) or error.status >= 500:
            raise Unknown(f"the ResourceQuota could not be tested: {error}") from error
        if policy_denial := denial_message(error, sizes=False):  # that says nothing about the quota
            raise not_admitted("a pod that tries the quota", policy_denial) from error
        refusal = error.message
    left = system.cluster.list("pods", system.namespace, f"{_NEWCOMER}={name}")
    return AdmissionAttempt(pod_request, created, refusal, [pod["metadata"]["name"] for pod in left])


def _any_image(system: Installation) -> str:
    """Return an image that the system already uses, for a test pod that never runs."""
    pods = system.parts.pod_objects(next(iter(system.profile.entries)))  # whichever: any image will do
    return str(pods[0]["spec"]["containers"][0]["image"]) if pods else "none"  # never pulled: it is never run


def _unschedulable_pod(name: str, run: str, sizes: Sequence[Json], image: str, source: ObserverSection) -> Json:
    """Return the manifest of a pod that no node accepts, with one container for each entry of `sizes`."""
    containers = [
        {
            "name": f"idle-{number}",
            "image": image,
            "resources": dict(resources),
            "securityContext": RESTRICTED,
            **PROBES,
        }
        for number, resources in enumerate(sizes)
    ]
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": outside_mesh({"name": name, "labels": {_RUN: run, _NEWCOMER: name, "app": "idle"}}),
        "spec": {
            "nodeSelector": _UNSCHEDULABLE_SELECTOR,
            "automountServiceAccountToken": False,
            "terminationGracePeriodSeconds": 0,
            "securityContext": source.security_context(),
            "containers": containers,
        },
    }


def has_left_nothing() -> ComplaintMatcher[AdmissionAttempt]:
    """Match if the attempt to create a pod left no pod behind."""
    return without_complaints(
        "nothing left behind", lambda attempt: [f"{name} is left behind" for name in attempt.left_behind]
    )


def has_default_resources(profile: Profile) -> ComplaintMatcher[AdmissionAttempt]:
    """Match if a pod without resources was admitted, and got the profile's default requests and limits."""

    def complaints(attempt: AdmissionAttempt) -> list[str]:
        if attempt.created is None:
            return [f"the pod was refused: {attempt.refusal}"]
        actual = attempt.created["spec"]["containers"][0].get("resources", {})
        expected = expected_container_sizes(profile)
        problems = _differences("its limit", amounts(actual.get("limits")), amounts(expected.default))
        problems += _differences("its request", amounts(actual.get("requests")), amounts(expected.default_request))
        return problems

    return without_complaints("the profile's default resources for a pod that sets none", complaints)
