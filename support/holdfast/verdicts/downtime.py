"""Lower and upper bounds of an outage, from open-loop probe attempts.

What an attempt proves: a success that lasted from start to end proves that the service worked at one moment in
between, a failure that it did not at one moment in between. An outage therefore

- has lasted at least from the end of the first failure to the start of the last one (nothing more is certain), and
- at most from the start of the last success before it to the end of the first success after it that holds.

A write that has connected counts from its statement on. Unknown attempts are no successes: the client was
not told that it is done.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from itertools import pairwise

from holdfast.verdicts.attempts import Attempt

HOLD_S = 5.0  # uninterrupted success after which a service counts as recovered
_NEVER = float("inf")


@dataclass(frozen=True, slots=True)
class Outage:
    """One stretch without lasting success; times on the agent's clock, `last_good` -inf and `back` inf when unseen."""

    last_good: float  # start of the last success before
    first_failed: float  # end of the first failure
    last_failed: float  # start of the last failure
    back: float  # end of the first success that holds
    failures: int

    @property
    def lower(self) -> float:
        """Seconds that it has lasted for certain."""
        return max(0.0, self.last_failed - self.first_failed)

    @property
    def upper(self) -> float:
        """Seconds that it can have lasted at most; infinite when its end, or the time before it, was not seen."""
        return self.back - self.last_good

    @property
    def recovered(self) -> bool:
        return self.back < _NEVER


@dataclass(frozen=True, slots=True)
class Downtime:
    """The worst that was seen from a fault on: what is certain, and what is possible at most. Seconds."""

    lower: float
    upper: float
    outages: Sequence[Outage]
    failed_before: int  # attempts that had failed before the fault already: the service was not well

    @property
    def recovered(self) -> bool:
        """Whether the service was back for good when the observation ended."""
        return all(outage.recovered for outage in self.outages) and self.upper < _NEVER

    @property
    def worst(self) -> Outage | None:
        """The outage with the longest certain time, None when no attempt failed."""
        return max(self.outages, key=lambda outage: (outage.lower, outage.upper), default=None)

    def __str__(self) -> str:
        return in_words(self.lower, self.upper if self.recovered else None)


def in_words(lower: float, upper: float | None) -> str:
    """The figure of an outage, as every output shows it. `upper`: None or infinite when its end was not seen."""
    if upper is None or upper == _NEVER:
        return f"at least {lower:.2f} s, and not over when the observation ended"
    if round(lower, 2) == round(upper, 2):
        return f"{upper:.2f} s"
    return f"{lower:.2f} to {upper:.2f} s" if round(lower, 2) else f"at most {upper:.2f} s"


@dataclass(frozen=True, slots=True)
class Moment:
    """Something happened between these two times."""

    after: float
    before: float


@dataclass(frozen=True, slots=True)
class Gap:
    """The longest time in which no attempt was confirmed."""

    start: float
    end: float

    @property
    def seconds(self) -> float:
        return self.end - self.start


def downtime(
    attempts: Iterable[Attempt], since: float, hold: float = HOLD_S, patience: float = _NEVER, until: float = _NEVER
) -> Downtime:
    """Bounds of the worst outage among attempts that ended at `since` or later and began before `until`.

    A success that took longer than `patience` seconds counts as failed. Attempts
    before `since` only tell what the last success was. Give the attempts of one probe.
    """
    settled = [attempt for attempt in attempts if attempt.outcome != "open" and attempt.start < until]
    good = sorted((one for one in settled if _good(one, patience)), key=lambda attempt: attempt.end)
    bad = sorted((one for one in settled if not _good(one, patience)), key=lambda attempt: attempt.start)
    bad_after = [attempt for attempt in bad if attempt.end >= since]
    seen_until = max((attempt.start for attempt in settled), default=since)
    outages = [
        _outage(stretch, good, hold, seen_until)
        for stretch in _stretches(_telling(bad_after, settled, patience), good, hold)
    ]
    silences = [_silence(before, after) for before, after in _neighbours(good, since)]
    lower = max((outage.lower for outage in outages), default=0.0)
    upper = max([*(outage.upper for outage in outages), *silences], default=_NEVER)
    return Downtime(lower, upper, outages, len(bad) - len(bad_after))


def back_since(attempts: Sequence[Attempt], moment: Moment, fault: float) -> Downtime:
    """Bounds of the time from a moment, at or after the fault, until the service holds again.

    It has certainly lasted until the start of the last failed attempt; it was over at the latest when the first one
    after that which holds was confirmed. Attempts that hang and then succeed leave a silence, which counts, too.
    One that failed before the fault spoils the measurement.
    """
    later = [one for one in attempts if one.start >= min(moment.after, fault) or one.end >= moment.after]
    seen = downtime(later, min(moment.after, fault))
    lower = max([0.0, *(outage.last_failed - moment.before for outage in seen.outages)])
    good = sorted((one for one in later if one.ok), key=lambda attempt: attempt.end)
    silences = [after.end - max(before.start, moment.after) for before, after in _neighbours(good, moment.after)]
    first = [one.end - moment.after for one in good[:1]]
    upper = max([0.0, *first, *silences, *(outage.back - moment.after for outage in seen.outages)])
    before = sum(not one.ok and one.outcome != "open" and one.end < fault for one in attempts)
    return Downtime(lower, upper if later else _NEVER, seen.outages, before)


def longest_gap(attempts: Iterable[Attempt], since: float, until: float) -> Gap:
    """The longest time between two confirmations in a window; its edges count as confirmations."""
    ends = sorted(attempt.end for attempt in attempts if attempt.ok and since <= attempt.end <= until)
    edges = [since, *ends, until]
    pairs = pairwise(edges)
    return max((Gap(start, end) for start, end in pairs), key=lambda gap: gap.seconds)


def _good(attempt: Attempt, patience: float) -> bool:
    return attempt.ok and attempt.seconds <= patience


def _telling(bad: Sequence[Attempt], settled: Sequence[Attempt], patience: float) -> Sequence[Attempt]:
    """Extra attempts narrow the bounds of an outage, and must not make it longer the more of them there are.

    So one that failed between two steady successes does not count, unless only extra ones have failed.
    """
    steady = sorted((one for one in settled if not one.extra), key=lambda one: one.start)
    if all(one.extra for one in bad):
        return bad

    def is_alone(attempt: Attempt) -> bool:
        place = bisect_left(steady, attempt.start, key=lambda one: one.start)
        return 0 < place < len(steady) and all(_good(one, patience) for one in steady[place - 1 : place + 1])

    return [one for one in bad if not (one.extra and is_alone(one))]


def _stretches(bad: Sequence[Attempt], good: Sequence[Attempt], hold: float) -> list[list[Attempt]]:
    """Failures grouped into outages: between two outages lie `hold` seconds that begin with a success.

    An attempt counts at its start: one that hangs on after the service is back belongs to the outage it began in.
    """
    found: list[list[Attempt]] = []
    later = iter(good)  # by their end; failures come by their start, so no success is looked at twice
    first = next(later, None)
    for attempt in bad:
        while found and first and first.start < found[-1][-1].start:
            first = next(later, None)
        if not found or (first and attempt.start - first.end >= hold):
            found.append([])
        found[-1].append(attempt)
    return found


def _outage(bad: Sequence[Attempt], good: Sequence[Attempt], hold: float, seen_until: float) -> Outage:
    first_start, last_start = bad[0].start, max(attempt.decided_from for attempt in bad)
    before = (attempt.decided_from for attempt in good if attempt.end <= first_start)
    # Of the successes that began after the last failure the first to arrive bounds the return.
    back = min((attempt.end for attempt in good if attempt.decided_from >= last_start), default=_NEVER)
    if seen_until - back < hold:
        back = _NEVER  # not seen to hold
    first_failed = min(attempt.end for attempt in bad)
    return Outage(max(before, default=-_NEVER), first_failed, last_start, back, len(bad))


def _neighbours(good: Sequence[Attempt], since: float) -> list[tuple[Attempt, Attempt]]:
    return [(before, after) for before, after in pairwise(good) if after.end >= since]


def _silence(before: Attempt, after: Attempt) -> float:
    """How long the service can have been away between two confirmations that followed each other."""
    return after.end - before.decided_from
