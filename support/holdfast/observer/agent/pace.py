"""Adapts a run's request rate to the responses. A "factor" is a multiple of the planned rate.

Steady attempts follow the plan's schedule and never wait for a response. Above a factor of 1, extra attempts are sent
between them. Their rate drops when latency rises or many are in flight. HTTP 429 and `Backoff` also lower the steady
rate. In "dense" mode, used during a fault, extra attempts continue despite failures, to time the outage precisely.
"""

from __future__ import annotations

import random
from collections import defaultdict, deque
from math import ceil, inf
from statistics import median

from .ramp import PEAK_SHARE, STEADY_SHARE, Ramp

MIN_THROTTLED_RATE = 5.0  # attempts per second to which HTTP 429 lowers the rate; slower traffic gets more time
MAX_JITTER = 0.75  # maximum jitter, as a share of the mean interval
FEWEST_CONNECTIONS_FOR_EXTRAS = 10  # extra writes keep several connections open
_STAGE_S, _STAGE_RESPONSES = 0.25, 5  # both are needed before the factor changes again
_CAPACITY_SAMPLES = 5  # the slowest of so many steady responses shows the capacity that a target has now
_MIN_SAMPLES = 3  # for a median latency
_OVERLOAD_RATIO, _NOISE_S = 2.0, 0.003  # overload: the median latency exceeds the best by this ratio, plus noise
_DENSE_OVERLOAD_RATIO, _DENSE_NOISE_S = 4.0, 0.02  # more tolerant, because a fault slows every response
_TIMED_OUT_S = 0.9  # a slower failure is a timeout, which says nothing about overload
_UP, _DOWN = 2.0, 0.6
_UNTHROTTLED_S = 10.0  # time without a 429 until the rate is raised; it doubles whenever a raise causes a new 429
_IN_FLIGHT, _HEADROOM = 4, 3  # concurrent extra attempts: this many, or this multiple of what the best latency needs
_HANGING_S = 0.012  # interval of dense attempts while others hang, to catch the end of the outage

Series = tuple[str, bool]  # (probe, is extra): extra attempts may be cheaper, so their latency is tracked separately


def jittered_interval(rate: float, spread: float) -> float:
    """Return the seconds until the next attempt at this rate, varied at random by up to the share `spread`."""
    return (1 + random.uniform(-spread, spread)) / rate  # noqa: S311


class RateController:
    """Controls the rate of one run, as a multiple of `planned_rate`: the attempts per second of all its probes."""

    def __init__(self, planned_rate: float) -> None:
        self._planned_rate = planned_rate
        self.dense = False  # whether the factor is held, however many attempts a fault makes fail
        self.cap = inf  # set by `Backoff`
        self.concurrency = inf  # requests that the target serves in parallel, if the ramp has met its limit
        self._requested = 0.0  # attempts per second, by the last call of `set_max_rate`
        self._factor = self._proven = self._max_factor = 1.0
        self._ceiling = inf  # set by an error under extra attempts, for the rest of the run
        self._steady_latencies: deque[float] = deque(maxlen=_CAPACITY_SAMPLES)
        self._throttle_limit = inf  # set by a 429
        self._raise_at, self._raise_s, self._raised = inf, _UNTHROTTLED_S, False
        self._changed_at = -inf  # attempts that were planned earlier ran at another rate
        self._best_latency: dict[Series, float] = {}
        self._latencies: dict[Series, list[float]] = defaultdict(list)
        self._queueing_until: dict[str, float] = {}  # by probe, if its last attempt to end was a slow success

    @property
    def steady_factor(self) -> float:
        """The fraction of the planned request rate that is being sent, not counting optional extra requests.

        It is normally 1, and lower after the target was overloaded or responded with HTTP 429.
        """
        return min(self.factor_without_backoff, self.cap)

    @property
    def factor_without_backoff(self) -> float:
        """The fraction of the planned request rate that the server's rate limit (HTTP 429) allows, at most 1.

        It does not include slowdowns for late or failed responses.
        """
        return min(1.0, self._throttle_limit)

    @property
    def extra_factor(self) -> float:
        """The rate of optional requests sent in addition to the planned ones, as a multiple of the planned rate.

        For example, 0 means none, and 2 means that the total traffic is three times the planned rate.
        """
        return max(0.0, min(self._factor, self._ceiling, self._capacity_limit, self._throttle_limit, self.cap) - 1)

    @property
    def _capacity_limit(self) -> float:
        """The highest factor for a target that the ramp found to be slow, and infinity for any other.

        The ramp may have met a slow moment. A target that now responds in 50 ms can take 20 requests a second.
        """
        if self.concurrency == inf:
            return inf
        capacity = 1 / STEADY_SHARE
        if len(self._steady_latencies) == _CAPACITY_SAMPLES:
            shown = 1 / (self._planned_rate * max(*self._steady_latencies, _NOISE_S))
            if shown >= _UP * capacity:  # less may be noise
                capacity = shown
        return capacity * (STEADY_SHARE if self.dense else PEAK_SHARE)  # a fault may take half of the capacity

    def set_max_rate(self, max_rate: float, now: float, *, dense: bool) -> None:
        """Let the request rate grow up to `max_rate` per second, starting at the highest rate that has worked so far.

        `dense` is for use during a fault: the rate grows no further, but failures do not lower it either, so that the
        outage is timed precisely.
        """
        self._requested = max_rate
        self._max_factor, self.dense = max(1.0, max_rate / self._planned_rate), dense
        self._set_factor(self._proven, now)

    def start_after(self, ramp: Ramp, now: float) -> None:
        """Adopt the request rate that the initial ramp-up has found the target can handle.

        If that is below the planned rate, also limit later increases to stay within the measured capacity.
        """
        self._proven, self._ceiling = 1.0, inf  # no extra attempt has been made yet
        if ramp.factor < 1:
            self._planned_rate *= ramp.factor
            self._throttle_limit /= ramp.factor
            self.concurrency = ramp.concurrency
        self.set_max_rate(self._requested, now, dense=self.dense)

    def may_start_extra(self, probe: str, rate: float, in_flight: int, seconds_since_last: float, now: float) -> bool:
        """Return whether a probe may send another optional request in addition to its planned `rate`.

        It may if few such requests are `in_flight`. During a fault, it also may once 12 ms have passed since the last,
        so that hanging requests do not hide the end of the outage. Slow successes show a queue instead of an outage:
        more requests would lengthen it, and their latency would widen the bounds.
        """
        expected_in_flight = ceil(_HEADROOM * rate * self.extra_factor * self._best_latency.get((probe, True), 0.0))
        is_queueing = now < self._queueing_until.get(probe, -inf)
        may_hang = self.dense and not is_queueing and seconds_since_last >= _HANGING_S
        return in_flight < max(_IN_FLIGHT, expected_in_flight) or may_hang

    def record_throttling(self, planned: float, now: float) -> None:
        """Lower the rate after HTTP 429 for the attempt that was scheduled at the time `planned`."""
        if planned >= self._changed_at:
            self._throttle_limit = max(
                min(1.0, MIN_THROTTLED_RATE / self._planned_rate), _DOWN * (self.steady_factor + self.extra_factor)
            )
            if self._raised:
                self._raise_s *= _UP
            self._raised = False
            self._set_factor(self._factor, now)
        self._raise_at = now + self._raise_s

    def tick(self, now: float) -> bool:
        """Raise a throttled rate by one step if there was no recent HTTP 429. Return whether it was raised."""
        if now < self._raise_at:
            return False
        self._throttle_limit, self._raised = self._throttle_limit / _DOWN, True
        self._raise_at = now + _UNTHROTTLED_S if self._throttle_limit < max(self._max_factor, self._proven) else inf
        return True

    def record_failure(self, series: Series, planned: float, now: float, *, is_conflict: bool = False) -> None:
        """Adjust the rate after a failed request that was scheduled for the time `planned`.

        Outside a fault, halve a rate that is above the plan, because some rate limiters return 503. During a fault, a
        quick failure only counts as a latency sample. `series` is (probe name, whether it was an extra request).
        A conflict ends the extra requests for good, because writes can collide at any rate at which they overlap.
        """
        self._queueing_until.pop(series[0], None)
        if is_conflict and self.extra_factor:
            self._ceiling = 1.0
        elif self.dense:
            if now - planned < _TIMED_OUT_S:
                self._adjust_to_latency(series, planned, now)
        elif planned >= self._changed_at and self.extra_factor:
            self._ceiling = max(1.0, (1 + self.extra_factor) / _UP)
            self._set_factor(self._factor, now)

    def record_response(self, series: Series, planned: float, now: float) -> None:
        """Record a response's latency. With enough samples, lower the rate if latency has grown, or else raise it.

        `series` is (probe name, whether it was an extra request). Latency counts from the scheduled time `planned`, so
        an observer that falls behind also lowers the rate.
        """
        (probe, is_extra), latency = series, now - planned
        if not is_extra:
            self._steady_latencies.append(latency)
        # A queue responds again within its latency. If no response comes by then, the requests hang.
        self._queueing_until[probe] = now + latency if self._is_slow_for_a_fault(series, latency) else -inf
        self._adjust_to_latency(series, planned, now)

    def _is_slow_for_a_fault(self, series: Series, latency: float) -> bool:
        return latency > _DENSE_OVERLOAD_RATIO * self._best_latency.get(series, inf) + _DENSE_NOISE_S

    def _adjust_to_latency(self, series: Series, planned: float, now: float) -> None:
        if planned < self._changed_at:
            return
        self._latencies[series].append(now - planned)
        medians = {key: median(samples) for key, samples in self._latencies.items() if len(samples) >= _MIN_SAMPLES}
        if now - self._changed_at < _STAGE_S or sum(len(self._latencies[key]) for key in medians) < _STAGE_RESPONSES:
            return
        if self.dense:
            overloaded = any(self._is_slow_for_a_fault(key, latency) for key, latency in medians.items())
            self._set_factor(_DOWN * self._factor if overloaded else min(self._proven, _UP * self._factor), now)
            return
        for (probe, extra), latency in medians.items():
            self._best_latency[probe, extra] = min(
                latency, *(self._best_latency.get((probe, is_extra), inf) for is_extra in (False, extra))
            )
        if any(latency > _OVERLOAD_RATIO * self._best_latency[key] + _NOISE_S for key, latency in medians.items()):
            self._set_factor(_DOWN * self._factor, now)
        else:
            self._proven = max(self._proven, 1 + self.extra_factor)
            self._set_factor(_UP * self._factor, now)

    def _set_factor(self, factor: float, now: float) -> None:
        """Set the rate multiplier, clamped to all limits, and start collecting latencies afresh."""
        self._factor = max(
            1.0, min(factor, self._max_factor, self._ceiling, self._capacity_limit, self._throttle_limit)
        )
        self._changed_at = now
        self._latencies.clear()
