"""Tracks a system's recovery, so that the steps and the clean-up do not each wait for it from the beginning.

That saves time in two cases:

- The system does not come back. Once a step has seen it miss a limit, it is overdue. Later limits then count from the
  end of the last fault, and not from the start of each wait.
- The system comes back early. The clean-up requires it to stay healthy for some seconds. Health checks that were made
  while a step was waiting for traffic count towards that time.

Both apply only while holdfast changes nothing more, because a change gives the system something new to recover from.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, replace
from math import inf

from holdfast.base.errors import Broken, explanation_of
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline, throughout
from holdfast.observer.install import NAMESPACE
from holdfast.scenario.cleanup.recovery import SystemHealth, is_fully_recovered
from holdfast.scenario.world import RETRIED_ERRORS, World

_MIN_WAIT_S = 2.0  # even a system whose time is up is polled for this long
_HEALTH_CHECK_TIMEOUT_S = 5.0
_MIN_POLL_INTERVAL_S, _MAX_POLL_INTERVAL_S = 0.5, 2.0
_PAUSE_FACTOR = 2  # times the duration of a health check, which may request a page of a slow website
_STALE_AFTER_S = 3.0  # after this long without a health check, the earlier ones no longer count

HealthReader = Callable[[Deadline], SystemHealth]


@dataclass(slots=True)
class RecoveryTracker:
    """What is known about the system's recovery since holdfast last changed it."""

    world: World
    missed_limit_s: float = 0.0  # the longest limit that the system has missed since the last fault; 0 if none
    _faults_ended_at: float = inf  # infinite while a fault has yet to be reverted
    _changes_when_faults_ended: int = 0
    _clean_ups_at_fault: int = 0
    _healthy_since: float = inf  # infinite unless the latest health check passed
    _last_check_at: float = -inf
    _next_check_at: float = -inf

    def record_fault_start(self) -> None:
        """Reset the recovery state because a new fault begins. Earlier health checks and timeouts are forgotten."""
        self.missed_limit_s = 0.0
        self._faults_ended_at = inf
        self._healthy_since = inf
        self._clean_ups_at_fault = self.world.clean_ups.registered

    def record_faults_ended(self) -> None:
        """Record that holdfast has no fault left to revert."""
        self._faults_ended_at = SYSTEM_CLOCK.now()
        self._changes_when_faults_ended = self._count_changes()
        self._healthy_since = inf

    def _is_undisturbed(self) -> bool:
        """Return whether all faults have ended and holdfast has not changed the cluster since.

        A clean-up that was registered after the fault began counts as a change, because it may make one.
        """
        return (
            self._faults_ended_at < inf
            and self._count_changes() == self._changes_when_faults_ended
            and self.world.clean_ups.registered == self._clean_ups_at_fault
        )

    def _count_changes(self) -> int:
        """Count the changes that this run has made to the cluster outside holdfast's own namespace."""
        return sum(not mutation.endswith(f" in {NAMESPACE}") for mutation in self.world.suite.platform.changes)

    # A system that does not come back.

    def record_missed_limit(self, limit: float) -> None:
        """Record that the system was not back after `limit` seconds."""
        self.missed_limit_s = max(self.missed_limit_s, limit)

    @contextmanager
    def recording_timeout(self, limit: float) -> Iterator[None]:
        """Wrap a wait for the recovery. If it raises Broken, record that the system has missed this limit."""
        try:
            yield
        except Broken:
            self.record_missed_limit(limit)
            raise

    def remaining_wait(self, limit: float) -> float:
        """Return the seconds to wait for recovery.

        That is `limit`, unless an earlier wait has timed out. Then the time since the fault ended is subtracted.
        """
        if not self.missed_limit_s or not self._is_undisturbed():
            return limit
        elapsed = SYSTEM_CLOCK.now() - self._faults_ended_at
        return min(limit, max(_MIN_WAIT_S, limit - elapsed))

    def shorten_timeout(self, seconds: float) -> float:
        """Return the timeout to use for a wait, which is normally `seconds`.

        If an earlier wait for recovery has timed out, cap it at what remains of the longest recovery limit.
        """
        if not self.missed_limit_s:
            return seconds
        longest_limit = max(self.missed_limit_s, self.world.suite.limits.rejoin)
        return min(seconds, self.remaining_wait(longest_limit))

    def wait_if_overdue(self, wait: Callable[[float], object], limit: float) -> None:
        """Give a system that has already failed to recover in time the rest of `limit` seconds. Otherwise do nothing.

        `limit` counts from the end of the fault. `wait` is called with the remaining seconds, and may raise Broken.
        """
        remaining = self.remaining_wait(limit)
        if remaining == limit:
            return
        elapsed = SYSTEM_CLOCK.now() - self._faults_ended_at
        try:
            wait(remaining)
        except Broken as error:
            explanation = explanation_of(error)
            headline = f"{explanation.headline} That wait began {elapsed:.0f} s after the fault ended."
            raise Broken(replace(explanation, headline=headline), error.timeline) from error

    # A system that comes back early.

    def poll_health(self, read_health: HealthReader) -> None:
        """Make one health check, if one is due, while a step waits for something else. Its result fails no step."""
        started_at = SYSTEM_CLOCK.now()
        if started_at < self._next_check_at or not self._is_undisturbed():
            return
        healthy_since = self._take_healthy_since()
        with suppress(*RETRIED_ERRORS):
            if not read_health(Deadline(_HEALTH_CHECK_TIMEOUT_S)).problems:
                self._healthy_since = min(healthy_since, SYSTEM_CLOCK.now())
        self._last_check_at = SYSTEM_CLOCK.now()
        pause_s = min(_MAX_POLL_INTERVAL_S, _PAUSE_FACTOR * (self._last_check_at - started_at))
        self._next_check_at = self._last_check_at + max(_MIN_POLL_INTERVAL_S, pause_s)

    @property
    def healthy_for_s(self) -> float:
        """For how long every health check has passed. It is 0 without a recent one."""
        return max(0.0, SYSTEM_CLOCK.now() - self._current_healthy_since())

    def stays_healthy(self, read_health: HealthReader, seconds: float) -> bool:
        """Return whether the system stays healthy for this long, counting the health checks made during steps.

        At least one more check is made. Without a recent successful check, return False at once.
        """
        healthy_since = self._take_healthy_since()
        if healthy_since == inf:
            return False
        try:
            throughout(
                read_health,
                is_fully_recovered(),
                max(0.0, healthy_since + seconds - SYSTEM_CLOCK.now()),
                "The system did not stay healthy",
                clock=SYSTEM_CLOCK,
            )
        except (Broken, *RETRIED_ERRORS):
            return False
        return True

    def _take_healthy_since(self) -> float:
        """Return the time since which every health check has passed, and forget it."""
        healthy_since, self._healthy_since = self._current_healthy_since(), inf
        return healthy_since

    def _current_healthy_since(self) -> float:
        """Return infinity if the last check failed or is too old, or holdfast has changed the cluster since."""
        is_recent = SYSTEM_CLOCK.now() - self._last_check_at <= _STALE_AFTER_S
        return self._healthy_since if is_recent and self._is_undisturbed() else inf
