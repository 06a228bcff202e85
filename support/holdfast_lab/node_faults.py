"""Faults for nodes that are containers. Each starts a timer process that reverts it even if the caller dies."""

from __future__ import annotations

import os
import subprocess
import sys
import time
from collections.abc import Collection, Sequence
from contextlib import suppress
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
CGROUP_ROOT = Path("/sys/fs/cgroup")
SYSTEMD_RUNTIME = Path("/run/systemd/system")  # exists if the host was booted with systemd, see sd_booted(3)
_TIMER_CGROUP = "holdfast-timers"
_JOB_TRACKING_VARIABLE = "RUNNER_TRACKING_ID"  # after a job, GitHub's runner kills every process that has it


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
        """Kill the nodes that are running, and wait until all their processes have exited."""

    def start(self, names: Sequence[str]) -> None:
        """Start the nodes that are not already running."""

    def pause(self, name: str) -> None:
        """Suspend every process of a node."""

    def unpause(self, name: str) -> None:
        """Resume a paused node. Does nothing if it is not paused."""

    def why_cannot_cut_off(self, name: str) -> str:
        """Return why this running node cannot be disconnected with nft, or "" if it can."""

    def execute(self, name: str, script: str) -> str:
        """Run a shell script in a running node's network, and return its output."""


def _marker_folder(platform: str) -> Path:
    """Return the folder that holds a marker file for each active node fault of a platform."""
    return state_dir() / f".{platform}-node-faults"


def _timer_cgroups() -> list[Path]:
    """Return the timers' cgroup in each hierarchy by which systemd tracks a unit: cgroup v2, hybrid or v1."""
    hierarchies = (CGROUP_ROOT, CGROUP_ROOT / "unified", CGROUP_ROOT / "systemd")
    return [hierarchy / _TIMER_CGROUP for hierarchy in hierarchies if (hierarchy / "cgroup.procs").exists()]


def _move_out_of_unit(timer: subprocess.Popen[bytes]) -> None:
    """Move a timer out of the caller's cgroup, where systemd kills every process when the caller's unit ends.

    Only root can do that. For another user, the next `holdfast up` reverts the fault of a timer that was killed.
    Raises Refusal if it fails for root on a host with systemd.
    """
    if os.geteuid() != 0:
        return
    try:
        for cgroup in _timer_cgroups():
            cgroup.mkdir(exist_ok=True)
            (cgroup / "cgroup.procs").write_text(str(timer.pid))
    except OSError as error:
        if SYSTEMD_RUNTIME.is_dir():
            timer.kill()
            timer.wait()
            raise Refusal(
                f"The node fault was not injected, because its revert would not survive this run's systemd unit: "
                f"{error}.",
                f"Make {CGROUP_ROOT} writable, or run holdfast outside of a container.",
                ExitCode.NOT_ROOT,
            ) from error


def _cancel_timers(platform: str, prefix: str) -> None:
    """Cancel the revert timers whose marker files have this prefix, by deleting the files.

    Call this only after reverting the fault, so that the timer still reverts it if the caller is killed first.
    """
    for marker in _marker_folder(platform).glob(f"{prefix}*"):
        marker.unlink(missing_ok=True)


def cancel_all_timers(platform: str) -> None:
    """Cancel every revert timer of a cluster that is being removed, so that none starts a node again."""
    _cancel_timers(platform, "")
    for folder in (_marker_folder(platform), *_timer_cgroups()):
        with suppress(OSError):  # missing, or a timer has not exited yet
            folder.rmdir()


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
        folder = _marker_folder(self.engine.platform)
        folder.mkdir(parents=True, exist_ok=True)
        marker = folder / "-".join([revert_method, *nodes, str(time.monotonic_ns())])
        marker.touch()
        arguments = [str(marker), str(os.getpid()), self.engine.platform, revert_method, str(back_after), *nodes]
        timer = subprocess.Popen(
            [sys.executable, "-m", "holdfast_lab.node_fault_timer", *arguments],
            cwd=folder,
            env={name: value for name, value in os.environ.items() if name != _JOB_TRACKING_VARIABLE},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            start_new_session=True,
        )
        _move_out_of_unit(timer)

    def revert_all(self) -> None:
        """Start, resume and reconnect every node, whatever stopped it."""
        for node in self.engine.frozen():
            self.unfreeze(node)
        self.power_on_all()
        for node in self.engine.names():
            if any(_marker_folder(self.engine.platform).glob(f"reconnect-{node}-*")):
                self.reconnect(node)

    def power_off(self, node: str, *, back_after: float) -> None:
        """Kill a node's container. It is restarted after `back_after` seconds at the latest."""
        self._start_revert_timer("power_on", [self._require_node(node)], back_after)
        self.engine.kill([node])

    def power_on(self, node: str) -> None:
        self.engine.start([self._require_node(node)])
        _cancel_timers(self.engine.platform, f"power_on-{node}-")

    def is_powered(self, node: str) -> bool:
        return self._require_node(node) in self.engine.running()

    def power_off_all(self, *, back_after: float) -> None:
        """Kill all node containers. They are restarted after `back_after` seconds at the latest."""
        self._start_revert_timer("power_on_all", [], back_after)
        self.engine.kill(self.engine.names())

    def power_on_all(self) -> None:
        self.engine.start(self.engine.names())
        _cancel_timers(self.engine.platform, "power_on")

    def why_cannot_cut_off(self, node: str) -> str:
        return self.engine.why_cannot_cut_off(node) if self.is_powered(node) else ""

    def cut_off(self, node: str, *, back_after: float) -> None:
        """Drop all network traffic to and from a node, for at most `back_after` seconds."""
        self._start_revert_timer("reconnect", [self._require_node(node)], back_after)
        self.engine.execute(node, f"nft -f - <<'END'{DISCONNECT_RULES}END")

    def reconnect(self, node: str) -> None:
        if self.is_powered(node):  # a node that is off has lost the rules with its network namespace
            # Adding the table first makes the deletion succeed if there is none, without hiding other errors.
            table = f"table inet {DISCONNECT_TABLE}"
            self.engine.execute(node, f"nft 'add {table}; delete {table}'")
        _cancel_timers(self.engine.platform, f"reconnect-{node}-")

    def is_connected(self, node: str) -> bool:
        return self.is_powered(node) and DISCONNECT_TABLE not in self.engine.execute(node, "nft list tables")

    def freeze(self, node: str, *, back_after: float) -> None:
        """Suspend every process of a node, for at most `back_after` seconds."""
        self._start_revert_timer("unfreeze", [self._require_node(node)], back_after)
        self.engine.pause(node)

    def unfreeze(self, node: str) -> None:
        self.engine.unpause(self._require_node(node))
        _cancel_timers(self.engine.platform, f"unfreeze-{node}-")

    def is_frozen(self, node: str) -> bool:
        return self._require_node(node) in self.engine.frozen()
