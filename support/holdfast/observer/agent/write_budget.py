"""Spreads a limited number of journeys over a run of unknown length, so that they do not flood a database.

The request rate stays the same: a request for a page, called a filler, takes each slot that gets no journey.
A page may work while journeys do not. So a filler's success counts only if the journeys around it have succeeded too.
"""

from __future__ import annotations

from collections import deque
from math import inf
from statistics import median

FULL_RATE_JOURNEYS = 2000  # over three minutes at the usual rate, which covers most releases
_RESERVED = 1000  # for the sample that verdicts need at the end
_HORIZON_S = 7200.0  # at any time, the remaining journeys would last this long at the current rate
_LONGEST_INTERVAL_S = 10.0
_HUNG_S = 0.5  # beyond the usual latency, as in the measurement of downtime
_LATENCY_SAMPLES = 101


class WriteBudget:
    """Decides which slots of a probe's schedule get a journey. `total` is the limit for the whole run."""

    def __init__(self, total: int) -> None:
        self._total = total
        self._last_journey_at = -inf
        self._slots_since_journey = 0
        self._is_failing = False
        self._latencies: deque[float] = deque(maxlen=_LATENCY_SAMPLES)
        self._unconfirmed_fillers: list[int] = []  # the successful ones that no good journey has followed yet

    def take_slot(self, now: float, journeys_left: float) -> int:
        """Return 0 if this slot gets a filler. Otherwise return how many slots its journey stands for."""
        self._slots_since_journey += 1
        if now - self._last_journey_at < self._interval_s(journeys_left):
            return 0
        slots, self._slots_since_journey = self._slots_since_journey, 0
        self._last_journey_at = now
        return slots

    def _interval_s(self, journeys_left: float) -> float:
        """Return the least time between two journeys."""
        if self._total - journeys_left < FULL_RATE_JOURNEYS:
            return 0.0
        if self._is_failing and journeys_left > self._total / 3:  # to time the outage precisely
            return 0.0
        return min(_LONGEST_INTERVAL_S, _HORIZON_S / max(1.0, journeys_left - _RESERVED))

    def record_filler(self, seq: int, *, served: bool) -> list[int]:
        """Record a filler's outcome. Return the numbers of the fillers whose success does not count."""
        if served:
            self._unconfirmed_fillers.append(seq)
        return self._take_void_fillers()

    def record_journey(self, seq: int, seconds: float, *, served: bool) -> list[int]:
        """Record a journey's outcome. Return the numbers of the fillers whose success does not count."""
        if served:
            self._latencies.append(seconds)
        self._is_failing = not served or seconds >= median(self._latencies) + _HUNG_S
        if not self._is_failing:
            self._unconfirmed_fillers = [filler for filler in self._unconfirmed_fillers if filler > seq]
        return self._take_void_fillers()

    def _take_void_fillers(self) -> list[int]:
        if not self._is_failing:
            return []
        void, self._unconfirmed_fillers = self._unconfirmed_fillers, []
        return void
