"""Turns outage bounds into a verdict: kept, broken, inconclusive, unknown or invalid. Only kept passes."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Literal

from holdfast.verdicts.attempts import Attempt, Journal, Lateness, lateness
from holdfast.verdicts.downtime import Downtime, Moment, back_since, downtime, longest_gap
from holdfast.verdicts.own_load import REMEDY, own_failures
from holdfast.verdicts.relapses import Relapses, relapses

Kind = Literal["kept", "broken", "inconclusive", "unknown", "invalid"]

NEEDED = 200  # acknowledged writes needed for a verdict, both before and after the fault
_LATE_SHARE = 0.5  # of a slot: an observer that is later than this (99 %) has not kept its own plan
# Slots: with a p99 lateness above this, the observer did not generate the planned load.
_USELESS_SLOTS = 10
_PERCENTILE = 0.95
_SHOWN = 3  # different errors; more of them show nothing new


@dataclass(frozen=True, slots=True)
class Verdict:
    """A result and its reason. Only kept and broken are about the promise; after the others, measure again."""

    kind: Kind
    reason: str

    @property
    def kept(self) -> bool:
        return self.kind == "kept"

    @property
    def rank(self) -> int:
        """Sorts the worst first: broken, then whatever is undecided, then kept."""
        return 0 if self.kind == "broken" else 2 if self.kept else 1

    def __str__(self) -> str:
        return f"{self.kind}: {self.reason}"


@dataclass(frozen=True, slots=True)
class Evidence:
    """How good a measurement is."""

    confirmed_before: int
    confirmed_after: int
    late: Lateness
    slot: float  # seconds between two steady attempts of the probe
    interrupted: str = ""  # why the observer did not come to the end of its plan, empty when it did
    failed_before: int = 0
    told_before: Sequence[str] = ()  # the errors of those attempts
    relapses: Relapses = field(default_factory=Relapses)
    slowed: bool = False  # whether the observer ended below its planned rate


@dataclass(frozen=True, slots=True)
class Measurement:
    """The bounds of one probe around one fault, and how good they are."""

    probe: str
    bounds: Downtime
    evidence: Evidence
    own_failures: int = 0  # attempts whose failure came and went with the observer's rate
    without_own: Downtime | None = None  # the bounds without those

    def judge(self, limit: float, needed: int = NEEDED) -> Verdict:
        """Whether an interruption of at most `limit` seconds was promised and kept."""
        verdict = judge(self.bounds, limit, self.evidence, needed)
        if verdict.kind in ("broken", "inconclusive") and self.without_own and self.without_own.lower <= limit:
            return Verdict("invalid", came_with_our_rate(self.own_failures))
        if verdict.kind in ("unknown", "inconclusive") and self.evidence.slowed:
            return replace(verdict, reason=f"{verdict.reason}; holdfast had to slow down: {REMEDY}")
        return verdict


def came_with_our_rate(failures: int) -> str:
    return f"{failures} failures came and went with holdfast's own rate, or were its requests' conflicts: {REMEDY}"


def measure(
    journal: Journal,
    probe: str,
    fault: float,
    over: float | None = None,
    patience: float = float("inf"),
    until: float = float("inf"),
    since: Moment | None = None,
) -> Measurement:
    """The measurement of one probe; the fault was injected between `fault` and `over` (both on the agent's clock).

    Attempts that began at `until` or later, or before the journal's steady moment, are left out. Read the journal to
    its end first: attempts that are still open are not counted. `since`: a later moment from which the time counts.
    """
    attempts = [attempt for attempt in journal.attempts(probe) if journal.steady_since <= attempt.start < until]

    def bounds_of(some: Sequence[Attempt]) -> Downtime:
        found = back_since(some, since, fault) if since else downtime(some, fault, patience=patience)
        return relapses(some, fault, since).applied(found, since)

    bounds, own = bounds_of(attempts), {seq for name, seq in own_failures(journal, fault, until) if name == probe}
    again = relapses(attempts, fault, since)
    failed = [outage.last_failed for outage in bounds.outages] + [again.last] * bool(again.count)
    after = max(since.before if since else over or fault, *failed, fault)
    evidence = Evidence(
        confirmed_before=sum(attempt.ok and attempt.end <= fault for attempt in attempts),
        confirmed_after=sum(attempt.ok and attempt.start >= after for attempt in attempts),
        late=lateness([attempt for attempt in attempts if not attempt.extra]),
        slot=1 / journal.lowest_rates[probe],
        interrupted=journal.end_reason if journal.interrupted else journal.doubt,
        failed_before=bounds.failed_before,
        told_before=errors_before(attempts, fault),
        relapses=again,
        slowed=any(one.slot for one in attempts[-1:]),
    )
    without_own = bounds_of([one for one in attempts if one.seq not in own]) if own else None
    return Measurement(probe, bounds, evidence, len(own), without_own)


def errors_before(attempts: Sequence[Attempt], fault: float) -> list[str]:
    """The first three distinct errors of attempts that failed before the fault."""
    found = {one.error for one in attempts if not one.ok and one.outcome != "open" and one.end < fault}
    return sorted(found - {""})[:_SHOWN]


def judge(bounds: Downtime, limit: float, evidence: Evidence, needed: int = NEEDED) -> Verdict:
    """Kept only if the upper bound meets the limit, broken only if the lower one breaks it.

    What a late observer may have missed is at most as long as it was late at worst: when both bounds, moved by that,
    still say the same, it is said; otherwise the measurement is invalid.
    """
    doubt = _doubt(evidence, needed) or _lateness_doubt(bounds, limit, evidence)
    if doubt:
        return doubt
    away = f"away for {bounds}, promised {limit:g} s"
    if bounds.lower > limit and (again := evidence.relapses).count > 1:
        return Verdict(
            "broken", f"requests go on failing: {again.failed} of {again.of} failed after the return; {away}"
        )
    if bounds.lower > limit:
        return Verdict("broken", away)
    if not bounds.recovered:
        return Verdict("inconclusive", f"not seen to be back for good; away for {bounds}: observe longer")
    if bounds.upper > limit:
        return Verdict("inconclusive", f"{away}: ask at a higher rate")
    if evidence.confirmed_after < needed:
        return Verdict("unknown", f"only {evidence.confirmed_after} of {needed} writes confirmed after the fault")
    return Verdict("kept", away)


def _doubt(evidence: Evidence, needed: int) -> Verdict | None:
    if evidence.interrupted:
        return Verdict("invalid", f"the observer did not come to its end: {evidence.interrupted}")
    if evidence.failed_before:
        told = f": {'; '.join(evidence.told_before)}" if evidence.told_before else ""
        return Verdict("invalid", f"{evidence.failed_before} attempts had failed before the fault already{told}")
    if evidence.confirmed_before < needed:
        return Verdict("unknown", f"only {evidence.confirmed_before} of {needed} writes confirmed before the fault")
    return None


def _lateness_doubt(bounds: Downtime, limit: float, evidence: Evidence) -> Verdict | None:
    late, slot = evidence.late, evidence.slot
    if late.p99 <= _LATE_SHARE * slot:
        return None
    certain = bounds.lower - late.worst > limit or bounds.upper + late.worst <= limit
    if certain and late.p99 <= _USELESS_SLOTS * slot:
        return None
    told = f"{late.p99 * 1000:.0f} ms late (99 %; at worst {late.worst * 1000:.0f} ms)"
    return Verdict("invalid", f"the observer itself was {told}, more than half a slot of {slot * 1000:.0f} ms")


@dataclass(frozen=True, slots=True)
class Service:
    """Errors and latencies in a time window, for promises such as "without a single failure"."""

    attempts: int
    failed: int  # all that were not confirmed
    p50: float  # seconds, of the confirmed ones
    p95: float
    longest_gap: float  # seconds without any confirmation
    errors: Mapping[str, int]  # count by error message
    waited: Sequence[float] = ()  # seconds, of each confirmed one, the shortest first; see Attempt.weight
    # What slow phases have left out, reckoned from the attempts that were made in them:
    failed_unsent: float = 0.0
    served_unsent: float = 0.0


def service(attempts: Sequence[Attempt], since: float, until: float) -> Service:
    """Statistics of the finished attempts that began in a window."""
    inside = [one for one in attempts if since <= one.start <= until and one.outcome != "open"]
    lengths = sorted(one.seconds for one in inside if one.ok for _ in range(max(1, round(one.weight))))
    failed = [one for one in inside if not one.ok]
    return Service(
        attempts=len(inside),
        failed=len(failed),
        p50=_percentile(lengths, 0.5),
        p95=_percentile(lengths, _PERCENTILE),
        longest_gap=longest_gap(inside, since, max((one.end for one in inside), default=until)).seconds,
        errors=dict(Counter(one.error for one in failed)),
        waited=lengths,
        failed_unsent=sum(one.weight - 1 for one in failed),
        served_unsent=sum(one.weight - 1 for one in inside if one.ok),
    )


def _percentile(lengths: Sequence[float], share: float) -> float:
    return lengths[min(len(lengths) - 1, int(len(lengths) * share))] if lengths else 0.0
