"""Decides that traffic must end because its target fails or hangs under it, while no fault explains that."""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from math import inf
from typing import Any

TICK_S = 0.5  # between two checks; they are counted, not timed, so a pause of the observer itself is one check
_TICKS = 4  # in a row with bad attempts, and with more bad ones than good ones in all
_SLOWER, _SLACK_S = 20, 1.0  # an answer is overdue after this multiple of the quickest one, plus so long
_AT_FIRST = 3  # attempts that show whether the target was well when the traffic began


@dataclass(slots=True)
class _Probe:
    waits: float  # seconds for which an attempt may wait on purpose
    quickest: float = inf
    open: dict[int, float] = field(default_factory=dict)  # by number, when it began; overdue ones are taken out
    good: int = 0  # in this tick
    bad: Counter[str] = field(default_factory=Counter)  # in this tick, by error
    ticks: deque[tuple[int, Counter[str]]] = field(default_factory=lambda: deque(maxlen=_TICKS))
    first: list[bool] = field(default_factory=list)  # whether each of the first attempts was good

    @property
    def patience(self) -> float:
        """Endless until there was an answer: the attempt's own deadline decides then."""
        return _SLOWER * self.quickest + _SLACK_S + self.waits

    def count(self, error: str) -> None:
        self.good += not error
        self.bad.update([error] if error else [])
        self.first += [not error] * (len(self.first) < _AT_FIRST)


class Brake:
    """Sees the steady attempts of one run. `waits`: by probe, the seconds for which an attempt may wait on purpose."""

    def __init__(self, waits: Mapping[str, float], unguarded: Collection[str] = ()) -> None:
        self._unguarded = unguarded
        self._probes = {name: _Probe(one) for name, one in waits.items()}

    def begun(self, probe: str, seq: int, now: float) -> None:
        self._probes[probe].open[seq] = now

    def dropped(self, probe: str, seq: int) -> None:
        """The attempt says nothing, as after HTTP 429."""
        self._probes[probe].open.pop(seq, None)

    def ended(self, probe: str, seq: int, error: str, now: float) -> None:
        """`error` is empty for a success."""
        seen = self._probes[probe]
        if (begun := seen.open.pop(seq, None)) is not None:
            seen.quickest = seen.quickest if error else min(seen.quickest, now - begun)
            seen.count(error)

    def is_in_time(self, probe: str, seconds: float) -> bool:
        return seconds <= self._probes[probe].patience

    def tick(self, now: float) -> dict[str, Any] | None:
        """Call it every TICK_S seconds. Returns what was seen if the traffic must end."""
        for name, seen in self._probes.items():
            for seq in [seq for seq, begun in seen.open.items() if now - begun > seen.patience]:
                del seen.open[seq]
                seen.count(f"no answer within {seen.patience:.1f} s; the quickest took {seen.quickest:.2f} s")
            if seen.good or seen.bad:
                seen.ticks.append((seen.good, seen.bad))
                seen.good, seen.bad = 0, Counter()
            good, bad = sum(one for one, _ in seen.ticks), sum((one for _, one in seen.ticks), Counter[str]())
            lasting = len(seen.ticks) == _TICKS and all(one for _, one in seen.ticks)
            if lasting and bad.total() > good and name not in self._unguarded:
                counts = {"failed": bad.total(), "of": bad.total() + good, "error": bad.most_common(1)[0][0]}
                return {"probe": name, **counts, "well_at_first": all(seen.first), "ever_served": seen.quickest < inf}
        return None
