"""The record of a fault, and the refusal of a fault that reaches further than the record of its step."""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from enum import Enum
from typing import Any, TypeVar

from holdfast.base.errors import unsafe_target
from holdfast.base.waiting import Unknown
from holdfast.faults import means
from holdfast.faults.base import Fault, reach_of
from holdfast.faults.drain import NodeDrained
from holdfast.faults.guards import Reach
from holdfast.faults.means import Means
from holdfast.faults.nodes import ClusterPowerOff
from holdfast.faults.releases import Released
from holdfast.faults.sizes import ReplicasSet
from holdfast.kube.lookups import find
from holdfast.kube.workloads import ZONE
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Workload
from holdfast.scenario.world import World

Select = Callable[[Installation], Sequence[str]]  # chooses workloads, and returns the profile's names for them
Function = TypeVar("Function", bound=Callable[..., object])


class Whom(Enum):
    """Which pods of the chosen workloads a fault hits, or what else. The value is its wording in lists."""

    ONE = "one pod"
    TWO = "two pods"
    IN_TURN = "one at a time, the pods"
    ALL = "all pods"
    WORKLOAD = "the workload"  # its object is patched
    PRIMARY = "the primary"
    SUCCESSOR = "the replica that has taken over"
    FORMER = "the former primary"
    REPLICA = "one replica"
    REPLICAS = "all replicas"
    NODE = "one node"  # any, but the platform spares the control plane
    NODE_OF_PRIMARY = "the node of the primary"
    NODE_OF_MEMBER = "the node of one member"
    NODE_OF_WEBSITE = "a node of the website"
    ZONE_OF_WEBSITE = "a zone of the website"
    ALL_NODES = "all nodes"
    OTHER = "no pod"  # `Hit.target` says what


PLACES = (
    Whom.NODE,
    Whom.NODE_OF_PRIMARY,
    Whom.NODE_OF_MEMBER,
    Whom.NODE_OF_WEBSITE,
    Whom.ZONE_OF_WEBSITE,
    Whom.ALL_NODES,
)
_EVERY_POD = dict.fromkeys((Whom.ALL, Whom.WORKLOAD, Whom.REPLICAS), math.inf)
_MOST_PODS = {Whom.TWO: 2, **_EVERY_POD}  # in one fault; of the others 1


@dataclass(frozen=True, slots=True)
class Hit:
    """The record of a fault that a step may inject, once or several times: by what means, whom, and for how long."""

    means: Means
    whom: Whom
    of: str | Select = field(default="", compare=False)  # the workloads; of a node or zone, those it is chosen by
    seconds: float = 0.0  # the longest that one fault lasts; 0: it is over at once
    only: str = ""  # the condition, if the step does not always inject it
    defect: str = ""  # of a release, in the features' wording
    target: str = ""  # in words, for `Whom.OTHER`
    entries: tuple[str, ...] = ()  # the profile's names for `of`, filled in by `located`

    def workloads(self, system: Installation) -> Sequence[str]:
        """The profile's names of the workloads. Raises Unknown when it lacks them."""
        if isinstance(self.of, str):
            return [system.the(Workload, self.of).name] if self.of else []
        try:
            return self.of(system)
        except ValueError as lacking:  # as a profile says that it has no website or autoscaler
            raise Unknown(str(lacking)) from lacking

    def located(self, world: World) -> Hit:
        """The hit on this platform: where that cannot make a node fail, the pods on the node are cut off instead."""
        by_agent = self.means in means.BY_PLATFORM and self.whom is not Whom.ALL_NODES
        used = means.DROP if by_agent and not world.suite.platform.node_faults else self.means
        return replace(self, means=used, entries=tuple(self.workloads(world.installation)))


Hits = Sequence[Hit] | None  # None: they are not described
Description = Sequence[Hit] | Callable[..., Hits]  # a function gets the world, and the step's arguments by name


def describes(description: Description) -> Callable[[Function], Function]:
    """A decorator that says which faults a function may inject."""

    def describe(function: Function) -> Function:
        vars(function)["hits"] = description
        return function

    return describe


def is_described(function: object) -> bool:
    """Whether a step or a word says which faults it may inject."""
    return getattr(function, "hits", None) is not None


def hits_of(function: object, world: World, /, **arguments: Any) -> Hits:
    """The faults that a step or a word says it may inject."""
    description: Description | None = getattr(function, "hits", None)
    return description(world, **arguments) if callable(description) else description


def store(noun: str) -> Select:
    """Chooses the store that sentences call by this noun."""
    return lambda system: [system.store(noun).name]


def store_with_companions(noun: str) -> Select:
    """Chooses a store and the workloads that belong to it, such as its Sentinels."""

    def select(system: Installation) -> Sequence[str]:
        chosen = system.store(noun)
        return [chosen.name, *chosen.entry.companions(chosen.name)]

    return select


def website(system: Installation) -> Sequence[str]:
    """Chooses the workloads that serve the website, from the Ingress inwards."""
    return system.serving


def application(system: Installation) -> Sequence[str]:
    """Chooses the workload that serves the website last."""
    return [system.application]


def everything(system: Installation) -> Sequence[str]:
    """Chooses all workloads and stores of the profile."""
    return list(system.profile.entries)


def calls_to(service: str, seconds: float = 0.0, by: Means = means.PROXY) -> Hit:
    """The record of a fault in the calls to a service."""
    return Hit(by, Whom.OTHER, seconds=seconds, target=f"calls to the {service}")


@dataclass(frozen=True, slots=True)
class Announced:
    """The hits of the step that is running. None where they are not known: then only the guards set limits."""

    sentence: str = ""
    hits: Hits = None

    def demand(self, fault: Fault, system: Installation) -> None:
        """Raises Refusal unless one of the hits covers the fault. It only reads."""
        if self.hits is None:
            return
        reasons = []
        for hit in self.hits:
            if not (why := _beyond(hit, fault, system)):
                return
            reasons.append(why)
        raise unsafe_target(
            f'"{self.sentence}" would hit more than `holdfast profile check` lists for it: {fault.kind} at '
            f"{fault.target} ({'; '.join(dict.fromkeys(reasons)) or 'it lists no fault'}). It was not injected.",
            "If pods were replaced meanwhile, run it again. Otherwise report it as a bug in holdfast or a plugin.",
        )


def _beyond(hit: Hit, fault: Fault, system: Installation) -> str:
    """In what a fault exceeds a hit; empty when it does not. Roles are not checked: they may change at any moment."""
    reach = reach_of(fault)
    if fault.kind in means.KNOWN_KINDS and fault.kind not in hit.means.kinds:
        return "it is another kind of fault"
    if reach.seconds > math.ceil(hit.seconds):
        return f"it lasts {reach.seconds:g} s, not {hit.seconds:g} s"
    if isinstance(fault, ClusterPowerOff):
        return "" if hit.whom is Whom.ALL_NODES else "it hits every node"
    if isinstance(fault, NodeDrained) and fault.everybody and not system.profile.allow.drain:
        return "it evicts the pods of other teams"
    if hit.whom in PLACES:
        return _beyond_place(hit, reach, system)
    if reach.machines:
        return "it hits a node"
    if not reach.pods:
        return _beyond_unnamed(hit, fault, system)
    if len(reach.pods) > (most := _MOST_PODS.get(hit.whom, 1)):
        return f"it hits {len(reach.pods)} pods, not {most}"
    own = {(system.namespace, pod.name) for name in hit.entries for pod in system.parts.pods(name)}
    for namespace, name in (pod for pod in reach.pods if pod not in own):
        # One that was terminating when the step chose it may be gone by now.
        if namespace != system.namespace or find(system.cluster, "pods", name, namespace):
            return f"{name} is no pod of {' or '.join(hit.entries)}"
    return ""


def _beyond_place(hit: Hit, reach: Reach, system: Installation) -> str:
    """All of it is on one node or in one zone. That its pods are the profile's is for the guards to check."""
    pods = system.cluster.list("pods", system.namespace) if reach.pods else []
    named = (pod for pod in pods if (system.namespace, pod["metadata"]["name"]) in reach.pods)
    nodes = {*reach.machines, *(pod["spec"].get("nodeName", "") for pod in named)}
    word, places = "nodes", nodes
    if hit.whom is Whom.ZONE_OF_WEBSITE:
        metadata = (body["metadata"] for body in system.cluster.list("nodes"))
        word, places = "zones", {one.get("labels", {}).get(ZONE, "") for one in metadata if one["name"] in nodes}
    if len(places) != 1:
        return f"it hits {len(places)} {word}, not 1"
    if hit.whom is Whom.NODE or any(pod.node in nodes for name in hit.entries for pod in system.parts.pods(name)):
        return ""
    return f"no pod of {' or '.join(hit.entries)} is on {' or '.join(sorted(nodes))}"


def _beyond_unnamed(hit: Hit, fault: Fault, system: Installation) -> str:
    """For a fault that names neither pods nor nodes."""
    if fault.kind not in hit.means.kinds and hit.means is not means.SWITCHOVER:
        return "it names no pod"
    changed = [fault.deployment, *fault.others] if isinstance(fault, Released) else []
    changed += [fault.name] if isinstance(fault, ReplicasSet) else []
    own = {one for name in hit.entries for one in system.profile.entry(name).names} if changed else set()
    return next((f"{one} is not of {' or '.join(hit.entries)}" for one in changed if one not in own), "")
