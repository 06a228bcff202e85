"""Checks that a PostgreSQL has a new primary, using confirmed writes and the failover manager's history."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from holdfast.plugin.store import Complaint, ComplaintMatcher, without_complaints


@dataclass(frozen=True, slots=True)
class HistoryEntry:
    """The failover manager's record of a change of primary."""

    found: bool
    reason: str = ""
    time: str = ""
    primary: str = ""

    def __str__(self) -> str:
        return f"{self.time}: {self.reason}, then {self.primary}" if self.found else "no entry"

    def describe_missing(self) -> list[str]:
        """Return a message if the history entry is missing, or one for each of its empty fields."""
        if not self.found:
            return ["the failover history has no entry for the change of primary"]
        missing = [name for name in ("reason", "time", "primary") if not getattr(self, name)]
        return [f"the entry in the failover history has no {name}" for name in missing]


@dataclass(frozen=True, slots=True)
class PrimaryChange:
    """The primary before and after an incident."""

    before: str
    successors: Sequence[str]  # the members that have confirmed writes on a later timeline
    history: HistoryEntry | None  # None if the failover manager keeps no history that holdfast can read
    causes: Sequence[Complaint] = ()  # settings that prevent a promotion
    current_primary: str = ""  # the primary after a switchover: a name, or "nobody"
    promotions: int = 1  # the number of promotions during a switchover, which must be 1
    proof: str = ""  # the failover manager's response to the switchover request

    def __str__(self) -> str:
        return f"{self.before}, then {', '.join(self.successors) or 'no other member'}; history: {self.history}"


def has_new_primary() -> ComplaintMatcher[PrimaryChange]:
    """Return a matcher that requires a new primary, and a complete history entry if the manager keeps a history."""

    def complaints(change: PrimaryChange) -> list[Complaint]:
        if change.current_primary == "nobody":
            return [f"no primary; {change.proof}"]
        if change.current_primary == change.before:
            return [f"{change.before} is still the primary; {change.proof}"]
        if not change.successors:
            return [*change.causes, f"no other member took over from {change.before}"]
        problems: list[Complaint] = []
        if change.promotions != 1:
            problems.append(f"the primary changed {change.promotions} times instead of once")
        if change.history:
            problems.extend(change.history.describe_missing())
        return problems

    return without_complaints("a new primary, and a history entry with the time, the reason and its name", complaints)
