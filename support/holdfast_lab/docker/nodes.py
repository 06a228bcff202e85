"""Finds and controls the node containers of the kind or k3d cluster that holdfast has created."""

from __future__ import annotations

import ipaddress
import json
from collections.abc import Collection, Sequence
from dataclasses import asdict, dataclass
from pathlib import Path

from holdfast.base.files import write_atomically
from holdfast.base.paths import state_dir
from holdfast_lab import freshness
from holdfast_lab.cluster_settings import CONTROL_PLANE_CPU_SHARES, WORKER_CPU_SHARES
from holdfast_lab.docker.client import docker
from holdfast_lab.docker.tools import CLUSTER, NODE_IMAGE_VARIABLE, ClusterTool


@dataclass(frozen=True)
class NodeRecord:
    """What holdfast has saved about its cluster's nodes."""

    container_ids: Sequence[str]  # the proof that holdfast created them, because kind cannot label its containers
    by_address: Sequence[str] = ()  # the nodes' names, in the order of their IP addresses
    is_complete: bool = False  # False if the creation was interrupted
    is_configured: bool = False

    @staticmethod
    def file(platform: str) -> Path:
        return state_dir() / f"{platform}-nodes.json"

    @classmethod
    def read(cls, platform: str) -> NodeRecord:
        """Return the saved record, or one without nodes."""
        try:
            return cls(**json.loads(cls.file(platform).read_text()))
        except FileNotFoundError, ValueError, TypeError:
            return cls(container_ids=())

    def save(self, platform: str) -> None:
        write_atomically(self.file(platform), json.dumps(asdict(self)))


@dataclass(frozen=True)
class NodeContainer:
    """A node as listed by `docker ps`."""

    name: str
    id: str
    state: str

    @property
    def is_on(self) -> bool:
        """Whether the container is running or paused."""
        return self.state in ("running", "paused")


@dataclass(frozen=True)
class DockerEngine:
    """Controls node containers with Docker. Implements `node_faults.ContainerEngine`."""

    cluster_tool: ClusterTool

    @property
    def platform(self) -> str:
        return self.cluster_tool.name

    def containers(self) -> list[NodeContainer]:
        """Return the nodes of the cluster named `holdfast`, whoever created it, control plane first."""
        flags = ["--all", "--no-trunc", "--filter", f"label={self.cluster_tool.label}={CLUSTER}"]
        lines = docker("ps", *flags, "--format", "{{.Names}} {{.ID}} {{.State}}").splitlines()
        # k3d's helper container has the cluster's label too, and keeps running with Docker Desktop.
        nodes = [NodeContainer(*line.split()) for line in lines if not line.startswith(f"k3d-{CLUSTER}-tools ")]
        return sorted(nodes, key=lambda node: (node.name != self.cluster_tool.control_plane_node, node.name))

    def _own_nodes(self) -> list[NodeContainer]:
        """Return the nodes of the cluster if holdfast created it, or else an empty list."""
        recorded = NodeRecord.read(self.platform).container_ids
        nodes = self.containers() if recorded else []
        return nodes if any(node.id in recorded for node in nodes) else []

    def names(self) -> Sequence[str]:
        """Return the nodes' names, or none if the cluster named `holdfast` is somebody else's."""
        return [node.name for node in self._own_nodes()]

    def running(self) -> Collection[str]:
        return [node.name for node in self._own_nodes() if node.is_on]

    def frozen(self) -> Collection[str]:
        return [node.name for node in self._own_nodes() if node.state == "paused"]

    def kill(self, names: Sequence[str]) -> None:
        if running := [name for name in self.running() if name in names]:  # Docker rejects a stopped container
            docker("kill", *running)
            docker("wait", *running)

    def start(self, names: Sequence[str]) -> None:
        """Start the nodes in address order, so that each gets its old address: Docker assigns the lowest free one."""
        stopped = [node.name for node in self._own_nodes() if node.name in names and not node.is_on]
        order = NodeRecord.read(self.platform).by_address
        if stopped:
            docker("start", *sorted(stopped, key=lambda name: order.index(name) if name in order else len(order)))

    def set_cpu_shares(self) -> None:
        """Give the control plane node more of the CPUs than a worker when they are busy."""
        for name in self.names():
            shares = CONTROL_PLANE_CPU_SHARES if name == self.cluster_tool.control_plane_node else WORKER_CPU_SHARES
            docker("update", f"--cpu-shares={shares}", name, check=False)  # a rootless daemon may not control the CPUs

    def pause(self, name: str) -> None:
        docker("pause", name)

    def unpause(self, name: str) -> None:
        docker("unpause", name, check=False)

    def _inspect(self, template: str) -> dict[str, str]:
        """Return a value of each node, selected by a Go template."""
        names = self.names()
        values = docker("inspect", "--format", template, *names).splitlines() if names else []
        return dict(zip(names, values, strict=True))

    def node_start_times(self) -> dict[str, float]:
        """Return the Unix time at which each node container was last started."""
        return {name: freshness.to_unix_time(time) for name, time in self._inspect("{{.State.StartedAt}}").items()}

    def names_by_address(self) -> list[str]:
        """Return the nodes' names in the order of their IP addresses. All of them must be running."""
        addresses = self._inspect("{{range .NetworkSettings.Networks}}{{.IPAddress}} {{end}}")
        return sorted(addresses, key=lambda name: ipaddress.ip_address(addresses[name].split()[0]))

    def why_cannot_cut_off(self, name: str) -> str:
        if docker("exec", name, "sh", "-c", "command -v nft || true").strip():
            return ""
        return f"holdfast needs `nft` to disconnect the node {name}: set {NODE_IMAGE_VARIABLE} to a newer image"

    def execute(self, name: str, script: str) -> str:
        return docker("exec", name, "sh", "-c", script)

    def images(self, name: str) -> dict[str, str]:
        """Return the id of each image on a node, by its name. Raises CommandFailed."""
        ids: dict[str, str] = {}
        for image in json.loads(docker("exec", name, "crictl", "images", "--output", "json"))["images"]:
            ids |= dict.fromkeys(image["repoTags"] or (), image["id"])
        return ids
