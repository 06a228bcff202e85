"""How long a promised return is watched: beyond the limit after a relapse, and not long once it is broken for sure."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from holdfast.verdicts.attempts import Attempt, Journal, Row
from holdfast.verdicts.downtime import Moment, back_since, downtime
from holdfast.verdicts.relapses import Relapses, relapses

FULL_STRENGTH_S = 120.0  # seconds: the limit of what is promised after every fault, whatever the scenario says
_BEYOND_S = 10.0  # for which an outage is measured beyond its limit, so that a narrow miss gets both its bounds


@dataclass(frozen=True, slots=True)
class PromisedReturn:
    """Service again within `limit` seconds of an outage's start, or of `since`. Times are on the agent's clock."""

    limit: float
    fault: float
    since: Moment | None = None

    def keeps_open(self, seen: Relapses, newest: float) -> bool:
        """Whether a relapse keeps the watch open when the newest attempt that has ended began at `newest`."""
        return seen.count > 0 and newest <= (self.since.before if self.since else seen.first_failure) + self.limit

    def is_long_broken(self, attempts: Sequence[Attempt], journal: Journal, *, soon: bool = True) -> bool:
        """Never while the observer is still finding out whether its own rate is the cause.

        Unless `soon`, not while the clean-up would wait for the return anyway.
        """
        far = max(self.limit + _BEYOND_S, 0.0 if soon else FULL_STRENGTH_S)
        if not any(one.start - self.fault > far and not one.ok and one.outcome != "open" for one in attempts):
            return False
        if any(one.raised is not None and one.start >= self.fault for one in journal.slow_phases):
            return False
        bounds = back_since(attempts, self.since, self.fault) if self.since else downtime(attempts, self.fault)
        return bounds.lower > far


def doubts(attempts: Sequence[Attempt], row: Row, since: float, promised: PromisedReturn | None) -> tuple[bool, bool]:
    """Whether relapses ask for a longer row than this one, and whether for more time."""
    ended = [one for one in attempts if one.start < row.horizon]
    seen = relapses(ended, promised.fault, promised.since) if promised else relapses(ended, since)
    return seen.row < seen.row_needed, bool(promised and ended and promised.keeps_open(seen, ended[-1].start))
