"""Detects a shortage of CPU on this host. It slows down all nodes of a local cluster at once."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

_STAT = Path("/proc/stat")
_MIN_STOLEN_SHARE = 0.05  # of a scenario's CPU time: ten seconds at half speed in a hundred
_MIN_BUSY_SHARE = 0.95


@dataclass(frozen=True, slots=True)
class CpuTicks:
    """The stolen, the idle and the total CPU time of all cores since the host booted, in clock ticks."""

    stolen: int = 0
    idle: int = 0
    total: int = 0

    @classmethod
    def now(cls) -> CpuTicks:
        """Read the current counters from /proc/stat. Return zeros if they are not available."""
        try:
            # user, nice, system, idle, iowait, irq, softirq, steal; guest time is part of the first two
            ticks = [int(word) for word in _STAT.read_text(encoding="ascii").split()[1:9]]
            return cls(stolen=ticks[7], idle=ticks[3] + ticks[4], total=sum(ticks))
        except OSError, ValueError, IndexError:
            return cls()

    def shortage_since(self) -> list[str]:
        """Return a message if CPU time was short enough since this reading to delay responses, or else []."""
        now = self.now()
        elapsed = now.total - self.total
        if elapsed <= 0:
            return []
        stolen, busy = (now.stolen - self.stolen) / elapsed, 1 - (now.idle - self.idle) / elapsed
        if stolen >= _MIN_STOLEN_SHARE:
            return [f"this machine lost {stolen * 100:.0f} % of its CPU time to its hypervisor (steal)"]
        if busy >= _MIN_BUSY_SHARE:
            return [f"the CPUs of this machine were {busy * 100:.0f} % busy: stop other programs, and run again"]
        return []
