"""Periods in which nobody measured, as after the loss of an observer. They prove neither service nor downtime."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from holdfast.base.errors import Unknown
from holdfast.base.explanation import Explanation


@dataclass(frozen=True, slots=True, order=True)
class UnobservedPeriod:
    """A gap in the measurement. Times are on the observer's clock."""

    start: float
    end: float
    reason: str

    @property
    def seconds(self) -> float:
        """The length of the gap."""
        return self.end - self.start


def describe_unobserved(periods: Sequence[UnobservedPeriod]) -> str:
    """Return a clause that says for how long nothing was measured, and why."""
    reasons = ", and ".join(dict.fromkeys(period.reason for period in periods))
    return f"nothing was measured for {sum(period.seconds for period in periods):.1f} s, because {reasons}"


def require_observed(periods: Sequence[UnobservedPeriod], tolerated_s: float = 0.0) -> None:
    """Raise Unknown if a gap is longer than `tolerated_s`. Call this only if what was measured keeps the promise."""
    if any(period.seconds > tolerated_s for period in periods):
        headline = f"A failure may have been missed: {describe_unobserved(periods)}."
        raise Unknown(Explanation(headline, remedies=["Check your own monitoring for that time, or measure again."]))


def longest_observed_part(start: float, end: float, periods: Sequence[UnobservedPeriod]) -> float:
    """Return the seconds of the longest stretch between `start` and `end` that has no gap."""
    longest = 0.0
    for period in sorted(periods):
        if period.start < end and start < period.end:
            longest = max(longest, period.start - start)
            start = period.end
    return max(longest, end - start)
