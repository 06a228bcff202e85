"""Chooses the observer's nodes: those that run the profiles' pods, and two others."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass

from holdfast.kube import Json
from holdfast.kube.client import Cluster
from holdfast.kube.selectors import parse_selector, selects
from holdfast.kube.workloads import has_blocking_taint, is_finished, is_ready, is_schedulable
from holdfast.profiles import Profile

CONTROL_PLANE = "node-role.kubernetes.io/control-plane"
_SPARE_NODES = 2  # one to observe from while a fault hits the profile's nodes, and one as a fallback
# Node autoscalers set these taints instead of cordoning a node.
_REMOVAL_TAINTS = {"ToBeDeletedByClusterAutoscaler", "karpenter.sh/disrupted", "karpenter.sh/disruption"}
_VIRTUAL = {("type", "virtual-kubelet"), ("eks.amazonaws.com/compute-type", "fargate")}  # they run no DaemonSets


@dataclass(frozen=True, slots=True)
class Placement:
    """The nodes of a cluster, and which of them have the pods of each profile's namespace."""

    nodes: Sequence[Json]
    nodes_by_namespace: Mapping[str, Collection[str]]

    @classmethod
    def from_cluster(cls, cluster: Cluster, profiles: Collection[Profile]) -> Placement:
        """List the cluster's nodes, and find those that run each profile's pods. Raises `ApiError`."""
        nodes_by_namespace: dict[str, set[str]] = {}
        for profile in profiles:
            nodes = nodes_by_namespace.setdefault(profile.cluster.namespace, set())
            for namespace in profile.namespaces:
                nodes.update(_nodes_of_pods(cluster, profile, namespace))
        return cls(cluster.list("nodes"), nodes_by_namespace)

    @property
    def profile_nodes(self) -> set[str]:
        """The names of the nodes that run at least one pod under test."""
        return set[str]().union(*self.nodes_by_namespace.values())

    @property
    def control_plane(self) -> set[str]:
        """The names of the control plane nodes."""
        return {_name(node) for node in self.nodes if CONTROL_PLANE in _labels(node)}

    @property
    def eligible_nodes(self) -> set[str]:
        """The nodes that can run an agent."""
        return {_name(node) for node in self.nodes if _can_run_agent(node)}

    def choose_spare_nodes(self, current: Collection[str], without: Collection[str] = ()) -> set[str]:
        """Choose up to two Ready nodes for the observer that run no pods under test, excluding those in `without`.

        Prefer control plane nodes, which faults never target. Then prefer the `current` nodes, where the observer
        already runs and its image is present.
        """

        def rank(node: Json) -> tuple[bool, bool, bool, bool, str]:
            """Return a sort key that puts the best nodes for an agent first."""
            cordoned, worker = bool(node.get("spec", {}).get("unschedulable")), CONTROL_PLANE not in _labels(node)
            return cordoned, worker, has_blocking_taint(node), _name(node) not in current, _name(node)

        free = self.eligible_nodes - self.profile_nodes - {*without}
        candidates = [node for node in self.nodes if _name(node) in free and is_ready(node)]
        return {_name(node) for node in sorted(candidates, key=rank)[:_SPARE_NODES]}


def is_staying(node: Json) -> bool:
    """Return whether a node is Ready, and shows no sign of being drained or deleted."""
    taints = {taint["key"] for taint in node.get("spec", {}).get("taints") or []}
    return is_schedulable(node) and taints.isdisjoint(_REMOVAL_TAINTS)


def is_being_removed(cluster: Cluster, name: str) -> bool:
    """Return whether the named node is being drained, is not Ready, or is gone. Raises `ApiError`."""
    return not any(is_staying(node) for node in cluster.list("nodes", fields=f"metadata.name={name}"))


def _nodes_of_pods(cluster: Cluster, profile: Profile, namespace: str) -> set[str]:
    """Return the nodes that run the profile's pods in a namespace. A missing or unparsable selector matches all."""
    selectors = [parse_selector(entry.selector) or {} for entry in profile.entries_in(namespace).values()]
    pods = cluster.list("pods", namespace) if selectors else []
    selected = [
        pod for pod in pods if not is_finished(pod) and any(selects(selector, _labels(pod)) for selector in selectors)
    ]
    return {pod["spec"]["nodeName"] for pod in selected if pod["spec"].get("nodeName")}


def _can_run_agent(node: Json) -> bool:
    """Return whether this is a Linux node that runs DaemonSets, which Fargate and virtual nodes do not."""
    return _labels(node).get("kubernetes.io/os") == "linux" and _VIRTUAL.isdisjoint(_labels(node).items())


def _name(body: Json) -> str:
    """Return a Kubernetes object's name."""
    return str(body["metadata"]["name"])


def _labels(body: Json) -> Mapping[str, str]:
    """Return a Kubernetes object's labels, or {} if it has none."""
    return body["metadata"].get("labels") or {}
