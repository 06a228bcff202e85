"""Ends a container by SIGKILL from an ephemeral container in its PID namespace. Standard library only.

    python3 -c SOURCE look [CONTAINER]           prints JSON: the user and group of the container's first process
    python3 -c SOURCE kill PORT,... [CONTAINER]  prints each mechanism before it is used

CONTAINER, the runtime's id, is given where the namespace is shared: then process 1 is not the container's.

The kernel drops a SIGKILL for process 1 that comes from inside its namespace, but sends one itself when a tracer with
PTRACE_O_EXITKILL exits, and when the hard limit of CPU time is exceeded. It checks that limit only on a timer tick
that finds the process running, so an idle one is kept busy. With process 1 the namespace ends, and this program too.
"""

from __future__ import annotations

import contextlib
import ctypes
import json
import os
import resource
import signal
import socket
import struct
import sys
import time
from pathlib import Path

# Exit codes
NO_PROCESS = 65
SURVIVED = 66
DORMANT = 67  # nothing can wake process 1

_PTRACE_SEIZE = 0x4206
_PTRACE_O_EXITKILL = 0x100000
# No program treats these as a stop request. 33 is glibc's SIGSETXID, whose handler ignores other processes.
_WAKE_SIGNALS = (signal.SIGCHLD, signal.SIGURG, 33)
_HEAD_START_S = 0.5  # process 1 should die first, so that it sees no child die
_TIMEOUT_S = 8.0
_LISTEN = "0A"  # the state in /proc/net/tcp
_PROC = Path("/proc")


def _read_proc(pid: int | str, name: str) -> str:
    try:
        return (_PROC / str(pid) / name).read_text(errors="replace")
    except OSError:  # it has ended
        return ""


def _proc_status(pid: int) -> dict[str, list[str]]:
    pairs = (line.partition(":") for line in _read_proc(pid, "status").splitlines())
    return {key: value.split() for key, _, value in pairs}


def _is_alive(pid: int) -> bool:
    return _proc_status(pid).get("State", ["Z"])[0] not in "ZX"


def live_pids(container: str) -> list[int]:
    """Return the container's live processes, the oldest first."""
    pids = sorted(int(entry.name) for entry in _PROC.iterdir() if entry.name.isdigit())
    return [pid for pid in pids if pid != os.getpid() and container in _read_proc(pid, "cgroup") and _is_alive(pid)]


def print_owner(container: str) -> int:
    """Print the target's uid and gid: ptrace and prlimit need the same ones."""
    pids = live_pids(container)
    if not pids or (not container and "holdfast-crash" in _read_proc(1, "cmdline")):
        _print("the container's processes are not visible: its runtime ignores targetContainerName")
        return NO_PROCESS
    owners = [(int(status["Uid"][0]), int(status["Gid"][0])) for status in map(_proc_status, pids) if status]
    user, group = min(owners) if container else owners[0]  # root may signal the other users' processes
    _print(json.dumps({"user": user, "group": group}))
    return 0


def kill(ports: list[int], container: str) -> int:
    """Kill the container. Return an exit code, unless this program dies with PID 1."""
    if container:
        _print("kill(2)")
        return _kill_all(container)
    if _kill_by_ptrace():
        time.sleep(_TIMEOUT_S)
        return SURVIVED
    signals = [number for number in _WAKE_SIGNALS if _pid_1_handles(number)]
    addresses = _listening(ports)
    children = [pid for pid in live_pids("") if pid != 1 and _read_proc(pid, "cgroup") == _read_proc(1, "cgroup")]
    if not (signals or addresses or children or _pid_1_handles(signal.SIGTERM)):
        return DORMANT
    _print("RLIMIT_CPU")
    resource.prlimit(1, resource.RLIMIT_CPU, (0, 0))
    _keep_busy(signals, addresses, _HEAD_START_S)
    if children:
        _print("kill(2) of its children")
        _signal(children, signal.SIGKILL)
    _keep_busy(signals, addresses, _TIMEOUT_S)
    return SURVIVED


def _kill_all(container: str) -> int:
    deadline = time.monotonic() + _TIMEOUT_S
    while pids := live_pids(container):
        if time.monotonic() > deadline:
            return SURVIVED
        _signal(pids, signal.SIGKILL)
        time.sleep(0.01)
    return 0


def _kill_by_ptrace() -> bool:
    """Let a child attach to process 1 and exit. Return False if Yama, seccomp or AppArmor forbids it."""
    _print("PTRACE_O_EXITKILL")
    child = os.fork()
    if not child:
        arguments = map(ctypes.c_long, (_PTRACE_SEIZE, 1, 0, _PTRACE_O_EXITKILL))
        os._exit(1 if ctypes.CDLL(None).ptrace(*arguments) else 0)
    return os.waitpid(child, 0)[1] == 0


def _pid_1_handles(number: int) -> bool:
    return bool(int(_proc_status(1)["SigCgt"][0], 16) >> (number - 1) & 1)


def _listening(ports: list[int]) -> list[tuple[str, int]]:
    """Return the addresses on which PID 1 listens. If its descriptors are unreadable, match by `ports`."""
    descriptors: set[str] = set()
    with contextlib.suppress(OSError):
        for link in (_PROC / "1" / "fd").iterdir():
            with contextlib.suppress(OSError):
                descriptors.add(str(link.readlink()))
    addresses = []
    for table in ("net/tcp", "net/tcp6"):
        for line in _read_proc(1, table).splitlines()[1:]:
            columns = line.split()
            if columns[3] != _LISTEN:
                continue
            host, port = _parse_address(columns[1])
            if f"socket:[{columns[9]}]" in descriptors or (not descriptors and port in ports):
                addresses.append((host, port))
    return addresses


def _parse_address(proc_hex: str) -> tuple[str, int]:
    host, port = proc_hex.split(":")
    packed = b"".join(struct.pack("=I", int(host[start : start + 8], 16)) for start in range(0, len(host), 8))
    return socket.inet_ntop(socket.AF_INET if len(packed) == 4 else socket.AF_INET6, packed), int(port, 16)


def _keep_busy(signals: list[int], addresses: list[tuple[str, int]], seconds: float) -> None:
    """Make PID 1 use CPU time, with signals and connections."""
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        for number in signals:
            _signal([1], number)
        for address in addresses:
            with contextlib.suppress(OSError), socket.create_connection(address, timeout=0.05) as client:
                client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))  # no TIME_WAIT
        time.sleep(0.0001)  # on a single core, process 1 must get its turn


def _signal(pids: list[int], number: int) -> None:
    for pid in pids:
        with contextlib.suppress(ProcessLookupError, PermissionError):  # survivors are detected afterwards
            os.kill(pid, number)


def _print(line: str) -> None:
    os.write(1, f"{line}\n".encode())


def main(command: str, *arguments: str) -> int:
    if command == "look":
        return print_owner("".join(arguments))
    ports = [int(port) for port in arguments[0].split(",")]
    return kill(ports, "".join(arguments[1:]))


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
