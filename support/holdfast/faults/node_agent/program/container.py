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
_STOP_TIMEOUT_S = 2.0  # a thread that waits for disk I/O stops only when that completes
_BLOCK_BYTES = 4096
_NEGLIGIBLE_BYTES = 64 * 1024
_INVISIBLE = "none of its processes is visible on its node"


def _ptrace(request: int, thread: int, signal: int = 0) -> bool:
    """Call ptrace(2) on a thread, and return whether it succeeded."""
    return not kernel.LIBC.ptrace(*map(ctypes.c_long, (request, thread, 0, signal)))


class ContainerFreeze:
    """Freezes every thread of a container with ptrace, including PID 1.

    The cgroup freezer is unsuitable: it would outlive the agent, and the runtime refuses an exec probe in a frozen
    container, which the kubelet does not count as a failure.
    """

    def __init__(self, _: str, plan: Mapping[str, Any]) -> None:
        self._container = plan["container"]
        self._attached: dict[int, int] = {}  # thread -> the signal that it was about to get
        self._frozen: list[int] = []

    def prepare(self) -> None:
        if not (pids := kernel.cgroup_pids(self._container)):
            raise Impossible(_INVISIBLE)
        for pid in pids:
            status = kernel.read(pid, "status")
            if status and "TracerPid:\t0\n" not in status:
                raise Impossible("a debugger is attached to it")
        if kernel.read("sys", "kernel/yama/ptrace_scope").strip() == "3":
            raise Impossible("its node forbids ptrace (kernel.yama.ptrace_scope is 3)")

    def begin(self) -> None:
        """Attach to every thread and stop it, repeating until no new thread has appeared."""
        tried: set[int] = set()
        while new_threads := [tid for tid in self._list_thread_ids() if tid not in tried]:
            tried.update(new_threads)
            for thread in new_threads:
                if _ptrace(_SEIZE, thread):
                    self._attached[thread] = 0
                    _ptrace(_INTERRUPT, thread)
                elif ctypes.get_errno() != errno.ESRCH and kernel.state(thread) not in "ZX":
                    raise OSError(ctypes.get_errno(), f"ptrace of thread {thread} is refused")
            deadline = time.monotonic() + _STOP_TIMEOUT_S
            while time.monotonic() < deadline and any(kernel.state(tid) not in "tZX" for tid in self._attached):
                time.sleep(0.002)
        self._frozen = list(self._attached)

    def list_pids(self) -> list[int]:
        """Return the processes to freeze."""
        return kernel.cgroup_pids(self._container)

    def _list_thread_ids(self) -> list[int]:
        thread_ids: list[int] = []
        for pid in self.list_pids():
            with contextlib.suppress(OSError):
                thread_ids += [int(task.name) for task in (PROC / str(pid) / "task").iterdir()]
        return thread_ids

    def tend(self) -> None:
        """Reap the traced threads that have exited, and remember the signals that the others have received.

        The kernel reports a traced thread's exit to its tracer first, so without this the kubelet could not kill the
        container.
        """
        with contextlib.suppress(ChildProcessError):
            while (wait_result := os.waitpid(-1, os.WNOHANG | _ALL_CHILDREN))[0]:
                thread, status = wait_result
                if not os.WIFSTOPPED(status):
                    self._attached.pop(thread, None)
                elif not status >> 16:  # stopped by a signal, not by the interruption
                    self._attached[thread] = os.WSTOPSIG(status)

    def proof(self) -> str:
        """Return a message confirming that all live threads are stopped, or "" if they are not."""
        states = [state for state in map(kernel.state, self._attached) if state not in "ZX"]
        return f"ptrace has stopped all {len(states)} threads" if set(states) == {_TRACED} else ""

    def end(self) -> None:
        """Detach from the threads, and deliver their pending signals. Any that fail are retried on the next call."""
        self.tend()
        for thread, signal in list(self._attached.items()):
            if _ptrace(_DETACH, thread, signal):
                del self._attached[thread]

    def is_over(self) -> bool:
        return all(kernel.state(thread) != _TRACED for thread in self._frozen)


class VolumeFill:
    """Fills a container's volume with an unlinked file, provided that its PVC has a file system of its own."""

    def __init__(self, _: str, plan: Mapping[str, Any]) -> None:
        self._plan = plan
        self._file: IO[bytes] | None = None

    def prepare(self) -> None:
        """Open the empty filler file. Raise Impossible if the volume may share its file system."""
        if not (pids := kernel.cgroup_pids(self._plan["container"])):
            raise Impossible(_INVISIBLE)
        folder = os.open(f"{PROC}/{pids[0]}/root{self._plan['folder']}", os.O_RDONLY | os.O_DIRECTORY)
        try:
            space = os.fstatvfs(folder)
            mount_ids = re.findall(r"mnt_id:\s*(\d+)", kernel.read("self", f"fdinfo/{folder}"))
            container_mounts = mounts.parse_mountinfo(kernel.read(pids[0], "mountinfo"))
            node_mounts = mounts.parse_mountinfo(kernel.read(1, "mountinfo"))
            mount = next((entry for entry in container_mounts if entry.id in mount_ids), None)
            size = space.f_blocks * space.f_frsize
            if reason := mounts.why_shared(mount, size, self._plan, container_mounts, node_mounts):
                raise Impossible(f"its volume {reason}: filling it could also fill the node's disk or other volumes")
            self._file = tempfile.TemporaryFile(dir=f"{PROC}/self/fd/{folder}")  # noqa: SIM115 (until the end)
        finally:
            os.close(folder)

    def begin(self) -> None:
        """Allocate all free space, halving the chunk size whenever a chunk does not fit."""
        assert self._file is not None
        file = self._file.fileno()
        space = os.fstatvfs(file)
        allocated, chunk = 0, space.f_bfree * space.f_frsize
        while chunk >= _BLOCK_BYTES:
            try:
                os.posix_fallocate(file, allocated, chunk)
                allocated += chunk
            except OSError as error:
                if error.errno not in (errno.ENOSPC, errno.EDQUOT):
                    raise
                chunk = chunk // 2 // _BLOCK_BYTES * _BLOCK_BYTES

    def proof(self) -> str:
        """Return a message with the free space if the volume is full, or "" if it is not."""
        assert self._file is not None
        space = os.fstatvfs(self._file.fileno())
        free, size = space.f_bavail * space.f_frsize, space.f_blocks * space.f_frsize
        return f"{free} of {size} bytes are free" if free <= _NEGLIGIBLE_BYTES else ""

    def end(self) -> None:
        if self._file:
            self._file.close()

    def is_over(self) -> bool:
        return self._file is None or self._file.closed
