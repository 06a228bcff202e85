"""The ClusterProvider for an existing cluster: holdfast neither creates nor deletes it, and has no node faults."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from holdfast.base.errors import Refusal
from holdfast.clusters.base import ClusterStatus, HostPrerequisite, NodeFaults
from holdfast.kube.client import Cluster

EXISTING = "existing"


@dataclass
class ExistingProvider:
    """The provider for a cluster that holdfast only knows from a kubeconfig context."""

    files: Sequence[Path]
    context: str
    name: str = EXISTING

    @property
    def node_faults(self) -> NodeFaults | None:
        """Always None, because holdfast has no access to the infrastructure of an existing cluster."""
        return None

    def _connect(self) -> Cluster:
        return Cluster.connect(self.files, self.context)

    def status(self) -> ClusterStatus:
        """Return the cluster's status after connecting to it. Raises Refusal if that fails."""
        cluster = self._connect()
        return ClusterStatus(self.name, running=True, summary=f"context {cluster.context} at {cluster.server} responds")

    def doctor(self) -> list[HostPrerequisite]:
        """Check the only prerequisite: that the API server responds and accepts the credentials."""
        try:
            cluster = self._connect()
        except Refusal as refusal:
            return [HostPrerequisite("cluster", False, refusal.problem, refusal.remedy, refusal.exit_code)]
        return [HostPrerequisite("cluster", True, f"context {cluster.context} at {cluster.server}")]
