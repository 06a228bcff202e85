"""The protocols of a cluster provider: status, prerequisites and node faults."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Protocol

from holdfast.base.errors import ExitCode


@dataclass(frozen=True)
class NodeState:
    """One node of the cluster as the platform sees it from outside."""

    name: str
    powered: bool
    detail: str
    since: float = 0.0  # Unix time of its last power-on; 0 if unknown


@dataclass(frozen=True)
class ClusterStatus:
    """What a platform can say of itself without asking the cluster."""

    name: str
    running: bool
    summary: str
    nodes: Sequence[NodeState] = ()


@dataclass(frozen=True)
class Need:
    """One requirement that `doctor` checks, with its remedy."""

    what: str
    present: bool
    detail: str
    remedy: str = ""
    exit_code: ExitCode = ExitCode.NO_PLATFORM  # of `doctor` when it is missing


@dataclass(frozen=True)
class ImageArchive:
    """A docker-archive with the images named; the digest tells whether a node has it already."""

    path: Path
    digest: str
    names: Sequence[str] = field(default=())

    @property
    def family(self) -> str:
        """The file name without the digest. Later archives of a family contain images of the same names."""
        return self.path.stem.rpartition("-")[0]


# Builds archives when it is called: building needs tools that only `up` makes sure of.
Archives = Callable[[], Sequence[ImageArchive]]


class NodeFaults(Protocol):
    """Node faults. Each sets a timer for its own end first, so that it ends even if the caller is killed.

    `back_after` is in seconds. The ending calls are idempotent: ending what has ended already is no error.
    """

    def power_off(self, node: str, *, back_after: float) -> None:
        """Cut the power of a node; every process on it is gone when this returns."""

    def power_on(self, node: str) -> None:
        """Give the node its power back; returns when it has booted, not when Kubernetes calls it ready."""

    def is_powered(self, node: str) -> bool:
        """Whether processes of the node run."""

    def cut_off(self, node: str, *, back_after: float) -> None:
        """Drop every packet between the node and the others, both ways; what is on it goes on running."""

    def reconnect(self, node: str) -> None:
        """End a cut."""

    def is_connected(self, node: str) -> bool:
        """Whether packets pass."""

    def freeze(self, node: str, *, back_after: float) -> None:
        """Stop every process of the node without ending it."""

    def unfreeze(self, node: str) -> None:
        """Let a frozen node go on."""

    def is_frozen(self, node: str) -> bool:
        """Whether the node is frozen."""

    def power_off_all(self, *, back_after: float) -> None:
        """Cut the power of all nodes at once."""

    def power_on_all(self) -> None:
        """Give all nodes their power back."""


class ClusterProvider(Protocol):
    """Knows a Kubernetes cluster from outside its API."""

    name: str

    @property
    def node_faults(self) -> NodeFaults | None:
        """Faults of nodes, or None where the platform cannot give them."""

    def status(self) -> ClusterStatus:
        """How it stands, without changing anything."""

    def doctor(self) -> list[Need]:
        """Checks the requirements on the host."""
