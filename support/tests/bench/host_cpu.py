"""Counts the CPU time of the whole host, and takes half of it away to imitate a slower machine."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

_CGROUPS = Path("/sys/fs/cgroup")
_TICKS_PER_S = os.sysconf("SC_CLK_TCK")
# The highest weight, and 10 ms in every 20. An ordinary busy loop would take almost nothing from the cluster, because
# its nodes have a higher weight than the rest of the host.
_SETTINGS_V1 = {"cpu.shares": "262144", "cpu.cfs_period_us": "20000", "cpu.cfs_quota_us": "10000"}
_SETTINGS_V2 = {"cpu.weight": "10000", "cpu.max": "10000 20000"}

_busy_loops: list[subprocess.Popen] = []


def used_seconds() -> float:
    """Return the CPU seconds that the host has used since it booted, without those of the running busy loops."""
    user, nice, system, _idle, _iowait, irq, softirq = map(int, Path("/proc/stat").read_text().split()[1:8])
    ticks = user + nice + system + irq + softirq
    for loop in _busy_loops:
        loop_user, loop_system = map(int, Path(f"/proc/{loop.pid}/stat").read_text().split()[13:15])
        ticks -= loop_user + loop_system
    return ticks / _TICKS_PER_S


@contextmanager
def halved() -> Iterator[None]:
    """Take half of every core's time away from all other processes. This needs root."""
    with ExitStack() as loops:
        for core in os.sched_getaffinity(0):
            loops.enter_context(_busy_loop(core))
        yield


@contextmanager
def _busy_loop(core: int) -> Iterator[None]:
    """Run a busy loop for half of one core's time. It also ends if this process is killed."""
    is_v2 = (_CGROUPS / "cgroup.controllers").exists()
    cgroup = (_CGROUPS if is_v2 else _CGROUPS / "cpu") / f"holdfast-bench-{core}"
    cgroup.mkdir(exist_ok=True)
    script = f"while kill -0 {os.getpid()}; do :; done"
    loop = subprocess.Popen(["taskset", "--cpu-list", str(core), "sh", "-c", script])
    _busy_loops.append(loop)
    try:
        for name, value in (_SETTINGS_V2 if is_v2 else _SETTINGS_V1).items():
            (cgroup / name).write_text(value)
        (cgroup / "cgroup.procs").write_text(str(loop.pid))
        yield
    finally:
        _busy_loops.remove(loop)
        loop.kill()
        loop.wait()
        cgroup.rmdir()
