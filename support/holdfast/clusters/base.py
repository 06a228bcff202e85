"""The protocols of a cluster provider: status, prerequisites and node faults."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Protocol

from holdfast.base.errors import ExitCode


@dataclass(frozen=True)
class NodeState:
    """The state of one node, as reported by the cluster's provider rather than by Kubernetes."""

    name: str
    powered: bool
    detail: str
    since: float = 0.0  # Unix time of its last power-on; 0 if unknown


@dataclass(frozen=True)
class ClusterStatus:
    """The state of a cluster and its nodes, as reported by its provider."""

    name: str
    running: bool
    summary: str
    nodes: Sequence[NodeState] = ()


@dataclass(frozen=True)
class HostPrerequisite:
    """A prerequisite that `holdfast doctor` checks, with the result and the remedy."""

    title: str
    present: bool
    detail: str
    remedy: str = ""
    exit_code: ExitCode = ExitCode.NO_PLATFORM  # of `doctor` when it is missing


@dataclass(frozen=True)
class ImageArchive:
    """A docker-archive file and the names of its images. The digest shows whether a node has loaded it already."""

    path: Path
    digest: str
    names: Sequence[str] = field(default=())

    @property
    def family(self) -> str:
        """The file name without the digest, which all versions of this archive share."""
        return self.path.stem.rpartition("-")[0]


class NodeFaults(Protocol):
    """Injects and reverts node faults.

    Each fault first sets a timer that reverts it after `back_after` seconds, even if the caller is killed. The methods
    that revert a fault are idempotent.
    """

    def power_off(self, node: str, *, back_after: float) -> None:
        """Cut the power of a node; every process on it is gone when this returns."""

    def power_on(self, node: str) -> None:
        """Power a node on, and wait until it has booted. Kubernetes may not report it as Ready yet."""

    def is_powered(self, node: str) -> bool:
        """Return whether the node is powered on."""

    def why_cannot_cut_off(self, node: str) -> str:
        """Return why the node cannot be disconnected, or "" if it can."""

    def cut_off(self, node: str, *, back_after: float) -> None:
        """Drop all packets between this node and the others, in both directions. Its processes keep running."""

    def reconnect(self, node: str) -> None:
        """End the node's network partition."""

    def is_connected(self, node: str) -> bool:
        """Return whether the node can exchange packets with the others."""

    def freeze(self, node: str, *, back_after: float) -> None:
        """Suspend every process on the node."""

    def unfreeze(self, node: str) -> None:
        """Resume the processes of a frozen node."""

    def is_frozen(self, node: str) -> bool:
        """Return whether the node's processes are suspended."""

    def power_off_all(self, *, back_after: float) -> None:
        """Cut the power of all nodes at once."""

    def power_on_all(self) -> None:
        """Power all nodes on."""


class ClusterProvider(Protocol):
    """Provides access to a cluster's infrastructure, outside the Kubernetes API."""

    name: str

    @property
    def node_faults(self) -> NodeFaults | None:
        """The injector of node faults, or None if this provider does not support them."""

    def status(self) -> ClusterStatus:
        """Return the cluster's current state, without changing anything."""

    def doctor(self) -> list[HostPrerequisite]:
        """Check the prerequisites on this host, and return one result for each."""
