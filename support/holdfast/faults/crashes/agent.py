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

SURVIVED, NO_PROCESS, DORMANT = 66, 65, 67  # exit codes
_PTRACE_SEIZE, _PTRACE_O_EXITKILL = 0x4206, 0x100000
# No program treats these as a stop request. 33 is glibc's SIGSETXID, whose handler ignores other processes.
_HARMLESS = (signal.SIGCHLD, signal.SIGURG, 33)
_ALONE_S = 0.5  # seconds in which process 1 is to go first, so that it sees no child die
_PATIENCE_S = 8.0
_LISTEN = "0A"  # the state in /proc/net/tcp
_PROC = Path("/proc")


def _read(pid: int | str, name: str) -> str:
    try:
        return (_PROC / str(pid) / name).read_text(errors="replace")
    except OSError:  # it has ended
        return ""


def _status(pid: int) -> dict[str, list[str]]:
    pairs = (line.partition(":") for line in _read(pid, "status").splitlines())
    return {key: value.split() for key, _, value in pairs}


def _living(pid: int) -> bool:
    return _status(pid).get("State", ["Z"])[0] not in "ZX"


def members(container: str) -> list[int]:
    """The living processes of the container, the oldest first."""
    pids = sorted(int(one.name) for one in _PROC.iterdir() if one.name.isdigit())
    return [pid for pid in pids if pid != os.getpid() and container in _read(pid, "cgroup") and _living(pid)]


def look(container: str) -> int:
    """Prints the target's uid and gid: ptrace and prlimit need the same ones."""
    pids = members(container)
    if not pids or (not container and "holdfast-crash" in _read(1, "cmdline")):
        _say("the container's processes are not visible: its runtime ignores targetContainerName")
        return NO_PROCESS
    owners = [(int(told["Uid"][0]), int(told["Gid"][0])) for told in map(_status, pids) if told]
    user, group = min(owners) if container else owners[0]  # root may signal the other users' processes
    _say(json.dumps({"user": user, "group": group}))
    return 0


def kill(ports: list[int], container: str) -> int:
    """Returns only if process 1 is not the container's, or lives on."""
    if container:
        _say("kill(2)")
        return _kill_all(container)
    if _trace():
        time.sleep(_PATIENCE_S)
        return SURVIVED
    signals, addresses = [one for one in _HARMLESS if _catches(one)], _listening(ports)
    others = [pid for pid in members("") if pid != 1 and _read(pid, "cgroup") == _read(1, "cgroup")]
    if not (signals or addresses or others or _catches(signal.SIGTERM)):
        return DORMANT
    _say("RLIMIT_CPU")
    resource.prlimit(1, resource.RLIMIT_CPU, (0, 0))
    _keep_busy(signals, addresses, _ALONE_S)
    if others:
        _say("kill(2) of its children")
        _signal(others, signal.SIGKILL)
    _keep_busy(signals, addresses, _PATIENCE_S)
    return SURVIVED


def _kill_all(container: str) -> int:
    end = time.monotonic() + _PATIENCE_S
    while pids := members(container):
        if time.monotonic() > end:
            return SURVIVED
        _signal(pids, signal.SIGKILL)
        time.sleep(0.01)
    return 0


def _trace() -> bool:
    """Whether a child has attached to process 1 and has exited. Yama, seccomp and AppArmor may forbid it."""
    _say("PTRACE_O_EXITKILL")
    child = os.fork()
    if not child:
        words = map(ctypes.c_long, (_PTRACE_SEIZE, 1, 0, _PTRACE_O_EXITKILL))
        os._exit(1 if ctypes.CDLL(None).ptrace(*words) else 0)
    return os.waitpid(child, 0)[1] == 0


def _catches(number: int) -> bool:
    return bool(int(_status(1)["SigCgt"][0], 16) >> (number - 1) & 1)


def _listening(ports: list[int]) -> list[tuple[str, int]]:
    """Where process 1 listens. Its descriptors are closed to others after it has changed its user: then `ports`."""
    held: set[str] = set()
    with contextlib.suppress(OSError):
        for link in (_PROC / "1" / "fd").iterdir():
            with contextlib.suppress(OSError):
                held.add(str(link.readlink()))
    rows = [line.split() for name in ("tcp", "tcp6") for line in _read(1, f"net/{name}").splitlines()[1:]]
    found = [(_address(row[1]), f"socket:[{row[9]}]") for row in rows if row[3] == _LISTEN]
    return [address for address, name in found if name in held or (not held and address[1] in ports)]


def _address(text: str) -> tuple[str, int]:
    host, port = text.split(":")
    packed = b"".join(struct.pack("=I", int(host[at : at + 8], 16)) for at in range(0, len(host), 8))
    return socket.inet_ntop(socket.AF_INET if len(packed) == 4 else socket.AF_INET6, packed), int(port, 16)


def _keep_busy(signals: list[int], addresses: list[tuple[str, int]], seconds: float) -> None:
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        for number in signals:
            _signal([1], number)
        for address in addresses:
            with contextlib.suppress(OSError), socket.create_connection(address, timeout=0.05) as line:
                line.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))  # no TIME_WAIT
        time.sleep(0.0001)  # on a single core it must get its turn


def _signal(pids: list[int], number: int) -> None:
    for pid in pids:
        with contextlib.suppress(ProcessLookupError, PermissionError):  # survivors are detected afterwards
            os.kill(pid, number)


def _say(line: str) -> None:
    os.write(1, f"{line}\n".encode())


def main(command: str, *words: str) -> int:
    if command == "look":
        return look("".join(words))
    return kill([int(one) for one in words[0].split(",")], "".join(words[1:]))


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
