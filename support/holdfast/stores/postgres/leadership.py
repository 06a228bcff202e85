"""Whether another member of a PostgreSQL took over, by confirmations and by the manager's history."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from holdfast.base.matchers import ComplaintMatcher, without_complaints


@dataclass(frozen=True, slots=True)
class HistoryEntry:
    """The database's own record of a change of leadership."""

    found: bool
    reason: str = ""
    time: str = ""
    leader: str = ""

    def __str__(self) -> str:
        return f"{self.time}: {self.reason}, then {self.leader}" if self.found else "no entry"

    def lacks(self) -> list[str]:
        if not self.found:
            return ["the history of the database has no entry for the change"]
        missing = [name for name in ("reason", "time", "leader") if not getattr(self, name)]
        return [f"the entry in the history of the database lacks its {name}" for name in missing]


@dataclass(frozen=True, slots=True)
class Change:
    """The primary before and after an incident."""

    before: str
    others: Sequence[str]  # that have confirmed on a later timeline
    history: HistoryEntry | None  # None: its manager keeps no record that holdfast can read
    causes: Sequence[str] = ()  # settings that keep others from taking over
    leads: str = ""  # after a switchover, the present primary: a name, or "nobody"
    steps: int = 1  # timelines between both, of a planned change: it must happen once
    proof: str = ""  # what the supervisor said when it was asked

    def __str__(self) -> str:
        return f"{self.before}, then {', '.join(self.others) or 'no other member'}; history: {self.history}"


def is_led_by_another() -> ComplaintMatcher[Change]:
    def complaints(seen: Change) -> list[str]:
        if seen.leads == "nobody":
            return [f"no primary; {seen.proof}"]
        if seen.leads == seen.before:
            return [f"{seen.before} still leads; {seen.proof}"]
        if not seen.others:
            return [*seen.causes, f"no other member took over from {seen.before}"]
        many = [] if seen.steps == 1 else [f"leadership changed {seen.steps} times instead of once"]
        return [*many, *(seen.history.lacks() if seen.history else ())]

    return without_complaints("another leader, and an entry in the history with time, reason and name", complaints)
