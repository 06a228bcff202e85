"""CPU time that a hypervisor takes from this host. It slows down every node of the embedded cluster at once."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

_STAT = Path("/proc/stat")
_NOTABLE = 0.05  # of a scenario's CPU time: ten seconds at half speed in a hundred


@dataclass(frozen=True, slots=True)
class CpuTicks:
    """Of all cores since the host has booted."""

    stolen: int = 0
    total: int = 0

    @classmethod
    def now(cls) -> CpuTicks:
        """Zeros where the kernel does not tell."""
        try:
            # user, nice, system, idle, iowait, irq, softirq, steal; guest time is part of the first two
            ticks = [int(word) for word in _STAT.read_text(encoding="ascii").split()[1:9]]
            return cls(ticks[7], sum(ticks))
        except (OSError, ValueError, IndexError):
            return cls()

    def steal_since(self) -> list[str]:
        """One finding, if enough was taken to make answers late."""
        now = self.now()
        share = (now.stolen - self.stolen) / max(1, now.total - self.total)
        told = f"the cluster's host lost {share * 100:.0f} % of its CPU time to its hypervisor (steal)"
        return [told] if share >= _NOTABLE else []
