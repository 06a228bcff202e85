"""The `node_faults.Engine` for the embedded cluster's podman containers."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import dataclass

from holdfast_lab.embedded.layout import EmbeddedNode
from holdfast_lab.embedded.nodes import NodeContainers


@dataclass(frozen=True)
class PodmanEngine:
    machines: NodeContainers
    platform: str = "embedded"

    def _nodes(self, names: Sequence[str]) -> list[EmbeddedNode]:
        return [node for node in self.machines.nodes if node.name in names]

    def names(self) -> Sequence[str]:
        return [node.name for node in self.machines.nodes]

    def running(self) -> Collection[str]:
        return [node.name for node in self.machines.running()]

    def frozen(self) -> Collection[str]:
        return [container.name for container in self.machines.podman.containers() if container.state == "paused"]

    def kill(self, names: Sequence[str]) -> None:
        self.machines.kill(self._nodes(names))

    def start(self, names: Sequence[str]) -> None:
        self.machines.start(self._nodes(names))

    def pause(self, name: str) -> None:
        self.machines.podman("pause", name)

    def unpause(self, name: str) -> None:
        self.machines.podman("unpause", name, check=False)

    def execute(self, name: str, script: str, *, detached: bool = False) -> str:
        return self.machines.podman("exec", *(["--detach"] if detached else []), name, "sh", "-c", script)
