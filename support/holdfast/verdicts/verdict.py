"""Decides whether a service was back within its limit: `measure` a probe, then `judge` the measurement.

The downtime is known only as a lower and an upper bound, which `downtime.py` computes. The verdict is:

    kept          even the upper bound is within the limit
    broken        even the lower bound exceeds the limit
    inconclusive  the limit lies between the bounds, or the measurement has a `MeasurementFlaw`
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from enum import Enum, auto
from math import inf
from typing import Literal

from holdfast.verdicts.attempts import Attempt, Journal, Lateness, measure_lateness, percentile
from holdfast.verdicts.downtime import (
    Downtime,
    Moment,
    Relapses,
    allow_for_gaps,
    downtime,
    find_relapses,
    recovery_time_since,
)
from holdfast.verdicts.evidence import MIN_BASELINE
from holdfast.verdicts.gaps import longest_hang
from holdfast.verdicts.own_load import OVERLOAD_REMEDY, find_self_inflicted_failures
from holdfast.verdicts.unobserved import UnobservedPeriod, describe_unobserved

VerdictKind = Literal["kept", "broken", "inconclusive"]

MIN_SUCCESSES = 200  # in a row after a fault, unless the traffic is slow; see `TrafficSpec.fitted_to`
# Limits for the 99th percentile of the observer's lateness.
_PUNCTUAL_SLOTS = 0.5  # up to here, it has kept its schedule
_MAX_LATE_SLOTS = 10  # beyond this, it did not generate the planned load
_MAX_ERRORS_SHOWN = 3  # more show nothing new


class MeasurementFlaw(Enum):
    """The reason why the bounds of a downtime cannot be trusted."""

    DISTORTED = auto()  # by a late or lost observer, by failures before the fault, or by holdfast's own load
    TOO_FEW_SUCCESSES = auto()


@dataclass(frozen=True, slots=True)
class Verdict:
    """A result and its reason. An inconclusive one says nothing about the promise."""

    kind: VerdictKind
    reason: str
    flaw: MeasurementFlaw | None = None  # set only on an inconclusive verdict about a downtime

    @property
    def kept(self) -> bool:
        """Whether the promise was kept."""
        return self.kind == "kept"

    @property
    def rank(self) -> int:
        """A key that sorts the worst verdict first: broken, then inconclusive, then kept."""
        if self.kind == "broken":
            return 0
        if self.kept:
            return 2
        return 1

    def __str__(self) -> str:
        return f"{self.kind}: {self.reason}"


@dataclass(frozen=True, slots=True)
class MeasurementEvidence:
    """The facts that show how far a measurement can be trusted."""

    confirmed_before: int  # successes before the fault
    confirmed_after: int  # successes after both the fault and the last failure
    observer_lateness: Lateness
    request_interval_s: float  # seconds between two steady attempts of the probe
    interrupted: str = ""  # why the observer did not finish its plan; empty if it did
    failed_before: int = 0
    errors_before_fault: Sequence[str] = ()  # the errors of the attempts that failed before the fault
    relapses: Relapses = field(default_factory=Relapses)
    slowed: bool = False  # whether the observer ended below its planned rate
    unobserved: Sequence[UnobservedPeriod] = ()


@dataclass(frozen=True, slots=True)
class Measurement:
    """The downtime that one probe saw after one fault, with the evidence for it."""

    probe: str
    bounds: Downtime
    evidence: MeasurementEvidence
    own_failures: int = 0  # failures that holdfast's own load has caused; see own_load.py
    bounds_without_own_load: Downtime | None = None  # the bounds without those failures, if there are any

    def judge(self, limit: float, needed: int = MIN_SUCCESSES) -> Verdict:
        """Judge the downtime against `limit` seconds. Passing takes `needed` successes after the last failure.

        If holdfast's own load may be why the limit was missed, the verdict is inconclusive rather than broken.
        """
        verdict = judge(self.bounds, limit, self.evidence, needed)
        may_be_own_load = self.bounds_without_own_load is not None and self.bounds_without_own_load.lower <= limit
        if not verdict.kept and verdict.flaw is None and may_be_own_load:
            reason = f"down for {self.bounds}, but {describe_own_failures(self.own_failures)}"
            return Verdict("inconclusive", reason, MeasurementFlaw.DISTORTED)
        if verdict.kind == "inconclusive" and verdict.flaw is not MeasurementFlaw.DISTORTED and self.evidence.slowed:
            return replace(
                verdict, reason=f"{verdict.reason}; holdfast had to lower its request rate: {OVERLOAD_REMEDY}"
            )
        return verdict


def measure(
    journal: Journal,
    probe: str,
    fault: float,
    over: float | None = None,
    patience: float = inf,
    until: float = inf,
    since: Moment | None = None,
) -> Measurement:
    """Measure the downtime after a fault, leaving out the warm-up. All times are on the observer's clock.

    Args:
        journal: The observer's request log. Read it to its end first, because unfinished requests do not count.
        probe: The name of the traffic generator whose requests are measured.
        fault: When the injection of the fault began.
        over: When the injection was complete (default: `fault`).
        patience: A success that took more seconds than this counts as a failure. Ignored with `since`.
        until: Requests that started at this time or later are ignored.
        since: If given, measure the time from this later moment to the recovery instead.
    """
    unobserved = [period for period in journal.unobserved if period.end > fault and period.start < until]

    def bounds_of(sample: Sequence[Attempt]) -> Downtime:
        uncorrected = recovery_time_since(sample, since, fault) if since else downtime(sample, fault, patience=patience)
        extended = find_relapses(sample, fault, since).extend_downtime(uncorrected, since)
        if not unobserved:
            return extended
        if since:  # the last failure may lie at the end of the last gap
            return replace(extended, upper=max(extended.upper, unobserved[-1].end - since.earliest))
        return allow_for_gaps(extended, unobserved, longest_hang(sample, fault, unobserved))

    attempts = [attempt for attempt in journal.attempts(probe) if journal.warm_up_ended_at <= attempt.start < until]
    bounds = bounds_of(attempts)
    probe_relapses = find_relapses(attempts, fault, since)

    # Only the successes after both the injection and the last failure are evidence of a recovery.
    counted_from = since.latest if since else (over or fault)
    failing_until = max(fault, counted_from, *(outage.last_failed for outage in bounds.outages))
    if probe_relapses.count:
        failing_until = max(failing_until, probe_relapses.last_failure_at)

    evidence = MeasurementEvidence(
        confirmed_before=sum(attempt.ok and attempt.end <= fault for attempt in attempts),
        confirmed_after=sum(attempt.ok and attempt.start >= failing_until for attempt in attempts),
        observer_lateness=measure_lateness([attempt for attempt in attempts if not attempt.extra]),
        request_interval_s=1 / journal.lowest_rates[probe],
        interrupted=journal.end_reason if journal.interrupted else journal.doubt,
        failed_before=bounds.failed_before,
        errors_before_fault=errors_before(attempts, fault),
        relapses=probe_relapses,
        slowed=bool(attempts and attempts[-1].slot),
        unobserved=unobserved,
    )

    self_inflicted = {
        seq for failed_probe, seq in find_self_inflicted_failures(journal, fault, until) if failed_probe == probe
    }
    if not self_inflicted:
        return Measurement(probe, bounds, evidence)
    other_attempts = [attempt for attempt in attempts if attempt.seq not in self_inflicted]
    return Measurement(probe, bounds, evidence, len(self_inflicted), bounds_of(other_attempts))


def judge(bounds: Downtime, limit: float, evidence: MeasurementEvidence, needed: int = MIN_SUCCESSES) -> Verdict:
    """Judge a downtime: "kept" if it is certainly within `limit` seconds, and "broken" if it is certainly longer.

    Otherwise, or if `evidence` shows a flawed measurement, the verdict is inconclusive. Passing also takes `needed`
    successful requests after the last failure.
    """
    rejection = _reject_weak_evidence(evidence, min(needed, MIN_BASELINE)) or _reject_late_observer(
        bounds, limit, evidence
    )
    if rejection:
        return rejection

    summary = f"down for {bounds} (the limit is {limit:g} s)"
    if bounds.lower > limit:
        if evidence.relapses.count > 1:
            counts = f"{evidence.relapses.failed} of {evidence.relapses.total_attempts}"
            return Verdict("broken", f"requests keep failing: {counts} failed after the first recovery; {summary}")
        return Verdict("broken", summary)
    if evidence.unobserved and bounds.upper > limit:
        return Verdict("inconclusive", f"{summary}: {describe_unobserved(evidence.unobserved)}")
    if not bounds.recovered:
        return Verdict("inconclusive", f"down for {bounds}: the traffic must run longer to show a lasting recovery")
    if bounds.upper > limit:
        return Verdict("inconclusive", f"{summary}: the limit lies between the bounds")
    if evidence.confirmed_after < needed:
        event = "the last failure" if bounds.outages else "the fault"
        reason = f"only {evidence.confirmed_after} of the required {needed} requests succeeded after {event}"
        return Verdict("inconclusive", reason, MeasurementFlaw.TOO_FEW_SUCCESSES)
    return Verdict("kept", summary)


def _reject_weak_evidence(evidence: MeasurementEvidence, needed: int) -> Verdict | None:
    """Return an inconclusive verdict if the observer stopped early or saw no healthy service before the fault.

    Return None if the measurement can be used.
    """
    if evidence.interrupted:
        reason = f"the observer did not complete its measurement: {evidence.interrupted}"
        return Verdict("inconclusive", reason, MeasurementFlaw.DISTORTED)
    if evidence.failed_before:
        reason = f"{evidence.failed_before} requests had already failed before the fault"
        if evidence.errors_before_fault:
            reason += f": {'; '.join(evidence.errors_before_fault)}"
        return Verdict("inconclusive", reason, MeasurementFlaw.DISTORTED)
    if evidence.confirmed_before < needed:
        reason = f"only {evidence.confirmed_before} of the required {needed} requests succeeded before the fault"
        return Verdict("inconclusive", reason, MeasurementFlaw.TOO_FEW_SUCCESSES)
    return None


def _reject_late_observer(bounds: Downtime, limit: float, evidence: MeasurementEvidence) -> Verdict | None:
    """Return an inconclusive verdict if the observer's own delays may have changed the result, or else None.

    It cannot have missed more than its worst delay. So the measurement stands if the bounds, widened by that delay,
    are still on one side of the limit.
    """
    late = evidence.observer_lateness
    if late.p99 <= _PUNCTUAL_SLOTS * evidence.request_interval_s:
        return None
    is_clear_anyway = bounds.lower - late.worst > limit or bounds.upper + late.worst <= limit
    if is_clear_anyway and late.p99 <= _MAX_LATE_SLOTS * evidence.request_interval_s:
        return None
    delay = f"{late.p99 * 1000:.0f} ms late (p99; maximum {late.worst * 1000:.0f} ms)"
    slot = f"{evidence.request_interval_s * 1000:.0f} ms"
    reason = (
        f"the observer sent its requests {delay}, more than half of the {slot} between two requests, which could "
        "change the verdict: run it again on a host that is less busy"
    )
    return Verdict("inconclusive", reason, MeasurementFlaw.DISTORTED)


def errors_before(attempts: Sequence[Attempt], fault: float) -> list[str]:
    """Return up to three distinct errors of the attempts that failed before the fault."""
    errors = {attempt.error for attempt in attempts if attempt.failed and attempt.end < fault and attempt.error}
    return sorted(errors)[:_MAX_ERRORS_SHOWN]


def describe_own_failures(failures: int) -> str:
    """Describe failures that holdfast's own load has caused, with the remedy."""
    return (
        f"{failures} failures came and went with holdfast's own load, or were conflicts between its requests: "
        f"{OVERLOAD_REMEDY}"
    )


@dataclass(frozen=True, slots=True)
class ServiceStatistics:
    """Errors and latencies in a time window, for promises such as "without a single failure". Times are seconds."""

    attempts: int
    failed: int
    p50: float  # of the successes
    p95: float
    errors: Mapping[str, int]  # error message -> count
    latencies: Sequence[float] = ()  # the sorted latencies of the successes, each repeated by its `Attempt.weight`
    # The requests that slow phases left out, estimated from those that were sent in these phases.
    failed_unsent: float = 0.0
    served_unsent: float = 0.0


def compute_service_statistics(attempts: Sequence[Attempt], since: float, until: float) -> ServiceStatistics:
    """Return the statistics of the finished attempts that started in a window."""
    in_window = [attempt for attempt in attempts if attempt.finished and since <= attempt.start <= until]
    successes = [attempt for attempt in in_window if attempt.ok]
    failures = [attempt for attempt in in_window if not attempt.ok]
    latencies: list[float] = []
    for success in successes:
        latencies.extend([success.seconds] * max(1, round(success.weight)))
    latencies.sort()
    return ServiceStatistics(
        attempts=len(in_window),
        failed=len(failures),
        p50=percentile(latencies, 0.5),
        p95=percentile(latencies, 0.95),
        errors=dict(Counter(failure.describe_failure() for failure in failures)),
        latencies=latencies,
        failed_unsent=sum(failure.weight - 1 for failure in failures),
        served_unsent=sum(success.weight - 1 for success in successes),
    )
