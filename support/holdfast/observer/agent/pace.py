"""How fast a run goes: as a factor of the rates of its plan, found from the answers.

The steady attempts of a plan never wait for an answer. Above a factor of 1, extra attempts come between them, and these
give way: they thin out when latency rises, or when many of them are in flight. Only HTTP 429 lowers the steady rate.
"""

from __future__ import annotations

from collections import defaultdict
from math import ceil, inf
from statistics import median

SLOWEST = 5.0  # attempts per second; at fewer, 3000 requests outlast a run
_STAGE_S, _STAGE_ANSWERS = 0.25, 5  # of both, before the factor changes again
_FOR_A_MEDIAN = 3  # answers
_STRAIN, _NOISE_S = 2.0, 0.003  # a median latency of more than twice the best one, plus this, is strain
_UP, _DOWN = 2.0, 0.6
_IN_FLIGHT, _HEADROOM = 4, 3  # extra attempts at once: so many, or this multiple of what the best latency needs
_HANGING_S = 0.012  # between dense attempts while others hang: the end of that outage must be met, too

Series = tuple[str, bool]  # probe, and whether its extra attempts: they may be cheaper than the steady ones


class Pace:
    """The factor of one run. `usual`: the attempts per second of all its probes together."""

    def __init__(self, usual: float) -> None:
        self._usual = usual
        self.dense = False  # whether the factor is held, whatever a fault does to the answers
        self._factor = self._proven = self._most = 1.0
        self._ceiling = inf  # set by a refusal, for the rest of the run
        self._since = -inf  # attempts that were planned earlier met another factor
        self._best: dict[Series, float] = {}
        self._seen: dict[Series, list[float]] = defaultdict(list)

    @property
    def steady(self) -> float:
        """The factor of the steady attempts; below 1 after a 429."""
        return min(1.0, self._ceiling)

    @property
    def extra(self) -> float:
        """The factor of the extra attempts; 0: there are none."""
        return max(0.0, min(self._factor, self._ceiling) - 1)

    def allow(self, most: float, now: float, *, dense: bool) -> None:
        """Goes up to `most` attempts per second, from the best pace so far. `dense`: stays at that best pace."""
        self._most, self.dense = max(1.0, most / self._usual), dense
        self._change(self._proven, now)

    def has_room(self, probe: str, rate: float, in_flight: int, quiet: float) -> bool:
        """Whether a probe with this planned rate may begin an extra attempt, `quiet` seconds after its last one."""
        usual = ceil(_HEADROOM * rate * self.extra * self._best.get((probe, True), 0.0))
        return in_flight < max(_IN_FLIGHT, usual) or (self.dense and quiet >= _HANGING_S)

    def throttled(self, planned: float, now: float) -> None:
        """An attempt was answered with 429."""
        if planned >= self._since:
            self._ceiling = max(min(1.0, SLOWEST / self._usual), _DOWN * (self.steady + self.extra))
            self._change(self._factor, now)

    def failed(self, planned: float, now: float) -> None:
        """Without a fault, the extra attempts may be why: some rate limiters answer 503."""
        if planned >= self._since and self.extra and not self.dense:
            self._ceiling = max(1.0, (1 + self.extra) / _UP)
            self._change(self._factor, now)

    def served(self, series: Series, planned: float, now: float) -> None:
        """An attempt succeeded. Its latency counts from the planned moment, so a late observer is strain, too."""
        if self.dense or planned < self._since:
            return
        self._seen[series].append(now - planned)
        medians = {one: median(seen) for one, seen in self._seen.items() if len(seen) >= _FOR_A_MEDIAN}
        if now - self._since < _STAGE_S or sum(len(self._seen[one]) for one in medians) < _STAGE_ANSWERS:
            return
        for (probe, extra), latency in medians.items():
            self._best[probe, extra] = min(latency, *(self._best.get((probe, one), inf) for one in (False, extra)))
        if any(latency > _STRAIN * self._best[one] + _NOISE_S for one, latency in medians.items()):
            self._change(_DOWN * self._factor, now)
        else:
            self._proven = max(self._proven, self._factor)
            self._change(_UP * self._factor, now)

    def _change(self, factor: float, now: float) -> None:
        self._factor, self._since = max(1.0, min(factor, self._most, self._ceiling)), now
        self._seen.clear()
