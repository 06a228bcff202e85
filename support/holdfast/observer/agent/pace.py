"""How fast a run goes: as a factor of the rates of its plan, found from the answers.

The steady attempts of a plan never wait for an answer. Above a factor of 1, extra attempts come between them, and these
give way: they thin out when latency rises, or when many of them are in flight. HTTP 429 and `backoff` lower the steady
rate, too.
"""

from __future__ import annotations

import random
from collections import defaultdict
from math import ceil, inf
from statistics import median

from .ramp import PEAK_SHARE, STEADY_SHARE, Ramp

SLOWEST = 5.0  # attempts per second to which HTTP 429 lowers the rate; slower traffic gets more time
UNEVEN = 0.75  # of an even pause, by which an uneven one is longer or shorter at most
FEWEST_CONNECTIONS_FOR_EXTRAS = 10  # extra writes keep several connections open
_STAGE_S, _STAGE_ANSWERS = 0.25, 5  # of both, before the factor changes again
_FOR_A_MEDIAN = 3  # answers
_STRAIN, _NOISE_S = 2.0, 0.003  # a median latency of more than twice the best one, plus this, is strain
_DENSE_STRAIN, _DENSE_NOISE_S = 4.0, 0.02  # the same during a fault, which makes any answer somewhat slower
_TIMED_OUT_S = 0.9  # a failure that took longer has met silence, which tells nothing of strain
_UP, _DOWN = 2.0, 0.6
_UNTHROTTLED_S = 10.0  # without a 429, until the rate is raised by a step; twice as long each time that this meets one
_IN_FLIGHT, _HEADROOM = 4, 3  # extra attempts at once: so many, or this multiple of what the best latency needs
_HANGING_S = 0.012  # between dense attempts while others hang: the end of that outage must be met, too

Series = tuple[str, bool]  # probe, and whether its extra attempts: they may be cheaper than the steady ones


def pause_at(rate: float, spread: float) -> float:
    """Return the seconds until the next attempt at this rate, varied at random by up to the share `spread`."""
    return (1 + random.uniform(-spread, spread)) / rate  # noqa: S311


class Pace:
    """The factor of one run. `usual`: the attempts per second of all its probes together."""

    def __init__(self, usual: float) -> None:
        self._usual = usual
        self.dense = False  # whether the factor is held, however many attempts a fault makes fail
        self.cap = inf  # set by `Backoff`
        self.concurrency = inf  # requests that the target serves in parallel, if the ramp has met its limit
        self._requested = 0.0  # attempts per second, by the last call of `allow`
        self._factor = self._proven = self._most = 1.0
        self._ceiling = inf  # set by the ramp or by an error under extra attempts, for the rest of the run
        self._allowed = inf  # set by a 429
        self._raise_at, self._raise_s, self._raised = inf, _UNTHROTTLED_S, False
        self._since = -inf  # attempts that were planned earlier met another factor
        self._best: dict[Series, float] = {}
        self._seen: dict[Series, list[float]] = defaultdict(list)

    @property
    def steady(self) -> float:
        """The factor of the steady attempts; below 1 while the target is spared."""
        return min(self.unslowed, self.cap)

    @property
    def unslowed(self) -> float:
        """The same, but for `cap`."""
        return min(1.0, self._allowed)

    @property
    def extra(self) -> float:
        """The factor of the extra attempts; 0: there are none."""
        if self.dense and self.concurrency < inf:  # a slow target has nothing to spare during a fault
            return 0.0
        return max(0.0, min(self._factor, self._ceiling, self._allowed, self.cap) - 1)

    def allow(self, most: float, now: float, *, dense: bool) -> None:
        """Goes up to `most` attempts per second, from the best pace so far. `dense`: never beyond that."""
        self._requested = most
        self._most, self.dense = max(1.0, most / self._usual), dense
        self._change(self._proven, now)

    def start_after(self, ramp: Ramp, now: float) -> None:
        """Start from the rate that the ramp has found, and stay within the capacity that it has measured."""
        self._proven, self._ceiling = 1.0, inf  # no extra attempt has been made yet
        if ramp.factor < 1:
            self._usual *= ramp.factor
            self._allowed /= ramp.factor
            self._ceiling, self.concurrency = PEAK_SHARE / STEADY_SHARE, ramp.concurrency
        self.allow(self._requested, now, dense=self.dense)

    def has_room(self, probe: str, rate: float, in_flight: int, quiet: float) -> bool:
        """Whether a probe with this planned rate may begin an extra attempt, `quiet` seconds after its last one."""
        usual = ceil(_HEADROOM * rate * self.extra * self._best.get((probe, True), 0.0))
        return in_flight < max(_IN_FLIGHT, usual) or (self.dense and quiet >= _HANGING_S)

    def throttled(self, planned: float, now: float) -> None:
        """An attempt was answered with 429."""
        if planned >= self._since:
            self._allowed = max(min(1.0, SLOWEST / self._usual), _DOWN * (self.steady + self.extra))
            self._raise_s, self._raised = self._raise_s * (_UP if self._raised else 1), False
            self._change(self._factor, now)
        self._raise_at = now + self._raise_s

    def tick(self, now: float) -> bool:
        """Whether the rate was raised, since the 429s have ceased."""
        if now < self._raise_at:
            return False
        self._allowed, self._raised = self._allowed / _DOWN, True
        self._raise_at = now + _UNTHROTTLED_S if self._allowed < max(self._most, self._proven) else inf
        return True

    def failed(self, series: Series, planned: float, now: float) -> None:
        """Without a fault, the extra attempts may be why: some rate limiters answer 503."""
        if self.dense:
            if now - planned < _TIMED_OUT_S:
                self.served(series, planned, now)
        elif planned >= self._since and self.extra:
            self._ceiling = max(1.0, (1 + self.extra) / _UP)
            self._change(self._factor, now)

    def served(self, series: Series, planned: float, now: float) -> None:
        """An attempt was answered. Its latency counts from the planned moment, so a late observer is strain, too."""
        if planned < self._since:
            return
        self._seen[series].append(now - planned)
        medians = {one: median(seen) for one, seen in self._seen.items() if len(seen) >= _FOR_A_MEDIAN}
        if now - self._since < _STAGE_S or sum(len(self._seen[one]) for one in medians) < _STAGE_ANSWERS:
            return
        if self.dense:
            known = ((latency, self._best.get(one, inf)) for one, latency in medians.items())
            strained = any(latency > _DENSE_STRAIN * best + _DENSE_NOISE_S for latency, best in known)
            self._change(_DOWN * self._factor if strained else min(self._proven, _UP * self._factor), now)
            return
        for (probe, extra), latency in medians.items():
            self._best[probe, extra] = min(latency, *(self._best.get((probe, one), inf) for one in (False, extra)))
        if any(latency > _STRAIN * self._best[one] + _NOISE_S for one, latency in medians.items()):
            self._change(_DOWN * self._factor, now)
        else:
            self._proven = max(self._proven, 1 + self.extra)
            self._change(_UP * self._factor, now)

    def _change(self, factor: float, now: float) -> None:
        self._factor, self._since = max(1.0, min(factor, self._most, self._ceiling, self._allowed)), now
        self._seen.clear()
