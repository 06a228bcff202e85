"""A step's verdict on downtime, and what the report shows of it.

Clients may reach a service through several endpoints, such as a Service and a connection pooler. Each has its own
measurement and verdict, a `MeasuredEndpoint`. A `DowntimeJudgement` takes the worst of them. The step receives that
verdict as an `ExplainedVerdict`, and asserts it with `keeps_the_promise`.

The figures are published only when the scenario ends, because a later step may find that the measurement is invalid.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from math import inf, isfinite

from holdfast.base.errors import Unknown
from holdfast.base.explanation import Complaint
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.facts.attach import attach_table
from holdfast.facts.caveats import attach_caveat
from holdfast.facts.earlier_step import EarlierStep
from holdfast.facts.outages import PublishedOutage, state_during
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.traffic.results import ReportedOutages
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.downtime import Moment, longest_gap
from holdfast.verdicts.recovery_budget import NOT_DERIVED, RecoveryBudget
from holdfast.verdicts.verdict import Measurement, MeasurementFlaw, Verdict
lazy from holdfast.facts.timeline import DowntimeSpan, TimelineEvent
lazy from holdfast.scenario.judging.outages import count_failures_since

ReportRow = tuple[str, str]  # a row of the report's table: name and value

_WORST_FLAW_FIRST = (MeasurementFlaw.DISTORTED, MeasurementFlaw.TOO_FEW_SUCCESSES, None)


@dataclass(frozen=True, slots=True)
class ExplainedVerdict:
    """A verdict, with the causes that were observed in the live system and the figures that were measured."""

    verdict: Verdict
    causes: Sequence[Complaint] = ()
    figures: Sequence[ReportRow] = ()

    def attach(self, name: str) -> ExplainedVerdict:
        """Attach the figures to the running step as a table, and return `self`."""
        attach_table(name, ["figure", "value"], [("verdict", str(self.verdict)), *self.figures])
        return self


def keeps_the_promise(promise: str, *, value_in_headline: bool = False) -> ComplaintMatcher[ExplainedVerdict]:
    """Return a matcher that passes if a verdict is "kept" and fails if it is "broken". Otherwise it raises Unknown.

    Set `value_in_headline` if the failure's first line already has the measured value, so that the details omit it.
    """

    def complaints(judged: ExplainedVerdict) -> list[Complaint]:
        if judged.verdict.kept:
            return []
        if judged.verdict.kind != "broken":
            causes = "; ".join(str(cause) for cause in judged.causes)
            raise Unknown(f'could not verify "{promise}": {judged.verdict.reason}; {causes}'.rstrip("; "))
        if value_in_headline and judged.causes:
            return list(judged.causes)
        return [*judged.causes, judged.verdict.reason]

    return without_complaints(promise, complaints)


@dataclass(slots=True)
class DowntimeJudgement:
    """The downtime at every endpoint, compared with one step's limit."""

    traffic: Traffic
    limit: float
    endpoints: Sequence[MeasuredEndpoint]
    # If the limit counts from a later moment than the fault:
    total_downtimes: Sequence[MeasuredEndpoint]  # the total downtime at each endpoint
    counted_from: str  # the name of that moment, such as "the cache was back"
    # For the report:
    recovery_budget: RecoveryBudget
    extra_rows: Sequence[ReportRow] = ()  # figures besides those of the measurement
    step: EarlierStep = field(default_factory=EarlierStep)

    @property
    def verdict(self) -> Verdict:
        """The step's verdict, which is that of the worst endpoint."""
        return verdict_of(self.endpoints)

    @property
    def worst(self) -> MeasuredEndpoint:
        """The endpoint with the worst verdict."""
        return worst_first(self.endpoints)[0]

    @property
    def budget_s(self) -> float:
        """The recovery time in seconds that the platform's settings predict for the endpoint with the worst verdict.

        It is infinite if that endpoint is behind a proxy, which adds an unknown delay.
        """
        if self.worst.measurement.probe in self.traffic.specification.proxied_probes:
            return inf
        return self.recovery_budget.seconds

    def figures(self) -> list[ReportRow]:
        """Return the rows of the report's table about the incident."""
        return [*_downtime_figures(self), *_evidence_figures(self), *self.extra_rows]

    def conclude(self) -> ReportedOutages:
        """Attach the figures to the step that checked the downtime, and return the outage periods that they cover."""
        final = self
        if self.traffic.step_results.invalid and final.worst.valid:
            reason = "a later check showed that the test traffic was not a valid measurement"
            invalid = Verdict("inconclusive", reason, MeasurementFlaw.DISTORTED)
            final = replace(final, endpoints=[replace(endpoint, verdict=invalid) for endpoint in final.endpoints])
        with self.step.attaching():
            return _publish(final)


def verdict_of(endpoints: Sequence[MeasuredEndpoint]) -> Verdict:
    """Return the verdict of the worst endpoint. If there are several endpoints, its reason names that one."""
    worst = worst_first(endpoints)[0]
    if len(endpoints) == 1:
        return worst.verdict
    return replace(worst.verdict, reason=f"{worst.title}: {worst.verdict.reason}")


def worst_first(endpoints: Sequence[MeasuredEndpoint]) -> list[MeasuredEndpoint]:
    """Sort the endpoints with the worst verdict first. Among equals: unrecovered first, then the longest downtime."""

    def rank(endpoint: MeasuredEndpoint) -> tuple[int, int, bool, float]:
        bounds = endpoint.measurement.bounds
        deciding_bound = bounds.lower if endpoint.verdict.kind == "broken" else bounds.upper
        return endpoint.verdict.rank, _WORST_FLAW_FIRST.index(endpoint.verdict.flaw), bounds.recovered, -deciding_bound

    return sorted(endpoints, key=rank)


@dataclass(frozen=True, slots=True)
class MeasuredEndpoint:
    """The downtime at one endpoint, and the verdict on it. Times are on the clock of the attempts."""

    title: str
    measurement: Measurement
    verdict: Verdict
    attempts: Sequence[Attempt]
    fault: float
    since: Moment | None = None  # a later moment from which the limit counts

    @property
    def valid(self) -> bool:
        """Whether the measurement is good enough for its bounds to be shown."""
        return self.verdict.flaw is None

    @property
    def streak(self) -> tuple[int, float]:
        """The number of successes after the last failure, and the seconds that they span."""
        starts = sorted(attempt.start for attempt in self.attempts if attempt.ok)
        count = min(len(starts), self.measurement.evidence.confirmed_after)
        if count == 0:
            return 0, 0.0
        return count, starts[-1] - starts[-count]

    @property
    def relapse_note(self) -> str:
        """A warning for the report that requests failed again after the service had recovered. Empty if none did."""
        relapses = self.measurement.evidence.relapses
        if not relapses.count:
            return ""
        last = f"the last {relapses.last_failure_at - self.fault:.0f} s after the fault"
        if relapses.error:
            last += f" ({relapses.error})"
        caveat = f"{self.title}: {relapses.failed} more requests failed after the service had recovered, {last}."
        if self.since and relapses.last_failure_at > self.since.latest:
            caveat += " The recovery time is measured up to that last failure."
        return caveat

    @property
    def downtime_periods(self) -> tuple[tuple[float, float], tuple[float, float]]:
        """Two (start, end) periods: when the endpoint was certainly down, and when it may have been down.

        The second ends at infinity if the endpoint did not recover.
        """
        bounds = self.measurement.bounds
        if self.since:
            upper_start = self.since.earliest
            lower_start = self.since.latest
        else:
            upper_start = self._upper_bound_start()
            lower_start = bounds.worst.first_failed if bounds.worst else upper_start
        upper_end = upper_start + bounds.upper if bounds.recovered else inf
        return (lower_start, lower_start + bounds.lower), (upper_start, upper_end)

    def _upper_bound_start(self) -> float:
        """Return the earliest time at which the downtime may have begun. The timeline counts the limit from there."""
        bounds = self.measurement.bounds
        if not bounds.recovered:
            return bounds.worst.first_failed if bounds.worst else self.fault
        widest = max(bounds.outages, key=lambda outage: outage.upper, default=None)
        if widest and widest.upper >= bounds.upper:
            return widest.last_good
        # No outage is that long, so the bound comes from a pause between two successes.
        last_success = max((attempt.end for attempt in self.attempts if attempt.ok), default=self.fault)
        pause = longest_gap(self.attempts, self.fault, max(last_success, self.fault))
        return pause.end - bounds.upper


# What the report shows of a judgement. Nothing below affects a verdict.


def _publish(judgement: DowntimeJudgement) -> ReportedOutages:
    """Attach the outages and the table to the report. Return the outage periods, to avoid duplicates."""
    endpoints = []
    if judgement.worst.valid:
        endpoints = [endpoint for endpoint in worst_first(judgement.endpoints) if endpoint.valid]
    totals: list[MeasuredEndpoint] = []
    for endpoint in endpoints:
        _describe_outage(judgement, endpoint).attach()
        if judgement.verdict.kept and endpoint.relapse_note:
            attach_caveat(endpoint.relapse_note)
        totals.extend(total for total in judgement.total_downtimes if total.title == endpoint.title)
    for total in totals:
        replace(_describe_outage(judgement, total), promised=None, risk="", after="", in_a_row=0).attach()
    if endpoints:
        _mark_on_timeline(judgement)
    ExplainedVerdict(judgement.verdict, figures=judgement.figures()).attach("Incident measurements")

    # A probe without a valid measurement counts as reported for all time, so that no outage of it is ever listed.
    probes: Sequence[str]
    if endpoints:
        probes = [endpoint.measurement.probe for endpoint in judgement.endpoints]
    else:
        probes = judgement.traffic.judged_probes
    reported: dict[str, Sequence[tuple[float, float]]] = dict.fromkeys(probes, ((-inf, inf),))
    for endpoint in totals or endpoints:
        reported[endpoint.measurement.probe] = endpoint.downtime_periods
    return reported


def _describe_outage(judgement: DowntimeJudgement, endpoint: MeasuredEndpoint) -> PublishedOutage:
    """Convert one endpoint's measured downtime into the record that the report and the exports show."""
    bounds = endpoint.measurement.bounds
    streak_length, streak_seconds = endpoint.streak
    start = endpoint.since.earliest if endpoint.since else endpoint.fault
    budget_applies = endpoint.since is None and isfinite(judgement.recovery_budget.seconds)
    return PublishedOutage(
        who=endpoint.title,
        least=bounds.lower,
        most=bounds.upper if bounds.recovered else None,
        promised=float(judgement.limit),  # a step passes a Duration, which would print as the feature's words
        tried=sum(attempt.start >= start for attempt in endpoint.attempts),
        risk=str(judgement.recovery_budget.describe_excess(judgement.limit)) if budget_applies else "",
        after=judgement.counted_from,
        one_of_several=len(judgement.endpoints) > 1,
        in_a_row=streak_length if endpoint.verdict.kept else 0,
        held=streak_seconds,
        failed=count_failures_since(endpoint.attempts, endpoint.fault),
    )


def _downtime_figures(judgement: DowntimeJudgement) -> list[ReportRow]:
    """Return report rows with each endpoint's downtime, the limit, and the recovery time that the settings allow.

    An invalid measurement shows no downtime.
    """
    figures = []
    for endpoint in worst_first(judgement.endpoints):
        if not endpoint.valid:
            downtime = f"not measured: {endpoint.verdict.reason}"
        elif not judgement.worst.valid:
            downtime = "not measured"
        else:
            downtime = str(endpoint.measurement.bounds)
        name = endpoint.title if len(judgement.endpoints) > 1 else judgement.traffic.specification.clients_noun
        figures.append((f"downtime of {name}", downtime))
    figures.append(("limit", f"{judgement.limit:g} s"))
    if judgement.recovery_budget is not NOT_DERIVED:
        budget = str(judgement.recovery_budget)
        if judgement.traffic.specification.proxied_probes:
            budget += "; this budget is for the store alone: a proxy needs extra time to switch to the new primary"
        figures.append(("recovery budget", budget))
    return figures


def _evidence_figures(judgement: DowntimeJudgement) -> list[ReportRow]:
    """Return report rows with the request counts and the observer's delay at the worst endpoint."""
    worst = judgement.worst
    evidence = worst.measurement.evidence
    figures = [
        ("successes before / after the fault", f"{evidence.confirmed_before} / {evidence.confirmed_after}"),
        ("failed attempts", str(sum(outage.failures for outage in worst.measurement.bounds.outages))),
    ]
    lateness = f"{evidence.observer_lateness.p99 * 1000:.0f} ms; {evidence.observer_lateness.worst * 1000:.0f} ms"
    figures.append(("observer delay (p99; maximum)", lateness))
    if worst.verdict.kept and worst.measurement.bounds.lower > judgement.budget_s:
        figures.append(("remark", "recovery was within the limit, but slower than the settings predict"))
    return figures


def _mark_on_timeline(judgement: DowntimeJudgement) -> None:
    """Add the worst endpoint's downtime and its limit to the scenario's timeline."""
    worst = judgement.worst
    results = judgement.traffic.step_results
    (_, certain_end), (start, possible_end) = worst.downtime_periods
    if worst.since:
        description = f"{judgement.counted_from}; the limit counts from here"
        results.timeline_events.append(TimelineEvent(start, "other", "limit starts", description))
    results.mark_limit(start, judgement.limit)
    outage = _describe_outage(judgement, worst)
    if not outage.is_pause:
        label = f"{'Recovery' if worst.since else state_during(outage)}: {worst.measurement.bounds}"
        results.judged_downtimes.append(
            DowntimeSpan(label, start, possible_end if isfinite(possible_end) else certain_end)
        )
