"""How quickly a probe was answered, before anything was done to the system and from then on."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Sequence
from math import inf
from statistics import median_low

from holdfast.report.caveats import attach_caveat
from holdfast.report.metrics import Answers
from holdfast.verdicts.attempts import Attempt, Journal

NORMAL, _SINCE = "in normal operation", "while something was broken, changed or repaired"


def attach_response_times(journal: Journal, probe: str, who: str) -> None:
    attempts = [one for one in journal.attempts(probe) if one.start >= journal.steady_since]
    begun = bisect_left(attempts, min(journal.marks.values(), default=inf), key=lambda one: one.planned)
    for when, found in ((NORMAL, attempts[:begun]), (_SINCE, attempts[begun:])):
        if found:
            answers_of(who, when, found).attach()
    if told := lowered_rate(attempts[begun:], journal.planned_rates.get(probe, 0.0)):
        attach_caveat(f"{who}: {told}")


def lowered_rate(attempts: Sequence[Attempt], planned: float) -> str:
    """Empty unless most steady successes came at less than the planned rate: a verdict then holds for that load."""
    slots = [one.slot for one in attempts if one.ok and not one.extra]
    if not (slots and (slot := median_low(slots))):
        return ""
    rate = round(1 / slot, 0 if slot <= 1 else 2)
    return f"holdfast asked about {rate:g} times a second, not {planned:.3g}, since the target strained or refused."


def answers_of(who: str, when: str, attempts: Sequence[Attempt]) -> Answers:
    """How quickly these were answered, each counted from the moment at which it was to begin."""
    planned = [one.planned for one in attempts] or [0.0]
    lengths = (one.end - one.planned if one.ok else None for one in attempts)
    return Answers.of(who, when, max(planned) - min(planned), lengths)
