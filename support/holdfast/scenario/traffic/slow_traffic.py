"""Extends the waits of a scenario while slow traffic makes progress, and describes its rate."""

from __future__ import annotations

from collections.abc import Sequence

from holdfast.observer.agent.pace import MIN_THROTTLED_RATE
from holdfast.verdicts.attempts import Journal, latest_streak
from holdfast.verdicts.own_load import OVERLOAD_REMEDY

_LONGEST_STREAK = 1000  # no verdict needs more successes in a row


class StreakProgress:
    """Follows the latest streak of successes of slow traffic, to decide whether waiting longer can complete it."""

    def __init__(self, journal: Journal, probes: Sequence[str]) -> None:
        self._journal = journal
        self._probes = probes
        self._first_length = 0
        self._last_length = 0

    def is_growing(self) -> bool:
        """Return whether slow traffic is still making progress: more successes in a row than at the last call.

        It is always False for traffic at a normal rate, and once the wait has been extended too far.
        """
        if not self._journal.is_slow or self._journal.ended:
            return False
        length = min(latest_streak(self._journal.attempts(probe)).confirmed for probe in self._probes)
        previous, self._last_length = self._last_length, length
        self._first_length = self._first_length or length
        return previous < length <= self._first_length + _LONGEST_STREAK


def describe_slowdown(journal: Journal, target: str) -> list[str]:
    """Describe how a rate limit or an overload has slowed the traffic, with the remedy. Empty if neither has."""
    if count := len(journal.throttled):
        rate = sum(journal.rates.values())
        if rate > MIN_THROTTLED_RATE:
            remedy = "set most_per_second in the profile to its rate limit"
        else:
            remedy = "raise its rate limit"
        return [
            f"the website rejected {count} requests with status 429: {remedy}, or exempt the observer's pods from it"
        ]
    if journal.slow_phases:
        return [
            f"holdfast lowered its request rate, because requests to {target} were slow or failed: {OVERLOAD_REMEDY}"
        ]
    return []


def describe_low_rate(journal: Journal, probe: str, target: str) -> str:
    """Return a note for the report if the request rate was low enough to miss an outage, or else an empty string."""
    rate = journal.planned_rates.get(probe)
    if not rate or not (journal.concurrency_limit or rate < 1):
        return ""
    reason = ", because the target had no capacity for more" if journal.concurrency_limit else ""
    remedy = "give it more capacity" if journal.concurrency_limit else "raise `most_per_second` or the website's `rate`"
    return (
        f"holdfast's steady traffic to {target} ran at a rate of {rate:.2g} a second{reason}. "
        f"An outage between two requests may have been missed. To measure more closely, {remedy}."
    )
