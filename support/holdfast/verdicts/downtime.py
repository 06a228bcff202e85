"""Computes how long a service was down, as a lower and an upper bound.

An attempt takes time. A success proves only that the service worked at some moment between the attempt's start and its
end, and a failure proves only that it did not. So the exact downtime is never known, but two bounds are:

    attempts   [ ok ]  [fail]  [fail]  [fail]  [ ok ]  [ ok ] ...
    lower                   |----------|                end of the first failure to start of the last
    upper      |------------------------------------|   start of the last success to end of the next

The service counts as recovered only after STABLE_RECOVERY_S seconds without a failure. Failures that are closer
together belong to one outage. A stall, in which requests are sent and none succeeds, counts even if nothing fails.

A write counts from the moment its statement was sent, if that is known. An indeterminate attempt counts as a failure,
because its client received no confirmation.

A service can also come back and then keep failing now and then. `Relapses`, at the end of this file, deals with that.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from itertools import pairwise
from math import inf

from holdfast.verdicts.attempts import Attempt, end_time, start_time
from holdfast.verdicts.gaps import longest_hang
from holdfast.verdicts.unobserved import UnobservedPeriod, longest_observed_part

STABLE_RECOVERY_S = 5.0  # uninterrupted success after which a service counts as recovered

_SUCCESSES_BEFORE_RELAPSE = 10  # steady, in a row, and all answered before the failure started; or STABLE_RECOVERY_S
_MIN_CONTINUING_RELAPSES = 5  # fewer may be the stages of one fault, such as the evictions of a drain
# The final streak of successes is compared with the longest streak before a relapse.
_AWAITED_STREAK_FACTOR = 3  # the traffic runs until the final streak is this many times as long
_REQUIRED_STREAK_FACTOR = 2  # below this factor, the relapses count as continuing
_MAX_REQUIRED_STREAK = 1000  # a service that fails one request in 200 reaches this once in 150 tries


@dataclass(frozen=True, slots=True)
class Outage:
    """A period without lasting success. Times are on the observer's clock."""

    last_good: float  # start of the last success before it; minus infinity if there was none
    first_failed: float  # end of the first failure
    last_failed: float  # start of the last failure
    recovered_at: float  # end of the first lasting success; infinity if there was none
    failures: int

    @property
    def lower(self) -> float:
        """The seconds that the outage certainly lasted."""
        return max(0.0, self.last_failed - self.first_failed)

    @property
    def upper(self) -> float:
        """The most seconds that the outage can have lasted. Infinite if its start or its end was not observed."""
        return self.recovered_at - self.last_good

    @property
    def recovered(self) -> bool:
        """Whether the outage was observed to end."""
        return self.recovered_at < inf


@dataclass(frozen=True, slots=True)
class Downtime:
    """The bounds, in seconds, of the longest outage since a fault."""

    lower: float
    upper: float
    outages: Sequence[Outage]
    failed_before: int  # attempts that failed before the fault, which means that the service was already unhealthy

    @property
    def recovered(self) -> bool:
        """Whether the service was back for good when the observation ended."""
        return all(outage.recovered for outage in self.outages) and self.upper < inf

    @property
    def worst(self) -> Outage | None:
        """The longest outage, judged by how long it certainly lasted, or None if no request failed."""
        return max(self.outages, key=lambda outage: (outage.lower, outage.upper), default=None)

    def __str__(self) -> str:
        return format_downtime(self.lower, self.upper if self.recovered else None)


def format_downtime(lower: float, upper: float | None) -> str:
    """Format the bounds of an outage as every output shows them. `upper` is None or infinite if it did not end."""
    if upper is None or upper == inf:
        return f"at least {lower:.2f} s with no recovery observed"
    if round(lower, 2) == round(upper, 2):
        return f"{upper:.2f} s"
    if round(lower, 2) == 0:
        return f"at most {upper:.2f} s"
    return f"{lower:.2f} to {upper:.2f} s"


@dataclass(frozen=True, slots=True)
class Moment:
    """The earliest and the latest time at which an event can have happened."""

    earliest: float
    latest: float


def downtime(
    attempts: Iterable[Attempt],
    since: float,
    hold: float = STABLE_RECOVERY_S,
    patience: float = inf,
    until: float = inf,
) -> Downtime:
    """Return the lower and upper bound of the longest outage that these requests show.

    Args:
        attempts: The requests of one traffic generator.
        since: The time of the fault. Earlier failures are counted separately.
        hold: How many seconds without a failure end an outage.
        patience: A success that took more seconds than this counts as a failure.
        until: Requests that started at this time or later are ignored.
    """
    finished = [attempt for attempt in attempts if attempt.finished and attempt.start < until]
    successes = sorted((attempt for attempt in finished if _served_in_time(attempt, patience)), key=end_time)
    failures = sorted((attempt for attempt in finished if not _served_in_time(attempt, patience)), key=start_time)
    failures_since_fault = [attempt for attempt in failures if attempt.end >= since]
    counted_failures = _without_isolated_extras(failures_since_fault, finished, patience)
    observed_until = max((attempt.start for attempt in finished), default=since)

    outages = []
    for group in _group_into_outages(counted_failures, successes, hold):
        outages.append(_bound_outage(group, successes, hold, observed_until))

    upper_bounds = [outage.upper for outage in outages]
    # The service may have been down between any two successes, even if no attempt failed.
    for earlier, later in pairwise(successes):
        if later.end >= since:
            upper_bounds.append(later.end - earlier.earliest_effect_at)

    return Downtime(
        lower=max([longest_hang(finished, since), *(outage.lower for outage in outages)]),
        upper=max(upper_bounds, default=inf),
        outages=outages,
        failed_before=len(failures) - len(failures_since_fault),
    )


def allow_for_gaps(bounds: Downtime, unobserved: Sequence[UnobservedPeriod], hang_s: float = 0.0) -> Downtime:
    """Return bounds that hold whether the service was up or down while nothing was measured.

    `hang_s` is the longest time for which requests were seen to hang.
    """
    if not unobserved:
        return bounds
    certain = [longest_observed_part(outage.first_failed, outage.last_failed, unobserved) for outage in bounds.outages]
    possible = [(outage.last_good, outage.recovered_at) for outage in bounds.outages]
    possible += [(period.start, period.end) for period in unobserved]
    upper = bounds.upper
    joined_start, joined_end = min(possible)
    for start, end in sorted(possible):
        if start - joined_end >= STABLE_RECOVERY_S:
            joined_start = start
        joined_end = max(joined_end, end)
        upper = max(upper, joined_end - joined_start)
    return replace(bounds, lower=min(bounds.lower, max([hang_s, *certain])), upper=upper)


def recovery_time_since(attempts: Sequence[Attempt], moment: Moment, fault: float) -> Downtime:
    """Return a lower and an upper bound on how long after `moment` the service had stably recovered.

    `moment` is an event such as the end of the fault. `fault` is the time at which the fault began. Recovery lies
    between the start of the last failed request and the end of the first lasting success.
    """
    start = min(moment.earliest, fault)
    relevant = [attempt for attempt in attempts if attempt.start >= start or attempt.end >= moment.earliest]
    outages = downtime(relevant, start).outages

    lower = upper = 0.0
    for outage in outages:
        lower = max(lower, outage.last_failed - moment.latest)
        upper = max(upper, outage.recovered_at - moment.earliest)

    # Attempts that hang and then succeed leave a pause between the successes, which counts too.
    successes = sorted((attempt for attempt in relevant if attempt.ok), key=end_time)
    if successes:
        upper = max(upper, successes[0].end - moment.earliest)
    for earlier, later in pairwise(successes):
        if later.end >= moment.earliest:
            upper = max(upper, later.end - max(earlier.start, moment.earliest))
    if not relevant:
        upper = inf
    lower = max(lower, longest_hang(attempts, moment.latest))

    failed_before = sum(attempt.failed and attempt.end < fault for attempt in attempts)
    return Downtime(lower, upper, outages, failed_before)


def _served_in_time(attempt: Attempt, timeout: float) -> bool:
    """Return whether the request succeeded within `timeout` seconds."""
    return attempt.ok and attempt.seconds <= timeout


def _without_isolated_extras(
    failures: Sequence[Attempt], finished: Sequence[Attempt], timeout: float
) -> Sequence[Attempt]:
    """Return `failures` without the isolated failures of extra requests.

    The observer sends extra requests between the scheduled ones for precision, and they must not lengthen an outage.
    Such a failure is isolated if the scheduled requests on both sides of it, in `finished`, succeeded within `timeout`
    seconds. If only extra requests failed, all are kept.
    """
    if all(failure.extra for failure in failures):
        return failures
    steady = sorted((attempt for attempt in finished if not attempt.extra), key=start_time)

    def is_between_successes(failure: Attempt) -> bool:
        index = bisect_left(steady, failure.start, key=start_time)
        if not 0 < index < len(steady):
            return False
        return _served_in_time(steady[index - 1], timeout) and _served_in_time(steady[index], timeout)

    return [failure for failure in failures if not (failure.extra and is_between_successes(failure))]


def _group_into_outages(failures: Sequence[Attempt], successes: Sequence[Attempt], hold: float) -> list[list[Attempt]]:
    """Group the failures. A new outage begins after a success that was followed by `hold` seconds without a failure.

    A failure counts at its start, so a request that hangs beyond the recovery belongs to the outage it started in.
    `failures` are sorted by start and `successes` by end, so one pass over each is enough.
    """
    if not failures:
        return []
    groups = [[failures[0]]]
    remaining_successes = iter(successes)
    success = next(remaining_successes, None)
    for previous, failure in pairwise(failures):
        while success and success.start < previous.start:
            success = next(remaining_successes, None)
        if success and failure.start - success.end >= hold:
            groups.append([])
        groups[-1].append(failure)
    return groups


def _bound_outage(
    failures: Sequence[Attempt], successes: Sequence[Attempt], hold: float, observed_until: float
) -> Outage:
    """Work out when the outage made up of `failures` began and ended, from the successful requests around it.

    It counts as ended only if the traffic, which ran until `observed_until`, continued `hold` seconds past recovery.
    """
    first_start = failures[0].start
    last_good = -inf
    for index in reversed(range(bisect_right(successes, first_start, key=end_time))):
        if successes[index].end < last_good:  # `successes` are sorted by end, so no earlier one can start later
            break
        last_good = max(last_good, successes[index].earliest_effect_at)
    first_failed = min(failure.end for failure in failures)
    last_failed = max(failure.earliest_effect_at for failure in failures)
    # Of the successes that started after the last failure, the first to be answered bounds the recovery.
    later = successes[bisect_left(successes, last_failed, key=end_time) :]
    recovered_at = next((success.end for success in later if success.earliest_effect_at >= last_failed), inf)
    if observed_until - recovered_at < hold:
        recovered_at = inf  # the observation ended too soon to show that the recovery lasts
    return Outage(last_good, first_failed, last_failed, recovered_at, len(failures))


@dataclass(frozen=True, slots=True)
class Gap:
    """A period in which no attempt was confirmed."""

    start: float
    end: float

    @property
    def seconds(self) -> float:
        """The length of this period without a successful request."""
        return self.end - self.start


def longest_gap(attempts: Iterable[Attempt], since: float, until: float) -> Gap:
    """Return the longest period without a successful response between the times `since` and `until`."""
    confirmations = sorted(attempt.end for attempt in attempts if attempt.ok and since <= attempt.end <= until)
    start, end = max(pairwise([since, *confirmations, until]), key=lambda period: period[1] - period[0])
    return Gap(start, end)


@dataclass(frozen=True, slots=True)
class Relapses:
    """The failures that came after a service was back. Times are on the observer's clock.

    Suppose that a failover leaves one dead connection in a pool, and a request fails every ten seconds from then on.
    Each failure is a short outage of its own, so the longest outage would keep any limit, although the service never
    recovers. Repeated relapses therefore count as one unfinished outage, until a streak of successes follows that is
    clearly longer than the streaks between them.
    """

    count: int = 0
    failed: int = 0  # failed attempts, from the first relapse on
    total_attempts: int = 0  # all attempts, from the first relapse on
    first_failure: float = inf  # start of the first failure after the fault, whether or not it was a relapse
    last_failure_at: float = -inf  # start of the last failure
    longest_streak: int = 0  # the longest streak of successes before a relapse
    final_streak: int = 0  # the streak of successes after the last failure
    recovered_at: float = inf  # when the first attempt of that streak was confirmed
    error: str = ""  # of the last failure

    @property
    def streak_needed(self) -> int:
        """The number of consecutive successes to wait for before the recurring failures count as over."""
        return min(_MAX_REQUIRED_STREAK, _AWAITED_STREAK_FACTOR * self.longest_streak)

    @property
    def are_ongoing(self) -> bool:
        """Whether failures have recurred many times, with too few successes since to show that they have stopped."""
        if self.count < 2 or self.failed < _MIN_CONTINUING_RELAPSES:
            return False
        factor = _REQUIRED_STREAK_FACTOR if self.count >= _MIN_CONTINUING_RELAPSES else 1
        return self.final_streak < min(_MAX_REQUIRED_STREAK, factor * self.longest_streak)

    def extend_downtime(self, bounds: Downtime, since: Moment | None) -> Downtime:
        """Return the downtime bounds, extended to cover the failures that recurred after the first recovery.

        `since` is the moment from which the downtime counts, if that is not the fault.
        """
        # The time since a later moment runs until the last relapse, even if only an extra attempt met that relapse.
        if since and self.count and self.last_failure_at - since.latest > bounds.lower:
            bounds = replace(
                bounds,
                lower=self.last_failure_at - since.latest,
                upper=max(bounds.upper, self.recovered_at - since.earliest),
            )
        if not self.are_ongoing or not bounds.outages:
            return bounds

        failures = sum(outage.failures for outage in bounds.outages)
        unfinished = replace(bounds.outages[0], last_failed=self.last_failure_at, recovered_at=inf, failures=failures)
        lower = max(0.0, self.last_failure_at - since.latest) if since else unfinished.lower
        return replace(bounds, lower=max(lower, bounds.lower), upper=inf, outages=[unfinished])


def find_relapses(attempts: Sequence[Attempt], fault: float, since: Moment | None = None) -> Relapses:
    """Summarise the relapses in these requests: failures that came after the service had already recovered.

    `fault` is the time of the fault. The first failure after it is normally the outage itself. If `since` is given,
    such as the end of the fault, a first failure later than that can be a relapse too.
    """
    finished = sorted((attempt for attempt in attempts if attempt.finished and attempt.end >= fault), key=start_time)
    failures: list[Attempt] = []
    relapse_indexes: list[int] = []
    streak: list[Attempt] = []
    longest_streak = 0
    for index, attempt in enumerate(finished):
        if attempt.ok:
            streak.append(attempt)
            continue
        answered_at = [success.end for success in streak if not success.extra and success.end <= attempt.start]
        has_lasted = attempt.start - min(answered_at, default=inf) >= STABLE_RECOVERY_S
        had_recovered = has_lasted or len(answered_at) >= _SUCCESSES_BEFORE_RELAPSE
        is_after_moment = since is not None and attempt.start > since.latest
        if had_recovered and (failures or is_after_moment):
            relapse_indexes.append(index)
            longest_streak = max(longest_streak, len(streak))
        failures.append(attempt)
        streak = []

    recovered_at = min((success.end for success in streak), default=inf)
    if not failures:
        return Relapses(final_streak=len(streak), recovered_at=recovered_at)
    since_first_relapse = finished[relapse_indexes[0] :] if relapse_indexes else []
    return Relapses(
        count=len(relapse_indexes),
        failed=sum(not attempt.ok for attempt in since_first_relapse),
        total_attempts=len(since_first_relapse),
        first_failure=failures[0].start,
        last_failure_at=failures[-1].start,
        longest_streak=longest_streak,
        final_streak=len(streak),
        recovered_at=recovered_at,
        error=failures[-1].error,
    )
