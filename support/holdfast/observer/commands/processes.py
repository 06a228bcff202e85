"""Finds and kills the processes that a run of a command has started.

Each run leads a process group. A child may leave that, as a browser does, so on Linux it is also recognised by a
variable that it inherits.

As a script, this is the reaper. It reads "+GROUP" and "-GROUP" lines, and kills what is left when its input closes,
which also happens if its parent gets SIGKILL. It imports only the standard library, so that it starts at once.
"""

from __future__ import annotations

import contextlib
import os
import signal
import subprocess
import sys
from collections.abc import Collection, Iterator

MARK_VARIABLE = "HOLDFAST_PROCESS_MARK"
_HAS_PROC = sys.platform == "linux"


def kill_groups(groups: Collection[int]) -> None:
    """Kill these process groups, if they still exist."""
    for group in groups:
        with contextlib.suppress(ProcessLookupError, PermissionError):
            os.killpg(group, signal.SIGKILL)


def marked_groups(mark: str) -> set[int]:
    """Return the groups of the processes whose mark begins with this text."""
    wanted = f"{MARK_VARIABLE}={mark}".encode()
    groups = set()
    for pid in _pids():
        with contextlib.suppress(OSError):  # it has ended, or is another user's
            if wanted in _read(f"/proc/{pid}/environ"):
                groups.add(os.getpgid(pid))
    return groups


def wants_cpu(group: int, mark: str) -> bool:
    """Return whether any process of a run is using a CPU or waiting for one, and so not waiting for a server."""
    if not _HAS_PROC:
        listing = subprocess.run(["/bin/ps", "-Ao", "pgid=,state="], capture_output=True, text=True, check=False).stdout
        return any(line.strip().startswith(f"{group} R") for line in map(_single_spaced, listing.splitlines()))
    groups = {group, *marked_groups(mark)}
    for pid in _pids():
        with contextlib.suppress(OSError):
            if os.getpgid(pid) in groups and _has_runnable_thread(pid):
                return True
    return False


def _single_spaced(line: str) -> str:
    return " ".join(line.split())


def _has_runnable_thread(pid: int) -> bool:
    for thread in os.listdir(f"/proc/{pid}/task"):
        after_name = _read(f"/proc/{pid}/task/{thread}/stat").rpartition(b")")[2]
        if after_name.startswith(b" R"):
            return True
    return False


def _pids() -> Iterator[int]:
    if _HAS_PROC:
        yield from (int(name) for name in os.listdir("/proc") if name.isdigit())


def _read(path: str) -> bytes:
    with open(path, "rb") as file:
        return file.read()


def _reap(mark: str) -> None:
    groups: set[int] = set()
    for line in sys.stdin:
        if line.startswith("+"):
            groups.add(int(line[1:]))
        else:
            groups.discard(int(line[1:]))
    kill_groups(groups)
    kill_groups(marked_groups(mark))


if __name__ == "__main__":
    _reap(sys.argv[1])
