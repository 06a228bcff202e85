"""Parses a probe run's journal into attempts, and measures the observer's own lateness."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping, Sequence
from copy import copy
from dataclasses import dataclass, field, replace
from itertools import pairwise
from math import inf
from typing import Any, Literal

from holdfast.observer.agent.pace import SLOWEST
from holdfast.observer.agent.result import Consumed

Outcome = Literal["ok", "fail", "info", "uncopied", "open"]

_NEIGHBOURS = 1.5  # slots between two attempts that are half a slot late and punctual
_PERCENTILE = 0.99  # of lateness, as the verdict asks for
# A quarter of the shortest outage that a shipped scenario limits. A busy node causes many pauses of some 10 ms, too
# short to hide an outage.
_HIDES_S = 0.25
_MOST_UNWATCHED = 0.05  # of the time: with more of it the pace was not the one that was asked for
_NO_LINE = "the observer wrote no outcome"


@dataclass(slots=True)  # not frozen: a million of them are made for one verdict, and that would double the time
class Attempt:
    """One attempt. Times are seconds on the agent's monotonic clock.

    `ok`: acknowledged. `fail`: certainly not applied. `info`: indeterminate. `uncopied`: accepted, but on no
    replica yet. `open`: still under way when the lines were read.
    """

    probe: str
    seq: int
    planned: float
    start: float
    end: float
    outcome: Outcome
    error: str = ""
    status: int = 0
    answered_by: str = ""
    timeline: str = ""
    instance: str = ""
    checksum: str = ""
    facts: Mapping[str, str] = field(default_factory=dict)
    # Empty for a steady one. `hurried` ones fill up a sample. `dense` ones come only while a fault is in effect, so an
    # error rate is taken without them: they would make the fault's time weigh more.
    extra: Literal["", "hurried", "dense"] = ""
    sent: float = -inf  # when its statement went out, if that is known
    slot: float = 0.0  # seconds until the next steady attempt, where the rate was lower than planned
    weight: float = 1.0  # in a slow phase, the attempts that it stands for; a share or a percentile counts it so often
    key: str = ""  # for this and the next two, see Result
    position: int | None = None
    consumed: Sequence[Consumed] = ()

    @property
    def ok(self) -> bool:
        """Whether its client was served. The ledger asks more of a write: that its outcome is `ok`."""
        return self.outcome in ("ok", "uncopied")

    @property
    def decided_from(self) -> float:
        """The earliest moment of which its outcome tells: connecting may take longer than the write."""
        return max(self.start, self.sent)

    @property
    def seconds(self) -> float:
        return self.end - self.start

    def moved(self, by: float) -> Attempt:
        """The same attempt on a clock that shows `by` seconds more."""
        return replace(self, planned=self.planned + by, start=self.start + by, end=self.end + by, sent=self.sent + by)


@dataclass(frozen=True, slots=True)
class Braked:
    """Why the observer has ended a run before any fault: `failed` of the latest attempts of a probe failed or hung."""

    at: float
    probe: str
    failed: int
    of: int
    error: str  # the most frequent one
    well_at_first: bool  # whether its first attempts succeeded
    ever_served: bool
    recovered: bool = False  # whether single attempts succeeded afterwards; known when the run has ended


@dataclass(slots=True)
class SlowPhase:
    """A time at the lowest rate, because attempts had failed or were late; see agent/backoff.py."""

    start: float
    raised: float | None  # when the rate had been raised, if the trouble followed that at once
    end: float = inf
    of: Sequence[str] = ()  # the probes of the agent that has slowed down, where the run has two


class Journal:
    """The lines of one run, fed piece by piece."""

    def __init__(self) -> None:
        self.bytes_read = 0
        self.begin = 0.0
        self.rates: dict[str, float] = {}  # of the steady attempts, as they are now
        self._planned: dict[str, float] = {}
        self._lowest: dict[str, float] = {}
        self.slow_phases: list[SlowPhase] = []
        self.throttled: list[Attempt] = []  # answered with 429: they say nothing, and are not among the attempts
        self.marks: dict[str, float] = {}
        self.end_reason = ""  # empty while the run goes on
        self.doubt = ""  # why failures and waits may be of the observer's making, so that they say nothing
        self.steady_since = float("-inf")  # attempts that began earlier say nothing of a fault: they warmed up
        self.unguarded: Sequence[str] = ()  # see ProbePlan
        self.braked: Braked | None = None
        self.read_marks: set[str] = set()  # those among the lines: whatever had ended before them has been read
        self.slow_start = False
        self.safe_concurrency = 0  # requests that the target serves in parallel; 0 unless the ramp lowered the rate
        self._ramped: dict[str, float] = {}  # the rate of each probe whose ramp has ended
        self._last = 0.0
        self._attempts: dict[tuple[str, int], Attempt] = {}

    def feed(self, lines: bytes) -> None:
        """Takes in the next whole lines."""
        self.bytes_read += len(lines)
        for line in lines.splitlines():
            told: dict[str, Any] = json.loads(line)
            self._take(str(told.pop("event")), told)

    def _take(self, event: str, told: dict[str, Any]) -> None:
        if event == "begin":
            self.begin, self.rates = told["at"], told["rates"]
            self._planned = self._lowest = self.rates
            self.unguarded = told.get("unguarded", ())
            self.slow_start = told.get("slow_start", False)
        elif event == "ramped":
            self._end_ramp(**told)
        elif event == "mark":
            self.marks[told["name"]] = told["at"]
            self.read_marks.add(told["name"])
        elif event == "braked":
            self.braked = Braked(**told)
        elif event == "tried" and self.braked:
            self.braked = replace(self.braked, **told)
        elif event == "paced":
            self._paced(**told)
        elif event == "doubt":
            self.doubt = told["reason"]
        elif event == "end":
            self.end_reason = told["reason"]
        elif event == "intent":
            self._last = max(self._last, told["start"])
            key = (told["probe"], told["seq"])
            self._attempts[key] = Attempt(**told, end=float("inf"), outcome="open")
        elif event == "unsent":
            del self._attempts[told["probe"], told["seq"]]
        elif event == "throttled":
            self.throttled.append(self._attempts.pop((told["probe"], told["seq"])))
            self.rates = told["rates"]
            self._lowest = min(self.rates, self.lowest_rates, key=lambda rates: sum(rates.values()))
        elif event == "outcome":
            self._last = max(self._last, told["end"])
            key = (told.pop("probe"), told.pop("seq"))
            if "consumed" in told:
                told["consumed"] = [Consumed(*fields) for fields in told["consumed"]]
            self._attempts[key] = replace(self._attempts[key], **told)

    def _end_ramp(self, rates: dict[str, float], planned_rates: dict[str, float], concurrency: int) -> None:
        """Take the ramp's rates as the plan. The pauses during the ramp were intended, so they count as slots."""
        self.rates = rates
        self._ramped |= planned_rates
        self._planned = self._planned | planned_rates
        self._lowest = self._lowest | {probe: rates[probe] for probe in planned_rates}
        self.safe_concurrency = concurrency or self.safe_concurrency
        for probe, rate in planned_rates.items():
            attempts = self.attempts(probe)
            for attempt in attempts:
                attempt.slot = self._last - attempt.start + len(attempts) / rate

    @property
    def is_ramping(self) -> bool:
        """Whether the traffic is still finding its rate."""
        if self.ended or self.braked:
            return False
        return self.slow_start and self._ramped.keys() != self.rates.keys()

    @property
    def is_slow(self) -> bool:
        """Whether the ramp or the profile keeps the rate so low that a sample takes longer than the usual timeouts."""
        return bool(self.safe_concurrency) or (self.slow_start and min(self.planned_rates.values()) < SLOWEST)

    def _paced(
        self,
        at: float,
        rates: dict[str, float],
        slowed_at: float | None,
        raised_at: float | None,
        of: Sequence[str] = (),
    ) -> None:
        self.rates, lasting = rates, [one for one in self.slow_phases if one.end == inf and one.of == of]
        if slowed_at is None and lasting:
            lasting[0].end = at
        elif slowed_at is not None and not lasting:
            self.slow_phases.append(SlowPhase(slowed_at, raised_at, of=of))

    @property
    def planned_rates(self) -> dict[str, float]:
        return self._planned or self.rates

    @property
    def lowest_rates(self) -> dict[str, float]:
        """To which a 429 has ever lowered them."""
        return self._lowest or self.rates

    @property
    def count(self) -> int:
        """How many attempts have been read; another thread may ask."""
        return len(self._attempts)

    def count_without(self, probe: str) -> int:
        """The same without those of one probe."""
        return sum(name != probe for name, _ in [*self._attempts])

    @property
    def ended(self) -> bool:
        return bool(self.end_reason)

    @property
    def interrupted(self) -> bool:
        """Whether the run ended early because the observer was lost."""
        return self.ended and self.end_reason != "over"

    def attempts(self, probe: str = "") -> list[Attempt]:
        """All attempts, or those of one probe, by planned time. After the end an open one counts as unknown."""
        found = (attempt for attempt in self._attempts.values() if probe in ("", attempt.probe))
        return sorted(self._settled(found), key=lambda attempt: attempt.planned)

    def of(self, attempts: Sequence[Attempt]) -> Journal:
        """A copy with these attempts in place of its own."""
        made = copy(self)
        made._attempts = {(one.probe, one.seq): one for one in attempts}
        return made

    def failed_unsteady(self, probe: str) -> list[Attempt]:
        """Failed attempts during warm-up, which verdicts ignore."""
        return [one for one in self.attempts(probe) if one.start < self.steady_since and not one.ok]

    def _settled(self, attempts: Iterator[Attempt]) -> Iterator[Attempt]:
        for attempt in attempts:
            if attempt.outcome == "open" and self.ended:
                yield replace(attempt, outcome="info", end=max(self._last, attempt.start), error=_NO_LINE)
            else:
                yield attempt


@dataclass(frozen=True, slots=True)
class Row:
    """The latest unbroken streak of successful attempts."""

    confirmed: int
    since: float  # start of the first of them, or of what was looked at when there is none
    horizon: float  # start of the first attempt that is still open, infinite without one: nothing later was looked at
    held: float  # seconds from the first confirmation to the start of the last of them
    steady: int = 0  # of the confirmed ones, those that are not extra


def newest_row(attempts: Sequence[Attempt], since: float = float("-inf")) -> Row:
    """The streak among attempts begun at `since` or later, up to the first one that is still open."""
    begun = [one for one in attempts if one.start >= since]
    horizon = min((one.start for one in begun if one.outcome == "open"), default=float("inf"))
    settled = [one for one in begun if one.start < horizon]
    last_bad = max((one.decided_from for one in settled if not one.ok), default=since)  # as the verdict counts
    row = [one for one in settled if one.ok and one.start >= last_bad]
    held = max(one.start for one in row) - min(one.end for one in row) if row else 0.0
    first = min((one.start for one in row), default=last_bad)
    return Row(len(row), first, horizon, held, sum(not one.extra for one in row))


@dataclass(frozen=True, slots=True)
class Lateness:
    """How well the observer kept its own plan, in seconds."""

    p99: float = 0.0
    worst: float = 0.0


def lateness(attempts: Sequence[Attempt]) -> Lateness:
    """How late attempts began; nothing is late without attempts."""
    if not attempts:
        return Lateness()
    late = sorted(attempt.start - attempt.planned for attempt in attempts)
    return Lateness(late[min(len(late) - 1, int(len(late) * _PERCENTILE))], late[-1])


@dataclass(frozen=True, slots=True)
class UnobservedGap:
    """The time during which no attempt started, so that an outage could have been missed."""

    share: float = 1.0  # of the whole time, 0 to 1
    longest: float = float("inf")  # seconds between two attempts
    unplanned: float | None = None  # the same without what a lowered rate has added

    @property
    def too_much(self) -> bool:
        """Whether the gaps invalidate the measurement: above 5 % of the time, or above 1 % with one long gap."""
        longest = self.longest if self.unplanned is None else self.unplanned
        return self.share > 1 - _PERCENTILE and (self.share > _MOST_UNWATCHED or longest > _HIDES_S)

    def __str__(self) -> str:
        return f"{self.share:.1%} of the time unwatched, {self.longest * 1000:.0f} ms at worst"  # milliseconds


def unwatched(attempts: Sequence[Attempt], slot: float) -> UnobservedGap:
    """How well a steady stream of attempts, one per `slot` seconds, covered the time; two attempts at least.

    Attempts that are all late by the same time cover it as well as punctual ones. Two neighbours of which each keeps
    its own planned moment to within half a slot are at most one and a half slots apart; what is beyond is unwatched.
    """
    begun = sorted(attempts, key=lambda attempt: attempt.start)
    pauses = [(later.start - earlier.start, max(slot, earlier.slot)) for earlier, later in pairwise(begun)]
    if not pauses:
        return UnobservedGap()
    beyond = sum(max(0.0, pause - _NEIGHBOURS * planned) for pause, planned in pauses)
    late = max(pause - planned + slot for pause, planned in pauses)
    return UnobservedGap(beyond / max(slot, begun[-1].start - begun[0].start), max(pauses)[0], late)
