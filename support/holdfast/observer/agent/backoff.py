"""Lowers a run's steady rate while its target strains or fails, and raises it again to find out whose doing that was.

Trouble drops the run to its lowest rate. If that helps, the run returns to the rate that it had; if the trouble then
comes back at once, the run stays low for longer, and goes on at half of that rate. If it does not help, the trouble is
the target's own, and is measured at the full rate. `holdfast.verdicts.own_load` draws the conclusions.
"""

from __future__ import annotations

from collections import defaultdict, deque
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from math import inf
from statistics import median
from typing import Literal

from .pace import SLOWEST

_LOW = 0.3  # of the planned rate, if that is less than SLOWEST
_LOWEST, _LOWEST_AFTER_S = 1.0, 5.0  # attempts per second, once nothing has been answered in time for so long
# An answer is late after this multiple of the usual latency, plus so long: well before a kubelet's probe gives up.
_SLOWER, _SLACK_S = 4, 0.3
_USUAL_OF, _USUAL_FROM = 15, 3  # the usual latency is the lowest median of so many successes; of so many at least
_WINDOW = 4  # attempts that are judged together, at least
_LATE, _LATE_WINDOWS = 1 / 3, 2  # share of late attempts that is trouble, in so many windows in a row
_FAILED, _FAILED_WINDOWS = 0.1, 3  # the same of failed ones
_CLEAN, _CLEAN_AGAIN = 8, 40  # good attempts in a row that end a slow phase; when speeding up had brought trouble back
_AT_ONCE_S = 6.0  # trouble so soon after speeding up has come back at once
_HELPS_S, _DRAINED_S = 4.0, 1.5  # slowing down must help within so long; earlier attempts still meet the backlog
DRAINS_S = 20.0  # the same after late answers: a queue must drain, and a pod that failed its probes be ready again
_EXCUSED_S = 15.0  # until slowing down is tried again, when it has not helped
_FLAT, _FLAT_OF = 1.5, 12  # so many latencies within this factor of each other, and without a trend, show no queue
_RAISE_S = 10.0  # without trouble, until a lowered rate is doubled; twice as long each time that this fails

Kind = Literal["good", "failed", "late"]


@dataclass(frozen=True, slots=True)
class _Seen:
    begun: float
    kind: Kind


def late_after(usual: float) -> float:
    """The latency from which an answer shows strain."""
    return _SLOWER * usual + _SLACK_S


class Backoff:
    """Sees the steady attempts of one run. `usual`: their planned rate in all. `waits`: as for `Brake`."""

    def __init__(self, usual: float, waits: Mapping[str, float]) -> None:
        self.cap = inf  # the highest factor of the planned rate that is allowed now, extra attempts included
        self.slowed_at: float | None = None  # when the present slow phase began
        self.raised_at: float | None = None  # the speeding up that it followed at once
        self._usual, self._waits = usual, waits
        self._low = min(_LOW, SLOWEST / usual)
        self._left = self._next = inf  # the caps before and after the slow phase
        self._full = inf  # the factor that first met trouble
        self._raised, self._raise_s = -inf, _RAISE_S
        self._since = -inf  # earlier attempts met another rate
        self._open: dict[tuple[str, int], float] = {}
        self._seen: list[_Seen] = []
        self._windows: deque[Sequence[_Seen]] = deque(maxlen=max(_LATE_WINDOWS, _FAILED_WINDOWS))
        self._latencies: dict[str, deque[float]] = defaultdict(lambda: deque(maxlen=_USUAL_OF))
        self._best: dict[str, float] = {}
        self._excused_until, self._excused_late = -inf, 0.0
        self._away: set[str] = set()  # while excused: the probes that had no success at the lowest rate
        self._queued = -inf  # start of the latest attempt that succeeded late, other than at the lowest rate
        self._tolerated: dict[str, float] = {}  # while excused: the latency that the lowest rate had met
        self._slow_answers: dict[str, list[float]] = defaultdict(list)  # of this slow phase
        self._begun: dict[tuple[str, int], float] = {}

    def begun(self, probe: str, seq: int, now: float) -> None:
        self._open[probe, seq] = self._begun[probe, seq] = now

    def dropped(self, probe: str, seq: int) -> None:
        """The attempt says nothing, as after HTTP 429."""
        self._open.pop((probe, seq), None)
        self._begun.pop((probe, seq), None)

    def ended(self, probe: str, seq: int, now: float, *, served: bool) -> None:
        if (begun := self._begun.pop((probe, seq), None)) is None:
            return
        if self._open.pop((probe, seq), None) is not None:
            late = now - begun > self._patience(probe, now)
            self._note(begun, "late" if late else "good" if served else "failed")
        if served:
            (latest := self._latencies[probe]).append(now - begun)
            if len(latest) >= _USUAL_FROM:
                self._best[probe] = min(median(latest), self._best.get(probe, inf))
            if self.slowed_at is not None and begun >= self.slowed_at:
                self._slow_answers[probe].append(now - begun)
            elif now - begun > self._patience(probe, now):
                self._queued = max(self._queued, begun)
            if probe in self._away and now < self._excused_until:  # what fails from here on is not that outage
                self._excused_until = now
                self._change(self.cap, now)

    def usual_factor(self, otherwise: float) -> float:
        """The steady factor apart from a slow phase; `otherwise`: what it would be without any cap."""
        return min(otherwise, self.cap if self.slowed_at is None else self._left)

    def faulted(self) -> None:
        """Trouble from now on may be a fault's, however lately the rate was raised."""
        self._raised = -inf

    def release(self) -> None:
        """Lifts the cap; `tick` is not to be called again."""
        self.cap, self.slowed_at, self.raised_at = inf, None, None

    def tick(self, now: float, factor: float, *, testing: bool) -> bool:
        """Whether `cap` has changed. `factor`: the present one. `testing`: whether a verdict needs the cause."""
        for key in [key for key, begun in self._open.items() if now - begun > self._patience(key[0], now)]:
            self._note(self._open.pop(key), "late")
        was = (self.cap, self.slowed_at)
        if self.slowed_at is None:
            self._while_fast(now, factor, testing=testing)
        else:
            self._while_slow(now, self.slowed_at)
        return (self.cap, self.slowed_at) != was

    def _while_fast(self, now: float, factor: float, *, testing: bool) -> None:
        if len(self._seen) >= _WINDOW:
            self._windows.append(self._seen)
            self._seen = []
        if self._is_troubled(now) and factor > self._low:
            again = now - self._raised <= _AT_ONCE_S
            self._full = factor if self.cap == inf else self._full
            self._left, self._next = self.cap, max(self._low, factor / 2) if again or not testing else self.cap
            self._raise_s *= 2 if again and self.cap < inf else 1
            self.slowed_at, self.raised_at = now, self._raised if again and testing else None
            self._slow_answers.clear()
            self._change(self._low, now)
        elif self.cap < inf and now - self._since >= self._raise_s and now >= self._excused_until:
            self._raised = now
            self._change(2 * self.cap if 2 * self.cap < self._full else inf, now)

    def _is_troubled(self, now: float) -> bool:
        excused, windows = now < self._excused_until, list(self._windows)
        late = [_share(one, "late") for one in windows[-_LATE_WINDOWS:]]
        if len(late) == _LATE_WINDOWS and min(late) >= _LATE + excused * self._excused_late:
            return True
        failing = len(windows) == _FAILED_WINDOWS and all(_share(one, "failed") for one in windows)
        if not failing or (excused and not self._tolerated):
            return False
        return _share([one for some in windows for one in some], "failed") >= _FAILED

    def _while_slow(self, now: float, began: float) -> None:
        seen = sorted(self._seen, key=lambda one: one.begun)
        clean = _CLEAN if self.raised_at is None else _CLEAN_AGAIN
        drained = [one for one in seen if one.begun >= began + _DRAINED_S]
        answered = [one.begun for one in drained if one.kind != "late"]
        # A queue makes the earlier attempts wait, not those that follow a quick answer.
        still = [one for one in drained if answered and one.begun > answered[0] and one.kind != "good"]
        helps = DRAINS_S if began - self._queued <= _AT_ONCE_S else _HELPS_S
        fails = now - began >= helps and len(still) > 1 and seen[-1].kind != "good"
        if len(seen) >= clean and all(one.kind == "good" for one in seen[-clean:]):
            self._raised = now
            self._end_slow_phase(now)
        elif fails or (now - began >= _HELPS_S and self._flat_latencies()):
            self._excused_until = now + _EXCUSED_S
            self._tolerated = {} if fails else self._flat_latencies()
            self._away = {probe for probe in self._waits if probe not in self._slow_answers}
            self._excused_late = 0.0 if self._tolerated else _share(drained, "late")
            self._end_slow_phase(now)
        else:
            hangs = now - max([began, *answered]) >= _LOWEST_AFTER_S
            self.cap = min(self._low, _LOWEST / self._usual) if hangs else self._low

    def _flat_latencies(self) -> dict[str, float]:
        """By probe, where the target is as slow at the lowest rate as it was a moment ago, and late."""
        latest = {probe: found[-_FLAT_OF:] for probe, found in self._slow_answers.items() if len(found) >= _FLAT_OF}
        late = {probe: found for probe, found in latest.items() if min(found) > self._patience(probe, inf)}
        return {probe: max(found) for probe, found in late.items() if _is_flat(found)}

    def _end_slow_phase(self, now: float) -> None:
        self.slowed_at = self.raised_at = None
        self._change(self._next, now)

    def _change(self, cap: float, now: float) -> None:
        self.cap, self._since, self._seen = cap, now, []
        self._windows.clear()

    def _note(self, begun: float, kind: Kind) -> None:
        if begun >= self._since:
            self._seen.append(_Seen(begun, kind))

    def _patience(self, probe: str, now: float) -> float:
        tolerated = self._tolerated.get(probe, 0.0) if now < self._excused_until else 0.0
        return max(late_after(self._best.get(probe, inf)) + self._waits[probe], _FLAT * tolerated + _SLACK_S)


def _is_flat(latencies: Sequence[float]) -> bool:
    """Those of a queue that drains fall steadily, however little."""
    falls = max(latencies[-_WINDOW:]) < min(latencies[:_WINDOW])
    return max(latencies) <= _FLAT * min(latencies) and not falls


def _share(seen: Sequence[_Seen], kind: Kind) -> float:
    return sum(one.kind == kind for one in seen) / max(1, len(seen))
