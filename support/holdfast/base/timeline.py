"""The timeline of a wait: what its polls observed, and when."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field

_MAX_ENTRIES = 40  # more would be hard to read
_MAX_ENTRY_LENGTH = 300  # characters; a whole object belongs in an attachment


@dataclass(frozen=True, slots=True)
class TimelineEntry:
    """What one poll observed."""

    at: float  # seconds since the wait began
    text: str
    after_gap: bool = False  # whether entries before it were left out to shorten a message


@dataclass(slots=True)
class Timeline:
    """The distinct observations of one wait, in order."""

    sights: list[TimelineEntry] = field(default_factory=list)

    def add(self, at: float, text: str) -> None:
        """Record an observation, unless it equals the previous one."""
        if len(text) > _MAX_ENTRY_LENGTH:
            text = text[:_MAX_ENTRY_LENGTH] + "…"
        if self.sights and self.sights[-1].text == text:
            return
        self.sights.append(TimelineEntry(at, text))
        if len(self.sights) > _MAX_ENTRIES:
            del self.sights[_MAX_ENTRIES // 2]  # the beginning and the end matter most

    def __str__(self) -> str:
        return render_timeline(self.sights)


def render_timeline(entries: Iterable[TimelineEntry]) -> str:
    """Return the observations on one line, each with its time."""
    parts = []
    for entry in entries:
        if entry.after_gap:
            parts.append("…")
        parts.append(f"{entry.at:.1f} s {entry.text}")
    return " | ".join(parts)
