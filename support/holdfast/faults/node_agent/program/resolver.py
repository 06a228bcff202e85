"""Resolves a name as a container does: from its network, with its resolv.conf and its hosts file.

The C library reads those files only from /etc, so each lookup runs in a new process whose root holds copies of them.
The container's own root would not do: the library could load code from it.
"""

from __future__ import annotations

import contextlib
import os
import socket
import subprocess
import sys
import tempfile
import threading
from pathlib import Path

from holdfast.faults.node_agent.program import kernel

_HOME = os.environ.get("AGENT_HOME", "/run/agent")
_TIMEOUT_S = 5.0
_ONE_AT_A_TIME = threading.Lock()  # a process for each pod of the node could exceed the agent's memory


class PodResolver:
    """Looks names up for the container with this runtime id."""

    def __init__(self, network: kernel.NetworkNamespace, container: str) -> None:
        pids = kernel.cgroup_pids(container)
        if not pids:
            raise kernel.Impossible("none of its container's processes is visible on its node")
        self._network = network
        self._root = tempfile.mkdtemp(dir=_HOME)
        settings = Path(self._root, "etc")
        settings.mkdir()
        (settings / "nsswitch.conf").write_text("hosts: files dns\n")
        (settings / "host.conf").write_text("multi on\n")
        for name in ("resolv.conf", "hosts"):
            (settings / name).write_text(kernel.read(pids[0], f"root/etc/{name}"))

    def resolve(self, host: str) -> set[str]:
        """Return the host's IPv4 and IPv6 addresses, or none if the lookup fails."""
        command = [sys.executable, "-S", "-B", "-m", __name__, self._root, host]
        with _ONE_AT_A_TIME, self._network.entered(), contextlib.suppress(subprocess.SubprocessError):
            result = subprocess.run(command, capture_output=True, text=True, timeout=_TIMEOUT_S, check=True)
            return set(result.stdout.split())
        return set()


def _print_addresses(root: str, host: str) -> None:
    os.chroot(root)
    # As bytes, because Python would import a codec for a string, and can no longer find it.
    for *_, address in socket.getaddrinfo(host.encode(), None, type=socket.SOCK_STREAM):
        sys.stdout.write(f"{address[0]}\n")


if __name__ == "__main__":
    _print_addresses(sys.argv[1], sys.argv[2])
