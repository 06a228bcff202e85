"""Freezes one container, or fills its volume. The kernel undoes both when this process ends, also by SIGKILL."""

from __future__ import annotations

import contextlib
import ctypes
import errno
import os
import re
import tempfile
import time
from collections.abc import Mapping
from typing import IO, Any

from holdfast.faults.node_agent.program import kernel, mounts
from holdfast.faults.node_agent.program.kernel import PROC, Impossible

_SEIZE, _INTERRUPT, _DETACH, _ALL_CHILDREN = 0x4206, 0x4207, 17, 0x40000000
_TRACED = "t"
_STOP_S = 2.0  # until a thread has stopped; one that waits for a disk stops when that answers
_BLOCK, _NEXT_TO_NOTHING = 4096, 64 * 1024  # bytes
_INVISIBLE = "none of its processes is visible on its node"


def _ptrace(request: int, thread: int, signal: int = 0) -> bool:
    return not kernel.LIBC.ptrace(*map(ctypes.c_long, (request, thread, 0, signal)))


class Freezing:
    """Every thread stands still as under a debugger, process 1 too.

    Not by the cgroup freezer: that outlives whoever has set it, and the runtime refuses an exec probe in a frozen
    container, which the kubelet does not count as a failure.
    """

    def __init__(self, _: str, plan: Mapping[str, Any]) -> None:
        self._container = plan["container"]
        self._held: dict[int, int] = {}  # thread -> the signal that it was about to get
        self._frozen: list[int] = []

    def prepare(self) -> None:
        if not (pids := kernel.members(self._container)):
            raise Impossible(_INVISIBLE)
        if any("TracerPid:\t0\n" not in (kernel.read(pid, "status") or "TracerPid:\t0\n") for pid in pids):
            raise Impossible("a debugger is attached to it")
        if kernel.read("sys", "kernel/yama/ptrace_scope").strip() == "3":
            raise Impossible("its node forbids ptrace (kernel.yama.ptrace_scope is 3)")

    def begin(self) -> None:
        """Again and again, until no thread has been started meanwhile."""
        tried: set[int] = set()
        while new := [one for one in self._threads() if one not in tried]:
            tried.update(new)
            for thread in new:
                if _ptrace(_SEIZE, thread):
                    self._held[thread] = 0
                    _ptrace(_INTERRUPT, thread)
                elif ctypes.get_errno() != errno.ESRCH and kernel.state(thread) not in "ZX":
                    raise OSError(ctypes.get_errno(), f"ptrace of thread {thread} is refused")
            until = time.monotonic() + _STOP_S
            while time.monotonic() < until and any(kernel.state(one) not in "tZX" for one in self._held):
                time.sleep(0.002)
        self._frozen = list(self._held)

    def _threads(self) -> list[int]:
        found: list[int] = []
        for pid in kernel.members(self._container):
            with contextlib.suppress(OSError):
                found += [int(one.name) for one in (PROC / str(pid) / "task").iterdir()]
        return found

    def tend(self) -> None:
        """The end of a traced thread is told to its tracer first: else the kubelet could not kill the container."""
        with contextlib.suppress(ChildProcessError):
            while (told := os.waitpid(-1, os.WNOHANG | _ALL_CHILDREN))[0]:
                thread, status = told
                if not os.WIFSTOPPED(status):
                    self._held.pop(thread, None)
                elif not status >> 16:  # stopped by a signal, not by the interruption
                    self._held[thread] = os.WSTOPSIG(status)

    def proof(self) -> str:
        states = [state for state in map(kernel.state, self._held) if state not in "ZX"]
        return f"ptrace holds all {len(states)} threads in state t" if set(states) == {_TRACED} else ""

    def end(self) -> None:
        self.tend()
        self._held = {thread: signal for thread, signal in self._held.items() if not _ptrace(_DETACH, thread, signal)}

    def is_over(self) -> bool:
        return all(kernel.state(thread) != _TRACED for thread in self._frozen)


class Filling:
    """A file without a name takes all space of the volume at `folder`, if that is its claim's alone."""

    def __init__(self, _: str, plan: Mapping[str, Any]) -> None:
        self._plan = plan
        self._file: IO[bytes] | None = None

    def prepare(self) -> None:
        if not (pids := kernel.members(self._plan["container"])):
            raise Impossible(_INVISIBLE)
        folder = os.open(f"{PROC}/{pids[0]}/root{self._plan['folder']}", os.O_RDONLY | os.O_DIRECTORY)
        try:
            space, ids = os.fstatvfs(folder), re.findall(r"mnt_id:\s*(\d+)", kernel.read("self", f"fdinfo/{folder}"))
            container, node = (mounts.parsed(kernel.read(pid, "mountinfo")) for pid in (pids[0], 1))
            mount = next((one for one in container if one.id in ids), None)
            if why := mounts.why_shared(mount, space.f_blocks * space.f_frsize, self._plan, container, node):
                raise Impossible(f"its volume {why}: filling it could fill the disk of the node or of others")
            self._file = tempfile.TemporaryFile(dir=f"{PROC}/self/fd/{folder}")  # noqa: SIM115 (until the end)
        finally:
            os.close(folder)

    def begin(self) -> None:
        assert self._file is not None
        file = self._file.fileno()
        space = os.fstatvfs(file)
        taken, piece = 0, space.f_bfree * space.f_frsize
        while piece >= _BLOCK:
            try:
                os.posix_fallocate(file, taken, piece)
                taken += piece
            except OSError as error:
                if error.errno not in (errno.ENOSPC, errno.EDQUOT):
                    raise
                piece = piece // 2 // _BLOCK * _BLOCK

    def proof(self) -> str:
        assert self._file is not None
        space = os.fstatvfs(self._file.fileno())
        free, size = space.f_bavail * space.f_frsize, space.f_blocks * space.f_frsize
        return f"{free} of {size} bytes are free" if free <= _NEXT_TO_NOTHING else ""

    def end(self) -> None:
        if self._file:
            self._file.close()

    def is_over(self) -> bool:
        return self._file is None or self._file.closed
