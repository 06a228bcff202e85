"""On which nodes the observer runs: those of the profiles' pods, and two others."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass

from holdfast.kube import Json
from holdfast.kube.client import Cluster
from holdfast.kube.selectors import parsed, selects
from holdfast.kube.workloads import is_finished, is_ready, is_reserved
from holdfast.profiles import Profile

CONTROL_PLANE = "node-role.kubernetes.io/control-plane"
_OTHERS = 2  # one to observe from while a fault hits the profile's nodes, and one in its stead
_VIRTUAL = {("type", "virtual-kubelet"), ("eks.amazonaws.com/compute-type", "fargate")}  # they run no DaemonSets


@dataclass(frozen=True, slots=True)
class Placement:
    """The nodes of a cluster, and which of them have the pods of each profile's namespace."""

    nodes: Sequence[Json]
    hosting: Mapping[str, Collection[str]]

    @classmethod
    def of(cls, cluster: Cluster, profiles: Collection[Profile]) -> Placement:
        """Raises ApiError."""
        hosting: dict[str, set[str]] = {}
        for profile in profiles:
            hosting.setdefault(profile.cluster.namespace, set()).update(_nodes_of_pods(cluster, profile))
        return cls(cluster.list("nodes"), hosting)

    @property
    def busy(self) -> set[str]:
        """The nodes with a pod of any of the profiles."""
        return {node for some in self.hosting.values() for node in some}

    @property
    def control_plane(self) -> set[str]:
        return {_name(node) for node in self.nodes if CONTROL_PLANE in _labels(node)}

    @property
    def fit(self) -> set[str]:
        """The nodes that can run an agent."""
        return {_name(node) for node in self.nodes if _can_run(node)}

    def others(self, current: Collection[str], without: Collection[str] = ()) -> set[str]:
        """Two nodes beside the profiles'. No fault hits the control plane, and the `current` ones have the image."""

        def rank(node: Json) -> tuple[bool, bool, bool, bool, str]:
            cordoned, worker = bool(node.get("spec", {}).get("unschedulable")), CONTROL_PLANE not in _labels(node)
            return cordoned, worker, is_reserved(node), _name(node) not in current, _name(node)

        free = self.fit - self.busy - {*without}
        found = [node for node in self.nodes if _name(node) in free and is_ready(node)]
        return {_name(node) for node in sorted(found, key=rank)[:_OTHERS]}


def _nodes_of_pods(cluster: Cluster, profile: Profile) -> set[str]:
    """A selector that is missing or cannot be read here stands for every pod of the namespace."""
    selectors = [parsed(entry.selector) or {} for entry in profile.entries.values()]
    pods = cluster.list("pods", profile.cluster.namespace) if selectors else []
    own = [pod for pod in pods if not is_finished(pod) and any(selects(one, _labels(pod)) for one in selectors)]
    return {pod["spec"]["nodeName"] for pod in own if pod["spec"].get("nodeName")}


def _can_run(node: Json) -> bool:
    return _labels(node).get("kubernetes.io/os") == "linux" and _VIRTUAL.isdisjoint(_labels(node).items())


def _name(body: Json) -> str:
    return str(body["metadata"]["name"])


def _labels(body: Json) -> Mapping[str, str]:
    return body["metadata"].get("labels") or {}
