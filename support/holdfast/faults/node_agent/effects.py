"""The node agent's faults: dropped or delayed packets, a frozen container, and a full volume."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any, ClassVar

from holdfast.base.errors import Skipped
from holdfast.faults import effects
from holdfast.faults.crashes.ephemeral import status_of
from holdfast.faults.node_agent.fault import AgentFault, node_agent_spec
from holdfast.faults.node_agent.program.network import API, DNS, KUBELET
from holdfast.faults.processes import ContainerRef
from holdfast.faults.volumes import describe_claim_mount
from holdfast.kube import Cluster, Json
from holdfast.kube.meshes import AMBIENT_KUBELET, USE_WAYPOINT, services_at, services_behind_waypoint

Witness = str | tuple[str, int]  # an endpoint that the agent connects to from the pod, to prove the fault's effect
DEFAULT_WITNESSES: Sequence[Witness] = (DNS, API)
_PROBES = ("readinessProbe", "livenessProbe", "startupProbe")
_DIRECTIONS = ("in", "out")


def bidirectional_rules(share: float, **matching: Sequence[Any]) -> list[Json]:
    """Return an inbound and an outbound rule that drop this share (0 to 1) of the matching packets.

    `program/nftables.py` describes the format.
    """
    return [{"way": direction, "share": share, **matching} for direction in _DIRECTIONS]


def addresses_of(pod: Json) -> list[str]:
    """Return the pod's IPv4 and IPv6 addresses."""
    status = pod.get("status", {})
    if status.get("podIPs"):
        return [entry["ip"] for entry in status["podIPs"]]
    return [status["podIP"]] if status.get("podIP") else []


def probed_ports(pod: Json, probes: Sequence[str] = _PROBES) -> list[int]:
    """Return the ports to which the kubelet sends the pod's HTTP, TCP and gRPC probes."""
    ports: set[int] = set()
    for container in (*pod["spec"]["containers"], *pod["spec"].get("initContainers", [])):
        ports_by_name = {entry.get("name"): entry["containerPort"] for entry in container.get("ports", [])}
        for probe in probes:
            for handler_type in ("httpGet", "tcpSocket", "grpc"):
                if handler := container.get(probe, {}).get(handler_type):
                    port = handler["port"]
                    ports.add(port if isinstance(port, int) else ports_by_name.get(port, 0))
    return sorted(ports - {0})


def network_plan(pod: Json, witnesses: Sequence[Witness]) -> Json:
    """Return what the node agent needs to find a pod's network and to prove a fault. Raise Skipped for hostNetwork."""
    if pod["spec"].get("hostNetwork"):
        raise Skipped(f"{pod['metadata']['name']} uses hostNetwork, and the node agent never changes a node's network")
    return {"uid": pod["metadata"]["uid"], "addresses": addresses_of(pod), "witnesses": list(witnesses)}


@dataclass
class PodsCutOff(AgentFault):
    """Drops the packets of these pods that match `rules`, including those of established connections."""

    spec = node_agent_spec("packets-dropped", "nftables", effects.DISTURBS_NETWORK)

    description: str  # for messages
    rules: Sequence[Json]
    witnesses: Sequence[Witness] = DEFAULT_WITNESSES
    probed: bool = True  # whether the kubelet's probes still arrive
    isolating: bool = False  # whether they lose all their peers, so that a store has to fail over
    effect: ClassVar[str] = "drop"

    @property
    def target(self) -> str:
        return f"{self.pod_list_text} ({self.description})"

    def plan_of(self, cluster: Cluster, pod: Json) -> Json:
        """Return the node agent's drop rules for this pod. Raise Skipped if an Istio waypoint would bypass them."""
        blocked: set[str] = set()
        for rule in self.rules:
            if rule["share"]:
                blocked.update(rule.get("addresses", ()))
        if blocked and (services := services_behind_waypoint(cluster, self.namespace, pod, blocked)):
            raise Skipped(
                f"traffic to the Service {services[0]} passes an Istio waypoint, and would bypass the partition: "
                f"label the Service {USE_WAYPOINT}=none, or cut {pod['metadata']['name']} off from the network"
            )
        kubelet_addresses = [KUBELET, *AMBIENT_KUBELET]
        if host_ip := pod["status"].get("hostIP"):
            kubelet_addresses.append(host_ip)
        allow_probes = (
            bidirectional_rules(0, addresses=kubelet_addresses, own_ports=probed_ports(pod)) if self.probed else []
        )
        partition = {"rules": [*allow_probes, *self.rules], "services": services_at(cluster, self.namespace, blocked)}
        return network_plan(pod, self.witnesses) | partition


@dataclass
class PacketsDelayed(AgentFault):
    """Delays every outgoing packet of these pods by `delay_s` seconds."""

    spec = node_agent_spec("packets-delayed", "netem", effects.DISTURBS_NETWORK)

    delay_s: float
    effect: ClassVar[str] = "delay"

    @property
    def target(self) -> str:
        return f"{self.pod_list_text} ({self.delay_s * 1000:g} ms late)"

    def plan_of(self, cluster: Cluster, pod: Json) -> Json:
        """Return the node agent's parameters for delaying this pod's packets."""
        del cluster
        return network_plan(pod, DEFAULT_WITNESSES) | {"late": self.delay_s}


@dataclass
class ContainersFrozen(AgentFault):
    """Freezes all processes of one container in each pod. This needs no tools in the container's image."""

    spec = node_agent_spec("containers-frozen", "ptrace", effects.FREEZES_CONTAINER)

    container: str
    effect: ClassVar[str] = "freeze"

    @property
    def target(self) -> str:
        return f"the container {self.container} of {self.pod_list_text}"

    def plan_of(self, cluster: Cluster, pod: Json) -> Json:
        """Return the node agent's parameters for freezing this pod's container."""
        del cluster
        return _container_plan(pod, self.container)


@dataclass
class VolumesFilled(AgentFault):
    """Fills the PersistentVolumeClaim that a container mounts at `folder`."""

    spec = node_agent_spec("volume-full", "fills the volume", effects.MAY_CRASH_CONTAINER)

    container: str
    folder: str
    effect: ClassVar[str] = "fill"

    @property
    def target(self) -> str:
        return f"the volume at {self.folder} of {self.pod_list_text}"

    def plan_of(self, cluster: Cluster, pod: Json) -> Json:
        """Return the node agent's parameters for filling this pod's volume."""
        place = ContainerRef(self.namespace, pod["metadata"]["name"], self.container)
        return _container_plan(pod, self.container) | describe_claim_mount(cluster, pod, place, self.folder)


def _container_plan(pod: Json, name: str) -> Json:
    """Return the part of the node agent's plan that holds a container's runtime id. An empty id matches no process."""
    return {"container": status_of(pod, name).get("containerID", "").rpartition("/")[2]}
