"""Checks ResourceQuotas and LimitRanges: their values, their enforcement, and the room to scale up."""

from __future__ import annotations

import math
import secrets
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from decimal import Decimal
from typing import ClassVar

from holdfast.base.errors import Unknown
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import is_own_trouble
from holdfast.kube import ApiError, Json
from holdfast.kube.admission import denial, not_admitted
from holdfast.kube.quantities import amount, amounts
from holdfast.observer.install import RESTRICTED
from holdfast.observer.own_pods import PROBES, outside_mesh
from holdfast.profiles import Profile
from holdfast.profiles.model import ContainerSizes
from holdfast.profiles.observer import Source
from holdfast.scenario.inspections.refusals import TOO_MUCH, Forbidden, RejectionReason
from holdfast.scenario.inspections.results import Inspection
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.world import World

_PODS = ("pods", "count/pods")  # quota resources that count pods
_TOO_MUCH = Decimal("1.1")  # times the LimitRange maximum: clearly above it
_RUN, _NEWCOMER = "holdfast.dev/run", "holdfast.dev/newcomer"
# No node has this label: an admitted pod passes admission control but is never scheduled.
_NOWHERE = {"holdfast.dev/nowhere": "true"}

Amounts = Mapping[str, Decimal]


@dataclass(frozen=True, slots=True)
class ResourceQuota(Inspection):
    """The namespace's ResourceQuotas and LimitRanges, compared with the profile."""

    mismatch_headline: ClassVar[str] = "The system's share of the machines is not the agreed one"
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
        found: dict[str, Decimal] = {}
        for quota in self._unscoped:
            for line, figure in amounts(quota["spec"].get("hard")).items():
                found[line] = min(figure, found.get(line, figure))
        return found

    @property
    def used(self) -> dict[str, Decimal]:
        """The current usage of each resource, from the quotas' status."""
        return {line: figure for quota in self._unscoped for line, figure in _status(quota, "used").items()}

    def sizes(self, name: str) -> dict[str, Decimal]:
        """One field of the LimitRanges for containers: max, default or defaultRequest."""
        return {measure: figure for row in self._rows() for measure, figure in amounts(row.get(name)).items()}

    def _rows(self) -> list[Json]:
        return [row for body in self.ranges for row in body["spec"]["limits"] if row["type"] == "Container"]

    def contradictions(self) -> list[str]:
        """Container limits that two LimitRanges set differently: the cluster enforces both."""
        found = []
        for name in ("max", "default", "defaultRequest"):
            told = [pair for row in self._rows() for pair in amounts(row.get(name)).items()]
            for measure in sorted({measure for measure, _ in told}):
                figures = sorted({figure for other, figure in told if other == measure})
                if len(figures) > 1:
                    both = " and ".join(map(_shown, figures))
                    found.append(f"the {name} of a container has {measure} {both} in different LimitRanges")
        return found

    def further_rules(self) -> list[str]:
        """LimitRange items and scoped quotas that the profile does not list."""
        rows = [row for body in self.ranges for row in body["spec"]["limits"]]
        agreed = {"type", "max", "default", "defaultRequest"}
        kinds = [f"a rule for every {row['type']}" for row in rows if row["type"] != "Container"]
        kinds += [
            f"a scoped ResourceQuota for {' and '.join(_scopes(quota))}" for quota in self.quotas if _scopes(quota)
        ]
        return kinds + [f"a rule about {name}" for row in rows for name in sorted(set(row) - agreed) if row[name]]

    def differences(self) -> Sequence[str]:
        """See Inspection: values that differ from the profile either way, or are not enforced."""
        if not self._unscoped:
            return ["there is no ResourceQuota"]
        found = _differences("the quota", self.hard, amounts(self.profile.quota))
        names = " and ".join(quota["metadata"]["name"] for quota in self._unscoped)
        found += [f"the quota is set by the ResourceQuota {names}"] if found else []
        agreed = agreed_sizes(self.profile)
        rows = {"max": agreed.max, "default": agreed.default, "defaultRequest": agreed.default_request}
        for name, figures in rows.items():
            found += _differences(f"the {name} of a container", self.sizes(name), amounts(figures))
        found += self.contradictions()
        found += [f"{rule} was not agreed" for rule in self.further_rules()]
        for quota in self.quotas:
            if _status(quota, "hard") != amounts(quota["spec"].get("hard")):
                found.append(f"{quota['metadata']['name']} is not in force: its status differs from its spec")
        return found

    def __str__(self) -> str:
        return ", ".join(f"{line} {figure:f}" for line, figure in self.hard.items())


def _scopes(quota: Json) -> list[str]:
    """A quota's scopes; empty when it counts all pods."""
    terms = quota["spec"].get("scopeSelector", {}).get("matchExpressions", [])
    return [*quota["spec"].get("scopes", []), *(str(term["scopeName"]) for term in terms)]


def _status(quota: Json, name: str) -> dict[str, Decimal]:
    return amounts(quota.get("status", {}).get(name))


def _differences(title: str, seen: Amounts, agreed: Amounts) -> list[str]:
    return [
        f"{title} has {line} {_shown(seen.get(line))} instead of {_shown(agreed.get(line))}"
        for line in sorted({*seen, *agreed})
        if seen.get(line) != agreed.get(line)
    ]


def _shown(figure: Decimal | None) -> str:
    return "nothing" if figure is None else f"{figure.normalize():f}"


def agreed_sizes(profile: Profile) -> ContainerSizes:
    """The profile's container sizes. Raises Unknown when it has none."""
    if profile.container_sizes is None:
        raise Unknown("the profile has no container sizes (key `sizes`)")
    return profile.container_sizes


def forbids_pods(quota: ResourceQuota, more: int) -> list[str]:
    """Why the quota's pod count would not admit `more` pods; their resources are not considered."""
    lines = [(quota.hard[line], quota.used.get(line, Decimal(0))) for line in _PODS if line in quota.hard]
    short = [(hard, used) for hard, used in lines if hard - used < more]
    return [
        f"quota forbids further pods: {used:f} of {hard:f} are there, {more} more are needed for maxReplicas"
        for hard, used in short
    ]


def read_quota(system: Installation) -> ResourceQuota:
    """The namespace's current ResourceQuotas and LimitRanges."""
    quotas = system.cluster.list("resourcequotas", system.namespace)
    return ResourceQuota(quotas, system.cluster.list("limitranges", system.namespace), system.profile)


@dataclass(frozen=True, slots=True)
class AdmissionAttempt(Forbidden):
    """The outcome of an attempt to create a pod, and what it left behind."""

    demand: str
    created: Json | None  # the admitted pod; None when it was refused
    refusal: str
    left_behind: Sequence[str]

    def title(self) -> str:
        return f"A program that {self.demand}"

    def complaints(self, reason: RejectionReason) -> Sequence[str]:
        """The refusal must name the limit that stands against it."""
        rule = _DEMANDS[self.demand].rule
        if self.created or reason is not TOO_MUCH or not rule:
            return [f"a program that {self.demand} was {'let in' if self.created else 'refused'}: {self.refusal}"]
        named = rule.lower() in self.refusal.lower()
        return [] if named else [f'the refusal does not name the rule "{rule}": {self.refusal}']


def _of(system: Installation, measure: str) -> Decimal:
    return amount(agreed_sizes(system.profile).max[measure])


def _above_limit_range(measure: str) -> Callable[[Installation], list[Json]]:
    def sizes(system: Installation) -> list[Json]:
        figure = _of(system, measure) * _TOO_MUCH
        # CPU in millicores, memory in bytes.
        text = f"{math.ceil(figure * 1000)}m" if measure == "cpu" else str(math.ceil(figure))
        return [{"limits": {measure: text}, "requests": {measure: text}}]

    return sizes


def _above_quota(system: Installation) -> list[Json]:
    largest = agreed_sizes(system.profile).max
    number = math.floor(amount(system.profile.quota["limits.memory"]) / _of(system, "memory")) + 1
    return [{"limits": largest, "requests": largest}] * number


@dataclass(frozen=True, slots=True)
class _Demand:
    sizes: Callable[[Installation], list[Json]]  # of each container
    rule: str  # what the refusal must name, in the cluster's own words; empty when it must be let in


_DEMANDS: Mapping[str, _Demand] = {
    "needs more memory than one instance may have": _Demand(
        _above_limit_range("memory"), "maximum memory usage per Container"
    ),
    "needs more processor time than one instance may have": _Demand(
        _above_limit_range("cpu"), "maximum cpu usage per Container"
    ),
    "needs more than the whole system may have": _Demand(_above_quota, "exceeded quota"),
    "does not say what it needs": _Demand(lambda _: [{}], ""),
}


def demands() -> dict[str, str]:
    return {name: name for name in _DEMANDS}


def start_newcomer(world: World, demand: str) -> AdmissionAttempt:
    """Tries to create a pod with these resources; it is never scheduled, and is deleted after the scenario.

    Raises Unknown when RBAC forbids creating pods: a refusal would then say nothing about the quota.
    """
    system = world.installation
    if not system.cluster.allowed("create", "pods", system.namespace):
        raise Unknown("RBAC forbids creating pods here, so the ResourceQuota cannot be tested")
    name = f"newcomer-{secrets.token_hex(4)}"
    body = _pod(name, world.suite.run, _DEMANDS[demand].sizes(system), _image(system), system.profile.observer)
    world.clean_ups.add(
        f"remove the newcomer {name}", lambda: system.cluster.delete("pods", name, system.namespace, grace=0)
    )
    created, refusal = None, ""
    try:
        created = system.cluster.create("pods", body, system.namespace)
    except ApiError as error:
        if is_own_trouble(error):
            raise Unknown(f"the ResourceQuota could not be tested: {error}") from error
        if words := denial(error, sizes=False):  # that says nothing about the quota
            raise not_admitted("a pod that tries the quota", words) from error
        refusal = error.message
    left = system.cluster.list("pods", system.namespace, f"{_NEWCOMER}={name}")
    return AdmissionAttempt(demand, created, refusal, [pod["metadata"]["name"] for pod in left])


def _image(system: Installation) -> str:
    pods = system.parts.bodies(next(iter(system.profile.entries)))  # whichever: any image will do
    return str(pods[0]["spec"]["containers"][0]["image"]) if pods else "none"  # never pulled: it is never run


def _pod(name: str, run: str, sizes: Sequence[Json], image: str, source: Source) -> Json:
    containers = [
        {"name": f"idle-{number}", "image": image, "resources": dict(one), "securityContext": RESTRICTED, **PROBES}
        for number, one in enumerate(sizes)
    ]
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": outside_mesh({"name": name, "labels": {_RUN: run, _NEWCOMER: name, "app": "idle"}}),
        "spec": {
            "nodeSelector": _NOWHERE,
            "automountServiceAccountToken": False,
            "terminationGracePeriodSeconds": 0,
            "securityContext": source.security(),
            "containers": containers,
        },
    }


def has_left_nothing() -> ComplaintMatcher[AdmissionAttempt]:
    return without_complaints(
        "nothing left behind", lambda seen: [f"{name} is left behind" for name in seen.left_behind]
    )


def has_the_agreed_sizes(profile: Profile) -> ComplaintMatcher[AdmissionAttempt]:
    def complaints(seen: AdmissionAttempt) -> list[str]:
        if seen.created is None:
            return [f"it was refused: {seen.refusal}"]
        given, agreed = seen.created["spec"]["containers"][0].get("resources", {}), agreed_sizes(profile)
        found = _differences("its limit", amounts(given.get("limits")), amounts(agreed.default))
        return found + _differences("its request", amounts(given.get("requests")), amounts(agreed.default_request))

    return without_complaints("the agreed default resources for a pod that sets none", complaints)
