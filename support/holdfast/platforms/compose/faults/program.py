"""The program in a helper container. It applies one of the node agent's effects to one container, or crashes it.

It reads the requests begin, proof and end from its standard input, and answers each with a line of JSON. The fault
also ends when its time is over, on SIGTERM, and when that input closes because the run has died.
"""

from __future__ import annotations

import contextlib
import json
import os
import select
import signal
import sys
from collections.abc import Callable, Mapping
from typing import Any

from holdfast.faults.node_agent.program import calls, container, kernel, network
from holdfast.faults.node_agent.program.agent import ARMED, IMPOSSIBLE, Effect, NodeAgentServer

_TICK_S = 0.05
_LAUNCHERS = ("docker-init", "tini", "dumb-init", "catatonit", "init", "sh", "bash", "dash", "ash", "s6-svscan")


class Crash:
    """Sends SIGKILL to every process of a container, from the host's PID namespace.

    Docker then applies the restart policy, as after a real crash. `docker kill` would count as a manual stop, and the
    kernel drops a SIGKILL that PID 1 gets from inside its own namespace.
    """

    def __init__(self, _: str, plan: Mapping[str, Any]) -> None:
        self._container = plan["container"]
        self._main_pid = plan["main_pid"]
        self._killed = 0

    def prepare(self) -> None:
        if not self._signal_all(0):
            raise kernel.Impossible("no cgroup on Docker's host identifies its processes")

    def begin(self) -> None:
        self._killed = self._signal_all(signal.SIGKILL)

    def _signal_all(self, number: int) -> int:
        """Signal the container's processes, and return how many there were.

        The main one is first, so that it cannot react to the end of another.
        """
        count = 0
        for pid in sorted(kernel.cgroup_pids(self._container), key=lambda pid: pid != self._main_pid):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                # The descriptor refers to one process for good. So a reused PID is either not ours here, or not hit.
                process = os.open(kernel.PROC / str(pid), os.O_RDONLY | os.O_DIRECTORY)
                try:
                    if self._container in kernel.read(pid, "cgroup"):
                        kernel.send_signal(process, number)
                        count += 1
                finally:
                    os.close(process)
        return count

    def proof(self) -> str:
        return "SIGKILL was sent to its processes" if self._killed else ""

    def end(self) -> None:
        """Do nothing, because a crash cannot be undone."""

    def is_over(self) -> bool:
        return True


class Hang(container.ContainerFreeze):
    """Freezes a container's processes, while its health check keeps running. `docker pause` would suspend that too."""

    def list_pids(self) -> list[int]:
        """Spare a PID 1 that only launches the server, so that the container still ends if the server is killed."""
        pids = super().list_pids()
        if len(pids) > 1 and kernel.read(1, "comm").strip() in _LAUNCHERS:
            return [pid for pid in pids if pid != 1]
        return pids


_EFFECTS: Mapping[str, Callable[[str, Mapping[str, Any]], Effect]] = {
    "crash": Crash,
    "freeze": Hang,
    "drop": network.PacketDropEffect,
    "delay": network.PacketDelayEffect,
    "dependency": calls.DependencyEffect,
}


def run(plan: Mapping[str, Any]) -> None:
    """Prepare the planned fault, serve requests, and end the fault on exit.

    With `clean_up`, only remove what a killed helper of the same name has left in the kernel.
    """
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
    try:
        effect = _EFFECTS[plan["effect"]](plan["name"], plan)
        if not plan.get("clean_up"):
            effect.prepare()
    except (kernel.Impossible, OSError) as error:
        _print(f"{IMPOSSIBLE}{error}")
        return
    agent = NodeAgentServer({plan["target"]: effect}, plan["seconds"])
    try:
        _print(ARMED)
        while agent.tend():
            if select.select([sys.stdin], [], [], _TICK_S)[0]:
                request = sys.stdin.readline().strip()
                if not request:
                    return
                _print(json.dumps(agent.handle_request(request)))
    finally:
        agent.end()


def _print(line: str) -> None:
    os.write(1, f"{line}\n".encode())
