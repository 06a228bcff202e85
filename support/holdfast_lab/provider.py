"""The protocol for providers that create and remove a local cluster."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import Protocol

from holdfast.clusters.base import Archives, ClusterProvider, NodeFaults, NodeState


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

    def up(self, nodes: int, archives: Archives = lambda: ()) -> None:
        """Create or repair the cluster, and load the images that `archives()` returns.

        This is quick if the cluster is already running. Raises Refusal on failure.
        """

    def down(self) -> None:
        """Remove the cluster, and nothing that holdfast cannot prove to have created."""
