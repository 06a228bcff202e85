"""Where the lab keeps what it builds, and the data of its cluster."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

from holdfast.base.paths import cache_dir, state_dir


@dataclass(frozen=True)
class Folders:
    """The folders in which the lab stores build results (`cache`) and cluster data (`state`)."""

    cache: Path
    state: Path

    @classmethod
    def for_current_user(cls) -> Folders:
        """Return the current user's cache and state folders."""
        return cls(cache=cache_dir(), state=state_dir())

    @property
    def kubeconfig(self) -> Path:
        return self.state / "kubeconfig"

    @property
    def cluster_file(self) -> Path:
        """The JSON file that records how the cluster was created: its node count, install route and digests."""
        return self.state / "cluster.json"

    @property
    def cluster_paths(self) -> list[Path]:
        """The files and folders that a cluster occupies in the state folder. Its record comes last."""
        others = [self.state / name for name in ("nodes", "outside", "podman", "bootstrap-token")]
        return [*others, self.kubeconfig, self.cluster_file]

    @property
    def archives(self) -> Path:
        """The folder of built image archives."""
        return self.cache / "archives"
