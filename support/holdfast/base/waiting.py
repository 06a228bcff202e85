"""All waiting: `eventually` polls until a matcher holds, `throughout` checks that it keeps holding.

Both pass one deadline into every observation, so that no call blocks past it, and keep a timeline of what they saw.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from typing import Protocol, TypeVar

lazy from hamcrest.core.matcher import Matcher

from holdfast.base.errors import AccessDenied, Broken, Unknown, explanation_of
from holdfast.base.explanation import LAST_ERROR, Advice, Complaint, Explanation, is_lasting
from holdfast.base.timeline import Timeline
lazy from holdfast.base.matchers.base import ComplaintMatcher, explain_mismatch, mismatch, promised_by

T = TypeVar("T")

_FIRST_INTERVAL_S = 0.25  # short, so that a quick recovery is noticed quickly
_MAX_INTERVAL_S = 2.0  # spares the system during a long wait
_CHEAP_POLL_INTERVAL_S = 0.5  # the longest interval between polls that take almost no time
_IDLE_FACTOR = 3  # times a poll's duration, so that polling takes a quarter of the time
_BACKOFF_FACTOR = 1.5  # reaches 2 s after six polls
_FINAL_POLL_TIMEOUT_S = 1.0  # for the last poll, which runs after the deadline
_MAX_POLL_OFFSET_S = 5.0  # a poll further than this from the deadline does not show the state at the deadline
_SLOW_CALL_S = 1.0  # a quicker API call does not count as a delay
_SLOW_SHARE = 0.8  # a success after this share of the limit gets a remark in the report


class Clock(Protocol):
    """A source of time. Unit tests substitute a fake that does not wait."""

    def now(self) -> float:
        """Return monotonic time in seconds."""

    def sleep(self, seconds: float) -> None:
        """Wait for this many seconds."""


class _SystemClock:
    def now(self) -> float:
        return time.monotonic()

    def sleep(self, seconds: float) -> None:
        time.sleep(seconds)


SYSTEM_CLOCK: Clock = _SystemClock()


_EXCLUDED_DURATIONS: list[float] = []  # seconds of each block under `excluded_from_timeouts`


@contextmanager
def excluded_from_timeouts(clock: Clock = SYSTEM_CLOCK) -> Iterator[None]:
    """Exclude the block's duration from the timeout of any running `eventually`. Use it for holdfast's own setup."""
    began = clock.now()
    try:
        yield
    finally:
        _EXCLUDED_DURATIONS.append(clock.now() - began)


_SLOW_CALLS: list[float] = []  # seconds of each slow block under `timed_api_call`


@contextmanager
def timed_api_call(clock: Clock = SYSTEM_CLOCK) -> Iterator[None]:
    """Record the duration of a Kubernetes API call if it is slow.

    If slow API calls delay a successful poll until well after its deadline, `eventually` reports an inconclusive
    result. A poll that is slow because of its own work, such as reading back thousands of records, still passes.
    """
    began = clock.now()
    try:
        yield
    finally:
        if (duration := clock.now() - began) > _SLOW_CALL_S:
            _SLOW_CALLS.append(duration)


class _WaitClock:
    """A clock for one wait, which excludes the `excluded_from_timeouts` blocks that have ended since the wait began."""

    def __init__(self, clock: Clock) -> None:
        self._clock, self._earlier_blocks = clock, len(_EXCLUDED_DURATIONS)

    def now(self) -> float:
        return self._clock.now() - sum(_EXCLUDED_DURATIONS[self._earlier_blocks :])

    def sleep(self, seconds: float) -> None:
        self._clock.sleep(seconds)


class Deadline:
    """A point in time, `within` seconds from now, after which no call may block."""

    def __init__(self, within: float, clock: Clock = SYSTEM_CLOCK) -> None:
        self._clock = clock
        self.end = clock.now() + within

    def left(self, at_most: float = float("inf")) -> float:
        """Return the seconds until the deadline, at least zero and no more than `at_most`."""
        return max(0.0, min(at_most, self.end - self._clock.now()))

    @property
    def over(self) -> bool:
        """Whether the deadline has passed."""
        return self._clock.now() >= self.end


class ClusterConnectionError(Exception):
    """holdfast's own connection to the cluster is slow, throttled or broken. The platform under test may be fine."""


def is_cluster_connection_error(error: BaseException | None) -> bool:
    """Return whether the error, or one of its causes, is a failure of holdfast's own connection to the cluster."""
    return error is not None and (
        isinstance(error, ClusterConnectionError) or is_cluster_connection_error(error.__cause__)
    )


Observe = Callable[[Deadline], T]


def eventually[T](
    observe: Observe[T],
    matcher: Matcher[T],
    within: float,
    reason: str,
    *,
    lasting: float = 0.0,
    retrying: tuple[type[Exception], ...] = (),
    pause: Callable[[Deadline], None] | None = None,
    remark: Callable[[str], object] = lambda _: None,
    clock: Clock = SYSTEM_CLOCK,
) -> T:
    """Poll `observe` until its result matches, for at most `within` seconds, and return the matching value.

    `reason` is the headline of the failure. With `lasting`, every poll must match for that many seconds, to catch
    flapping. Exceptions in `retrying` cause another poll; others propagate. `pause` waits between polls; by default the
    interval grows from 0.25 s to 0.5 s, or to 2 s if polls are slow. `remark` receives a note if the value only matched
    close to the deadline.

    A Final complaint ends the wait at once. After the deadline, one last poll decides. Raises Broken with the timeline,
    or Unknown if every poll failed or none was close enough to the deadline to show the state at that time.
    """
    clock = _WaitClock(clock)
    poller: _Poller[T] = _Poller(observe, matcher, retrying, clock)
    deadline = Deadline(within, clock)
    wait = pause or _backoff_pause(clock)
    while not deadline.over:
        poller.poll(deadline)
        if poller.matching_for >= lasting:
            poller.raise_if_delayed(reason, within)
            if poller.elapsed > _SLOW_SHARE * within:
                remark(f"{reason}: took {poller.elapsed:.1f} s of {within:g} s")
            return poller.last
        if poller.has_final_complaint:
            raise poller.failure(reason)
        wait(Deadline(deadline.left(at_most=lasting - poller.matching_for), clock))  # not beyond the end of `lasting`
    poller.poll(Deadline(_FINAL_POLL_TIMEOUT_S, clock))
    if poller.matching_for >= lasting:
        poller.raise_if_delayed(reason, within)
        remark(f"{reason}: the check only passed at the last poll, after {poller.elapsed:.1f} s of {within:g} s")
        return poller.last
    if is_cluster_connection_error(poller.error) and poller.observed_at < within - _MAX_POLL_OFFSET_S:
        raise _inconclusive(f"{reason}: nothing could be observed after {poller.observed_at:.1f} s.", poller.error)
    if poller.is_matching and poller.connection_error:
        detail = f"the check passed for the last {poller.matching_for:.1f} s, but nothing could be observed before that"
        raise _inconclusive(f"{reason}: {detail}.", poller.connection_error)
    raise poller.failure(reason, f"waited {poller.elapsed:.1f} s")


def throughout[T](
    observe: Observe[T],
    matcher: Matcher[T],
    during: float,
    reason: str,
    *,
    every: float = _FIRST_INTERVAL_S,
    clock: Clock = SYSTEM_CLOCK,
) -> T:
    """Check that `observe` keeps matching for `during` seconds, polling at the interval `every`. Return the last value.

    Raises Broken, with `reason` as the headline, at the first poll that does not match. If `observe` raises an
    exception, it propagates, because a failed poll does not show that the condition held.
    """
    poller: _Poller[T] = _Poller(observe, matcher, (), clock)
    deadline = Deadline(during, clock)
    while True:
        is_final_poll = deadline.over
        poller.poll(Deadline(max(_FINAL_POLL_TIMEOUT_S, deadline.left()), clock))
        if not poller.is_matching:
            raise poller.failure(reason, f"held for {poller.elapsed:.1f} s of {during:g} s")
        if is_final_poll:
            return poller.last
        clock.sleep(deadline.left(at_most=every))


def fixed_interval(seconds: float, clock: Clock = SYSTEM_CLOCK) -> Callable[[Deadline], None]:
    """Return a `pause` function for `eventually` with a fixed poll interval, for short waits where timing matters."""
    return lambda deadline: clock.sleep(deadline.left(at_most=seconds))


def adaptive_interval(seconds: float) -> Callable[[Deadline], None]:
    """Return a `pause` function for `eventually` that waits `seconds`, or up to 2 s after a slower poll."""
    poll_started = SYSTEM_CLOCK.now()

    def wait(deadline: Deadline) -> None:
        nonlocal poll_started
        poll_duration = SYSTEM_CLOCK.now() - poll_started
        interval = max(seconds, min(_MAX_INTERVAL_S, poll_duration))
        SYSTEM_CLOCK.sleep(deadline.left(at_most=interval))
        poll_started = SYSTEM_CLOCK.now()

    return wait


def _backoff_pause(clock: Clock) -> Callable[[Deadline], None]:
    """Return a `pause` function with exponential backoff, which only reaches long intervals if polls are slow."""
    pause, poll_started = _FIRST_INTERVAL_S, clock.now()

    def wait(deadline: Deadline) -> None:
        nonlocal pause, poll_started
        longest_interval = max(_CHEAP_POLL_INTERVAL_S, _IDLE_FACTOR * (clock.now() - poll_started))
        clock.sleep(deadline.left(at_most=min(pause, longest_interval)))
        pause, poll_started = min(_MAX_INTERVAL_S, pause * _BACKOFF_FACTOR), clock.now()

    return wait


def _inconclusive(headline: str, last_error: Exception | None) -> Unknown:
    """Return the error for a wait whose polls failed. It keeps the fields of the last poll's error."""
    if last_error is None:
        return Unknown(headline)
    return Unknown(explanation_of(last_error).with_headline(headline, LAST_ERROR))


def _describe_value(value: object) -> str:
    """Return an observed value as text, or an empty string if that would be Python's repr."""
    if type(value).__str__ is not object.__str__ or type(value) in (int, float):
        return str(value)
    if not isinstance(value, list):
        return ""
    parts = [_describe_value(item) for item in value]
    return "; ".join(dict.fromkeys(parts)) if all(parts) else ""


class _Poller[T]:
    """Runs the polls of one wait, and keeps the last value, the last error and a timeline of both."""

    def __init__(
        self, observe: Observe[T], matcher: Matcher[T], retrying: tuple[type[Exception], ...], clock: Clock
    ) -> None:
        self._observe, self._matcher, self._retrying, self._clock = observe, matcher, retrying, clock
        self._start = clock.now()
        self._matching_since = float("inf")  # infinite unless the last poll matched
        self._last_value: list[T] = []  # empty until a poll returns a value, which may be None
        self.error: Exception | None = None
        self.connection_error: Exception | None = None  # holdfast's own connection error since the last mismatch
        self.observed_at = float("inf")  # seconds from the start until a poll last returned a value
        self.has_final_complaint = False
        self._slow_calls_before = 0  # the number of slow API calls when the last poll began
        self.timeline = Timeline()

    @property
    def elapsed(self) -> float:
        return self._clock.now() - self._start

    @property
    def matching_for(self) -> float:
        """Seconds since the current streak of matching polls began; negative if the last poll did not match."""
        return self._clock.now() - self._matching_since

    @property
    def is_matching(self) -> bool:
        """Whether the last poll matched."""
        return self.matching_for >= 0

    @property
    def last(self) -> T:
        """The most recent value that a poll returned."""
        return self._last_value[0]

    def poll(self, deadline: Deadline) -> None:
        """Poll once, and record the value or a retryable exception."""
        self._slow_calls_before = len(_SLOW_CALLS)
        try:
            self._last_value = [self._observe(deadline)]
        except self._retrying as error:
            if isinstance(error, AccessDenied) and error.certain:
                raise
            self.error, self._matching_since = error, float("inf")
            self.connection_error = error if is_cluster_connection_error(error) else None
            self.timeline.add(self.elapsed, f"({error})")
            return
        self.error, self.observed_at = None, self.elapsed
        complaints: Sequence[Complaint] = ()
        if isinstance(self._matcher, ComplaintMatcher):
            complaints = self._matcher.check(self.last)
            matches = not complaints
            self.has_final_complaint = any(is_lasting(complaint) for complaint in complaints)
        else:
            matches = self._matcher.matches(self.last)
        self.timeline.add(self.elapsed, self._describe_poll(complaints, matches=matches))
        if matches:
            self._matching_since = min(self._matching_since, self._clock.now())
        else:
            self._matching_since = float("inf")
            self.connection_error = None

    def _describe_poll(self, complaints: Sequence[Complaint], *, matches: bool) -> str:
        """Return the timeline text for the last poll: its value if that is readable, or else the matcher's result."""
        if description := _describe_value(self.last):
            return description
        if matches:
            return "as promised"
        texts = dict.fromkeys(str(complaint) for complaint in complaints)
        return "; ".join(texts) or mismatch(self._matcher, self.last)

    def raise_if_delayed(self, reason: str, within: float) -> None:
        """Raise Unknown if a slow API server delayed the matching poll until well after the deadline."""
        api_delay = sum(_SLOW_CALLS[self._slow_calls_before :])
        if min(self.elapsed - within, api_delay) > _MAX_POLL_OFFSET_S:
            raise Unknown(
                f"{reason}: the check passed after {self.elapsed:.1f} s, "
                f"but the API server was too slow to show whether the limit of {within:g} s was met"
            )

    def failure(self, reason: str, duration: str = "") -> Exception:
        """Return the error that ends a wait which has not succeeded."""
        suffix = f" ({duration})" if duration else ""
        if isinstance(self.error, AccessDenied):
            return self.error
        if not self._last_value:
            return _inconclusive(f"{reason}: nothing could be observed{suffix}.", self.error)
        headline = f"{reason}{suffix}."
        if self.is_matching:
            too_briefly = f"as promised, but only for the last {self.matching_for:.1f} s"
            explanation = Explanation(headline, observations=[too_briefly], details=[promised_by(self._matcher)])
        else:
            explanation = explain_mismatch(headline, self._matcher, self.last)
        if self.error:
            last_error = explanation_of(self.error)
            quoted = replace(last_error, advice=Advice()).as_details(LAST_ERROR)
            explanation = replace(explanation, details=[*quoted, *explanation.details], advice=last_error.advice)
        return Broken(replace(explanation, timeline=self.timeline.sights), self.timeline)
