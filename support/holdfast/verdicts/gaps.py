"""Finds the periods in which a probe had no success at all, and joins them into interruptions for the report.

`downtime.py` measures how long it takes until a service works for good. Here, any success ends a gap: a service that
answers every other request has only short gaps.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from math import inf
from statistics import median

from holdfast.verdicts.attempts import Attempt, end_time, start_time
from holdfast.verdicts.downtime import STABLE_RECOVERY_S
from holdfast.verdicts.unobserved import UnobservedPeriod, longest_observed_part

MIN_NOTICEABLE_S = 0.5  # a shorter wait is jitter, and a shorter outage beside the longest shows only in the error rate


@dataclass(frozen=True, slots=True)
class SuccessGap:
    """The gap between two consecutive successes."""

    lower: float  # seconds for which requests certainly failed or hung
    upper: float  # seconds from the start of the earlier success to the end of the later; infinite if none came
    start: float  # when the earlier success ended
    end: float
    failure_period: tuple[float, float] | None = None  # the period that `lower` measures; None if no request failed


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
    usual_latency = median(success.seconds for success in successes) if successes else inf

    result = []
    last_worked = -inf  # the service is known to have worked at this time or later
    longest_ordinary = -inf
    gap_start = since
    for success in successes:
        if success.end >= since:
            started_in_gap = finished[bisect_left(starts, gap_start) : bisect_left(starts, success.end)]
            down_since = last_worked if last_worked > -inf else min(since, success.start)
            upper = success.end - down_since
            is_ordinary = only_notable and _is_ordinary(
                started_in_gap, usual_latency, gap_start, success.end, unobserved
            )
            if not is_ordinary or upper > longest_ordinary:
                result.append(_bound_gap(started_in_gap, usual_latency, upper, gap_start, success.end))
            if is_ordinary:
                longest_ordinary = max(longest_ordinary, upper)
            gap_start = success.end
        last_worked = max(last_worked, success.earliest_effect_at)

    after_last_success = finished[bisect_left(starts, gap_start) :]
    if after_last_success:
        result.append(_bound_gap(after_last_success, usual_latency, upper=inf, start=gap_start, end=inf))
    elif unobserved and unobserved[-1].end > gap_start:  # the measurement never resumed
        end = unobserved[-1].end
        result.append(SuccessGap(0.0, end - last_worked, gap_start, end))
    return [_allowing_for(unobserved, gap) for gap in result] if unobserved else result


def _is_ordinary(
    attempts: Sequence[Attempt], usual_latency: float, start: float, end: float, unobserved: Sequence[UnobservedPeriod]
) -> bool:
    """Return whether the time between two successes was observed, and none of its `attempts` failed or hung."""
    for attempt in attempts:
        if not attempt.ok or _has_hung(attempt, usual_latency, end):
            return False
    return not unobserved or not any(period.start < end and start < period.end for period in unobserved)


def _has_hung(success: Attempt, usual_latency: float, until: float) -> bool:
    return until - _response_due_at(success, usual_latency) >= MIN_NOTICEABLE_S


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


def _bound_gap(attempts: Sequence[Attempt], usual_latency: float, upper: float, start: float, end: float) -> SuccessGap:
    """Work out how long the service was certainly down between two successes, at the times `start` and `end`.

    `attempts` are the requests that started in between. The service was down from when the first response was due until
    the last failure started, or until hanging requests completed. `upper` is passed on as the upper bound.
    """
    hung = [attempt for attempt in attempts if attempt.ok and _has_hung(attempt, usual_latency, end)]
    failures = [attempt for attempt in attempts if not attempt.ok]
    if not hung and not failures:
        return SuccessGap(0.0, upper, start, end)
    certain_from = min(min(attempt.end, _response_due_at(attempt, usual_latency)) for attempt in hung + failures)
    certain_until = end if hung else failures[-1].start
    failing = (certain_from, certain_until) if failures else None
    return SuccessGap(max(0.0, certain_until - certain_from), upper, start, end, failing)


def longest_success_gap(probe_gaps: Sequence[SuccessGap]) -> SuccessGap:
    """Return the bounds of the longest time without a successful request.

    The start, end and lower bound are those of the gap with the highest lower bound. The upper bound is the highest of
    any gap.
    """
    worst = max(probe_gaps, key=lambda gap: (gap.lower, gap.upper))
    return SuccessGap(worst.lower, max(gap.upper for gap in probe_gaps), worst.start, worst.end)


@dataclass(slots=True)
class ServiceInterruption:
    """An outage as a customer would count it: gaps at one endpoint that are less than STABLE_RECOVERY_S apart."""

    start: float
    end: float
    gaps: list[SuccessGap] = field(default_factory=list)
    probes: set[str] = field(default_factory=set)
    unobserved: Sequence[UnobservedPeriod] = ()

    @property
    def failure_period(self) -> tuple[float, float] | None:
        """The period in which requests certainly failed, or None if they only hung."""
        periods = [gap.failure_period for gap in self.gaps if gap.failure_period]
        if not periods:
            return None
        return min(start for start, _ in periods), max(end for _, end in periods)

    @property
    def bounds(self) -> SuccessGap:
        """The lower and upper bound of the interruption's duration.

        It is the time from the first failed request to the last, or the longest wait for a response if that is longer.
        """
        worst = longest_success_gap(self.gaps)
        lower, upper = worst.lower, worst.upper
        failing = self.failure_period
        if failing:
            first_failure, last_failure = failing
            lower = max(lower, longest_observed_part(first_failure, last_failure, self.unobserved))
            if upper < inf:
                failing_gaps = [gap for gap in self.gaps if gap.failure_period]
                last_success = min(gap.end - gap.upper for gap in failing_gaps)
                upper = max(upper, max(gap.end for gap in failing_gaps) - last_success)
        return SuccessGap(lower, upper, self.start, self.end)

    @property
    def is_noticeable(self) -> bool:
        """Whether the interruption lasted at least 0.5 s or never ended, which makes it worth listing in
        the report.
        """
        return self.bounds.lower >= MIN_NOTICEABLE_S or self.end == inf

    def overlaps(self, start: float, end: float) -> bool:
        """Return whether the interruption overlaps this period."""
        return self.start < end and start < self.end


def find_interruptions(
    gaps_by_probe: Mapping[str, Sequence[SuccessGap]], unobserved: Sequence[UnobservedPeriod] = ()
) -> list[ServiceInterruption]:
    """Merge the periods of failed or hanging requests at one endpoint into service interruptions, in time order.

    `gaps_by_probe` has the periods that each traffic generator saw. Periods less than 5 s apart are merged.
    """
    bad_gaps: list[tuple[str, SuccessGap]] = []
    for probe, probe_gaps in gaps_by_probe.items():
        bad_gaps.extend((probe, gap) for gap in probe_gaps if gap.failure_period or gap.lower)
    interruptions: list[ServiceInterruption] = []
    for probe, gap in sorted(bad_gaps, key=lambda entry: entry[1].start):
        if not interruptions or gap.start - interruptions[-1].end >= STABLE_RECOVERY_S:
            interruptions.append(ServiceInterruption(gap.start, gap.end, unobserved=unobserved))
        current = interruptions[-1]
        current.end = max(current.end, gap.end)
        current.gaps.append(gap)
        current.probes.add(probe)
    return interruptions
