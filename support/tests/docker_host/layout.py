"""The names, addresses and folders of the Docker test host."""

from __future__ import annotations

from pathlib import Path

from holdfast.base.paths import cache_dir

HERE = Path(__file__).parent
NAME = "holdfast-docker"  # of the host's interface, its nftables table and the parent cgroup
USER = "holdfast-test"

RUN_DIR = Path("/run") / NAME
SOCKET = RUN_DIR / "docker.sock"

# The upper half of 198.18.0.0/16, which is reserved for tests. The embedded cluster uses the lower half.
ADDRESS_RANGE = "198.18.128.0/17"
BRIDGE_ADDRESS = "198.18.128.1"
KIND_SUBNET = "198.18.129.0/24"
HOST_ADDRESS = "198.18.130.1"  # the two ends of the veth pair
DAEMON_ADDRESS = "198.18.130.2"
NETWORK_POOL = "198.18.160.0/19"  # for networks that are created without a subnet
POD_SUBNET = "198.18.192.0/19"
SERVICE_SUBNET = "198.18.224.0/20"

DAEMON_PORT = 2375
APT_RELAY_PORT = 3142


def cache() -> Path:
    """Return the folder with the downloads, the build results and the daemon's images."""
    return cache_dir() / "docker-host"
