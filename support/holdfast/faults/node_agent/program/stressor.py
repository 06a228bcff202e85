"""The child process of the node agent that uses up a container's CPU or memory.

It shares only the container's cgroups, so it needs nothing from the image. The kernel ends it when the agent dies, and
when its own timer expires.
"""

from __future__ import annotations

import contextlib
import hashlib
import os
import signal
import socket
import threading
from collections.abc import Callable, Sequence

from holdfast.faults.node_agent.program import cgroups, kernel
from holdfast.faults.node_agent.program.kernel import PROC, Impossible

WaitForBegin = Callable[[], None]
_READY = b"ready"
_SET_PARENT_DEATH_SIGNAL = 1
_HIGHEST_PRIORITY = -20
# That of a pod's pause process. The OOM killer then takes the application first, and the stressor before that process.
_OOM_SCORE = -998
_CHUNK_BYTES = 1 << 20
_CPU_TIME_FIELDS = slice(11, 13)


class Stressor:
    """Runs `work` in a child process. `work` prepares itself, calls its argument to wait, and then has `seconds`."""

    def __init__(self, work: Callable[[WaitForBegin], None], seconds: float) -> None:
        self._channel, childs_channel = socket.socketpair()
        self._has_exited = False
        self.pid = os.fork()
        if not self.pid:
            self._channel.close()
            _run_child(work, childs_channel, seconds)
        childs_channel.close()
        if (response := self._channel.recv(1024)) != _READY:
            raise Impossible(f"the process that causes the pressure cannot start: {response.decode()}")

    def begin(self) -> None:
        self._channel.send(b"!")

    def cpu_seconds(self) -> float:
        """Return the CPU time that all its threads have used."""
        return sum(map(int, cgroups.stat_fields(self.pid)[_CPU_TIME_FIELDS])) / os.sysconf("SC_CLK_TCK")

    def has_exited(self) -> bool:
        self._has_exited = self._has_exited or bool(os.waitpid(self.pid, os.WNOHANG)[0])
        return self._has_exited

    def kill(self) -> None:
        if not self.has_exited():
            os.kill(self.pid, signal.SIGKILL)


def _run_child(work: Callable[[WaitForBegin], None], channel: socket.socket, seconds: float) -> None:
    """Do the work and exit, without ever returning to the agent's code."""

    def wait_for_begin() -> None:
        channel.send(_READY)
        if not channel.recv(1):  # the agent is gone
            os._exit(0)
        signal.setitimer(signal.ITIMER_REAL, seconds)

    try:
        kernel.LIBC.prctl(_SET_PARENT_DEATH_SIGNAL, signal.SIGKILL, 0, 0, 0)
        signal.signal(signal.SIGALRM, signal.SIG_DFL)
        work(wait_for_begin)
    except (OSError, RuntimeError) as error:
        channel.send(str(error).encode())
    finally:
        os._exit(0)


def burn_cpu(cpus: Sequence[int], wait_for_begin: WaitForBegin) -> None:
    """Keep one thread busy on each of these CPUs.

    At equal priority, a mostly idle server would still get all the time that it asks for. Priorities count only within
    a cgroup, so the highest takes nothing more from other pods.
    """
    begun = threading.Event()

    def spin(cpu: int) -> None:
        begun.wait()
        with contextlib.suppress(OSError):  # the kubelet may have given that CPU to another pod
            os.sched_setaffinity(0, {cpu})
        while True:
            hashlib.pbkdf2_hmac("sha256", bytes(32), bytes(32), 10**9)  # computes without Python's global lock

    os.setpriority(os.PRIO_PROCESS, 0, _HIGHEST_PRIORITY)
    for cpu in cpus:  # started first, so that their memory is not charged to the container
        threading.Thread(target=spin, args=[cpu], daemon=True).start()
    wait_for_begin()
    begun.set()
    signal.pause()


def fill_memory(limit: int, main_pid: int, wait_for_begin: WaitForBegin) -> None:
    """Allocate memory until the container's main process has ended, but no more than `limit` bytes.

    The memory is in an unmapped file. That counts towards the cgroup's limit, but not towards this process's size, by
    which the OOM killer chooses.
    """
    for score in (0, _OOM_SCORE):
        with contextlib.suppress(PermissionError):  # a negative score needs CAP_SYS_RESOURCE
            (PROC / "self/oom_score_adj").write_text(str(score))
    file = kernel.LIBC.memfd_create(b"holdfast", 0)  # conda-forge's Python has no `os.memfd_create`
    wait_for_begin()
    for offset in range(0, limit, _CHUNK_BYTES):
        if kernel.state(main_pid) in "ZX":
            return
        os.posix_fallocate(file, offset, min(_CHUNK_BYTES, limit - offset))
