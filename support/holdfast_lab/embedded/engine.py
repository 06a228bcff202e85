"""The `node_faults.ContainerEngine` for the embedded cluster's podman containers."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import dataclass

from holdfast_lab.embedded.layout import EmbeddedNode
from holdfast_lab.embedded.nodes import NodeContainers


@dataclass(frozen=True)
class PodmanEngine:
    """Controls node containers with podman. Implements `node_faults.ContainerEngine`."""

    containers: NodeContainers
    platform: str = "embedded"

    def _nodes_named(self, names: Sequence[str]) -> list[EmbeddedNode]:
        return [node for node in self.containers.nodes if node.name in names]

    def names(self) -> Sequence[str]:
        return [node.name for node in self.containers.nodes]

    def running(self) -> Collection[str]:
        return [node.name for node in self.containers.running()]

    def frozen(self) -> Collection[str]:
        return [container.name for container in self.containers.podman.containers() if container.state == "paused"]

    def kill(self, names: Sequence[str]) -> None:
        self.containers.kill(self._nodes_named(names))

    def start(self, names: Sequence[str]) -> None:
        self.containers.start(self._nodes_named(names))

    def pause(self, name: str) -> None:
        self.containers.podman("pause", name)

    def unpause(self, name: str) -> None:
        self.containers.podman("unpause", name, check=False)

    def why_cannot_cut_off(self, name: str) -> str:  # noqa: ARG002 - every node has nft
        return ""

    def execute(self, name: str, script: str) -> str:
        return self.containers.podman.exec(name, ["sh", "-c", script])
