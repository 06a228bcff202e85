"""Names, addresses and folders of the embedded cluster, in one place."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

from holdfast.base.paths import cache_dir, state_dir

# 198.18.0.0/15 is set aside for tests of network devices (RFC 2544): no real host has such an address.
TEST_RANGE = "198.18.0.0/15"
NODE_RANGE = "198.18.0.0/24"
POD_RANGE = "198.19.0.0/17"
SERVICE_RANGE = "198.19.128.0/17"
DNS_SERVICE = "198.19.128.10"
HOST_ADDRESS = "198.18.0.1"
BRIDGE = "holdfast0"
API_PORT = 6443  # kubeadm's default
CONTROL_PLANE = ("kube-apiserver", "kube-controller-manager", "kube-scheduler")  # run from images
NODE_PROGRAMS = ("kubeadm", "kubectl", "kubelet", "kube-proxy")  # mounted into every node, see node/init.sh

# A host can run only one embedded cluster, because its address range and bridge are fixed.
RUN_DIR = Path("/run/holdfast")
HERE = Path(__file__).resolve().parent


@dataclass(frozen=True)
class EmbeddedNode:
    """A node of the embedded cluster. Nodes are numbered from 1, and node 1 is the control plane."""

    number: int

    @property
    def name(self) -> str:
        return f"holdfast-{self.number}"

    @property
    def address(self) -> str:
        # .1 is the host's end of the bridge; the nodes begin at .11.
        return f"198.18.0.{10 + self.number}"

    @property
    def pod_range(self) -> str:
        return f"198.19.{self.number}.0/24"  # as in node/init.sh

    @property
    def zone(self) -> str:
        return f"zone-{self.number}"


@dataclass(frozen=True)
class Folders:
    """The folders in which the embedded platform stores build results (`cache`) and cluster data (`state`)."""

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

    def node(self, node: EmbeddedNode) -> Path:
        """Return the folder that holds a node's disks, which survive a power-off."""
        return self.state / "nodes" / node.name
