"""Decides how long traffic is watched: the warm-up before a fault, and the wait for recovery after it.

Both wait for a streak, an unbroken series of successful attempts. The watch gives no verdict. It only sets the part of
the journal that a verdict looks at: from `Journal.warm_up_ended_at` to `TrafficWatch.settled_until`.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from itertools import chain
from math import inf, nextafter
from typing import Protocol

from holdfast.base.errors import Unknown
from holdfast.base.explanation import Detail
from holdfast.base.waiting import Deadline, adaptive_interval, eventually
from holdfast.observer.run import JOURNAL_POLL_S, ObserverError, ProbeRun
from holdfast.scenario.traffic import slow_traffic
from holdfast.scenario.traffic.probes import Probes
from holdfast.scenario.traffic.spec import TrafficSpec
from holdfast.verdicts.attempts import Attempt, Journal, Streak, latest_streak
from holdfast.verdicts.downtime import STABLE_RECOVERY_S, Moment, Relapses, downtime, find_relapses, recovery_time_since
from holdfast.verdicts.evidence import MIN_BASELINE, requests_to_reach
lazy from holdfast.base.matchers import ComplaintMatcher, without_complaints

FULL_RECOVERY_S = 120.0  # the system must be healthy again this soon after every fault, whatever the scenario says

_BEYOND_LIMIT_S = 10.0  # an outage is watched this much longer than its limit, so that a narrow miss gets both bounds
_WARM_UP_S = 3.0  # without any failure
_RATE_TRIAL_S = 5.0  # in place of that, if the warm-up also has to show which higher rate is safe
_MAX_FAILING_SECONDS = 5  # a warm-up ends once attempts have failed in this many different seconds
_STREAK_AFTER_RELAPSE = 80  # a short streak may come by chance, if it is tried for again and again
_EXTENSION_S = 30.0  # long enough for several requests at the lowest rate that a profile may set


class WatchedTraffic(Protocol):
    """What the watch needs of `Traffic`. It calls these methods there, because a subclass may override them."""

    run: ProbeRun
    ledger: str
    leading: str
    specification: TrafficSpec

    @property
    def running_probes(self) -> Probes:
        """The object that reads and stops the request loops that send this traffic from the observer."""

    @property
    def runs(self) -> list[ProbeRun]:
        """The observer's request loops that must be free of failures before a fault is injected, the main
        one first.
        """

    @property
    def endpoint_probes(self) -> Sequence[str]:
        """The names of the probes (streams of test requests) that measure downtime, one for each endpoint."""

    def failures(self) -> list[Attempt]:
        """Return the requests that have failed since the warm-up."""

    def rate_limit(self) -> list[str]:
        """Return messages on how a rate limit or an overload has slowed the traffic. Empty if neither has."""

    def raise_rate_for_sample(self) -> None:
        """Raise the request rate, to collect the number of requests that a verdict needs sooner."""

    def lower_rate(self) -> None:
        """Lower the request rate to its base value."""


@dataclass(slots=True)
class TrafficWatch:
    """Waits until the traffic has shown enough for a verdict."""

    traffic: WatchedTraffic = field(repr=False, compare=False)
    fault_began: bool = False  # from then on, attempts are expected to fail
    promised: RecoveryPromise | None = None  # set while `settle` waits for the verdict on this promise
    on_recovered: Callable[[], object] | None = None  # called at each poll while a recovery is confirmed
    settled_until: float = inf  # a verdict covers the attempts that began before this moment
    # Set when the watch has given up on a broken promise. Later steps wait only for what is left of this deadline.
    given_up: Deadline | None = None

    # Before the fault.

    def warm_up(self, within: float) -> None:
        """Wait for enough consecutive successful requests before the fault. Raise Unknown if there are too few.

        If attempts keep failing, return early without an error. `TrafficGuard` then rejects the fault, and a scenario
        without a fault judges the failures.
        """
        traffic = self.traffic
        run = traffic.run

        def progress() -> int:
            streak = self.poll_warm_up()
            return traffic.specification.min_successes if self._keeps_failing() else streak

        traffic.raise_rate_for_sample()
        try:
            first_successes = min(MIN_BASELINE, traffic.specification.min_successes)
            run.wait_confirmed(first_successes, traffic.leading, within, unless=self._keeps_failing)
            if run.journal.is_ramping:
                run.wait_ramped(within, unless=self._keeps_failing)
            traffic.specification = traffic.specification.fitted_to(run.journal, traffic.leading)
            self.await_successes(progress, within)
        except Unknown as too_few:
            explanation = too_few.explanation
            slowdown_notes = [Detail("Note", text) for text in traffic.rate_limit()]
            raise Unknown(replace(explanation, notes=[*explanation.notes, *slowdown_notes])) from too_few
        finally:
            traffic.lower_rate()

    def poll_warm_up(self) -> int:
        """Return the current number of consecutive successes at the endpoint that has the fewest.

        Once there are enough, the measurement starts with them: earlier failures say nothing about the fault. If no
        request has failed, a few seconds of successes count as enough.
        """
        traffic = self.traffic
        attempts_by_endpoint = self._read_endpoints()
        last_failure = -inf
        if not self.fault_began:
            for run in traffic.runs[1:]:
                run.read()
            last_failure = max((attempt.start for attempt in traffic.failures()), default=-inf)
        streaks = [latest_streak(attempts, nextafter(last_failure, inf)) for attempts in attempts_by_endpoint]
        shortest = min(streak.confirmed for streak in streaks)
        has_failed = last_failure > -inf or any(attempt.failed for attempt in chain(*attempts_by_endpoint))
        if not has_failed and all(map(self._shows_working_service, streaks)):
            shortest = max(shortest, traffic.specification.min_successes)
        if shortest >= traffic.specification.min_successes:
            traffic.run.journal.warm_up_ended_at = max(streak.since for streak in streaks)
        return shortest

    def _shows_working_service(self, streak: Streak) -> bool:
        """Return whether a streak is long enough for a fault to follow. Writes must have reached every instance."""
        specification, journal = self.traffic.specification, self.traffic.run.journal
        tries_higher_rates = not journal.is_slow and specification.max_rate > sum(journal.planned_rates.values())
        has_lasted = streak.duration_s >= (_RATE_TRIAL_S if tries_higher_rates else _WARM_UP_S)
        instances = specification.instances if self.traffic.ledger else 1
        return has_lasted and streak.confirmed >= max(MIN_BASELINE, requests_to_reach(instances))

    def _keeps_failing(self) -> bool:
        """Return whether to abandon the warm-up: after an emergency stop, or repeated failures before any fault."""
        if any(run.journal.emergency_stop for run in self.traffic.runs):
            return True
        if self.fault_began:
            return False
        failing_seconds = {int(attempt.start) for attempt in self.traffic.failures()}
        return len(failing_seconds) >= _MAX_FAILING_SECONDS

    # After the fault.

    def settle(self, since: float, within: float, is_impact_over: Callable[[], bool]) -> None:
        """Wait until requests succeed steadily after the time `since`, and end the downtime measurement there.

        Give up without an error after about `within` seconds, or once the downtime is far over its limit.
        `is_impact_over` returns True once the fault can do no more harm. Later writes are still checked for data loss.
        """
        if self.traffic.running_probes.stopped:
            return
        deadline = self.given_up or Deadline(within)

        def progress() -> int:
            streak = self.poll_recovery(since, is_impact_over)
            if self._is_promise_long_broken():
                self._give_up(deadline)
                return self.traffic.specification.min_successes  # ends the wait
            return streak

        self.await_successes(progress, min(within, deadline.left()))
        self.traffic.lower_rate()

    def poll_recovery(self, since: float, is_impact_over: Callable[[], bool]) -> int:
        """Check once for recovery, and return the number of consecutive successful requests after the time `since`.

        If there are enough, end the measured period. If failures have come back in between, successes count only after
        a longer series than usual, and after the downtime limit has passed.
        """
        attempts_by_endpoint = self._read_endpoints()
        streaks = []
        needs_longer_streak = needs_more_time = False
        streak_after_relapse = min(_STREAK_AFTER_RELAPSE, 2 * self.traffic.specification.min_successes)
        for attempts in attempts_by_endpoint:
            streak = latest_streak(attempts, since)
            streaks.append(streak)
            too_short, too_early = check_relapses(attempts, streak, since, self.promised, streak_after_relapse)
            needs_longer_streak |= too_short
            needs_more_time |= too_early

        self._adjust_rate(streaks, needs_longer_streak=needs_longer_streak)
        if self.on_recovered and all(streak.duration_s > 0 for streak in streaks):
            self.on_recovered()
        if needs_longer_streak or needs_more_time:
            self.settled_until = inf
            return 0

        successes = self._count_successes(streaks, is_impact_over)
        has_enough = successes >= self.traffic.specification.min_successes
        self.settled_until = self._observed_until(streaks) if has_enough else inf
        return successes

    def _count_successes(self, streaks: Sequence[Streak], is_impact_over: Callable[[], bool]) -> int:
        """Return the lowest count of consecutive successes among the endpoints, or 0 if any has only just recovered.

        Requests sent above the base rate count only once `is_impact_over` says that the fault can do no more harm.
        Otherwise a higher rate would shorten the observation, and could miss a late or second outage.
        """
        if not _have_lasted(streaks):
            return 0
        steady = min(streak.scheduled_count for streak in streaks)
        with_extra = min(streak.confirmed for streak in streaks)
        if steady < self.traffic.specification.min_successes <= with_extra and is_impact_over():
            return with_extra
        return steady

    def _observed_until(self, streaks: Sequence[Streak]) -> float:
        """Return the time at which the downtime measurement ends, given each endpoint's latest series of successes."""
        traffic = self.traffic
        end = max(streak.first_pending_start for streak in streaks)
        if traffic.specification.continues_after_verdict:  # the watch has not waited for attempts that begin later
            last_start = max(attempt.start for attempt in traffic.run.journal.attempts(traffic.leading))
            end = min(end, nextafter(last_start, inf))
        return end

    def _adjust_rate(self, streaks: Sequence[Streak], *, needs_longer_streak: bool) -> None:
        """Raise the request rate if the endpoints are stable but more successes are needed for a verdict.

        Otherwise lower it, to spare a platform that has only just recovered. A rate raised to time the fault is kept.
        """
        traffic = self.traffic
        too_few = any(streak.confirmed < traffic.specification.min_successes for streak in streaks)
        if _have_lasted(streaks) and (needs_longer_streak or too_few):
            traffic.raise_rate_for_sample()
        elif not traffic.running_probes.ceiling.dense:  # dense attempts continue, because they bound the outage closely
            traffic.lower_rate()

    def _is_promise_long_broken(self) -> bool:
        """Return whether the downtime at any endpoint is so far over the limit that waiting longer is pointless."""
        if self.promised is None:
            return False
        journal = self.traffic.run.journal
        return any(
            self.promised.is_far_exceeded(
                journal.attempts(probe), journal, soon=self.traffic.specification.gives_up_early
            )
            for probe in self.traffic.endpoint_probes
        )

    def _give_up(self, deadline: Deadline) -> None:
        """Stop waiting for recovery, and end the measured period now. The traffic continues for later steps."""
        last_attempts: list[Attempt] = []
        for probe in self.traffic.endpoint_probes:
            last_attempts.extend(self.traffic.run.journal.attempts(probe)[-1:])
        self.settled_until = max(attempt.start for attempt in last_attempts)
        self.given_up = deadline

    def settle_now(self) -> None:
        """End the measured period at the requests finished so far, even if they fail, without stopping the traffic."""
        traffic = self.traffic
        if (
            traffic.specification.continues_after_verdict
            and not traffic.running_probes.stopped
            and self.settled_until == inf
        ):
            attempts = traffic.run.journal.attempts()
            last_start = max((attempt.start for attempt in attempts), default=inf)
            self.settled_until = min(latest_streak(attempts).first_pending_start, last_start)

    @property
    def leaves_traffic_running(self) -> bool:
        """Whether the traffic keeps running while its verdict is computed. If False, it must be stopped first."""
        needed_later = self.traffic.specification.continues_after_verdict or self.given_up is not None
        return needed_later and self.settled_until < inf

    # Polling.

    def await_successes(self, count: Callable[[], int], within: float) -> None:
        """Poll `count` until it reports enough successful requests in a row, for about `within` seconds.

        Slow traffic gets more time while it makes progress. A timeout is no error here: the verdict reports it later.
        """
        needed = self.traffic.specification.min_successes
        progress = slow_traffic.StreakProgress(self.traffic.run.journal, self.traffic.endpoint_probes)
        enough: ComplaintMatcher[int] = without_complaints(
            f"{needed} successful requests in a row",
            lambda successes: [] if successes >= needed else [f"{successes} so far"],
        )
        while True:
            pause = adaptive_interval(JOURNAL_POLL_S)
            try:
                eventually(
                    lambda _: count(),
                    enough,
                    within,
                    "Too few requests succeeded",
                    retrying=(ObserverError,),
                    pause=pause,
                )
            except AssertionError:
                if not progress.is_growing():
                    return
                within = _EXTENSION_S
            else:
                return

    def _read_endpoints(self) -> list[list[Attempt]]:
        """Fetch the attempts so far, as one list for each endpoint."""
        return [self.traffic.run.attempts(probe) for probe in self.traffic.endpoint_probes]


@dataclass(frozen=True, slots=True)
class RecoveryPromise:
    """The promise that service returns within `limit` seconds of an outage's start, or of the moment `since`.

    It lengthens the watch after a relapse, and shortens it once it is clearly broken. Times are the observer's.
    """

    limit: float
    fault: float
    since: Moment | None = None

    def needs_more_observation(self, recurring: Relapses, now: float) -> bool:
        """Return whether to keep observing: failures have recurred, and the time limit has not passed at `now`."""
        if recurring.count == 0:
            return False
        counted_from = self.since.latest if self.since else recurring.first_failure
        return now <= counted_from + self.limit

    def is_far_exceeded(self, attempts: Sequence[Attempt], journal: Journal, *, soon: bool = True) -> bool:
        """Return whether the downtime is so far over its limit that there is no point in measuring longer.

        Unless `soon` is set, it must also exceed `FULL_RECOVERY_S`, which the clean-up would wait for anyway.
        """
        threshold = self.limit + _BEYOND_LIMIT_S
        if not soon:
            threshold = max(threshold, FULL_RECOVERY_S)
        late_attempts = (attempt for attempt in attempts if attempt.start - self.fault > threshold)
        if not any(attempt.failed for attempt in late_attempts):
            return False
        if any(phase.rate_raised_at is not None and phase.start >= self.fault for phase in journal.slow_phases):
            return False  # the observer is still finding out whether its own rate is the cause
        if self.since:
            return recovery_time_since(attempts, self.since, self.fault).lower > threshold
        return downtime(attempts, self.fault).lower > threshold


def check_relapses(
    attempts: Sequence[Attempt], streak: Streak, since: float, promised: RecoveryPromise | None, least_streak: int = 0
) -> tuple[bool, bool]:
    """Check whether requests failed again after a recovery, which calls for a longer observation.

    After a relapse, the streak must have at least `least_streak` successes. Return two flags: (more consecutive
    successes are needed, more time must pass).
    """
    finished = [attempt for attempt in attempts if attempt.start < streak.first_pending_start]
    if promised is None:
        relapsed = find_relapses(finished, since)
        needs_more_time = False
    else:
        relapsed = find_relapses(finished, promised.fault, promised.since)
        needs_more_time = bool(finished) and promised.needs_more_observation(relapsed, finished[-1].start)
    streak_needed = max(least_streak, relapsed.streak_needed) if relapsed.count else 0
    return relapsed.final_streak < streak_needed, needs_more_time


def _have_lasted(streaks: Sequence[Streak]) -> bool:
    """Return whether each series of consecutive successes has lasted long enough to count as a recovery."""
    return all(streak.duration_s >= STABLE_RECOVERY_S for streak in streaks)
