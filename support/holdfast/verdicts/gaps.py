"""The times in which a probe had no success at all, each between two bounds.

`downtime` asks how long it takes until the service works for good. Here any success ends an outage: where every other
request succeeds, the service is not away.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from math import inf
from statistics import median

from holdfast.verdicts.attempts import Attempt

NOTICED_S = 0.5  # a shorter wait is jitter, and a shorter outage beside the longest shows only in the error rate


@dataclass(frozen=True, slots=True)
class Unserved:
    """The time between two successes that followed each other."""

    lower: float  # seconds for which requests certainly failed or hung
    upper: float  # seconds from the start of the last success before to the end of the next; infinite without one
    start: float  # the end of the success before
    end: float
    failing: tuple[float, float] | None = None  # from when to when `lower` counts; None if no request failed


def gaps(attempts: Iterable[Attempt], since: float) -> list[Unserved]:
    """Those that end at `since` or later, in their order. Give the attempts of one probe."""
    settled = sorted((one for one in attempts if one.outcome != "open"), key=lambda one: one.start)
    good = sorted((one for one in settled if one.ok), key=lambda one: one.end)
    usual, starts = median([one.seconds for one in good] or [inf]), [one.start for one in settled]
    found, worked, answered = [], -inf, -inf
    for success in good:
        if success.end >= since:
            begin = max(answered, since)
            begun = settled[bisect_left(starts, begin) : bisect_left(starts, success.end)]
            upper = success.end - (worked if worked > -inf else min(since, success.start))
            found.append(_gap(begun, usual, upper, begin, success.end))
        worked, answered = max(worked, success.decided_from), success.end
    if rest := settled[bisect_left(starts, max(answered, since)) :]:
        found.append(_gap(rest, usual, inf, max(answered, since), inf))
    return found


def _gap(begun: Sequence[Attempt], usual: float, upper: float, start: float, end: float) -> Unserved:
    """Describe a gap by the attempts that began in it.

    It is certain from when the first was due until the last failed one began, or the hanging ones were answered.
    """
    hung = [one for one in begun if one.ok and end - one.start - usual >= NOTICED_S]
    unserved = [*hung, *(one for one in begun if not one.ok)]
    if not unserved:
        return Unserved(0.0, upper, start, end)
    due = min(min(one.end, one.start + usual) for one in unserved)
    until = end if hung else unserved[-1].start
    failing = (due, until) if len(unserved) > len(hung) else None
    return Unserved(max(0.0, until - due), upper, start, end, failing)


def longest(found: Sequence[Unserved]) -> Unserved:
    """The worst that is certain, with the worst that is possible in any of them."""
    worst = max(found, key=lambda one: (one.lower, one.upper))
    return Unserved(worst.lower, max(one.upper for one in found), worst.start, worst.end)
