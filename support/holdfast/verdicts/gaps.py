"""Finds the periods in which a probe had no success at all, because its requests failed or hung.

`downtime.py` measures how long it takes until a service works for good. Here, any success ends a gap: a service that
answers every other request has only short gaps.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from math import inf

from holdfast.verdicts.attempts import Attempt, end_time, start_time
from holdfast.verdicts.unobserved import UnobservedPeriod, longest_observed_part

# A shorter wait is jitter. Shorter outages, other than the longest, count only towards the error rate.
MIN_NOTICEABLE_S = 0.5

_LATENCY_SAMPLES = 20  # the slowest of so many responses before a gap shows the usual latency


@dataclass(frozen=True, slots=True)
class SuccessGap:
    """The gap between two consecutive successes."""

    lower: float  # seconds for which requests certainly failed or hung
    upper: float  # seconds from the start of the earlier success to the end of the later; infinite if none came
    start: float  # when the earlier success ended
    end: float
    failure_period: tuple[float, float] | None = None  # the period that `lower` measures; None if no request failed
    has_hung: bool = False  # whether requests hung until the gap ended, and then succeeded


def find_success_gaps(
    attempts: Iterable[Attempt],
    since: float,
    unobserved: Sequence[UnobservedPeriod] = (),
    *,
    only_notable: bool = False,
) -> list[SuccessGap]:
    """Return the gaps between consecutive successful requests, in order, from the time `since` on.

    If requests failed after the last success, the last gap ends at infinity. An `unobserved` period counts towards
    an upper bound, and never towards a lower one.

    An hour of traffic has over 100,000 ordinary gaps, in which nothing failed, hung or went unobserved. `only_notable`
    keeps one of these only if it sets a new record for length. The longest gap and the interruptions stay the same.
    """
    finished = sorted((attempt for attempt in attempts if attempt.finished), key=start_time)
    starts = [attempt.start for attempt in finished]
    successes = sorted((attempt for attempt in finished if attempt.ok), key=end_time)
    # An earlier stall must not pass for the usual latency, or it would hide most of the next one.
    latency_at_first = max((success.seconds for success in successes if success.end < since), default=inf)

    def bound(upper: float, start: float, end: float, next_success: int) -> SuccessGap:
        first, last = bisect_left(starts, start), bisect_left(starts, end)
        attempts = finished[first:last]
        if end - start < MIN_NOTICEABLE_S and all(attempt.ok for attempt in attempts):
            return SuccessGap(0.0, upper, start, end)
        recent = successes[max(0, next_success - _LATENCY_SAMPLES) : next_success] or successes[-_LATENCY_SAMPLES:]
        usual_latency = min(latency_at_first, max((success.seconds for success in recent), default=inf))
        # An observer that was held up records responses late, and then sends the requests that were due meanwhile.
        delays = [min(attempt.start, end) - attempt.planned for attempt in finished[first : last + 1]]
        return _bound_gap(attempts, usual_latency, max([0.0, *delays]), SuccessGap(0.0, upper, start, end))

    result = []
    last_worked = -inf  # the service is known to have worked at this time or later
    longest_ordinary = -inf
    gap_start = since
    for index, success in enumerate(successes):
        if success.end >= since:
            down_since = last_worked if last_worked > -inf else min(since, success.start)
            gap = bound(success.end - down_since, gap_start, success.end, index)
            is_ordinary = only_notable and _is_ordinary(gap, unobserved)
            if not is_ordinary or gap.upper > longest_ordinary:
                result.append(gap)
            if is_ordinary:
                longest_ordinary = max(longest_ordinary, gap.upper)
            gap_start = success.end
        last_worked = max(last_worked, success.earliest_effect_at)

    if starts and starts[-1] >= gap_start:
        result.append(bound(inf, gap_start, inf, len(successes)))
    elif unobserved and unobserved[-1].end > gap_start:  # the measurement never resumed
        end = unobserved[-1].end
        result.append(SuccessGap(0.0, end - last_worked, gap_start, end))
    return [_allowing_for(unobserved, gap) for gap in result] if unobserved else result


def longest_hang(attempts: Iterable[Attempt], since: float, unobserved: Sequence[UnobservedPeriod] = ()) -> float:
    """Return a lower bound on the longest time for which all requests waited, before they succeeded after all."""
    gaps = find_success_gaps(attempts, since, unobserved, only_notable=True)
    return max((gap.lower for gap in gaps if gap.has_hung), default=0.0)


def _is_ordinary(gap: SuccessGap, unobserved: Sequence[UnobservedPeriod]) -> bool:
    """Return whether the gap was observed, and no request failed or hung in it."""
    if gap.failure_period or gap.has_hung:
        return False
    return not any(period.start < gap.end and gap.start < period.end for period in unobserved)


def _response_due_at(attempt: Attempt, usual_latency: float) -> float:
    """Return when a healthy service would have responded. The time that a slow client takes is no outage."""
    return attempt.start + max(usual_latency, attempt.client_s)


def _allowing_for(unobserved: Sequence[UnobservedPeriod], gap: SuccessGap) -> SuccessGap:
    """Return the gap with bounds that hold whatever happened while nothing was measured."""
    for period in unobserved:
        if period.start < gap.end and gap.start < period.end:
            lower = longest_observed_part(*gap.failure_period, unobserved) if gap.failure_period else gap.lower
            gap = replace(gap, lower=min(gap.lower, lower), upper=max(gap.upper, period.seconds))
    return gap


def _bound_gap(
    attempts: Sequence[Attempt], usual_latency: float, observer_delay_s: float, gap: SuccessGap
) -> SuccessGap:
    """Return the gap with the time for which the service was certainly down. `attempts` started in the gap.

    That is from when the first response was due until the last failure started, or until the service began to
    answer the hanging requests.
    """
    hung_until = gap.end - observer_delay_s - usual_latency
    hung = [
        attempt
        for attempt in attempts
        if attempt.ok and hung_until - _response_due_at(attempt, usual_latency) >= MIN_NOTICEABLE_S
    ]
    failures = [attempt for attempt in attempts if not attempt.ok]
    if not hung and not failures:
        return gap
    certain_from = min(min(attempt.end, _response_due_at(attempt, usual_latency)) for attempt in hung + failures)
    certain_until = hung_until if hung else failures[-1].start
    return replace(
        gap,
        lower=max(0.0, certain_until - certain_from),
        failure_period=(certain_from, certain_until) if failures else None,
        has_hung=bool(hung),
    )


def longest_success_gap(probe_gaps: Sequence[SuccessGap]) -> SuccessGap:
    """Return the bounds of the longest time without a successful request.

    The start, end and lower bound are those of the gap with the highest lower bound. The upper bound is the highest of
    any gap.
    """
    worst = max(probe_gaps, key=lambda gap: (gap.lower, gap.upper))
    return SuccessGap(worst.lower, max(gap.upper for gap in probe_gaps), worst.start, worst.end)
