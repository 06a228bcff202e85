"""The protocol for providers that create and remove a local cluster."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import Protocol

from holdfast.clusters.base import ClusterProvider, NodeFaults, NodeState
from holdfast_lab.recipes import ImageSetLister


class LabProvider(ClusterProvider, Protocol):
    """Provides a cluster that holdfast owns. Example systems are deployed only to such clusters."""

    @property
    def kubeconfig(self) -> Path:
        """The path of the cluster's kubeconfig. The file exists once the cluster has been created."""

    @property
    def node_faults(self) -> NodeFaults:
        """The interface for powering off, disconnecting and freezing the cluster's nodes."""

    def nodes(self) -> Sequence[NodeState]:
        """Return the state of each node, without calling the Kubernetes API."""

    def require_host(self) -> None:
        """Raise Refusal within seconds if this user cannot create or change the cluster on this host."""

    def runs_on_this_machine(self) -> bool:
        """Return whether the nodes share their CPUs with this process."""

    def up(self, nodes: int, list_images: ImageSetLister = lambda: ()) -> None:
        """Create or repair the cluster, and build and load these images.

        This is quick if the cluster is already running. Raises Refusal on failure.
        """

    def load(self, archive: Path) -> None:
        """Import an image archive into every node of the running cluster. Raises Refusal or CommandFailed."""

    def down(self) -> None:
        """Remove the cluster, and nothing that holdfast cannot prove to have created."""
