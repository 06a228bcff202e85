"""Finds a container's cgroups on its node, and reads their limits and counters. Both cgroup v1 and v2 work."""

from __future__ import annotations

import ctypes
import os
from collections.abc import Iterator
from dataclasses import dataclass
from math import inf
from pathlib import Path, PurePosixPath

from holdfast.faults.node_agent.program import kernel, mounts
from holdfast.faults.node_agent.program.kernel import PROC, Impossible

_NEW_CGROUP_NAMESPACE = 0x02000000
_UNLIMITED_BYTES = 1 << 62  # cgroup v1 shows a larger number where there is no limit
_START_TIME_FIELD = 19  # of /proc/PID/stat, counted from the state


def enter_node_namespace() -> None:
    """Switch to the node's cgroup namespace. From a private one, other pods' cgroups cannot be joined."""
    with (PROC / "1/ns/cgroup").open() as namespace:
        if kernel.LIBC.setns(namespace.fileno(), _NEW_CGROUP_NAMESPACE):
            raise Impossible(f"its node's cgroups are out of reach ({os.strerror(ctypes.get_errno())})")


def stat_fields(pid: int) -> list[str]:
    """Return the fields of /proc/PID/stat from the state onwards, or [] if the process is gone."""
    return kernel.read(pid, "stat").rpartition(") ")[2].split()


def main_process(container: str) -> int:
    """Return the PID of the container's oldest process, with which the container ends."""
    start_times = {}
    for pid in kernel.cgroup_pids(container):
        if fields := stat_fields(pid):
            start_times[pid] = int(fields[_START_TIME_FIELD])
    if not start_times:
        raise Impossible("none of its processes is visible on its node")
    return min(start_times, key=lambda pid: start_times[pid])


def parse_counters(text: str) -> dict[str, int]:
    """Parse lines that have a name and a number, as in cpu.stat or /proc/meminfo."""
    counters = {}
    for line in text.splitlines():
        name, number, *_ = line.split()
        counters[name.removesuffix(":")] = int(number)
    return counters


@dataclass(frozen=True, slots=True)
class Cgroup:
    """One cgroup's directory. `root` is that of the whole node."""

    path: Path
    root: Path
    is_v2: bool

    @classmethod
    def of_process(cls, pid: int, controller: str) -> Cgroup:
        """Return the cgroup in which a controller, such as "cpu", accounts for a process."""
        paths = {}
        for line in kernel.read(pid, "cgroup").splitlines():
            _, controllers, path = line.split(":", 2)
            paths.update(dict.fromkeys(controllers.split(","), PurePosixPath(path)))
        is_v2 = controller not in paths
        member_of = paths.get("" if is_v2 else controller)
        for line in kernel.read(1, "mountinfo").splitlines():
            (mount,) = mounts.parse_mountinfo(line)
            options = line.rpartition(" ")[2].split(",")
            fits = mount.type == "cgroup2" if is_v2 else mount.type == "cgroup" and controller in options
            if fits and member_of and member_of.is_relative_to(mount.root):
                root = Path(f"{PROC}/1/root{mount.point}")
                return cls(root / member_of.relative_to(mount.root), root, is_v2)
        raise Impossible(f"its node has not mounted the cgroup controller {controller}")

    def at(self, path: Path) -> Cgroup:
        """Return another cgroup of the same hierarchy."""
        return Cgroup(path, self.root, self.is_v2)

    def and_parents(self) -> Iterator[Cgroup]:
        """Yield this cgroup, and then each one above it."""
        for path in (self.path, *self.path.parents):
            if path.is_relative_to(self.root):
                yield self.at(path)

    def siblings(self) -> list[Cgroup]:
        """Return the other cgroups that have the same parent."""
        return [self.at(path) for path in self.path.parent.iterdir() if path.is_dir() and path != self.path]

    def read(self, name: str) -> str:
        """Return a file's content, or "" if the controller is off or the cgroup is gone."""
        try:
            return (self.path / name).read_text().strip()
        except OSError:
            return ""

    def counters(self, name: str) -> dict[str, int]:
        return parse_counters(self.read(name))

    def limit(self, name: str) -> float:
        """Return the limit in a file, which is infinite if there is none."""
        text = self.read(name).partition(" ")[0]
        return int(text) if text.isdigit() and int(text) < _UNLIMITED_BYTES else inf

    def add(self, pid: int) -> None:
        """Move a process here with all its threads. Raise Impossible unless the kernel then lists it."""
        (self.path / "cgroup.procs").write_text(str(pid))
        if str(pid) not in self.read("cgroup.procs").split():
            raise Impossible("the kernel has not moved a process into its cgroup")

    def cpu_limit(self) -> float:
        """Return the CPU limit in cores."""
        quota = self.limit("cpu.max" if self.is_v2 else "cpu.cfs_quota_us")
        if quota == inf:
            return inf
        period = self.read("cpu.max").split()[1] if self.is_v2 else self.read("cpu.cfs_period_us")
        return quota / int(period)

    def cpu_seconds(self) -> float:
        """Return the CPU time used so far. In cgroup v1, the controller "cpuacct" has it."""
        microseconds = self.counters("cpu.stat").get("usage_usec")
        if microseconds is not None:
            return microseconds / 1e6
        return int((self.path / "cpuacct.usage").read_text()) / 1e9

    def memory_limit(self) -> float:
        """Return the memory limit in bytes."""
        return self.limit("memory.max" if self.is_v2 else "memory.limit_in_bytes")

    def working_set(self) -> int:
        """Return the bytes in use as the kubelet counts them, which is without the inactive page cache."""
        used = int(self.read("memory.current" if self.is_v2 else "memory.usage_in_bytes") or 0)
        inactive = self.counters("memory.stat").get("inactive_file" if self.is_v2 else "total_inactive_file", 0)
        return max(0, used - inactive)

    def may_swap(self) -> bool:
        """Return whether swap space can take memory beyond the limit, provided that the node has some."""
        if self.is_v2:
            return all(cgroup.limit("memory.swap.max") for cgroup in self.and_parents())
        return self.limit("memory.memsw.limit_in_bytes") > self.memory_limit()

    def oom_kills(self) -> int | None:
        """Return how many processes the OOM killer has killed here, or None if the cgroup is gone."""
        return self.counters("memory.events" if self.is_v2 else "memory.oom_control").get("oom_kill")
