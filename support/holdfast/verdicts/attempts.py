"""Reads the observer's journal into attempts, and measures how well the observer kept its schedule.

A probe sends requests on a fixed schedule, whether or not earlier ones have been answered. The planned time between two
of them is a slot. The observer writes one JSON line when an attempt starts, and another when it ends.

An attempt on the schedule is called steady. The observer adds extra ones in between to collect a sample sooner, or to
measure an outage more precisely.
"""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from http import HTTPStatus
from itertools import pairwise
from math import inf
from operator import attrgetter
from typing import Any, Literal

from holdfast.base.english import without_markup
from holdfast.observer.agent.pace import MIN_THROTTLED_RATE
from holdfast.observer.agent.result import Consumed
from holdfast.verdicts.unobserved import UnobservedPeriod

AttemptOutcome = Literal["ok", "fail", "info", "uncopied", "open"]

_LATENESS_PERCENTILE = 0.99
_TOLERATED_PAUSE_SLOTS = 1.5  # from a punctual attempt to one that is half a slot late
# A quarter of the shortest outage that a shipped scenario limits. A busy node causes many pauses of some 10 ms, which
# are too short to hide an outage.
_PAUSE_THAT_HIDES_OUTAGE_S = 0.25
_MAX_UNOBSERVED_SHARE = 0.05  # above this, the traffic did not have the requested rate
_NO_OUTCOME = "the observer recorded no outcome"


@dataclass(slots=True)  # not frozen: one verdict can create a million, and freezing would double the time
class Attempt:
    """One request or write. Times are seconds on the observer's monotonic clock.

    The outcome is one of:

        ok        confirmed
        fail      certainly not applied
        info      indeterminate, as after a timeout
        uncopied  confirmed, but not known to be on any replica
        open      still in flight when the journal was read

    The fields are the keys of the journal's lines. `holdfast.observer.agent.result` describes those that a probe sets.
    """

    probe: str
    seq: int
    planned: float
    start: float
    end: float
    outcome: AttemptOutcome
    error: str = ""
    status: int = 0
    answered_by: str = ""
    timeline: str = ""
    instance: str = ""
    checksum: str = ""
    facts: Mapping[str, str] = field(default_factory=dict)
    # Empty for a steady attempt. "hurried" attempts fill up a sample. "dense" attempts are sent only during a fault,
    # so error rates leave them out: they would give that period too much weight.
    extra: Literal["", "hurried", "dense"] = ""
    sent: float = -inf  # when the statement was sent, if that is known
    slot: float = 0.0  # seconds until the next steady attempt, if the rate was lower than planned
    weight: float = 1.0  # how many planned attempts it represents in a slow phase, for shares and percentiles
    key: str = ""
    position: int | None = None
    consumed: Sequence[Consumed] = ()
    client_s: float = 0.0

    @property
    def ok(self) -> bool:
        """Whether the request succeeded for its client, even if no replica has the write yet."""
        return self.outcome in ("ok", "uncopied")

    @property
    def finished(self) -> bool:
        """Whether the request has ended, successfully or not."""
        return self.outcome != "open"

    @property
    def failed(self) -> bool:
        """Whether the request has ended without success, which includes a timeout."""
        return self.finished and not self.ok

    @property
    def earliest_effect_at(self) -> float:
        """The earliest time at which the server can have handled the request.

        This is the time of sending, if that is known, because connecting can take longer than the write itself.
        """
        return max(self.start, self.sent)

    @property
    def seconds(self) -> float:
        """How long the attempt took."""
        return self.end - self.start

    def describe_failure(self) -> str:
        """Return the error on one line. An error page loses its markup and gets its status, as it may look harmless."""
        error = without_markup(self.error) if self.status else " ".join(self.error.split())
        status = f"status {self.status}"
        if self.status >= HTTPStatus.BAD_REQUEST and status not in error:
            return f"{status}: {error}" if error else status
        return error or (status if self.status else "no response")

    def shifted_by(self, by: float) -> Attempt:
        """Return a copy with `by` seconds added to every timestamp, to convert it to another clock."""
        return replace(self, planned=self.planned + by, start=self.start + by, end=self.end + by, sent=self.sent + by)


# Reads an attempt's fields in order. Copying with it is three times faster than with `dataclasses.replace`.
_field_values = attrgetter(*Attempt.__dataclass_fields__)


def start_time(attempt: Attempt) -> float:
    """Return when the attempt started, as a key for sorting."""
    return attempt.start


def end_time(attempt: Attempt) -> float:
    """Return when the attempt ended, as a key for sorting."""
    return attempt.end


@dataclass(frozen=True, slots=True)
class EmergencyStop:
    """The observer's emergency stop of the traffic before any fault, because too many requests failed or hung."""

    at: float
    probe: str
    failed: int  # how many of the probe's latest attempts failed or hung
    of: int  # how many attempts that count is based on
    error: str  # the most frequent error
    well_at_first: bool  # whether the probe's first attempts succeeded
    ever_served: bool
    recovered: bool = False  # whether single attempts succeeded afterwards; known once the run has ended


@dataclass(slots=True)
class SlowPhase:
    """A period at the lowest rate, after attempts failed or were late. See `holdfast.observer.agent.backoff`."""

    start: float
    rate_raised_at: float | None  # when the rate was last raised, if the trouble began right after that
    end: float = inf
    slowed_probes: Sequence[str] = ()  # the probes of the agent that slowed down, if the run has two agents


class Journal:
    """What the observer has recorded of one run so far. `feed` adds the next lines."""

    def __init__(self) -> None:
        self.bytes_read = 0
        self.begin = 0.0
        self.end_reason = ""  # empty while the run continues
        self.doubt = ""  # why the observer itself may have caused failures and delays, which then prove nothing
        self.emergency_stop: EmergencyStop | None = None
        self.unguarded: Sequence[str] = ()  # probes that are allowed to fail before a fault

        self.marks: dict[str, float] = {}  # named moments, such as the start of a fault
        self.read_marks: set[str] = set()  # every attempt that ended before one of these marks has been read
        self.warm_up_ended_at = -inf  # attempts that started earlier are the warm-up, which verdicts ignore

        # Rates are steady attempts per second, by probe.
        self.rates: dict[str, float] = {}
        self._planned_rates: dict[str, float] = {}
        self._lowest_rates: dict[str, float] = {}
        self._rates_after_ramp: dict[str, float] = {}
        self.slow_start = False
        self._fixed_rate = False
        self.concurrency_limit = 0  # requests that the target serves in parallel; 0 unless the ramp lowered the rate
        self.slow_phases: list[SlowPhase] = []

        self.throttled: list[Attempt] = []  # a 429 proves nothing, so these are kept apart from the attempts
        self._attempts: dict[tuple[str, int], Attempt] = {}
        self._latest_time = 0.0

        # Only a long run has these; see `holdfast.observer.relay`.
        self.set_aside: list[Attempt] = []  # they prove nothing about the service, but may have written
        self.unrecorded: list[range] = []  # the numbers of the attempts that lost observers may have made unseen
        self._unobserved: dict[str, UnobservedPeriod] = {}

    @property
    def unobserved(self) -> list[UnobservedPeriod]:
        """The periods in which nothing was measured, in order."""
        return sorted(self._unobserved.values())

    def is_unrecorded(self, probe: str, seq: int) -> bool:
        """Return whether this attempt may have been made, although `attempts` does not have it."""
        if (probe, seq) in self._attempts:
            return False
        was_set_aside = any((attempt.probe, attempt.seq) == (probe, seq) for attempt in self.set_aside)
        return was_set_aside or any(seq in numbers for numbers in self.unrecorded)

    def attempts(self, probe: str = "") -> list[Attempt]:
        """Return the recorded requests in the order of their scheduled time. `probe` selects one traffic generator.

        After the traffic has ended, a request that never finished is returned with an unknown outcome ("info").
        """
        attempts = []
        for attempt in self._attempts.values():
            if probe and attempt.probe != probe:
                continue
            if attempt.outcome == "open" and self.ended:
                end = max(self._latest_time, attempt.start)
                attempts.append(replace(attempt, outcome="info", end=end, error=_NO_OUTCOME))
            else:
                attempts.append(attempt)
        return sorted(attempts, key=lambda attempt: attempt.planned)

    def warm_up_failures(self, probe: str) -> list[Attempt]:
        """Return the attempts of the warm-up that did not succeed."""
        return [attempt for attempt in self.attempts(probe) if attempt.start < self.warm_up_ended_at and not attempt.ok]

    @property
    def count(self) -> int:
        """The number of attempts read so far. It is safe to read from another thread."""
        return len(self._attempts)

    def count_without(self, probe: str) -> int:
        """Count the recorded requests, except those of the traffic generator `probe`. This is thread-safe."""
        keys = list(self._attempts)
        return sum(name != probe for name, _ in keys)

    @property
    def ended(self) -> bool:
        """Whether the observer has stopped sending requests for this run."""
        return bool(self.end_reason)

    @property
    def interrupted(self) -> bool:
        """Whether the run ended early because the observer was lost."""
        return self.ended and self.end_reason != "over"

    @property
    def planned_rates(self) -> dict[str, float]:
        """The requests per second that each probe sends unless it is slowed down."""
        return self._planned_rates or self.rates

    @property
    def lowest_rates(self) -> dict[str, float]:
        """The lowest request rate that HTTP 429 responses have forced on each probe, or else its planned rate."""
        return self._lowest_rates or self.rates

    @property
    def is_ramping(self) -> bool:
        """Whether the request rate is still ramping up to what the target can handle."""
        if self.ended or self.emergency_stop:
            return False
        return self.slow_start and self._rates_after_ramp.keys() != self.rates.keys()

    @property
    def is_slow(self) -> bool:
        """Whether the request rate is so low that collecting enough samples takes longer than the usual timeouts."""
        if self.concurrency_limit:
            return True
        return (self.slow_start or self._fixed_rate) and min(self.planned_rates.values()) < MIN_THROTTLED_RATE

    def feed(self, lines: bytes) -> None:
        """Parse more JSON lines of the observer's request log, and add their events. The lines must be complete."""
        self.bytes_read += len(lines)
        # One call for the whole chunk is several times faster than one for each line.
        events: list[dict[str, Any]] = json.loads(b"[" + b",".join(lines.splitlines()) + b"]")
        for fields in events:
            event = str(fields.pop("event"))
            self._apply_event(event, fields)

    def _apply_event(self, event: str, fields: dict[str, Any]) -> None:
        """Update the journal's state from one parsed line."""
        if event == "intent":
            fields.pop("filler", None)
            self._latest_time = max(self._latest_time, fields["start"])
            self._attempts[fields["probe"], fields["seq"]] = Attempt(**fields, end=inf, outcome="open")
        elif event == "outcome":
            self._finish_attempt(fields)
        elif event == "unsent":
            del self._attempts[fields["probe"], fields["seq"]]
        elif event == "throttled":
            self.throttled.append(self._attempts.pop((fields["probe"], fields["seq"])))
            self.rates = fields["rates"]
            self._lowest_rates = min(self.rates, self.lowest_rates, key=lambda rates: sum(rates.values()))
        elif event == "begin":
            self.begin = fields["at"]
            self.rates = self._planned_rates = self._lowest_rates = fields["rates"]
            self.unguarded = fields.get("unguarded", ())
            self.slow_start = fields.get("slow_start", False)
            self._fixed_rate = fields.get("fixed_rate", False)
        elif event == "ramped":
            self._end_ramp(**fields)
        elif event == "paced":
            self._change_rates(**fields)
        elif event == "mark":
            self.marks[fields["name"]] = fields["at"]
            self.read_marks.add(fields["name"])
        elif event == "braked":
            self.emergency_stop = EmergencyStop(**fields)
        elif event == "tried" and self.emergency_stop:
            self.emergency_stop = replace(self.emergency_stop, **fields)
        elif event == "doubt":
            self.doubt = fields["reason"]
        elif event == "end":
            self.end_reason = fields["reason"]
        else:
            self._apply_long_run_event(event, fields)

    def _apply_long_run_event(self, event: str, fields: dict[str, Any]) -> None:
        """Update the record of what was not measured."""
        if event == "set_aside":
            if attempt := self._attempts.pop((fields["probe"], fields["seq"]), None):
                self.set_aside.append(attempt)
        elif event == "unrecorded":
            self.unrecorded.append(range(fields["first_seq"], fields["first_seq"] + fields["count"]))
        elif event == "unobserved":
            name = fields.pop("name")
            self._unobserved[name] = UnobservedPeriod(**fields)
        elif event == "observed":
            del self._unobserved[fields["name"]]

    def _finish_attempt(self, fields: dict[str, Any]) -> None:
        """Record the outcome of an attempt that was in flight."""
        self._latest_time = max(self._latest_time, fields["end"])
        key = (fields.pop("probe"), fields.pop("seq"))
        if "consumed" in fields:
            fields["consumed"] = [Consumed(*values) for values in fields["consumed"]]
        finished = Attempt(*_field_values(self._attempts[key]))  # a copy, because callers may hold the open attempt
        for name, value in fields.items():
            setattr(finished, name, value)
        self._attempts[key] = finished

    def _end_ramp(self, rates: dict[str, float], planned_rates: dict[str, float], concurrency: int) -> None:
        """Record that the ramp-up of traffic has ended. Its deliberate pauses will not count as measurement gaps.

        `rates` are the current requests per second of each traffic generator, and `planned_rates` are their targets
        from now on. `concurrency` is how many parallel requests the service can handle, or 0 if no limit was found.
        """
        self.rates = rates
        self._rates_after_ramp |= planned_rates
        self._planned_rates = self._planned_rates | planned_rates
        self._lowest_rates = self._lowest_rates | {probe: rates[probe] for probe in planned_rates}
        self.concurrency_limit = concurrency or self.concurrency_limit
        for probe, rate in planned_rates.items():
            attempts = self.attempts(probe)
            for attempt in attempts:
                attempt.slot = self._latest_time - attempt.start + len(attempts) / rate

    def _change_rates(
        self,
        at: float,
        rates: dict[str, float],
        slowed_at: float | None,
        raised_at: float | None,
        of: Sequence[str] = (),
    ) -> None:
        """Record that the observer changed its request rates to `rates` at the time `at`.

        `slowed_at` is when it backed off because of errors or slow responses, or None if it is no longer backing off.
        `raised_at` is the time of the rate increase that preceded them, if any. `of` names the traffic generators
        concerned.
        """
        self.rates = rates
        open_phases = [phase for phase in self.slow_phases if phase.end == inf and phase.slowed_probes == of]
        if slowed_at is None and open_phases:
            open_phases[0].end = at
        elif slowed_at is not None and not open_phases:
            self.slow_phases.append(SlowPhase(slowed_at, raised_at, slowed_probes=of))


@dataclass(frozen=True, slots=True)
class Streak:
    """A series of consecutive successful attempts."""

    confirmed: int
    since: float  # when its first attempt started; for an empty streak, the earliest moment at which one could
    first_pending_start: float  # when the first open attempt started, or infinity; later attempts are not counted
    duration_s: float  # seconds from the first confirmation to the start of the last attempt
    scheduled_count: int = 0  # how many of the confirmed attempts are not extra


def latest_streak(attempts: Sequence[Attempt], since: float = -inf) -> Streak:
    """Return the latest series of consecutive successes from `since` up to the first attempt still in flight."""
    recent = [attempt for attempt in attempts if attempt.start >= since]
    first_pending_start = min((attempt.start for attempt in recent if not attempt.finished), default=inf)
    finished = [attempt for attempt in recent if attempt.start < first_pending_start]
    # The verdict dates a failure by `earliest_effect_at` too, so both count the same successes.
    last_failure = max((attempt.earliest_effect_at for attempt in finished if not attempt.ok), default=since)
    streak = [attempt for attempt in finished if attempt.ok and attempt.start >= last_failure]
    if not streak:
        return Streak(confirmed=0, since=last_failure, first_pending_start=first_pending_start, duration_s=0.0)
    return Streak(
        confirmed=len(streak),
        since=min(attempt.start for attempt in streak),
        first_pending_start=first_pending_start,
        duration_s=max(attempt.start for attempt in streak) - min(attempt.end for attempt in streak),
        scheduled_count=sum(not attempt.extra for attempt in streak),
    )


@dataclass(frozen=True, slots=True)
class Lateness:
    """How many seconds after their planned time the observer started its attempts."""

    p99: float = 0.0
    worst: float = 0.0


def measure_lateness(attempts: Sequence[Attempt]) -> Lateness:
    """Return how late the attempts started, or zero if there are none."""
    if not attempts:
        return Lateness()
    delays = sorted(attempt.start - attempt.planned for attempt in attempts)
    return Lateness(p99=percentile(delays, _LATENESS_PERCENTILE), worst=delays[-1])


def percentile(sorted_values: Sequence[float], share: float) -> float:
    """Return a percentile of the values, such as p95 for `share=0.95`, or 0 if there are none."""
    if not sorted_values:
        return 0.0
    index = int(len(sorted_values) * share)
    return sorted_values[min(index, len(sorted_values) - 1)]


@dataclass(frozen=True, slots=True)
class UnobservedGap:
    """The time during which no attempt started, so that an outage could have been missed."""

    share: float = 1.0  # of the total time, from 0 to 1
    longest: float = inf  # seconds between two attempts
    unplanned: float | None = None  # the longest pause, without the time that a lowered rate added on purpose

    @property
    def invalidates_measurement(self) -> bool:
        """Whether the observer's pauses between requests could have hidden an outage.

        That is so if they cover over 5 % of the time, or over 1 % with one pause longer than 0.25 s.
        """
        if self.share > _MAX_UNOBSERVED_SHARE:
            return True
        longest = self.longest if self.unplanned is None else self.unplanned
        return self.share > 1 - _LATENESS_PERCENTILE and longest > _PAUSE_THAT_HIDES_OUTAGE_S

    def __str__(self) -> str:
        return f"no requests were sent for {self.share:.1%} of the time (longest gap: {self.longest * 1000:.0f} ms)"


def measure_unobserved_time(
    attempts: Sequence[Attempt], slot: float, known_gaps: Sequence[UnobservedPeriod] = ()
) -> UnobservedGap:
    """Measure the observer's blind spots: the share of time in which it sent no request, and the longest gap.

    `slot` is the planned time between two requests, in seconds. The part of a gap beyond 1.5 times that counts as
    unobserved. Lateness alone does not count, because equally late requests still cover the whole time. With fewer than
    two requests, the share is 100 %. The `known_gaps` are left out, because verdicts allow for them.
    """
    if len(attempts) < 2:
        return UnobservedGap()
    ordered = sorted(attempts, key=start_time)
    pauses = []
    unplanned_pauses = []
    excesses = []
    for earlier, later in pairwise(ordered):
        pause = later.start - earlier.start
        for gap in known_gaps:
            pause -= max(0.0, min(later.start, gap.end) - max(earlier.start, gap.start))
        planned_pause = max(slot, earlier.slot)
        pauses.append(pause)
        unplanned_pauses.append(pause - planned_pause + slot)
        excesses.append(max(0.0, pause - _TOLERATED_PAUSE_SLOTS * planned_pause))
    total_time = max(slot, ordered[-1].start - ordered[0].start)
    return UnobservedGap(share=sum(excesses) / total_time, longest=max(pauses), unplanned=max(unplanned_pauses))
