"""The faults of the node agent: dropped or late packets, a frozen container, a full volume."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any, ClassVar

from holdfast.base.errors import Skipped
from holdfast.faults.crashes.ephemeral import status_of
from holdfast.faults.node_agent.fault import AgentFault
from holdfast.faults.node_agent.program.network import API, DNS, KUBELET
from holdfast.faults.processes import Place
from holdfast.faults.volumes import described
from holdfast.kube import Cluster, Json
from holdfast.kube.meshes import AMBIENT_KUBELET, USE_WAYPOINT, behind_waypoint, services_at

Witness = str | tuple[str, int]  # a place that the fault keeps the pod from reaching
ANYWHERE: Sequence[Witness] = (DNS, API)
_PROBES = ("readinessProbe", "livenessProbe", "startupProbe")
_WAYS = ("in", "out")


def both_ways(share: float, **matching: Sequence[Any]) -> list[Json]:
    """Two rules, as program/nftables.py reads them: this share of the packets is dropped."""
    return [{"way": way, "share": share, **matching} for way in _WAYS]


def addresses_of(pod: Json) -> list[str]:
    """Of both families."""
    status = pod.get("status", {})
    return [one["ip"] for one in status.get("podIPs") or []] or list(filter(None, [status.get("podIP")]))


def probed_ports(pod: Json, probes: Sequence[str] = _PROBES) -> list[int]:
    """The ports that the kubelet asks over the network."""
    found: set[int] = set()
    for container in (*pod["spec"]["containers"], *pod["spec"].get("initContainers", [])):
        names = {one.get("name"): one["containerPort"] for one in container.get("ports", [])}
        ways = (container.get(probe, {}).get(way) for probe in probes for way in ("httpGet", "tcpSocket", "grpc"))
        found |= {one["port"] if isinstance(one["port"], int) else names.get(one["port"], 0) for one in ways if one}
    return sorted(found - {0})


def _network_of(pod: Json, witnesses: Sequence[Witness]) -> Json:
    if pod["spec"].get("hostNetwork"):
        raise Skipped(f"{pod['metadata']['name']} uses the network of its node (hostNetwork), which is never touched")
    return {"uid": pod["metadata"]["uid"], "addresses": addresses_of(pod), "witnesses": list(witnesses)}


@dataclass
class PodsCutOff(AgentFault):
    """Packets of these pods are dropped by `rules`, also those of open connections."""

    what: str  # such as "cut off from the name service"
    rules: Sequence[Json]
    witnesses: Sequence[Witness] = ANYWHERE
    probed: bool = True  # whether the kubelet's probes still arrive
    isolating: bool = False  # whether they lose all their peers, so that a store has to fail over
    kind: str = field(default="packets-dropped", init=False)
    effect: ClassVar[str] = "drop"

    @property
    def target(self) -> str:
        return f"{self.named} ({self.what})"

    def plan_of(self, cluster: Cluster, pod: Json) -> Json:
        lost = {address for rule in self.rules if rule["share"] for address in rule.get("addresses", ())}
        if lost and (services := behind_waypoint(cluster, self.namespace, pod, lost)):
            raise Skipped(
                f"traffic to the Service {services[0]} passes an Istio waypoint, and would go round the cut: "
                f"label the Service {USE_WAYPOINT}=none, or cut {pod['metadata']['name']} off from the network"
            )
        node = [KUBELET, *AMBIENT_KUBELET, *filter(None, [pod["status"].get("hostIP")])]
        spared = both_ways(0, addresses=node, own_ports=probed_ports(pod)) if self.probed else []
        cut = {"rules": [*spared, *self.rules], "services": services_at(cluster, self.namespace, lost)}
        return _network_of(pod, self.witnesses) | cut


@dataclass
class PacketsDelayed(AgentFault):
    """Every packet leaves these pods `late` seconds later."""

    late: float
    kind: str = field(default="packets-delayed", init=False)
    effect: ClassVar[str] = "delay"

    @property
    def target(self) -> str:
        return f"{self.named} ({self.late * 1000:g} ms late)"

    def plan_of(self, cluster: Cluster, pod: Json) -> Json:
        del cluster
        return _network_of(pod, ANYWHERE) | {"late": self.late}


@dataclass
class ContainersFrozen(AgentFault):
    """Every process of one container of each pod stands still, whatever its image has."""

    container: str
    kind: str = field(default="containers-frozen", init=False)
    effect: ClassVar[str] = "freeze"

    @property
    def target(self) -> str:
        return f"the container {self.container} of {self.named}"

    def plan_of(self, cluster: Cluster, pod: Json) -> Json:
        del cluster
        return _container_of(pod, self.container)


@dataclass
class VolumesFilled(AgentFault):
    """The PersistentVolumeClaim that a container mounts at `folder` has no space left."""

    container: str
    folder: str
    kind: str = field(default="volume-full", init=False)
    effect: ClassVar[str] = "fill"

    @property
    def target(self) -> str:
        return f"the volume at {self.folder} of {self.named}"

    def plan_of(self, cluster: Cluster, pod: Json) -> Json:
        place = Place(self.namespace, pod["metadata"]["name"], self.container)
        return _container_of(pod, self.container) | described(cluster, pod, place, self.folder)


def _container_of(pod: Json, name: str) -> Json:
    """The runtime's id; the agent finds no process for an empty one."""
    return {"container": status_of(pod, name).get("containerID", "").rpartition("/")[2]}
