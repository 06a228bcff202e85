"""The bounds of a restore's duration or data loss, and how they are written."""

from __future__ import annotations

from dataclasses import dataclass
from math import inf
from typing import Literal

LimitResult = Literal["kept", "broken", "not known"]

_MINUTE = 60
_HOUR = 3600


def format_time_span(seconds: float) -> str:
    """Format a duration in the unit that a reader would choose."""
    if seconds < 2 * _MINUTE:
        return f"{round(seconds, 1):g} s"
    if seconds < 2 * _HOUR:
        return f"{round(seconds / _MINUTE, 1):g} minutes"
    return f"{round(seconds / _HOUR, 1):g} hours"


@dataclass(frozen=True, slots=True)
class DurationBounds:
    """The lower and upper bound of a duration, in seconds."""

    lower: float
    upper: float = inf

    def compare_with_limit(self, limit: float) -> LimitResult:
        """Return "kept" if the duration is certainly within `limit`, "broken" if certainly over it, or "not known"."""
        if self.lower > limit:
            return "broken"
        if self.upper <= limit:
            return "kept"
        return "not known"

    def __str__(self) -> str:
        if self.upper == inf:
            return f"more than {format_time_span(self.lower)}"
        least, most = format_time_span(self.lower), format_time_span(self.upper)
        return least if least == most else f"{least} to {most}"
