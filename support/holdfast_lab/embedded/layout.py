"""Names and addresses of the embedded cluster, in one place."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

from holdfast_lab.folders import Folders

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

    def folder(self, folders: Folders) -> Path:
        """Return the folder that holds the node's disks, which survive a power-off."""
        return folders.state / "nodes" / self.name
