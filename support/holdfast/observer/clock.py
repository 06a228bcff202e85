"""Estimates the offset between two clocks, and its uncertainty (Cristian's algorithm)."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

_SAMPLES = 8  # the sample with the shortest round trip is used


@dataclass(frozen=True, slots=True)
class ClockReading:
    """The offset of a remote clock: `remote = local + offset`, give or take `uncertainty` seconds."""

    offset: float
    uncertainty: float

    def to_local_time(self, remote_time: float) -> float:
        """Convert a time on the remote clock to the local clock."""
        return remote_time - self.offset

    def widened_to_cover(self, later: ClockReading) -> ClockReading:
        """Combine two measurements of a clock offset into one whose error range includes both.

        This accounts for the clocks drifting apart between the measurements.
        """
        low = min(self.offset - self.uncertainty, later.offset - later.uncertainty)
        high = max(self.offset + self.uncertainty, later.offset + later.uncertainty)
        return ClockReading((low + high) / 2, (high - low) / 2)


def read_clock(
    remote_now: Callable[[], float], local_now: Callable[[], float], samples: int = _SAMPLES
) -> ClockReading:
    """Estimate a remote clock's offset from the local one, using the sample with the shortest round trip."""
    best = ClockReading(0.0, float("inf"))
    for _ in range(samples):
        before = local_now()
        remote_time = remote_now()
        after = local_now()
        reading = ClockReading(remote_time - (before + after) / 2, (after - before) / 2)
        best = min(best, reading, key=lambda candidate: candidate.uncertainty)
    return best
