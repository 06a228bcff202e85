"""Lowers the request rate while the target is slow or failing, to find out whether holdfast's load is the cause.

Late or failed attempts start a slow phase, at a low rate. If that helps, the run returns to its previous rate. If the
problem then recurs at once, the next slow phase is longer, and the run continues at half of that rate. If slowing down
does not help, the load is not the cause: backoff is suspended, and the outage is measured at the full rate.
`holdfast.verdicts.own_load` draws the conclusions.
"""

from __future__ import annotations

from collections import defaultdict, deque
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from itertools import chain
from math import inf
from statistics import median
from typing import Literal

from .pace import MIN_THROTTLED_RATE

_SLOW_FACTOR = 0.3  # share of the planned rate in a slow phase, unless `MIN_THROTTLED_RATE` is lower
_MIN_RATE = 1.0  # attempts per second while the target hangs
_MIN_RATE_AFTER_S = 5.0  # time without a timely response after which the target counts as hanging
# A response is late after this multiple of the baseline latency, plus the slack: well before a kubelet probe fails.
_LATE_MULTIPLE, _SLACK_S = 4, 0.3
_BASELINE_SAMPLES, _MIN_BASELINE_SAMPLES = 15, 3  # the baseline latency is the lowest moving median of successes
_WINDOW = 4  # minimum number of attempts that are evaluated together
# A slow phase starts at this share of late or failed attempts, over this many consecutive windows.
_LATE_SHARE, _LATE_WINDOWS = 1 / 3, 2
_FAILED_SHARE, _FAILED_WINDOWS = 0.1, 3
_GOOD_STREAK, _GOOD_STREAK_AFTER_RELAPSE = 8, 40  # consecutive good attempts that end a slow phase
_RELAPSE_S = 6.0  # a problem this soon after raising the rate is a relapse
_MUST_HELP_WITHIN_S = 4.0  # time that a slow phase gets to show an effect
QUEUE_DRAIN_S = 20.0  # that time after late responses: a queue must drain, and an unready pod become ready again
_BACKLOG_S = 1.5  # attempts this early in a slow phase still wait behind the backlog
_SUSPENSION_S = 15.0  # how long backoff is suspended after slowing down did not help
_FLAT_RATIO, _FLAT_SAMPLES = 1.5, 12  # latencies within this ratio, and without a trend, indicate no queue
_RAISE_S = 10.0  # healthy time until a lowered rate is doubled; this time doubles after each relapse

AttemptRating = Literal["good", "failed", "late"]


@dataclass(frozen=True, slots=True)
class _RatedAttempt:
    begun: float
    kind: AttemptRating


def late_threshold_s(baseline_latency: float) -> float:
    """Return the latency in seconds above which a response counts as late, given the target's normal latency."""
    return _LATE_MULTIPLE * baseline_latency + _SLACK_S


class Backoff:
    """Watches the steady attempts of one run, and caps their rate while too many are late or fail."""

    def __init__(self, planned_rate: float, polling_s: Mapping[str, float]) -> None:
        """Take the total attempts per second, and the seconds for which each probe's attempts may poll on purpose."""
        self.cap = inf  # the highest factor of the planned rate that is allowed now, extra attempts included
        self.slowed_at: float | None = None  # when the present slow phase began
        self.raised_at: float | None = None  # if this slow phase is a relapse: when the rate had been raised
        self._planned_rate, self._polling_s = planned_rate, polling_s
        self._slow_factor = min(_SLOW_FACTOR, MIN_THROTTLED_RATE / planned_rate)
        self._cap_before = self._cap_after = inf  # the caps before and after the slow phase
        self._first_bad_factor = inf
        self._last_raise, self._raise_s = -inf, _RAISE_S
        self._changed_at = -inf  # attempts that started earlier ran at another rate
        self._unrated: dict[tuple[str, int], float] = {}
        self._rated: list[_RatedAttempt] = []
        self._windows: deque[Sequence[_RatedAttempt]] = deque(maxlen=max(_LATE_WINDOWS, _FAILED_WINDOWS))
        self._latencies: dict[str, deque[float]] = defaultdict(lambda: deque(maxlen=_BASELINE_SAMPLES))
        self._baseline: dict[str, float] = {}
        self._suspended_until, self._tolerated_late_share = -inf, 0.0
        self._down_probes: set[str] = set()  # while suspended: the probes without a success in the slow phase
        self._last_queued = -inf  # start of the latest attempt that succeeded late outside a slow phase
        self._tolerated_latency: dict[str, float] = {}  # while suspended: each probe's latency in the slow phase
        self._slow_phase_latencies: dict[str, list[float]] = defaultdict(list)
        self._start_times: dict[tuple[str, int], float] = {}

    def record_start(self, probe: str, seq: int, now: float) -> None:
        """Record that attempt number `seq` of this probe has started."""
        self._unrated[probe, seq] = self._start_times[probe, seq] = now

    def discard_attempt(self, probe: str, seq: int) -> None:
        """Forget an attempt that counts as neither success nor failure, such as one throttled with HTTP 429."""
        self._unrated.pop((probe, seq), None)
        self._start_times.pop((probe, seq), None)

    def record_end(self, probe: str, seq: int, now: float, *, served: bool) -> None:
        """Classify a finished request as good, late or failed. `served` says whether it succeeded.

        A success also updates the estimate of the probe's normal latency.
        """
        if (begun := self._start_times.pop((probe, seq), None)) is None:
            return
        if self._unrated.pop((probe, seq), None) is not None:
            if now - begun > self._late_threshold(probe, now):
                self._record_rating(begun, "late")
            else:
                self._record_rating(begun, "good" if served else "failed")
        if served:
            latest = self._latencies[probe]
            latest.append(now - begun)
            if len(latest) >= _MIN_BASELINE_SAMPLES:
                self._baseline[probe] = min(median(latest), self._baseline.get(probe, inf))
            if self.slowed_at is not None and begun >= self.slowed_at:
                self._slow_phase_latencies[probe].append(now - begun)
            elif now - begun > self._late_threshold(probe, now):
                self._last_queued = max(self._last_queued, begun)
            if probe in self._down_probes and now < self._suspended_until:  # the outage is over, so resume backoff
                self._suspended_until = now
                self._set_cap(self.cap, now)

    def factor_outside_slow_phase(self, uncapped_factor: float) -> float:
        """Return the current request rate as a multiple of the planned rate, ignoring a temporary slowdown.

        `uncapped_factor` is that multiple without any backoff. The result is the lower of it and the backoff limit.
        While traffic is briefly slowed to let the target recover, the limit from before the slowdown is used.
        """
        return min(uncapped_factor, self.cap if self.slowed_at is None else self._cap_before)

    def record_fault(self) -> None:
        """Record that a fault is being injected, so that new failures are not blamed on a recent rate increase."""
        self._last_raise = -inf

    def remove_cap(self) -> None:
        """Remove the rate cap for good. Do not call `tick` afterwards."""
        self.cap, self.slowed_at, self.raised_at = inf, None, None

    def tick(self, now: float, factor: float, *, testing: bool) -> bool:
        """Adjust the limit on the request rate to the latest responses. Call this periodically.

        Return whether the limit has changed, or a temporary slowdown has started or ended. `factor` is the current rate
        divided by the planned rate. With `testing`, the previous rate is restored after a slowdown, to find out whether
        holdfast's own load causes the failures. Otherwise traffic continues at about half of it.
        """
        for key in [key for key, begun in self._unrated.items() if now - begun > self._late_threshold(key[0], now)]:
            self._record_rating(self._unrated.pop(key), "late")
        previous = (self.cap, self.slowed_at)
        if self.slowed_at is None:
            self._tick_normal_phase(now, factor, testing=testing)
        else:
            self._tick_slow_phase(now, self.slowed_at)
        return (self.cap, self.slowed_at) != previous

    def _tick_normal_phase(self, now: float, factor: float, *, testing: bool) -> None:
        """Slow the traffic down temporarily if too many requests are late or fail.

        Otherwise, if the rate limit was lowered earlier, double it after a healthy period. `factor` is the current rate
        divided by the planned rate. With `testing`, the rate is restored after a first slowdown instead of halved.
        """
        if len(self._rated) >= _WINDOW:
            self._windows.append(self._rated)
            self._rated = []
        if self._should_slow_down(now) and factor > self._slow_factor:
            is_relapse = now - self._last_raise <= _RELAPSE_S
            if self.cap == inf:
                self._first_bad_factor = factor
            elif is_relapse:
                self._raise_s *= 2
            self._cap_before = self.cap
            self._cap_after = max(self._slow_factor, factor / 2) if is_relapse or not testing else self.cap
            self.slowed_at = now
            self.raised_at = self._last_raise if is_relapse and testing else None
            self._slow_phase_latencies.clear()
            self._set_cap(self._slow_factor, now)
        elif self.cap < inf and now - self._changed_at >= self._raise_s and now >= self._suspended_until:
            self._last_raise = now
            self._set_cap(2 * self.cap if 2 * self.cap < self._first_bad_factor else inf, now)

    def _should_slow_down(self, now: float) -> bool:
        """Return whether enough recent attempts were late or have failed to justify lowering the rate."""
        is_suspended = now < self._suspended_until
        windows = list(self._windows)
        late_shares = [_share_rated(window, "late") for window in windows[-_LATE_WINDOWS:]]
        tolerated_share = self._tolerated_late_share if is_suspended else 0.0
        if len(late_shares) == _LATE_WINDOWS and min(late_shares) >= _LATE_SHARE + tolerated_share:
            return True
        failing = len(windows) == _FAILED_WINDOWS and all(_share_rated(window, "failed") for window in windows)
        if not failing or (is_suspended and not self._tolerated_latency):
            return False
        return _share_rated(list(chain.from_iterable(windows)), "failed") >= _FAILED_SHARE

    def _tick_slow_phase(self, now: float, phase_start: float) -> None:
        """Decide whether to end the temporary slowdown of traffic that began at `phase_start`.

        It ends when requests succeed promptly again, or when the low rate clearly makes no difference. While the target
        hangs, the rate drops further, to one request per second.
        """
        attempts = sorted(self._rated, key=lambda attempt: attempt.begun)
        needed_streak = _GOOD_STREAK if self.raised_at is None else _GOOD_STREAK_AFTER_RELAPSE
        after_backlog = [attempt for attempt in attempts if attempt.begun >= phase_start + _BACKLOG_S]
        timely_starts = [attempt.begun for attempt in after_backlog if attempt.kind != "late"]
        # A queue makes the earlier attempts wait, not those that follow a quick answer.
        still_bad = [
            attempt
            for attempt in after_backlog
            if timely_starts and attempt.begun > timely_starts[0] and attempt.kind != "good"
        ]
        trial_s = QUEUE_DRAIN_S if phase_start - self._last_queued <= _RELAPSE_S else _MUST_HELP_WITHIN_S
        still_failing = now - phase_start >= trial_s and len(still_bad) > 1 and attempts[-1].kind != "good"
        if len(attempts) >= needed_streak and all(attempt.kind == "good" for attempt in attempts[-needed_streak:]):
            self._last_raise = now
            self._end_slow_phase(now)
        elif still_failing or (now - phase_start >= _MUST_HELP_WITHIN_S and self._flat_latencies()):
            self._suspended_until = now + _SUSPENSION_S
            self._tolerated_latency = {} if still_failing else self._flat_latencies()
            self._down_probes = {probe for probe in self._polling_s if probe not in self._slow_phase_latencies}
            self._tolerated_late_share = 0.0 if self._tolerated_latency else _share_rated(after_backlog, "late")
            self._end_slow_phase(now)
        else:
            hangs = now - max([phase_start, *timely_starts]) >= _MIN_RATE_AFTER_S
            self.cap = min(self._slow_factor, _MIN_RATE / self._planned_rate) if hangs else self._slow_factor

    def _flat_latencies(self) -> dict[str, float]:
        """Find the probes whose responses stay equally slow even though the request rate has been lowered.

        Return the highest recent latency of each, in seconds. Such slowness is not caused by holdfast's load.
        """
        highest: dict[str, float] = {}
        for probe, latencies in self._slow_phase_latencies.items():
            recent = latencies[-_FLAT_SAMPLES:]
            if len(recent) == _FLAT_SAMPLES and min(recent) > self._late_threshold(probe, inf) and _is_flat(recent):
                highest[probe] = max(recent)
        return highest

    def _end_slow_phase(self, now: float) -> None:
        """End the temporary slowdown of traffic, and apply the rate limit that was chosen for the time after it."""
        self.slowed_at = self.raised_at = None
        self._set_cap(self._cap_after, now)

    def _set_cap(self, cap: float, now: float) -> None:
        """Set the rate cap, and discard the observations that were made at the previous rate."""
        self.cap, self._changed_at, self._rated = cap, now, []
        self._windows.clear()

    def _record_rating(self, begun: float, kind: AttemptRating) -> None:
        """Record an attempt as good, late or failed, unless it started before the last change of rate."""
        if begun >= self._changed_at:
            self._rated.append(_RatedAttempt(begun, kind))

    def _late_threshold(self, probe: str, now: float) -> float:
        """Return the seconds after which an attempt of this probe counts as late."""
        tolerated = self._tolerated_latency.get(probe, 0.0) if now < self._suspended_until else 0.0
        return max(
            late_threshold_s(self._baseline.get(probe, inf)) + self._polling_s[probe],
            _FLAT_RATIO * tolerated + _SLACK_S,
        )


def _is_flat(latencies: Sequence[float]) -> bool:
    """Return whether the latencies are similar and not falling. Even a slight fall means that a queue is draining."""
    falls = max(latencies[-_WINDOW:]) < min(latencies[:_WINDOW])
    return max(latencies) <= _FLAT_RATIO * min(latencies) and not falls


def _share_rated(attempts: Sequence[_RatedAttempt], kind: AttemptRating) -> float:
    """Return the fraction of the attempts that have this rating (good, late or failed)."""
    return sum(attempt.kind == kind for attempt in attempts) / max(1, len(attempts))
