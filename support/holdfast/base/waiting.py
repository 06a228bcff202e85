"""All waiting: `eventually` polls until a matcher holds, `throughout` checks that it keeps holding.

Both pass one deadline into every observation, so that no call blocks past it, and keep a timeline of what they saw.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from typing import Generic, Protocol, TypeVar

from hamcrest.core.matcher import Matcher

from holdfast.base.errors import AccessDenied, Broken, Unknown, explanation_of
from holdfast.base.explanation import LAST_ERROR, Advice, Explanation, complaint_text
from holdfast.base.matchers.base import ComplaintMatcher, Final, explain_mismatch, mismatch, promised_by
from holdfast.base.timeline import Timeline

T = TypeVar("T")

_FIRST_PAUSE = 0.25  # first poll interval, so that a quick recovery is seen quickly
_LONGEST_PAUSE = 2.0  # longest poll interval, to spare the system during a long wait
_SHORT_PAUSE, _REST = 0.5, 3  # seconds; multiple of a poll's duration, so that polling takes a quarter of the time
_GROWTH = 1.5  # backoff factor: 2 s are reached after six polls
_LAST_LOOK = 1.0  # timeout of the last poll, after the deadline
_LATEST_LOOK = 5.0  # a poll that the API server delays by more than this beyond the deadline says nothing about it
_SLOW_CALL = 1.0  # seconds; a quicker API call has delayed nothing
_SLOW_SHARE = 0.8  # of the limit; a slower success gets a remark in the report


class Clock(Protocol):
    """Where time comes from; the unit tests put a clock here that does not wait."""

    def now(self) -> float:
        """Seconds that never go backwards."""

    def sleep(self, seconds: float) -> None:
        """Lets the time pass."""


class _SystemClock:
    def now(self) -> float:
        return time.monotonic()

    def sleep(self, seconds: float) -> None:
        time.sleep(seconds)


SYSTEM_CLOCK: Clock = _SystemClock()


_NOT_COUNTED: list[float] = []  # seconds of each block under `not_counted`


@contextmanager
def not_counted(clock: Clock = SYSTEM_CLOCK) -> Iterator[None]:
    """The block is the suite's own preparation: its time is not charged to an `eventually` that is under way."""
    began = clock.now()
    try:
        yield
    finally:
        _NOT_COUNTED.append(clock.now() - began)


_SLOW_CALLS: list[float] = []  # seconds of each slow block under `api_call`


@contextmanager
def api_call(clock: Clock = SYSTEM_CLOCK) -> Iterator[None]:
    """The block waits for the API server. A poll that this holds up beyond its deadline keeps no promise.

    A poll that is long by its own work, such as reading back thousands of records, is not late.
    """
    began = clock.now()
    try:
        yield
    finally:
        if (took := clock.now() - began) > _SLOW_CALL:
            _SLOW_CALLS.append(took)


class _WaitClock:
    """The clock of one wait. It leaves out the blocks under `not_counted` that have ended since."""

    def __init__(self, clock: Clock) -> None:
        self._clock, self._earlier = clock, len(_NOT_COUNTED)

    def now(self) -> float:
        return self._clock.now() - sum(_NOT_COUNTED[self._earlier :])

    def sleep(self, seconds: float) -> None:
        self._clock.sleep(seconds)


class Deadline:
    """A moment after which nothing may block any more."""

    def __init__(self, within: float, clock: Clock = SYSTEM_CLOCK) -> None:
        self._clock = clock
        self.end = clock.now() + within

    def left(self, at_most: float = float("inf")) -> float:
        """Seconds until the deadline, never below zero and never above `at_most`."""
        return max(0.0, min(at_most, self.end - self._clock.now()))

    @property
    def over(self) -> bool:
        return self._clock.now() >= self.end


class OwnTrouble(Exception):
    """The suite's own way to the cluster is slow, busy or broken. That says nothing about the platform."""


def is_own_trouble(error: BaseException | None) -> bool:
    """Whether an error is an OwnTrouble, or was raised from one."""
    return error is not None and (isinstance(error, OwnTrouble) or is_own_trouble(error.__cause__))


Observe = Callable[[Deadline], T]


def eventually(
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
    """Polls until `matcher` holds, for at most `within` seconds, and returns the matching value.

    With `lasting`, it must hold at every poll for that many seconds, to catch flapping. Exceptions in `retrying` cause
    another poll; others propagate. `pause` waits between polls; by default the interval grows from 0.25 s to 0.5 s, and
    to 2 s if polls are slow.

    A Final complaint ends the wait at once. After the deadline one last poll decides. Raises Broken with the timeline,
    or Unknown if every poll failed, or if the last came too late or too early to say anything about the deadline.
    """
    clock = _WaitClock(clock)
    poller: _Poller[T] = _Poller(observe, matcher, retrying, clock)
    deadline = Deadline(within, clock)
    wait = pause or _growing_pause(clock)
    while not deadline.over:
        poller.once(deadline)
        if poller.right_for >= lasting:
            poller.refuse_late(reason, within)
            if poller.elapsed > _SLOW_SHARE * within:
                remark(f"{reason}: took {poller.elapsed:.1f} s of {within:g} s")
            return poller.last
        if poller.hopeless:
            raise poller.failure(reason)
        wait(Deadline(deadline.left(at_most=lasting - poller.right_for), clock))  # not beyond the end of `lasting`
    poller.once(Deadline(_LAST_LOOK, clock))
    if poller.right_for >= lasting:
        poller.refuse_late(reason, within)
        remark(f"{reason}: was only right at the last look, after {poller.elapsed:.1f} s of {within:g} s")
        return poller.last
    if is_own_trouble(poller.error) and poller.seen_at < within - _LATEST_LOOK:
        raise _inconclusive(f"{reason}: nothing could be observed after {poller.seen_at:.1f} s.", poller.error)
    if poller.right_for >= 0 and poller.interruption:
        why = f"it was right for the last {poller.right_for:.1f} s, and could not be observed before that"
        raise _inconclusive(f"{reason}: {why}.", poller.interruption)
    raise poller.failure(reason, f"waited {poller.elapsed:.1f} s")


def throughout(
    observe: Observe[T],
    matcher: Matcher[T],
    during: float,
    reason: str,
    *,
    every: float = _FIRST_PAUSE,
    clock: Clock = SYSTEM_CLOCK,
) -> T:
    """Polls every `every` seconds for `during` seconds; `matcher` must hold each time. Returns the last value.

    Raises Broken at the first sight that does not match. An observation that fails ends the wait with its own
    exception: what could not be seen was not seen to hold.
    """
    poller: _Poller[T] = _Poller(observe, matcher, (), clock)
    deadline = Deadline(during, clock)
    while True:
        last = deadline.over
        poller.once(Deadline(max(_LAST_LOOK, deadline.left()), clock))
        if poller.right_for < 0:
            raise poller.failure(reason, f"held for {poller.elapsed:.1f} s of {during:g} s")
        if last:
            return poller.last
        clock.sleep(deadline.left(at_most=every))


def steadily(seconds: float, clock: Clock = SYSTEM_CLOCK) -> Callable[[Deadline], None]:
    """A fixed poll interval, for short waits where the moment matters."""
    return lambda deadline: clock.sleep(deadline.left(at_most=seconds))


def briskly(seconds: float) -> Callable[[Deadline], None]:
    """A short poll interval, but as long as the poll itself has taken, up to the longest one."""
    begun = SYSTEM_CLOCK.now()

    def wait(deadline: Deadline) -> None:
        nonlocal begun
        SYSTEM_CLOCK.sleep(deadline.left(at_most=max(seconds, min(_LONGEST_PAUSE, SYSTEM_CLOCK.now() - begun))))
        begun = SYSTEM_CLOCK.now()

    return wait


def _growing_pause(clock: Clock) -> Callable[[Deadline], None]:
    """A backoff that grows long only between expensive polls."""
    pause, begun = _FIRST_PAUSE, clock.now()

    def wait(deadline: Deadline) -> None:
        nonlocal pause, begun
        affordable = max(_SHORT_PAUSE, _REST * (clock.now() - begun))
        clock.sleep(deadline.left(at_most=min(pause, affordable)))
        pause, begun = min(_LONGEST_PAUSE, pause * _GROWTH), clock.now()

    return wait


def _inconclusive(headline: str, last_error: Exception | None) -> Unknown:
    """Return the error for a wait whose polls failed. It keeps the fields of the last poll's error."""
    if last_error is None:
        return Unknown(headline)
    return Unknown(explanation_of(last_error).under(headline, LAST_ERROR))


def _describe_value(value: object) -> str:
    """Return an observed value as text, or an empty string if that would be Python's repr."""
    if type(value).__str__ is not object.__str__ or type(value) in (int, float):
        return complaint_text(value) if isinstance(value, str) else str(value)
    if not isinstance(value, list):
        return ""
    parts = [_describe_value(item) for item in value]
    return "; ".join(dict.fromkeys(parts)) if all(parts) else ""


class _Poller(Generic[T]):
    """Observations of one wait: the last good one, the last error, and the timeline of both."""

    def __init__(
        self, observe: Observe[T], matcher: Matcher[T], retrying: tuple[type[Exception], ...], clock: Clock
    ) -> None:
        self._observe, self._matcher, self._retrying, self._clock = observe, matcher, retrying, clock
        self._start = clock.now()
        self._right_since = float("inf")  # on that clock
        self._good: list[T] = []  # the last good observation, or nothing
        self.error: Exception | None = None
        self.interruption: Exception | None = None  # own trouble since the last poll that did not match
        self.seen_at = float("inf")  # seconds from the start to the end of the last good observation
        self.hopeless = False  # whether a complaint was Final
        self._slow_calls_before = 0  # how many there were when the last poll began
        self.timeline = Timeline()

    @property
    def elapsed(self) -> float:
        return self._clock.now() - self._start

    @property
    def right_for(self) -> float:
        """Seconds since the current streak of matching polls began; negative if the last poll did not match."""
        return self._clock.now() - self._right_since

    @property
    def last(self) -> T:
        return self._good[0]

    def once(self, deadline: Deadline) -> None:
        """One observation, or an exception that allows another one."""
        self._slow_calls_before = len(_SLOW_CALLS)
        try:
            self._good = [self._observe(deadline)]
        except self._retrying as error:
            if isinstance(error, AccessDenied) and error.certain:
                raise
            self.error, self._right_since = error, float("inf")
            self.interruption = error if is_own_trouble(error) else None
            self.timeline.add(self.elapsed, f"({error})")
            return
        self.error, self.seen_at = None, self.elapsed
        complaints: Sequence[str] = ()
        if isinstance(self._matcher, ComplaintMatcher):
            complaints = self._matcher.complaints(self.last)
            matches = not complaints
            self.hopeless = any(isinstance(complaint, Final) for complaint in complaints)
        else:
            matches = self._matcher.matches(self.last)
        self.timeline.add(self.elapsed, self._describe_poll(complaints, matches=matches))
        if matches:
            self._right_since = min(self._right_since, self._clock.now())
        else:
            self._right_since = float("inf")
            self.interruption = None

    def _describe_poll(self, complaints: Sequence[str], *, matches: bool) -> str:
        if description := _describe_value(self.last):
            return description
        if matches:
            return "as promised"
        texts = dict.fromkeys(complaint_text(complaint) for complaint in complaints)
        return "; ".join(texts) or mismatch(self._matcher, self.last)

    def refuse_late(self, reason: str, within: float) -> None:
        """Raises Unknown if the API server has delayed the matching poll too long to say anything of the deadline."""
        if min(self.elapsed - within, sum(_SLOW_CALLS[self._slow_calls_before :])) > _LATEST_LOOK:
            why = f"it was right after {self.elapsed:.1f} s, but the API server let no poll end in time ({within:g} s)"
            raise Unknown(f"{reason}: {why}")

    def failure(self, reason: str, duration: str = "") -> Exception:
        """Return the error that ends a wait which has not succeeded."""
        suffix = f" ({duration})" if duration else ""
        if isinstance(self.error, AccessDenied):
            return self.error
        if not self._good:
            return _inconclusive(f"{reason}: nothing could be observed{suffix}.", self.error)
        headline = f"{reason}{suffix}."
        if self.right_for >= 0:
            too_briefly = f"as promised, but only for the last {self.right_for:.1f} s"
            explanation = Explanation(headline, observations=[too_briefly], details=[promised_by(self._matcher)])
        else:
            explanation = explain_mismatch(headline, self._matcher, self.last)
        if self.error:
            last_error = explanation_of(self.error)
            quoted = replace(last_error, advice=Advice()).quoted(LAST_ERROR)
            explanation = replace(explanation, details=[*quoted, *explanation.details], advice=last_error.advice)
        return Broken(replace(explanation, timeline=self.timeline.sights), self.timeline)
