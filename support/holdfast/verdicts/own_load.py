"""Which failures came and went with the observer's own rate, and so say nothing of a promise."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from itertools import product
from math import inf
from statistics import median

from holdfast.observer.agent.backoff import DRAINS_S, late_after
from holdfast.verdicts.attempts import Attempt, Journal, SlowPhase

REMEDY = "lower most_per_second in the profile, or give the target more capacity"

_BY_CHANCE = 5.0  # failures that the higher rate's share would have brought at the lowest one; none came: under 1 %
_ANEW = 8  # successes in a row at the lowest rate, after which a failure is none of the backlog's
_NOTICED_S = 5.0  # for which an overload lasts before the rate is lowered
_SHEDS_S, _AWAY_S = 0.5, 1.0  # a target without a queue fails no longer at the lowest rate, and serves some in so long
_BURST, _BURST_SHARE, _BURST_S, _QUIET_S = 3, 0.1, 1.0, 3.0  # so many, such a share, within so long, then none
_CONFLICT, _RARE = 409, 0.1  # HTTP status; share of the attempts below which it comes of collisions

Span = tuple[float, float]


def own_failures(journal: Journal, since: float, until: float = inf) -> set[tuple[str, int]]:
    """Probe and number of those that began in this time. An outage that merely ended in a slow phase is none."""
    ended = (one for one in journal.attempts() if since <= one.start < until and one.outcome != "open")
    later = sorted((one for one in ended if one.probe not in journal.unguarded), key=lambda one: one.start)
    phases = [one for one in journal.slow_phases if since <= one.start < until]
    # The probes of an agent slow down together, and are judged together.
    slowed = [one for one in later if any(not phase.of or one.probe in phase.of for phase in phases)]
    found = [one for span in _overloads(slowed, _at_once(phases)) for one in _between(slowed, *span)]
    for probe in {one.probe for one in later if one.extra == "hurried"}:
        its = [one for one in later if one.probe == probe]
        found += [one for span in _bursts(its, journal.marks.values()) for one in _between(its, *span)]
    return {(one.probe, one.seq) for one in (*found, *_collisions(later)) if not one.ok}


def has_certain_failure(journal: Journal, since: float) -> bool:
    """Return whether a request has failed since this time, and more traffic would not blame the observer's load."""
    ended = [attempt for attempt in journal.attempts() if attempt.start >= since and attempt.outcome != "open"]
    ended.sort(key=lambda attempt: attempt.start)
    failed = [attempt for attempt in ended if not attempt.ok and attempt.status != _CONFLICT]
    if not failed or ended[-1].start - failed[0].end < _NOTICED_S or own_failures(journal, since):
        return False
    phases = [phase for phase in journal.slow_phases if phase.end >= since]
    late = late_after(min((attempt.seconds for attempt in ended if attempt.ok), default=inf))
    # If a lower rate has ended the failures, only a return to the full rate can show what caused them.
    return not phases or any(_trial(ended, phase, late).outage for phase in phases)


def _collisions(attempts: Sequence[Attempt]) -> list[Attempt]:
    """Rare conflicts, each with a success under way beside it: a slow target makes the observer's writes overlap."""
    conflicts = [one for one in attempts if one.status == _CONFLICT and not one.ok]
    if len(conflicts) >= _RARE * len(attempts):
        return []
    return [
        one
        for one in conflicts
        if any(other.ok and other.end >= one.start for other in _between(attempts, one.start - _NOTICED_S, one.end))
    ]


def latency_when_spared(attempts: Sequence[Attempt], phases: Sequence[SlowPhase]) -> float:
    """The usual one at the lowest rate, after trouble had come back with the full one; infinite if it never has."""
    served = sorted((one for one in attempts if one.ok), key=lambda one: one.start)
    last = (_between(served, one.start, one.end)[-_ANEW:] for one in phases if one.raised is not None)
    return min((median(one.seconds for one in some) for some in last if some), default=inf)


def _at_once(phases: Sequence[SlowPhase]) -> list[SlowPhase]:
    """The times in which every agent that has met trouble was slow: until then the other one loads the target."""
    agents = {tuple(one.of) for one in phases}
    found = []
    for some in product(*([one for one in phases if tuple(one.of) == agent] for agent in agents)) if agents else ():
        start, end = max(one.start for one in some), min(one.end for one in some)
        if start < end:
            found.append(SlowPhase(start, max((one.raised for one in some if one.raised), default=None), end))
    return sorted(found, key=lambda one: one.start)


@dataclass(frozen=True, slots=True)
class _Trial:
    """What a slow phase has shown."""

    phase: SlowPhase
    outage: bool  # whether requests failed as no overload makes them
    relapsed: bool  # whether they began to fail at the lowest rate
    clean: int  # successes after its last failure
    came_back: float  # share of the requests that failed or were late once the rate had been raised before it

    @property
    def helped(self) -> bool:
        return not self.outage and self.clean >= _ANEW


def _trial(attempts: Sequence[Attempt], phase: SlowPhase, late: float) -> _Trial:
    slow = _between(attempts, phase.start, phase.end)
    before = _between(attempts, phase.start - _NOTICED_S, phase.start)
    queued = any(one.ok and one.seconds > late for one in before)
    lasted = max((one.start for one in slow if not one.ok), default=phase.start) - phase.start
    away = not any(one.ok for one in _between(before, phase.start - _AWAY_S, phase.start))
    seen = "".join("-" if not one.ok else "+" if one.seconds <= late else "~" for one in slow)
    fast = () if phase.raised is None else _between(attempts, phase.raised, phase.start)
    return _Trial(
        phase,
        outage=lasted > DRAINS_S if queued else lasted > _SHEDS_S or away,
        relapsed="+" * _ANEW + "-" in seen,
        clean=len(seen.rpartition("-")[2]),
        came_back=_share([not one.ok or one.seconds > late for one in fast]),
    )


def _overloads(attempts: Sequence[Attempt], phases: Sequence[SlowPhase]) -> Iterator[Span]:
    """Nothing unless trouble came back with the rate, left with it again, and never began at the lowest one.

    From then on no failure can be told from the observer's doing, except in an outage.
    """
    late = late_after(min((one.seconds for one in attempts if one.ok), default=inf))
    trials = [_trial(attempts, phase, late) for phase in phases]
    helped = [one for one in trials if one.helped]
    expected = max((one.came_back for one in helped), default=0.0) * sum(one.clean for one in helped)
    if expected < _BY_CHANCE or any(one.relapsed for one in trials):
        return
    start = end = None
    for one in trials:
        if start is None and one.helped:
            start = _onset(attempts, one.phase)
        elif start is not None and end is not None and one.outage:
            yield start, end
            start = None
        end = one.phase.end
    if start is not None:
        yield start, inf


def _onset(attempts: Sequence[Attempt], phase: SlowPhase) -> float:
    """Of the overload that led to this phase: after the end of an outage that went before it."""
    if phase.raised is not None:
        return phase.raised
    start = phase.start - _NOTICED_S
    if all(one.ok for one in _between(attempts, -inf, start)[-1:]):
        return start
    return next((one.start for one in _between(attempts, start, phase.start) if one.ok), phase.start)


def _bursts(attempts: Sequence[Attempt], marks: Collection[float]) -> Iterator[Span]:
    """Failures among successes that began when the observer hurried, and ended as the first of them slowed it."""
    failed, first = [one for one in attempts if not one.ok], 0
    for number, last in enumerate(failed):
        following = failed[number + 1].start if number + 1 < len(failed) else inf
        if following - last.start < _QUIET_S:
            continue
        start, count, first = failed[first].start, number + 1 - first, number + 1
        if count >= _BURST and last.start - start <= _BURST_S and attempts[-1].start - last.start >= _QUIET_S:
            among = _between(attempts, start, last.start)
            if _failed_in_a_hurry(among, marks) and _BURST_SHARE <= count / len(among) < 1:
                yield start, last.start


def _failed_in_a_hurry(attempts: Sequence[Attempt], marks: Collection[float]) -> bool:
    """Not if a mark lies between the hurry and the first failure: a fault cuts off slow requests of the warm-up."""
    hurried = [one.start for one in attempts if one.extra == "hurried"]
    failed = min(one.end for one in attempts if not one.ok)
    return bool(hurried) and not any(hurried[-1] <= mark <= failed for mark in marks)


def _between(attempts: Sequence[Attempt], start: float, end: float) -> Sequence[Attempt]:
    """Of attempts that are sorted by their start."""
    first = bisect_left(attempts, start, key=lambda one: one.start)
    return attempts[first : bisect_right(attempts, end, key=lambda one: one.start)]


def _share(bad: Sequence[bool]) -> float:
    """From the first bad one on."""
    return sum(bad) / (len(bad) - bad.index(True)) if any(bad) else 0.0
