"""The slow start of a run: finds the rate that the target can take, beginning with one request at a time.

The ramp sends a batch of requests and waits for all responses before it sends the next, so no backlog can build up.
The time that a batch takes shows the target's capacity. The batch size doubles until the planned rate fits into that
capacity, or until larger batches only queue or fail. In the second case the run continues at a lower rate.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Mapping
from math import inf
from statistics import median

PEAK_SHARE = 0.7  # of the measured capacity: the most that holdfast uses
STEADY_SHARE = 0.4  # of a slow target's capacity, so that the traffic still fits when one of two pods is lost
_ROUNDS = 3  # their median counts, so one cold cache or one stall decides nothing
_LEAST_GAIN = 1.25  # factor by which a doubled batch must raise the throughput
_CONFIRM_S = 2.0  # how long a batch size must bring no gain before the target counts as saturated
_CONFIRM_REQUESTS = 8  # and over how many requests: a small batch may land on one pod by chance
_TOLERATED_FAILURES = 1  # failed rounds at one batch size
_LARGEST_BATCH = 64

# Sends a batch, given the probe's name, the batch size and the planned start. Returns whether all of it succeeded.
SendBatch = Callable[[str, int, float], Awaitable[bool]]


class Ramp:
    """Measures the load of a plan: the share of the target's capacity that the planned rates would use."""

    def __init__(self, rates: Mapping[str, float], sending_s: Mapping[str, float], most_at_once: float = inf) -> None:
        """Take the planned rate of each probe, and the seconds for which it delays each request on purpose."""
        self.concurrency = 1  # the largest batch that the target has served in parallel
        self._rates = rates
        self._sending_s = sending_s
        self._largest_batch = min(_LARGEST_BATCH, most_at_once)
        self._finished = asyncio.Event()
        self._load = inf
        self._batch_size = 1
        self._loads: list[float] = []
        self._failures = 0
        self._stage_start = -inf

    @property
    def factor(self) -> float:
        """The fraction of the planned request rate to use after the ramp-up: 1, or less if the target is too slow."""
        if self._load <= PEAK_SHARE or self._load == inf:
            return 1.0
        return STEADY_SHARE / self._load

    @property
    def is_finished(self) -> bool:
        """Whether the slow start is over, so that requests follow the schedule without waiting for responses."""
        return self._finished.is_set()

    def finish(self) -> None:
        """End the ramp-up now, and keep the capacity measured so far.

        The ramp-up waits for each response, so it must end before a fault: timing an outage needs a fixed schedule.
        """
        self._finished.set()

    async def climb(
        self,
        send: SendBatch,
        wait_until: Callable[[float], Awaitable[bool]],
        now: Callable[[], float],
        allowed_rate: Callable[[], float],
    ) -> float:
        """Ramp up: send ever larger batches of concurrent requests, to measure what rate the target can handle.

        Return the time at which the next request is due. `wait_until` sleeps until a given time, and returns False if
        the run was stopped. On average, no more than `allowed_rate()` requests are sent per second.
        """
        due = self._stage_start = now()
        while not self._finished.is_set():
            load, succeeded = 0.0, True
            for name, rate in self._rates.items():
                if not await wait_until(due) or self._finished.is_set():
                    return due
                started = now()
                succeeded &= await self._unless_finished(send(name, self._batch_size, due))
                load += rate * max(0.0, now() - started - self._sending_s[name]) / self._batch_size
                due = max(now(), due + self._batch_size / allowed_rate())
            if succeeded:
                self._record_round(load, now())
            else:
                self._record_failure()
        return due

    async def _unless_finished(self, batch: Awaitable[bool]) -> bool:
        """Wait for a batch of requests, and return whether all succeeded.

        Return False at once if the ramp-up is ended first, because a fault may make the batch hang.
        """
        responses = asyncio.ensure_future(batch)
        finished = asyncio.ensure_future(self._finished.wait())
        await asyncio.wait([responses, finished], return_when=asyncio.FIRST_COMPLETED)
        finished.cancel()
        return responses.done() and responses.result()

    def _record_failure(self) -> None:
        """Count a failed round of requests, and end the ramp-up on the second failure at this batch size.

        At a batch size of 1, the ramp-up continues instead, so a failing target gets only one request at a time.
        """
        self._failures += 1
        if self._batch_size > 1 and self._failures > _TOLERATED_FAILURES:
            self.finish()

    def _record_round(self, load: float, now: float) -> None:
        """Record one measurement of `load`: the fraction of the target's capacity that the planned rate would use.

        After enough measurements, double the number of concurrent requests. End the ramp-up instead if the planned rate
        already fits, or if more concurrency no longer raises the throughput.
        """
        self._loads.append(load)
        has_lasted = now - self._stage_start >= _CONFIRM_S
        rounds = len(self._loads)
        requests = rounds * self._batch_size
        if has_lasted and self._batch_size > 1 and rounds > 1 and requests <= _CONFIRM_REQUESTS:
            # Such slow rounds are too few for a median. In the best one, the batch was spread over the most pods.
            typical = max(min(self._loads), self._load / 2)  # anything faster came from a cache
        elif rounds >= _ROUNDS:
            typical = median(self._loads[-_ROUNDS:])
        else:
            return
        if typical <= PEAK_SHARE or typical * _LEAST_GAIN <= self._load:
            self._load, self.concurrency = typical, self._batch_size
            if typical <= PEAK_SHARE or 2 * self._batch_size > self._largest_batch:
                self.finish()
            else:
                self._batch_size *= 2
                self._loads, self._failures, self._stage_start = [], 0, now
        elif has_lasted and requests >= _CONFIRM_REQUESTS:
            self.finish()
