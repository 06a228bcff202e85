"""CPU time that a hypervisor takes from this host. It slows down every node of the embedded cluster at once."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

_STAT = Path("/proc/stat")
_MIN_REPORTED_SHARE = 0.05  # of a scenario's CPU time: ten seconds at half speed in a hundred


@dataclass(frozen=True, slots=True)
class CpuTicks:
    """The stolen and the total CPU time of all cores since the host booted, in clock ticks."""

    stolen: int = 0
    total: int = 0

    @classmethod
    def now(cls) -> CpuTicks:
        """Read the current counters from /proc/stat. Return zeros if they are not available."""
        try:
            # user, nice, system, idle, iowait, irq, softirq, steal; guest time is part of the first two
            ticks = [int(word) for word in _STAT.read_text(encoding="ascii").split()[1:9]]
            return cls(ticks[7], sum(ticks))
        except (OSError, ValueError, IndexError):
            return cls()

    def steal_since(self) -> list[str]:
        """Return a message if CPU steal since this reading was high enough to delay responses, or else []."""
        now = self.now()
        share = (now.stolen - self.stolen) / max(1, now.total - self.total)
        message = f"the cluster's host lost {share * 100:.0f} % of its CPU time to its hypervisor (steal)"
        return [message] if share >= _MIN_REPORTED_SHARE else []
