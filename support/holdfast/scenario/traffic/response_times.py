"""Reports a probe's response times, separately for before and after the first fault or change."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Sequence
from math import inf
from statistics import median_low

from holdfast.facts.caveats import attach_caveat
from holdfast.facts.metrics import NORMAL, LatencyStats
from holdfast.verdicts.attempts import Attempt, Journal

_DISTURBED = "during a fault, a change or the recovery"


def attach_response_times(journal: Journal, probe: str, who: str) -> None:
    """Attach the probe's response times to the report under the title `who`, with a caveat if its rate was lowered."""
    attempts = [attempt for attempt in journal.attempts(probe) if attempt.start >= journal.warm_up_ended_at]
    first_mark = min(journal.marks.values(), default=inf)
    split = bisect_left(attempts, first_mark, key=lambda attempt: attempt.planned)
    before, after = attempts[:split], attempts[split:]
    if before:
        summarise_response_times(who, NORMAL, before).attach()
    if after:
        summarise_response_times(who, _DISTURBED, after).attach()
    caveat = describe_lowered_rate(after, journal.planned_rates.get(probe, 0.0))
    if caveat:
        attach_caveat(f"{who}: {caveat}")


def describe_lowered_rate(attempts: Sequence[Attempt], planned: float) -> str:
    """Return a note if most successful requests were sent below the planned rate, or else an empty string.

    A verdict then holds only for that lower load.
    """
    intervals = [attempt.slot for attempt in attempts if attempt.ok and not attempt.extra]
    interval = median_low(intervals) if intervals else 0.0
    if not interval:  # an attempt at the planned rate records no interval
        return ""
    decimals = 0 if interval <= 1 else 2
    rate = round(1 / interval, decimals)
    return (
        f"holdfast sent about {rate:g} requests per second instead of {planned:.3g}, "
        "because the target was slow or rejected requests. To keep up a certain load, set the website's `rate`."
    )


def summarise_response_times(who: str, when: str, attempts: Sequence[Attempt]) -> LatencyStats:
    """Summarise the response times of these attempts, each counted from its planned start."""
    planned_starts = [attempt.planned for attempt in attempts]
    duration = max(planned_starts) - min(planned_starts) if attempts else 0.0
    response_times = (attempt.end - attempt.planned if attempt.ok else None for attempt in attempts)
    return LatencyStats.from_latencies(who, when, duration, response_times)
