"""Decides how long traffic is watched: the warm-up before a fault, and the wait for recovery after it.

Both wait for a streak, an unbroken series of successful attempts. The watch gives no verdict. It only sets the part of
the journal that a verdict looks at: from `Journal.steady_since` to `Watch.settled_until`.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from math import inf, nextafter
from typing import Protocol

from holdfast.base.errors import Unknown
from holdfast.base.explanation import Explanation
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Deadline, briskly, eventually
from holdfast.observer.run import LOOK_S, ObserverError, ProbeRun
from holdfast.scenario.traffic import slow_traffic
from holdfast.scenario.traffic.probes import Probes
from holdfast.scenario.traffic.spec import TrafficSpec
from holdfast.verdicts.attempts import Attempt, Journal, Streak, latest_streak
from holdfast.verdicts.downtime import HOLD_S, Moment, Relapses, back_since, downtime, relapses

FULL_STRENGTH_S = 120.0  # the system must be healthy again this soon after every fault, whatever the scenario says

_BEYOND_LIMIT_S = 10.0  # an outage is watched this much longer than its limit, so that a narrow miss gets both bounds
_MAX_FAILING_SECONDS = 5  # a warm-up ends once attempts have failed in this many different seconds
_EXTENSION_S = 30.0  # long enough for several requests at the lowest rate that a profile may set


class WatchedTraffic(Protocol):
    """What the watch needs of `Traffic`. It calls these methods there, because a subclass may override them."""

    run: ProbeRun
    leading: str
    specification: TrafficSpec

    @property
    def running_probes(self) -> Probes: ...

    @property
    def runs(self) -> list[ProbeRun]: ...

    @property
    def endpoint_probes(self) -> Sequence[str]: ...

    def failures(self) -> list[Attempt]: ...

    def rate_limit(self) -> list[str]: ...

    def raise_rate_for_sample(self) -> None: ...

    def lower_rate(self) -> None: ...


@dataclass(slots=True)
class Watch:
    """Waits until the traffic has shown enough for a verdict."""

    traffic: WatchedTraffic = field(repr=False, compare=False)
    fault_began: bool = False  # from then on, attempts are expected to fail
    promised: PromisedReturn | None = None  # set while `settle` waits for the verdict on this promise
    on_recovered: Callable[[], object] | None = None  # called at each poll of `settle` that sees successes again
    settled_until: float = inf  # a verdict covers the attempts that began before this moment
    # Set when the watch has given up on a broken promise. Later steps wait only for what is left of this deadline.
    given_up: Deadline | None = None

    # Before the fault.

    def warm_up(self, within: float) -> None:
        """Wait for the streak that a verdict needs before the fault. Raise Unknown if there are too few successes.

        If attempts keep failing, return early without an error. `TrafficGuard` then rejects the fault, and a scenario
        without a fault judges the failures.
        """
        traffic = self.traffic
        run = traffic.run
        needed = traffic.specification.min_successes

        def progress() -> int:
            streak = self.poll_warm_up()
            return needed if self._keeps_failing() else streak

        traffic.raise_rate_for_sample()
        try:
            run.wait_confirmed(needed, traffic.leading, within, unless=self._keeps_failing)
            if run.journal.is_ramping:
                run.wait_ramped(within, unless=self._keeps_failing)
            in_effect = slow_traffic.requests_needed_in_window(
                run.journal, traffic.specification.min_requests_in_effect
            )
            traffic.specification = replace(traffic.specification, min_requests_in_effect=in_effect)
            self.await_successes(progress, within)
        except Unknown as too_few:
            raise Unknown(_continued(too_few.explanation, traffic.rate_limit())) from too_few
        finally:
            traffic.lower_rate()

    def poll_warm_up(self) -> int:
        """Return the length of the shortest streak among the endpoints.

        Once it is long enough, the measurement starts with it: earlier failures say nothing about the fault.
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
        if shortest >= traffic.specification.min_successes:
            traffic.run.journal.steady_since = max(streak.since for streak in streaks)
        return shortest

    def _keeps_failing(self) -> bool:
        if any(run.journal.braked for run in self.traffic.runs):
            return True
        if self.fault_began:
            return False
        failing_seconds = {int(attempt.start) for attempt in self.traffic.failures()}
        return len(failing_seconds) >= _MAX_FAILING_SECONDS

    # After the fault.

    def settle(self, since: float, within: float, is_fault_spent: Callable[[], bool]) -> None:
        """Wait for the streak that a verdict needs after the last failure, or until the promise is long broken.

        Attempts that begin afterwards are in the ledger, but no verdict waits for them.
        """
        if self.traffic.running_probes.stopped:
            return
        deadline = self.given_up or Deadline(within)

        def progress() -> int:
            streak = self.poll_recovery(since, is_fault_spent)
            if self._is_promise_long_broken():
                self._give_up(deadline)
                return self.traffic.specification.min_successes  # ends the wait
            return streak

        self.await_successes(progress, min(within, deadline.left()))
        self.traffic.lower_rate()

    def poll_recovery(self, since: float, is_fault_spent: Callable[[], bool]) -> int:
        """Return how many successes count towards recovery, and set `settled_until` if they are enough.

        After a relapse, none count until the streak is longer than usual and the promised time is over.
        """
        attempts_by_endpoint = self._read_endpoints()
        streaks = []
        needs_longer_streak = needs_more_time = False
        for attempts in attempts_by_endpoint:
            streak = latest_streak(attempts, since)
            streaks.append(streak)
            too_short, too_early = check_relapses(attempts, streak, since, self.promised)
            needs_longer_streak |= too_short
            needs_more_time |= too_early

        self._adjust_rate(streaks, needs_longer_streak=needs_longer_streak)
        if self.on_recovered and all(streak.held > 0 for streak in streaks):
            self.on_recovered()
        if needs_longer_streak or needs_more_time:
            self.settled_until = inf
            return 0

        successes = self._count_successes(streaks, is_fault_spent)
        self.settled_until = self._end_of(streaks) if successes >= self.traffic.specification.min_successes else inf
        return successes

    def _count_successes(self, streaks: Sequence[Streak], is_fault_spent: Callable[[], bool]) -> int:
        """Return the length of the shortest streak, or 0 until each has lasted long enough to count as a recovery.

        The extra attempts of a raised rate count only once the fault can do no more harm. Until then, the watch lasts
        as long as the steady attempts take, because the fault's effect may come late, or twice.
        """
        if not _have_lasted(streaks):
            return 0
        steady = min(streak.steady for streak in streaks)
        with_extra = min(streak.confirmed for streak in streaks)
        if steady < self.traffic.specification.min_successes <= with_extra and is_fault_spent():
            return with_extra
        return steady

    def _end_of(self, streaks: Sequence[Streak]) -> float:
        """Return the moment up to which these streaks were observed."""
        traffic = self.traffic
        end = max(streak.horizon for streak in streaks)
        if traffic.specification.continues_after_verdict:  # the watch has not waited for attempts that begin later
            last_start = max(attempt.start for attempt in traffic.run.journal.attempts(traffic.leading))
            end = min(end, nextafter(last_start, inf))
        return end

    def _adjust_rate(self, streaks: Sequence[Streak], *, needs_longer_streak: bool) -> None:
        """Raise the rate only while the sample is too small, and spare a system that has only just recovered."""
        traffic = self.traffic
        too_few = any(streak.confirmed < traffic.specification.min_successes for streak in streaks)
        if _have_lasted(streaks) and (needs_longer_streak or too_few):
            traffic.raise_rate_for_sample()
        elif not traffic.running_probes.ceiling.dense:  # dense attempts continue, because they bound the outage closely
            traffic.lower_rate()

    def _is_promise_long_broken(self) -> bool:
        if self.promised is None:
            return False
        journal = self.traffic.run.journal
        return any(
            self.promised.is_long_broken(
                journal.attempts(probe), journal, soon=self.traffic.specification.gives_up_early
            )
            for probe in self.traffic.endpoint_probes
        )

    def _give_up(self, deadline: Deadline) -> None:
        """End the watch at the latest attempt. The traffic continues for later steps."""
        last_attempts: list[Attempt] = []
        for probe in self.traffic.endpoint_probes:
            last_attempts.extend(self.traffic.run.journal.attempts(probe)[-1:])
        self.settled_until = max(attempt.start for attempt in last_attempts)
        self.given_up = deadline

    def settle_now(self) -> None:
        """End the watch at the attempts that have finished, even if they fail, so that the traffic can continue."""
        traffic = self.traffic
        if (
            traffic.specification.continues_after_verdict
            and not traffic.running_probes.stopped
            and self.settled_until == inf
        ):
            attempts = traffic.run.journal.attempts()
            last_start = max((attempt.start for attempt in attempts), default=inf)
            self.settled_until = min(latest_streak(attempts).horizon, last_start)

    @property
    def leaves_traffic_running(self) -> bool:
        """Whether the verdict is taken from the running traffic. Otherwise the traffic must stop first."""
        needed_later = self.traffic.specification.continues_after_verdict or self.given_up is not None
        return needed_later and self.settled_until < inf

    # Polling.

    def await_successes(self, count: Callable[[], int], within: float) -> None:
        """Poll until `count` returns as many successes as a verdict needs.

        Slow traffic gets more time while its streak grows. A timeout raises nothing: the verdict explains it better.
        """
        needed = self.traffic.specification.min_successes
        progress = slow_traffic.StreakProgress(self.traffic.run.journal, self.traffic.endpoint_probes)
        enough: ComplaintMatcher[int] = without_complaints(
            f"{needed} confirmed in a row", lambda successes: [] if successes >= needed else [f"{successes} so far"]
        )
        while True:
            pause = briskly(LOOK_S)
            try:
                eventually(lambda _: count(), enough, within, "Confirmed", retrying=(ObserverError,), pause=pause)
            except AssertionError:
                if not progress.is_growing():
                    return
                within = _EXTENSION_S
            else:
                return

    def _read_endpoints(self) -> list[list[Attempt]]:
        return [self.traffic.run.attempts(probe) for probe in self.traffic.endpoint_probes]


@dataclass(frozen=True, slots=True)
class PromisedReturn:
    """The promise that service returns within `limit` seconds of an outage's start, or of the moment `since`.

    It lengthens the watch after a relapse, and shortens it once it is clearly broken. Times are the observer's.
    """

    limit: float
    fault: float
    since: Moment | None = None

    def keeps_open(self, seen: Relapses, newest: float) -> bool:
        """Return whether there was a relapse, and the promised time is not yet over at the moment `newest`."""
        if seen.count == 0:
            return False
        counted_from = self.since.before if self.since else seen.first_failure
        return newest <= counted_from + self.limit

    def is_long_broken(self, attempts: Sequence[Attempt], journal: Journal, *, soon: bool = True) -> bool:
        """Return whether the outage has exceeded the limit by so much that the watch can end.

        Unless `soon` is set, the watch lasts at least as long as the clean-up would wait for the recovery anyway.
        """
        threshold = self.limit + _BEYOND_LIMIT_S
        if not soon:
            threshold = max(threshold, FULL_STRENGTH_S)
        late_attempts = (attempt for attempt in attempts if attempt.start - self.fault > threshold)
        if not any(attempt.failed for attempt in late_attempts):
            return False
        if any(phase.raised is not None and phase.start >= self.fault for phase in journal.slow_phases):
            return False  # the observer is still finding out whether its own rate is the cause
        if self.since:
            return back_since(attempts, self.since, self.fault).lower > threshold
        return downtime(attempts, self.fault).lower > threshold


def check_relapses(
    attempts: Sequence[Attempt], row: Streak, since: float, promised: PromisedReturn | None
) -> tuple[bool, bool]:
    """Return whether relapses call for a longer streak than `row`, and whether they call for more time."""
    finished = [attempt for attempt in attempts if attempt.start < row.horizon]
    if promised is None:
        relapsed = relapses(finished, since)
        needs_more_time = False
    else:
        relapsed = relapses(finished, promised.fault, promised.since)
        needs_more_time = bool(finished) and promised.keeps_open(relapsed, finished[-1].start)
    return relapsed.row < relapsed.row_needed, needs_more_time


def _continued(timeout: Explanation, clauses: Sequence[str]) -> Explanation:
    """Return the explanation of a timed-out wait with these clauses added to its last line."""
    suffix = "".join(f"; {clause}" for clause in clauses)
    if timeout.timeline:
        *sights, sight = timeout.timeline
        return replace(timeout, timeline=[*sights, replace(sight, text=sight.text + suffix)])
    if timeout.details:
        *details, detail = timeout.details
        return replace(timeout, details=[*details, replace(detail, text=detail.text + suffix)])
    return replace(timeout, headline=timeout.headline + suffix)


def _have_lasted(streaks: Sequence[Streak]) -> bool:
    """Return whether every streak has lasted long enough to count as a recovery."""
    return all(streak.held >= HOLD_S for streak in streaks)
