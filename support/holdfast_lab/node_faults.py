"""Faults for nodes that are containers. Each starts a timer process that reverts it even if the caller dies."""

from __future__ import annotations

import os
import subprocess
import sys
import time
from collections.abc import Collection, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Protocol

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import state_dir

# A separate nftables table disconnects a node, and deleting it reconnects it. `ip link down` would lose the routes.
DISCONNECT_TABLE = "holdfast_cut"
DISCONNECT_RULES = f"""
table inet {DISCONNECT_TABLE} {{
    chain arriving {{ type filter hook prerouting priority -400; policy accept; iifname "eth0" drop; }}
    chain leaving {{ type filter hook postrouting priority 400; policy accept; oifname "eth0" drop; }}
}}
"""


class ContainerEngine(Protocol):
    """The operations on node containers that a container engine (Docker or podman) must provide."""

    @property
    def platform(self) -> str:
        """The platform's name, which the timer process uses to find the cluster."""

    def names(self) -> Sequence[str]:
        """Return the names of all nodes, including those that are powered off."""

    def running(self) -> Collection[str]:
        """Return the names of the nodes whose container is running or paused."""

    def frozen(self) -> Collection[str]:
        """Return the names of the paused nodes."""

    def kill(self, names: Sequence[str]) -> None:
        """Kill the nodes, and wait until all their processes have exited."""

    def start(self, names: Sequence[str]) -> None:
        """Start the nodes that are not already running."""

    def pause(self, name: str) -> None:
        """Suspend every process of a node."""

    def unpause(self, name: str) -> None:
        """Resume a paused node. Does nothing if it is not paused."""

    def execute(self, name: str, script: str, *, detached: bool = False) -> str:
        """Run a shell script in a node and return its output. With `detached`, run it in the background."""


def _marker_folder() -> Path:
    """Return the folder that holds a marker file for each active node fault."""
    return state_dir() / "faults"


def _cancel_timers(prefix: str) -> None:
    """Cancel the revert timers whose marker files have this prefix, by deleting the files.

    Call this only after reverting the fault, so that the timer still reverts it if the caller is killed first.
    """
    for marker in _marker_folder().glob(f"{prefix}-*"):
        marker.unlink(missing_ok=True)


@dataclass(frozen=True)
class ContainerNodeFaults:
    """Powers off, disconnects and freezes node containers. Implements `holdfast.clusters.base.NodeFaults`."""

    engine: ContainerEngine

    def _require_node(self, name: str) -> str:
        """Return `name` if the cluster has a node with that name, and raise Refusal otherwise."""
        if name not in self.engine.names():
            raise Refusal(
                f"There is no node {name} in this cluster.",
                f"Its nodes are {', '.join(self.engine.names())}.",
                ExitCode.USAGE,
            )
        return name

    def _start_revert_timer(self, revert_method: str, nodes: Sequence[str], back_after: float) -> None:
        """Start a detached process that reverts the fault after `back_after` seconds, or when this process dies.

        A marker file exists while the fault is active, so that a late timer does not revert the next fault.
        """
        _marker_folder().mkdir(parents=True, exist_ok=True)
        marker = _marker_folder() / f"{revert_method}-{'-'.join(nodes)}-{time.monotonic_ns()}"
        marker.touch()
        arguments = [str(marker), str(os.getpid()), self.engine.platform, revert_method, str(back_after), *nodes]
        subprocess.Popen(
            [sys.executable, "-m", "holdfast_lab.node_fault_timer", *arguments],
            cwd=_marker_folder(),
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            start_new_session=True,
        )

    def power_off(self, node: str, *, back_after: float) -> None:
        """Kill a node's container. It is restarted after `back_after` seconds at the latest."""
        self._start_revert_timer("power_on", [self._require_node(node)], back_after)
        self.engine.kill([node])

    def power_on(self, node: str) -> None:
        self.engine.start([self._require_node(node)])
        _cancel_timers(f"power_on-{node}")

    def is_powered(self, node: str) -> bool:
        return self._require_node(node) in self.engine.running()

    def power_off_all(self, *, back_after: float) -> None:
        """Kill all node containers. They are restarted after `back_after` seconds at the latest."""
        self._start_revert_timer("power_on", self.engine.names(), back_after)
        self.engine.kill(self.engine.names())

    def power_on_all(self) -> None:
        self.engine.start(self.engine.names())
        _cancel_timers("power_on")

    def cut_off(self, node: str, *, back_after: float) -> None:
        """Drop all network traffic to and from a node, for at most `back_after` seconds."""
        # Also schedule the revert inside the node, so that it does not depend on the timer process.
        revert_script = f"sleep {back_after:.1f}; nft delete table inet {DISCONNECT_TABLE}"
        self.engine.execute(self._require_node(node), f"setsid sh -c '{revert_script}'", detached=True)
        self._start_revert_timer("reconnect", [node], back_after)
        self.engine.execute(node, f"nft -f - <<'END'{DISCONNECT_RULES}END")

    def reconnect(self, node: str) -> None:
        self.engine.execute(self._require_node(node), f"nft delete table inet {DISCONNECT_TABLE} 2>/dev/null || true")
        _cancel_timers(f"reconnect-{node}")

    def is_connected(self, node: str) -> bool:
        return DISCONNECT_TABLE not in self.engine.execute(self._require_node(node), "nft list tables")

    def freeze(self, node: str, *, back_after: float) -> None:
        """Suspend every process of a node, for at most `back_after` seconds."""
        self._start_revert_timer("unfreeze", [self._require_node(node)], back_after)
        self.engine.pause(node)

    def unfreeze(self, node: str) -> None:
        self.engine.unpause(self._require_node(node))
        _cancel_timers(f"unfreeze-{node}")

    def is_frozen(self, node: str) -> bool:
        return self._require_node(node) in self.engine.frozen()
