"""The emergency brake: detects that the target fails or hangs under test traffic alone, before any fault."""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from math import inf
from typing import Any

TICK_S = 0.5  # interval of the checks; they are counted, not timed, so a stall of the observer is only one check
_BAD_TICKS = 4  # consecutive checks with failures that trigger the brake, if most of their attempts failed
_OVERDUE_MULTIPLE, _SLACK_S = 20, 1.0  # a response is overdue after this multiple of the best latency, plus the slack
_INITIAL_ATTEMPTS = 3  # these show whether the target was healthy when the traffic started


@dataclass(slots=True)
class _ProbeStats:
    """The recent outcomes of one probe."""

    polling_s: float  # how long an attempt may wait on purpose
    quickest: float = inf
    in_flight: dict[int, float] = field(default_factory=dict)  # attempt number -> start, until it is overdue
    successes: int = 0  # since the last tick
    errors: Counter[str] = field(default_factory=Counter)  # since the last tick
    ticks: deque[tuple[int, Counter[str]]] = field(default_factory=lambda: deque(maxlen=_BAD_TICKS))
    initial_successes: list[bool] = field(default_factory=list)

    @property
    def overdue_s(self) -> float:
        """The seconds after which an attempt counts as hanging. Before any success, only its own timeout applies."""
        return _OVERDUE_MULTIPLE * self.quickest + _SLACK_S + self.polling_s

    def count(self, error: str) -> None:
        """Count one finished attempt. `error` is empty for a success."""
        if error:
            self.errors[error] += 1
        else:
            self.successes += 1
        if len(self.initial_successes) < _INITIAL_ATTEMPTS:
            self.initial_successes.append(not error)


class Brake:
    """Watches the steady attempts of one run, and reports when so many fail that the traffic must stop."""

    def __init__(self, polling_s: Mapping[str, float], unguarded: Collection[str] = ()) -> None:
        """Take the seconds for which each probe's attempts may poll, and the probes that never trigger the brake."""
        self._unguarded = unguarded
        self._probes = {name: _ProbeStats(seconds) for name, seconds in polling_s.items()}

    def record_start(self, probe: str, seq: int, now: float) -> None:
        """Record that attempt number `seq` of this probe has started."""
        self._probes[probe].in_flight[seq] = now

    def discard_attempt(self, probe: str, seq: int) -> None:
        """Forget an attempt that counts as neither success nor failure, such as one throttled with HTTP 429."""
        self._probes[probe].in_flight.pop(seq, None)

    def record_end(self, probe: str, seq: int, error: str, now: float) -> None:
        """Count a finished attempt, unless it was already counted as overdue. `error` is empty for a success."""
        stats = self._probes[probe]
        if (start := stats.in_flight.pop(seq, None)) is not None:
            if not error:
                stats.quickest = min(stats.quickest, now - start)
            stats.count(error)

    def is_in_time(self, probe: str, seconds: float) -> bool:
        """Return whether this latency is acceptable, compared with the probe's fastest response."""
        return seconds <= self._probes[probe].overdue_s

    def tick(self, now: float) -> dict[str, Any] | None:
        """Check whether most of a probe's recent requests have failed or hung, so that the traffic must stop.

        If so, return that probe's name, failure counts and most common error. Otherwise return None. Call this every
        `TICK_S` seconds.
        """
        for name, stats in self._probes.items():
            overdue = [seq for seq, start in stats.in_flight.items() if now - start > stats.overdue_s]
            for seq in overdue:
                del stats.in_flight[seq]
                stats.count(f"no answer within {stats.overdue_s:.1f} s; the quickest took {stats.quickest:.2f} s")
            if stats.successes or stats.errors:
                stats.ticks.append((stats.successes, stats.errors))
                stats.successes, stats.errors = 0, Counter()
            successes = sum(count for count, _ in stats.ticks)
            errors_by_tick = [tick_errors for _, tick_errors in stats.ticks]
            errors = sum(errors_by_tick, Counter[str]())
            is_persistent = len(stats.ticks) == _BAD_TICKS and all(errors_by_tick)
            if is_persistent and errors.total() > successes and name not in self._unguarded:
                return {
                    "probe": name,
                    "failed": errors.total(),
                    "of": errors.total() + successes,
                    "error": errors.most_common(1)[0][0],
                    "well_at_first": all(stats.initial_successes),
                    "ever_served": stats.quickest < inf,
                }
        return None
