"""The node agent: injects one fault into pods on its node on request, and ends it by its own timer.

    agent PLAN           prepares the fault, logs "armed" or "impossible: REASON", and waits
    agent ask REQUEST    sends begin, proof or end to the waiting agent, and prints its response

It listens on no port, so controlling it requires exec into its pod. Its targets are fixed in its Job.
"""

from __future__ import annotations

import contextlib
import json
import os
import signal
import socket
import sys
import time
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any, Protocol

ARMED, IMPOSSIBLE = "armed", "impossible: "  # lines of the log
PATIENCE_S = 120.0  # how long it waits for "begin"
LINGER_S = 15.0  # how long it still responds after its timer has ended the fault
_HOME = Path(os.environ.get("AGENT_HOME", "/run/agent"))
_TICK_S = 0.05


class Effect(Protocol):
    """A fault in one pod. If it has a method `tend`, the agent calls that periodically."""

    def prepare(self) -> None:
        """Check that the fault can work, without affecting the pod. Raise Impossible if it cannot."""

    def begin(self) -> None:
        """Inject the fault."""

    def proof(self) -> str:
        """Return evidence that the fault is in effect, or else "". The optional attribute `doubt` then says why."""

    def end(self) -> None:
        """End the fault. This must be idempotent, and must also work after a restart of the agent."""

    def is_over(self) -> bool:
        """Return whether the fault no longer affects the pod."""


class NodeAgentServer:
    """Starts, proves and ends a fault in several pods, and enforces its duration."""

    def __init__(self, effects: Mapping[str, Effect], seconds: float) -> None:
        self._effects = effects
        self._seconds = seconds
        self._expires_at = float("inf")
        self._exits_at = time.monotonic() + PATIENCE_S
        self._ended = False

    def serve(self, listener: socket.socket) -> None:
        """Handle requests until it is time to exit, and end the fault when it expires.

        This is single-threaded, because only the thread that has attached with ptrace can detach.
        """
        listener.settimeout(_TICK_S)
        while self.tend():
            with contextlib.suppress(TimeoutError, ConnectionError), listener.accept()[0] as connection:
                connection.settimeout(1.0)
                response = self.handle_request(connection.recv(16).decode())
                connection.sendall(json.dumps(response).encode())

    def tend(self) -> bool:
        """End the fault if it has expired, and do its periodic work. Return False once it is time to exit."""
        if time.monotonic() >= self._expires_at:
            self.end()
        for effect in self._effects.values():
            if hasattr(effect, "tend"):
                effect.tend()
        return time.monotonic() < self._exits_at

    def handle_request(self, request: str) -> dict[str, Any]:
        """Carry out a "begin", "proof" or "end" request, and return the response."""
        if request == "end":
            self.end()
            return {"left": [pod for pod, effect in self._effects.items() if not effect.is_over()]}
        if self._ended:
            return {"error": "the fault is over already"}
        try:
            if request == "begin":
                self._begin()
                return {}
            proofs = {pod: effect.proof() for pod, effect in self._effects.items()}
            return {
                "proofs": proofs,
                "doubts": {pod: getattr(effect, "doubt", "") for pod, effect in self._effects.items()},
            }
        except OSError as error:
            self.end()
            return {"error": str(error)}

    def _begin(self) -> None:
        """Set the expiry timer, and then inject the fault in every pod. A second call does nothing."""
        if self._expires_at == float("inf"):
            self._expires_at = time.monotonic() + self._seconds
            self._exits_at = self._expires_at + LINGER_S
            for effect in self._effects.values():
                effect.begin()

    def end(self) -> None:
        """End the fault in every pod, even if that fails in some."""
        self._ended = True
        with contextlib.ExitStack() as stack:
            for effect in self._effects.values():
                stack.callback(effect.end)


def run(plan: Mapping[str, Any]) -> None:
    """Prepare the planned fault, serve requests, and end the fault on exit.

    After a container restart, only remove what the kernel has left: a netem qdisc, or an nftables table before Linux
    5.12.
    """
    # Imported here, because `ask` must start quickly.
    from holdfast.faults.node_agent.program import calls, container, kernel, network, pressure

    kinds: Mapping[str, Callable[[str, Mapping[str, Any]], Effect]] = {
        "drop": network.PacketDropEffect,
        "delay": network.PacketDelayEffect,
        "dependency": calls.DependencyEffect,
        "freeze": container.ContainerFreeze,
        "fill": container.VolumeFill,
        "starve": pressure.CpuStarvation,
        "exhaust": pressure.MemoryExhaustion,
    }
    address = _HOME / "socket"
    effects: dict[str, Effect] = {}
    restarted = address.exists()
    for pod, pod_plan in plan["pods"].items():
        try:
            effects[pod] = kinds[plan["effect"]](plan["name"], pod_plan)
            if not restarted:
                effects[pod].prepare()
        except (kernel.Impossible, OSError) as error:
            if not restarted:
                _print(f"{IMPOSSIBLE}{pod}: {error}")
                time.sleep(LINGER_S)  # for its log to be read
                return
    agent = NodeAgentServer(effects, plan["seconds"])
    try:
        if not restarted:
            with socket.create_server(str(address), family=socket.AF_UNIX) as listener:
                _print(ARMED)
                agent.serve(listener)
    finally:
        agent.end()


def ask(request: str) -> None:
    """Send a request to the running agent over its Unix socket, and print the response."""
    with socket.socket(socket.AF_UNIX) as connection:
        connection.connect(str(_HOME / "socket"))
        connection.sendall(request.encode())
        _print(connection.makefile().read())


def _print(line: str) -> None:
    os.write(1, f"{line}\n".encode())


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
    if sys.argv[1] == "ask":
        ask(sys.argv[2])
    else:
        run(json.loads(sys.argv[1]))
