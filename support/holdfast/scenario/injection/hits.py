"""`Hit`: a step's declaration of a fault that it may inject.

`holdfast profile check` lists the hits, so that a team knows what a run will do. During a run,
`DeclaredHits.require_covers` rejects any fault that reaches further than the hits of its step.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from enum import Enum
from typing import Any, TypeVar

from holdfast.base.errors import Unknown, unsafe_target
from holdfast.faults import means
from holdfast.faults.base import Fault, blast_radius_of
from holdfast.faults.drain import NodeDrained
from holdfast.faults.guards import BlastRadius
from holdfast.faults.means import Means
from holdfast.faults.nodes import ClusterPowerOff
from holdfast.faults.releases import RolloutFault
from holdfast.faults.sizes import ReplicasSet
from holdfast.kube.lookups import find
from holdfast.kube.workloads import ZONE
from holdfast.profiles import Profile
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Workload
from holdfast.scenario.world import World

# Chooses workloads, and returns the profile's names for them.
type WorkloadSelector = Callable[[Installation], Sequence[str]]
Function = TypeVar("Function", bound=Callable[..., object])


class Whom(Enum):
    """Which pods or nodes a fault hits. The value is the wording in `holdfast profile check`."""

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
    NODE = "one node"  # any node outside the control plane
    NODE_OF_PRIMARY = "the node of the primary"
    NODE_OF_MEMBER = "the node of one member"
    NODE_OF_WEBSITE = "a node of the website"
    ZONE_OF_WEBSITE = "a zone of the website"
    WORKER_NODES = "each worker node in turn"
    ALL_NODES = "all nodes"
    OTHER = "no pod"  # `Hit.target` says what


# The members that mean nodes or zones, not pods.
NODE_TARGETS = (
    Whom.NODE,
    Whom.NODE_OF_PRIMARY,
    Whom.NODE_OF_MEMBER,
    Whom.NODE_OF_WEBSITE,
    Whom.ZONE_OF_WEBSITE,
    Whom.WORKER_NODES,
    Whom.ALL_NODES,
)
# The most pods that a single fault may hit. For any other member it is 1.
_MAX_PODS = {Whom.TWO: 2, Whom.ALL: math.inf, Whom.WORKLOAD: math.inf, Whom.REPLICAS: math.inf}


@dataclass(frozen=True, slots=True)
class Hit:
    """A fault that a step may inject, once or several times: its mechanism, its target and its duration."""

    means: Means
    whom: Whom
    # The workloads that are hit. For a node or zone, the workloads whose pods decide which one is chosen.
    of: str | WorkloadSelector = field(default="", compare=False)
    seconds: float = 0.0  # the longest that one fault lasts; 0 if it has no duration
    only: str = ""  # the condition, if the step does not always inject it
    defect: str = ""  # what is wrong with a release, in the features' words
    target: str = ""  # a description, for `Whom.OTHER`
    entries: tuple[str, ...] = ()  # the profile's names for `of`, filled in by `resolve`

    def workloads(self, system: Installation) -> Sequence[str]:
        """Return the names of the workloads that the fault may hit. Raise Unknown if the profile lacks them."""
        if isinstance(self.of, str):
            return [system.the(Workload, self.of).name] if self.of else []
        try:
            return self.of(system)
        except ValueError as error:  # a profile raises this if it has no website or autoscaler
            raise Unknown(str(error)) from error

    def missing_opt_in(self, profile: Profile) -> str:
        """Return why the guards would skip this resolved fault for its targets in other namespaces, or "".

        For a node, that depends on where the pods are when the fault begins, so it is not predicted.
        """
        if self.whom in (*NODE_TARGETS, Whom.OTHER):
            return ""
        return next(filter(None, map(profile.why_no_faults_on, self.entries)), "")

    def resolve(self, world: World) -> Hit:
        """Return a copy of this description of a planned fault, with the names of the target workloads filled in.

        If the cluster's provider cannot make nodes fail, a fault on one node becomes a packet drop.
        """
        actual_means = self.means
        hits_one_node = self.means in means.BY_PLATFORM and self.whom is not Whom.ALL_NODES
        if hits_one_node and not world.suite.platform.node_faults:
            actual_means = means.DROP  # the node's pods are cut off instead
        return replace(self, means=actual_means, entries=tuple(self.workloads(world.installation)))


Hits = Sequence[Hit] | None  # None if a step does not declare its faults
HitDeclaration = Sequence[Hit] | Callable[..., Hits]  # a function gets the world, and the step's arguments by name


def declares_hits(description: HitDeclaration) -> Callable[[Function], Function]:
    """Return a decorator that annotates a step function with the faults it may inject and their targets.

    `description` lists them, or is a function that computes them from the step's arguments.
    """

    def describe(function: Function) -> Function:
        vars(function)["hits"] = description
        return function

    return describe


def has_declared_hits(function: object) -> bool:
    """Return whether a function is annotated with the faults it may inject, as `@declares_hits` does."""
    return getattr(function, "hits", None) is not None


def hits_of(function: object, world: World, /, **arguments: Any) -> Hits:
    """Return the faults that a step function may inject when called with these arguments, without calling it.

    They come from its `@declares_hits` annotation. Each has a mechanism, a target and a duration. Return None if the
    function has no annotation.
    """
    description: HitDeclaration | None = getattr(function, "hits", None)
    if callable(description):
        return description(world, **arguments)
    return description


def calls_to(service: str, seconds: float = 0.0, by: Means = means.PROXY) -> Hit:
    """Describe, for `holdfast profile check`, a fault that disrupts requests to a service. `by` is its mechanism."""
    return Hit(by, Whom.OTHER, seconds=seconds, target=f"calls to the {service}")


# Selectors for `Hit.of`


def store(noun: str) -> WorkloadSelector:
    """Return a function that looks up a fault's target: the name of the store that steps call `noun` ("database")."""
    return lambda system: [system.store(noun).name]


def website(system: Installation) -> Sequence[str]:
    """Return the names of the workloads that serve the website, in the order in which a request passes them."""
    return system.website_workloads


def application(system: Installation) -> Sequence[str]:
    """Return a list with one name: that of the website's backend workload, behind any proxies."""
    return [system.application]


def all_workloads(system: Installation) -> Sequence[str]:
    """Return the names of all workloads and stores in the profile."""
    return list(system.profile.entries)


# Comparing a fault with the hits of its step


@dataclass(frozen=True, slots=True)
class DeclaredHits:
    """The running step and the faults that it declares.

    If it has no declaration, `hits` is None, and only the safety checks limit its faults.
    """

    step_text: str = ""
    hits: Hits = None

    def require_covers(self, fault: Fault, system: Installation) -> None:
        """Raise Refusal if the fault would do more than `holdfast profile check` lists for the running step.

        This compares its kind, duration and targets. A step that does not list its faults is not checked.
        """
        if self.hits is None:
            return
        reasons: list[str] = []
        for hit in self.hits:
            reason = _why_not_covered(hit, fault, system)
            if not reason:
                return
            if reason not in reasons:
                reasons.append(reason)
        summary = "; ".join(reasons) or "the step declares no fault"
        raise unsafe_target(
            f'"{self.step_text}" would hit more than `holdfast profile check` lists for it: {fault.kind} at '
            f"{fault.target} ({summary}). It was not injected.",
            "If pods were replaced meanwhile, run it again. Otherwise report it as a bug in holdfast or a plugin.",
        )


def set_declared_hits(world: World, announced: DeclaredHits) -> None:
    """Store the list of faults that the running step may inject. Any other fault is rejected until the next call."""
    world.things.put(announced)


def get_declared_hits(world: World) -> DeclaredHits:
    """Return the faults that the running step may inject. If no list was stored, the result allows any fault."""
    return world.things.find(DeclaredHits) or DeclaredHits()


def _why_not_covered(hit: Hit, fault: Fault, system: Installation) -> str:
    """Compare an actual fault with `hit`, the kind, duration and targets that its step announced.

    Return how the fault exceeds them, or an empty string if it does not. The pods' roles are not checked, because they
    may change at any moment.
    """
    blast_radius = blast_radius_of(fault)
    if not hit.means.covers(fault):
        return "the step declares a different kind of fault"
    if blast_radius.seconds > math.ceil(hit.seconds):
        return f"the fault lasts {blast_radius.seconds:g} s, but the step declares {hit.seconds:g} s"
    if isinstance(fault, ClusterPowerOff):
        return "" if hit.whom is Whom.ALL_NODES else "the fault hits every node"
    if isinstance(fault, NodeDrained) and fault.everybody and not system.profile.allow.drain:
        return "the fault evicts the pods of other teams"
    if hit.whom in NODE_TARGETS:
        return _why_nodes_not_covered(hit, blast_radius, system)
    if blast_radius.nodes:
        return "the fault hits a whole node"
    if blast_radius.pods:
        return _why_pods_not_covered(hit, blast_radius, system)
    return _why_workloads_not_covered(hit, fault, system)


def _why_pods_not_covered(hit: Hit, blast_radius: BlastRadius, system: Installation) -> str:
    """Return a reason if a fault affects more or other pods than its step announced in `hit`. Empty otherwise."""
    max_pods = _MAX_PODS.get(hit.whom, 1)
    if len(blast_radius.pods) > max_pods:
        return f"the fault hits {len(blast_radius.pods)} pods, not {max_pods}"
    declared_pods: set[tuple[str, str]] = set()
    for entry in hit.entries:
        declared_pods.update((system.profile.namespace_of(entry), pod.name) for pod in system.parts.pods(entry))
    for namespace, name in blast_radius.pods:
        if (namespace, name) in declared_pods:
            continue
        # A pod that was terminating when the step chose it may be gone by now, which is harmless.
        can_be_gone = namespace in system.profile.namespaces and system.platform.is_kubernetes
        if not can_be_gone or find(system.cluster, "pods", name, namespace):
            return f"{name} is not a pod of {' or '.join(hit.entries)}"
    return ""


def _why_nodes_not_covered(hit: Hit, blast_radius: BlastRadius, system: Installation) -> str:
    """Return a reason if a fault reaches beyond the one node or zone that its step announced in `hit`.

    Return an empty string if it does not. A separate safety check ensures that its pods belong to the profile.
    """
    nodes = _nodes_reached(blast_radius, system)
    if hit.whom is Whom.ZONE_OF_WEBSITE:
        zones = set()
        for node in system.cluster.list("nodes"):
            if node["metadata"]["name"] in nodes:
                zones.add(node["metadata"].get("labels", {}).get(ZONE, ""))
        if len(zones) != 1:
            return f"the fault hits {len(zones)} zones, not 1"
    elif len(nodes) != 1:
        return f"the fault hits {len(nodes)} nodes, not 1"

    if hit.whom is Whom.NODE:
        return ""
    for entry in hit.entries:
        if any(pod.node in nodes for pod in system.parts.pods(entry)):
            return ""
    return f"no pod of {' or '.join(hit.entries)} is on {' or '.join(sorted(nodes))}"


def _nodes_reached(blast_radius: BlastRadius, system: Installation) -> set[str]:
    """Return the nodes that a fault names, and the nodes of the pods that it names."""
    nodes = set(blast_radius.nodes)
    for namespace in {namespace for namespace, _ in blast_radius.pods}:
        for pod in system.cluster.list("pods", namespace):
            if (namespace, pod["metadata"]["name"]) in blast_radius.pods:
                nodes.add(pod["spec"].get("nodeName", ""))
    return nodes


def _why_workloads_not_covered(hit: Hit, fault: Fault, system: Installation) -> str:
    """Return a reason if a rollout or scaling changes a workload that its step did not announce in `hit`.

    Return an empty string if it changes only the announced workloads.
    """
    if fault.kind not in hit.means.kinds and hit.means is not means.SWITCHOVER:
        return "the fault does not specify which pods it hits"
    if isinstance(fault, RolloutFault):
        changed = [fault.deployment, *fault.other_workloads]
    elif isinstance(fault, ReplicasSet):
        changed = [fault.name]
    else:
        return ""
    declared: set[str] = set()
    for entry in hit.entries:
        if system.profile.namespace_of(entry) == fault.namespace:
            declared.update(system.profile.entry(entry).names)
    for name in changed:
        if name not in declared:
            return f"{name} does not belong to {' or '.join(hit.entries)}"
    return ""
