"""Adds response times and outages that the cloud's own steps measure to the first page of the report.

Uses holdfast's internal modules, because the report's records are not public.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from holdfast.facts.metrics import LatencyStats
from holdfast.facts.outages import PublishedOutage
from holdfast.plugin.traffic import Attempt
from holdfast.scenario.traffic.response_times import summarise_response_times
from holdfast.verdicts.attempts import latest_streak


def report_attempts(title: str, condition: str, attempts: Sequence[Attempt]) -> None:
    """Report the response times of a probe's attempts."""
    summarise_response_times(title, condition, attempts).attach()


def report_durations(title: str, condition: str, total_s: float, durations: Iterable[float | None]) -> None:
    """Report response times that a step has measured itself. None stands for a failed request."""
    LatencyStats.from_latencies(title, condition, total_s, durations).attach()


def report_outage(title: str, at_least_s: float, at_most_s: float, limit_s: float, attempts: int) -> None:
    """Report the bounds of an outage beside its limit."""
    PublishedOutage(title, at_least_s, at_most_s, limit_s, attempts).attach()


def recovered_at(attempts: Sequence[Attempt]) -> float:
    """Return when the latest unbroken series of successes began."""
    return latest_streak(attempts).since


def stable_for(attempts: Sequence[Attempt]) -> float:
    """Return for how many seconds the latest unbroken series of successes has lasted."""
    return latest_streak(attempts).duration_s
