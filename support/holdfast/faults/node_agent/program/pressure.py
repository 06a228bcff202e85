"""Uses up one container's CPU or memory limit, if the kernel enforces that limit and the node has that much free."""

from __future__ import annotations

import os
import time
from collections.abc import Callable, Mapping
from functools import partial
from math import ceil, inf
from typing import Any

from holdfast.faults.node_agent.program import cgroups, kernel
from holdfast.faults.node_agent.program.cgroups import Cgroup
from holdfast.faults.node_agent.program.kernel import Impossible
from holdfast.faults.node_agent.program.stressor import Stressor, WaitForBegin, burn_cpu, fill_memory

_MIB = 1 << 20
_LIMIT_TOLERANCE = 1.01  # runtimes round a limit
_EXIT_TIMEOUT_S = 2.0  # a throttled process needs some periods to exit
_CPU_SAMPLE_S = 1.0
_CPU_SAMPLES = 3  # starting the agent's own pod keeps the node busy for a moment
# The application can use a CPU without a busy thread until the quota is spent. These many spend it early in a period.
_THREADS_PER_CORE, _MIN_THREADS = 16, 8
_MIN_PERIODS = 10
_MIN_THROTTLED_PERIODS = 3  # on a busy node, the container does not get its whole quota in every period
_MIN_STRESSOR_SHARE = 0.5  # of the container's CPU time
_SPARE_PIDS = 16  # for the application's own new threads
# Memory that stays free, so that the kubelet evicts nothing. Its default threshold is 100 MiB, and providers set more.
_RESERVE_BYTES, _RESERVE_SHARE = 768 * _MIB, 0.05
_PAUSE_PROCESS_BYTES = 8 * _MIB  # a pod's limit leaves no room for its pause process


class _Pressure:
    """What CPU and memory pressure share: a stressor in the container's cgroups, which ends with the container."""

    def __init__(self, _: str, plan: Mapping[str, Any]) -> None:
        self._plan = plan
        self._main_pid = 0
        self._stressor: Stressor | None = None
        self._active_until = -inf
        self.doubt = ""

    def _find_limit(self, controller: str, limit_of: Callable[[Cgroup], float]) -> Cgroup:
        """Find the container, and return the cgroup that enforces the limit in its pod's spec."""
        cgroups.enter_node_namespace()
        self._main_pid = cgroups.main_process(self._plan["container"])
        # crun puts the processes into a child of the container's cgroup.
        own = [cgroup for cgroup in self._cgroup(controller).and_parents() if self._is_of_container(cgroup)]
        limiting = min(own, key=limit_of, default=None)
        if limiting is None or limit_of(limiting) > self._plan["limit"] * _LIMIT_TOLERANCE:
            raise Impossible(f"the kernel does not enforce its {controller} limit, so other pods could be affected")
        return limiting

    def _cgroup(self, controller: str) -> Cgroup:
        return Cgroup.of_process(self._main_pid, controller)

    def _is_of_container(self, cgroup: Cgroup) -> bool:
        return self._plan["container"] in str(cgroup.path)

    def _parents_of_container(self, cgroup: Cgroup) -> list[Cgroup]:
        """Return the pod's cgroup, and those above it."""
        return [parent for parent in cgroup.and_parents() if not self._is_of_container(parent)]

    def _start_stressor(self, work: Callable[[WaitForBegin], None], threads: int) -> None:
        """Start the stressor, which is idle until `begin`, and move it into the container's cgroups."""
        for cgroup in self._cgroup("cpu").and_parents():
            if cgroup.limit("pids.max") - int(cgroup.read("pids.current") or 0) < threads + _SPARE_PIDS:
                raise Impossible("it is too close to its limit of processes")
        self._stressor = Stressor(work, self._plan["seconds"])
        for cgroup in {self._cgroup(controller) for controller in ("cpu", "cpuacct", "memory")}:
            if not self._is_of_container(cgroup):
                raise Impossible("its container has no cgroup of its own")
            cgroup.add(self._stressor.pid)

    def _has_container_ended(self) -> bool:
        return kernel.state(self._main_pid) in "ZX"

    def begin(self) -> None:
        assert self._stressor is not None
        if self._has_container_ended():
            raise OSError("the container ended before the fault began")
        self._active_until = time.monotonic() + self._plan["seconds"]
        self._stressor.begin()

    def tend(self) -> None:
        """End the pressure with the container, whose cgroup the runtime could not remove otherwise."""
        if self._has_container_ended():
            self.end()

    def end(self) -> None:
        self._active_until = -inf
        if self._stressor:
            self._stressor.kill()

    def is_over(self) -> bool:
        return self._stressor is None or _happens_soon(self._stressor.has_exited)


class CpuStarvation(_Pressure):
    """Spends a container's CPU quota before its own processes can."""

    def prepare(self) -> None:
        self._limiting = self._find_limit("cpu", Cgroup.cpu_limit)
        self._accounting = self._cgroup("cpuacct")
        self._limit = self._limiting.cpu_limit()
        cpus = sorted(os.sched_getaffinity(self._main_pid))
        if self._limit >= len(cpus):
            raise Impossible(f"its CPU limit of {_cores(self._limit)} covers all {len(cpus)} CPUs on which it runs")
        if any(parent.cpu_limit() < self._limit for parent in self._parents_of_container(self._limiting)):
            raise Impossible("it shares a lower CPU limit with other containers")
        self._require_free_cpu()
        busy_cpus = cpus[: max(_MIN_THREADS, ceil(_THREADS_PER_CORE * self._limit))]
        self._start_stressor(partial(burn_cpu, busy_cpus), len(busy_cpus))

    def _require_free_cpu(self) -> None:
        """Raise Impossible unless the container's limit fits beside what the rest of the node uses now."""
        node = self._accounting.at(self._accounting.root)
        above_pod = self._parents_of_container(self._limiting)[1:]
        capacity = min([os.cpu_count() or 1, *(parent.cpu_limit() for parent in above_pod)])
        for _ in range(_CPU_SAMPLES):
            started, used_before = time.monotonic(), node.cpu_seconds() - self._accounting.cpu_seconds()
            time.sleep(_CPU_SAMPLE_S)
            used = node.cpu_seconds() - self._accounting.cpu_seconds() - used_before
            free = capacity - used / (time.monotonic() - started)
            if free >= self._limit:
                return
        raise Impossible(f"its node has {_cores(free)} of CPU free, less than its limit of {_cores(self._limit)}")

    def begin(self) -> None:
        assert self._stressor is not None
        self._periods_before = self._limiting.counters("cpu.stat")
        self._used_before = self._accounting.cpu_seconds()
        self._taken_before = self._stressor.cpu_seconds()
        super().begin()

    def tend(self) -> None:
        """Fail the agent if something else has killed the stressor, so that the run does not judge half a fault."""
        super().tend()
        ended_early = self._stressor and self._stressor.has_exited() and time.monotonic() < self._active_until
        if ended_early and not _happens_soon(self._has_container_ended):
            raise OSError("the process that causes the pressure was killed")

    def proof(self) -> str:
        """Return the kernel's counters once they show that the quota runs out, mostly spent by the stressor."""
        assert self._stressor is not None
        counters = self._limiting.counters("cpu.stat")
        if not counters or self._has_container_ended():
            raise OSError("the container ended before its starvation was proved")
        periods = counters["nr_periods"] - self._periods_before["nr_periods"]
        throttled = counters["nr_throttled"] - self._periods_before["nr_throttled"]
        taken = self._stressor.cpu_seconds() - self._taken_before
        used = self._accounting.cpu_seconds() - self._used_before
        share = min(1.0, taken / used) if used else 0.0
        self.doubt = (
            f"the kernel throttled it in {throttled} of {periods} periods at its limit of {_cores(self._limit)}, "
            f"and its own processes got {100 * (1 - share):.0f} % of its CPU time"
        )
        is_throttled = periods >= _MIN_PERIODS and throttled >= _MIN_THROTTLED_PERIODS
        return self.doubt if is_throttled and share >= _MIN_STRESSOR_SHARE else ""


class MemoryExhaustion(_Pressure):
    """Fills a container's memory until the OOM killer has ended the container, and not only one of its workers."""

    def prepare(self) -> None:
        self._limiting = self._find_limit("memory", Cgroup.memory_limit)
        self._limit = int(self._limiting.memory_limit())
        if _node_memory()["SwapTotal"] and self._limiting.may_swap():
            raise Impossible("it may use swap, so it would fill its node's swap space before it ran out of memory")
        if self._limiting.counters("memory.oom_control").get("oom_kill_disable"):
            raise Impossible("the OOM killer is turned off for it")
        if any(cgroup.limit("memory.high") < self._limit for cgroup in self._limiting.and_parents()):
            raise Impossible("the kernel would stall it before its memory limit (memory.high)")
        self._require_room_in_pod()
        spare = self._spare_bytes()
        if spare < self._limit:
            raise Impossible(
                f"its node has {_mebibytes(spare)} of memory free beyond a reserve against evictions, "
                f"less than its limit of {_mebibytes(self._limit)}"
            )
        self._own = self._cgroup("memory")
        self._kills = 0
        self._start_stressor(partial(fill_memory, self._limit, self._main_pid), 1)

    def _require_room_in_pod(self) -> None:
        """Raise Impossible if the pod's limit would be reached first, at which any of its containers may be killed."""
        *_, container = filter(self._is_of_container, self._limiting.and_parents())
        used_by_others = sum(sibling.working_set() for sibling in container.siblings())
        pod = container.at(container.path.parent)
        if pod.memory_limit() + _PAUSE_PROCESS_BYTES < self._limit + used_by_others:
            raise Impossible("its pod's memory limit would be reached first, which could kill another container")

    def _spare_bytes(self) -> float:
        """Return the memory that is free beyond the reserve, on the node and under each limit above the pod."""
        memory = _node_memory()
        # Unlike the kernel, the kubelet counts the active page cache as used.
        free = min(memory["MemAvailable"], memory["MemFree"] + memory["Inactive(file)"] + memory["SReclaimable"])
        above_pod = self._parents_of_container(self._limiting)[1:]
        free_in_parents = [parent.memory_limit() - parent.working_set() for parent in above_pod]
        return min([free, *free_in_parents]) - max(_RESERVE_BYTES, _RESERVE_SHARE * memory["MemTotal"])

    def begin(self) -> None:
        self._kills_before, self._kills_on_node_before = self._own.oom_kills() or 0, _oom_kills_on_node()
        super().begin()

    def tend(self) -> None:
        """Read the counter of kills while the cgroup exists, and give up if other pods have taken the free memory."""
        if time.monotonic() < self._active_until:
            self._count_kills()
            if self._spare_bytes() < 0:
                self.doubt = "its node ran short of memory, so the fault was ended"
                self.end()
        super().tend()

    def _count_kills(self) -> None:
        self._kills = max(self._kills, (self._own.oom_kills() or 0) - self._kills_before)

    def proof(self) -> str:
        """Return the kernel's count of kills once the container has ended. Raise OSError if there was none."""
        if not self._has_container_ended():
            # Some kernels kill one process at a time, as under cgroup v1, and spare those of a Guaranteed pod.
            self.doubt = self.doubt or "the OOM killer has not ended the container's main process"
            return ""
        self._count_kills()
        kills, scope = self._kills, "its cgroup"
        if not kills and self._own.oom_kills() is None:  # the runtime has removed the cgroup at once
            kills, scope = _oom_kills_on_node() - self._kills_on_node_before, "its node"
        if not kills:
            raise OSError("the container has ended, but not for lack of memory")
        return f"it ended at its limit of {_mebibytes(self._limit)}, and oom_kill of {scope} rose by {kills}"


def _happens_soon(condition: Callable[[], bool]) -> bool:
    """Wait for as long as a killed process may take to exit, and return whether the condition holds."""
    deadline = time.monotonic() + _EXIT_TIMEOUT_S
    while not condition() and time.monotonic() < deadline:
        time.sleep(0.01)
    return condition()


def _node_memory() -> dict[str, int]:
    """Return the figures of /proc/meminfo in bytes."""
    return {name: 1024 * size for name, size in cgroups.parse_counters(kernel.read("", "meminfo")).items()}


def _oom_kills_on_node() -> int:
    return cgroups.parse_counters(kernel.read("", "vmstat"))["oom_kill"]


def _cores(cores: float) -> str:
    return f"{max(0.0, cores) * 1000:.0f}m"


def _mebibytes(size: float) -> str:
    return f"{max(0.0, size) / _MIB:.0f}Mi"
