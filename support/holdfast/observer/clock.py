"""Estimates the offset between two clocks, and its uncertainty (Cristian's algorithm)."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

_SAMPLES = 8  # the sample with the shortest round trip is used


@dataclass(frozen=True, slots=True)
class ClockReading:
    """`theirs = ours + offset`, right to within `uncertainty` seconds either way."""

    offset: float
    uncertainty: float

    def to_ours(self, theirs: float) -> float:
        return theirs - self.offset

    def joined(self, later: ClockReading) -> ClockReading:
        """One reading for the time between two: it covers both, and so the drift between them."""
        low = min(self.offset - self.uncertainty, later.offset - later.uncertainty)
        high = max(self.offset + self.uncertainty, later.offset + later.uncertainty)
        return ClockReading((low + high) / 2, (high - low) / 2)


def read_clock(ask: Callable[[], float], ours: Callable[[], float], samples: int = _SAMPLES) -> ClockReading:
    """Samples the remote clock; each reading was taken at some point during its round trip."""
    best = ClockReading(0.0, float("inf"))
    for _ in range(samples):
        before = ours()
        theirs = ask()
        after = ours()
        reading = ClockReading(theirs - (before + after) / 2, (after - before) / 2)
        best = min(best, reading, key=lambda candidate: candidate.uncertainty)
    return best
