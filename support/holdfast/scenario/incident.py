"""An incident is one fault under traffic. The When step creates it, and the Then steps ask it for verdicts.

For "customers are served again within 30 seconds", read `Incident.judge`.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from math import inf
from typing import Self, cast

from holdfast.base.english import the
from holdfast.base.errors import Unknown
from holdfast.base.explanation import Complaint
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.faults.base import Fault, Injection
from holdfast.kube import ApiError
from holdfast.observer.clients.sql import SqlError
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.traffic.watch import RecoveryPromise
from holdfast.scenario.world import World
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.downtime import Moment
from holdfast.verdicts.ledger import LedgerVerdict
from holdfast.verdicts.recovery_budget import NOT_DERIVED, RecoveryBudget
from holdfast.verdicts.verdict import Measurement, Verdict, measure
lazy from holdfast.base.matchers import without_complaints
lazy from holdfast.findings.finding import Finding
lazy from holdfast.findings.rules import SINGLE_REPLICA
lazy from holdfast.scenario.injection.injector import injector, recovery_tracker_of, warm_up
lazy from holdfast.scenario.judging.blame import record_causes
lazy from holdfast.scenario.judging.judgement import (
    DowntimeJudgement,
    ExplainedVerdict,
    MeasuredEndpoint,
    ReportRow,
)

_GRACE_S = 2.0  # clients take a moment to reconnect after a fault has ended, so the traffic runs this much longer
_HEALTH_CHECK_TIMEOUT_S = 5.0
_HALT_POLL_INTERVAL_S = 0.5
_MAX_ERRORS_SHOWN = 2  # the most frequent errors are enough to show the pattern

# How a feature says that customers are served -> how a failure says that they were not.
NOT_SERVED_PHRASES = {"can buy": "could not buy", "are served": "were not served"}


@dataclass(slots=True)
class Incident:
    """Ties one fault to the traffic that observes it.

    It knows when the fault began and ended, keeps the traffic running until there is enough evidence, and passes that
    evidence on. The injector injects, `holdfast.verdicts` decides, and `DowntimeJudgement` reports. A subclass, such as
    `Failover`, overrides the hooks at the end to add the causes and figures of its kind of fault.

    Times are on the observer's clock unless stated otherwise.
    """

    world: World
    traffic: Traffic
    primary: Pod | None  # the primary before the fault; None if there is none, or the fault does not involve it

    # For explaining a broken promise.
    causes: Sequence[Complaint] = field(default=(), kw_only=True)  # what was already wrong before the fault
    # Earlier problems that explain only a long downtime.
    known_downtime_causes: Sequence[Complaint] = field(default=(), init=False)
    missing: str = field(default="missing after failover", kw_only=True)  # the wording for lost writes
    # Returns the causes of downtime after the fault has ended. It is called with the limit, once that has passed.
    aftermath: Callable[[float], Sequence[str]] = field(default=lambda _: (), kw_only=True)

    # For deciding when a fault with a duration ends.
    shows_late: bool = field(default=False, kw_only=True)  # whether clients may notice it only towards its end
    ends_early: bool = field(default=False, init=False)  # whether it may end once its effect has been judged
    given_up: bool = field(default=False, init=False)  # whether the limit was missed with no recovery in sight
    ended_early_at: float = field(default=inf, init=False)  # when holdfast ended it early

    # Set by `inject`.
    injection: Injection = field(init=False)
    affected_pods: Sequence[Pod] = field(default=(), init=False)
    recovery_budget: RecoveryBudget = field(init=False)  # how long the live settings allow the recovery to take
    ready_pods_before: Mapping[str, Sequence[Pod]] = field(default_factory=dict, init=False)  # by workload

    @classmethod
    def of(cls, world: World) -> Self:
        """Return the record of the fault that the scenario injected while traffic was running.

        Raise Unknown if there is none, or if it is not an instance of this class.
        """
        if not isinstance(world.incident, cls):
            raise Unknown(
                f"this step does not apply to the fault that was injected: {world.incident.injection.fault.target}"
            )
        return world.incident

    @property
    def system(self) -> Installation:
        """The platform under test."""
        return self.world.installation

    # The When step.

    def inject(
        self, fault: Fault, budget: RecoveryBudget = NOT_DERIVED, hit: Sequence[Pod] = (), *, alongside: bool = False
    ) -> Self:
        """Inject the fault while the test traffic runs, and return `self`.

        `budget` is the recovery time that the platform's settings predict. `hit` lists the affected pods, by default
        the primary. With `alongside`, the platform need not have recovered from an earlier fault.
        """
        system = self.system
        fault_injector = injector(self.world)
        self.recovery_budget = budget
        self.known_downtime_causes = [*self.known_downtime_causes, *getattr(fault, "risks", ())]
        self.ready_pods_before = {name: system.parts.ready_pods(name) for name in system.profile.workloads}
        self.affected_pods = hit or ([self.primary] if self.primary else [])
        runs = self.traffic.running_probes.own_runs
        if system.has_passive_health_check:
            self.traffic.fault_watch.on_recovered = fault_injector.poll_health
        self.traffic.raise_rate_for_fault()
        self.injection = fault_injector.inject(fault, runs, self.affected_pods, alongside=alongside)
        if self.primary:
            self.traffic.step_results.primary_by_mark[self.injection.before] = self.primary.name
        return self

    # The Then step.

    def judge(
        self,
        limit: float,
        since: Moment | None = None,
        causes: Sequence[Complaint] = (),
        figures: Sequence[ReportRow] = (),
        after: str = "",
    ) -> ExplainedVerdict:
        """Wait for recovery, and return whether the downtime was at most `limit` seconds at every endpoint.

        The limit counts from `since` if that is given, for example from the end of the fault. In that case `after`
        names that moment in the report, `causes` explain a failure, and `figures` are extra rows for the report.
        """
        self._await_evidence(limit, since)
        judgement = self._judge_endpoints(limit, since, after)
        worst = judgement.worst.measurement

        self.given_up = judgement.verdict.kind == "broken" and not worst.bounds.recovered
        if self.given_up:
            # Later steps and the clean-up need not wait all over again.
            recovery_tracker_of(self.world).record_missed_limit(limit)

        if since is None:
            causes = self.explain(worst, limit)
        causes = [*causes, *_describe_client_errors(self, worst, since)]

        _add_report_details(self, judgement, figures, since)
        self.traffic.step_results.conclusions.append(judgement.conclude)
        return ExplainedVerdict(judgement.verdict, causes, judgement.figures())

    def _await_evidence(self, limit: float, since: Moment | None) -> None:
        """Keep the traffic running until the service is back for good, or has clearly missed the limit."""
        if self.shows_late:
            self.await_end()
        self.traffic.fault_watch.promised = RecoveryPromise(limit, self.fault_started_at, since)
        try:
            self.settle(limit, since)
        finally:
            self.traffic.fault_watch.promised = None
        if self.ends_early and self.is_ongoing:
            self.traffic.judge_so_far()  # the ledger still needs the writes that follow the end of the fault

    def _judge_endpoints(self, limit: float, since: Moment | None, after: str) -> DowntimeJudgement:
        """Measure the downtime at every endpoint and compare it with the limit."""
        probes = self.traffic.endpoint_probes
        endpoints = [self.measure_endpoint(probe, limit, since) for probe in probes]
        if since is None:
            endpoints.extend(self.extra_endpoints(endpoints, limit))
            total_downtimes = []
        else:
            total_downtimes = [self.measure_endpoint(probe, inf) for probe in probes]  # reported, but without a limit
            after = after or "a later moment"
        return DowntimeJudgement(self.traffic, limit, endpoints, total_downtimes, after, self.recovery_budget)

    def measure_endpoint(self, probe: str, limit: float, since: Moment | None = None) -> MeasuredEndpoint:
        """Measure and judge the downtime at the endpoint that this probe uses."""
        measurement = self.measure(probe, since)
        journal = self.traffic.journal_for_verdict()
        until = self.traffic.fault_watch.settled_until
        if since is None and limit < inf:
            verdict = self.decide(measurement, limit)
            if verdict.kind == "broken" and (excuse := self.explain_overrun(measurement.bounds.lower, limit)):
                verdict = Verdict("inconclusive", f"{verdict.reason}, but {excuse}")
        else:  # a subclass's stricter rules apply only to a limit that counts from the fault
            verdict = measurement.judge(limit, self.traffic.specification.min_successes)
        finished = [attempt for attempt in journal.attempts(probe) if attempt.finished]
        attempts = [attempt for attempt in finished if journal.warm_up_ended_at <= attempt.start < until]
        title = self.traffic.all_titles.get(probe, probe)
        return MeasuredEndpoint(title, measurement, verdict, attempts, self.fault_started_at, since)

    def measure(self, probe: str, since: Moment | None = None) -> Measurement:
        """Measure the downtime that the named probe (a stream of test requests) saw, optionally only after `since`.

        This stops the traffic, unless later steps still need it.
        """
        journal = self.traffic.journal_for_verdict()
        return measure(
            journal,
            probe,
            self.fault_started_at,
            self.injected_at,
            until=self.traffic.fault_watch.settled_until,
            since=since,
        )

    def explain_overrun(self, downtime_s: float, limit: float) -> str:
        """Return a clause if the downtime exceeds the limit only because the fault ended late, or else ""."""
        overrun_s: float = getattr(self.injection.fault, "overrun_s", 0.0)
        if not limit < downtime_s <= limit + overrun_s:
            return ""
        return f"the platform took {overrun_s:.1f} s to end the fault: run it again on a host that is less busy"

    def confirmed_after(self) -> list[Attempt]:
        """Return the successful test writes that began after the injection. Omit those whose server is unknown."""
        writes = self.traffic.attempts(*self.traffic.writers)
        return [write for write in writes if write.ok and write.answered_by and write.start >= self.injected_at]

    # The fault's timeline.

    @property
    def fault_started_at(self) -> float:
        """The time just before the fault was injected."""
        return self.traffic.run.marks[self.injection.before]

    @property
    def requests_count_from(self) -> float:
        """The time from which requests count towards an error rate."""
        return self.fault_started_at

    @property
    def injected_at(self) -> float:
        """The time just after the fault was injected."""
        return self.traffic.run.marks.get(self.injection.after, self.fault_started_at)

    @property
    def at(self) -> float:
        """The time just before the fault was injected, on the runner's clock."""
        return self.traffic.run.to_suite_time(self.fault_started_at)

    @property
    def is_ongoing(self) -> bool:
        """Whether the fault has a duration and has not been ended yet."""
        return bool(self.injection.fault.seconds) and self.injection in injector(self.world).active_injections

    @property
    def impact_ended_at(self) -> float:
        """When the fault ended or the last failed request started, whichever is later."""
        fault_end = min(self._due_end, self.traffic.run.marks.get(self.injection.ended, inf))
        attempts = self.traffic.attempts(*self.traffic.judged_probes)
        last_failure = max((attempt.start for attempt in attempts if not attempt.ok), default=-inf)
        return max(fault_end, last_failure)

    @property
    def _due_end(self) -> float:
        """The time at which the fault is scheduled to end, or at which holdfast ended it early."""
        return min(self.ended_early_at, self.injected_at + self.injection.fault.seconds)

    def seconds_left(self, limit: float) -> float:
        """Return the seconds that remain of a limit that counts from the fault, or 0 if it has passed."""
        return max(0.0, limit - (SYSTEM_CLOCK.now() - self.at))

    # Waiting, while the traffic runs.

    def settle(self, limit: float = 0.0, since: Moment | None = None) -> None:
        """Wait until requests succeed steadily again after the fault, or after the moment `since` if it is given.

        `limit` is the allowed downtime in seconds. The wait gives up some time after that, without an error.
        """
        start = since.latest if since else self.injected_at
        self.traffic.settle(start, limit + self.world.suite.limits.settle, self.is_impact_over)

    def stop_all(self, since: Moment | None = None) -> None:
        """Wait until requests succeed steadily again, and then stop all test traffic.

        Only successes after `since` count. If it is None, those after the injection do.
        """
        timeout = self.world.suite.limits.settle
        self.settle(timeout, since)
        self.traffic.fill_ledger(self.injected_at, timeout)
        self.traffic.stop_all()

    def await_end(self) -> None:
        """Wait until the fault's duration is over, and then revert it. This does not wait for recovery.

        A fault that is allowed to end early is reverted as soon as it has had its full effect.
        """
        fault_injector = injector(self.world)
        if self.injection not in fault_injector.active_injections:
            return
        expires_at = self.traffic.run.to_suite_time(self.injected_at) + self.injection.fault.seconds
        if self.ends_early and (self.given_up or self.await_effect(expires_at - SYSTEM_CLOCK.now())):
            self.ended_early_at = self.traffic.run.mark("cut short")
        else:
            await_expiry(self.world, expires_at)
        fault_injector.end(self.injection, [self.traffic.run])

    def end(self) -> Moment:
        """Wait for the fault to end, and return when it did. Raise Unknown if that was not observed."""
        self.await_end()
        observed_end = self.traffic.run.marks.get(self.injection.ended)
        if observed_end is None:
            raise Unknown("the end of the fault was not observed")
        return Moment(self._due_end, observed_end)

    # Hooks for subclasses.

    def is_impact_over(self) -> bool:
        """Return whether the fault can do no more harm: it is over, and every workload is healthy again."""
        if self.is_ongoing:
            return False
        try:
            return not any(workload.problems(Deadline(_HEALTH_CHECK_TIMEOUT_S)) for workload in self.system.workloads)
        except ApiError, SqlError, Unknown:
            return False

    def await_effect(self, within: float) -> bool:
        """Wait up to `within` seconds for the fault's full effect, such as a failover. Return whether it was seen.

        Subclasses override this so that a fault can end early. The default returns False at once.
        """
        del within
        return False

    def decide(self, measurement: Measurement, limit: float) -> Verdict:
        """Return the verdict on the downtime that was measured at one endpoint."""
        return measurement.judge(limit, self.traffic.specification.min_successes)

    def extra_endpoints(self, measured: Sequence[MeasuredEndpoint], limit: float) -> Sequence[MeasuredEndpoint]:
        """Return more downtime measurements to compare with `limit`. By default there are none.

        Subclasses override this. `measured` has the measurements that were already taken, one for each endpoint.
        """
        del measured, limit
        return ()

    def explain(self, measurement: Measurement, limit: float) -> Sequence[Complaint]:
        """Return the likely causes to show if the measured downtime exceeds the limit."""
        del measurement, limit
        return self.causes

    def blame_known_causes(self) -> Sequence[Complaint]:
        """Record and return the causes of downtime that were known before the fault."""
        return record_causes(self.world, self.known_downtime_causes)

    def figures(self, limit: float) -> Sequence[ReportRow]:
        """Return extra (label, value) rows for the report's table about the fault. By default there are none."""
        del limit
        return ()

    def data_loss_causes(self) -> Sequence[Complaint]:
        """Return the causes to show if confirmed writes are missing."""
        return self.causes

    def without_tolerated_losses(self, verdict: LedgerVerdict) -> LedgerVerdict:
        """Remove acceptable losses from the result of the check for lost writes. By default, return it unchanged."""
        return verdict


@dataclass(slots=True)
class WorkloadIncident(Incident):
    """A fault in a workload, or in the calls to it, that involves no primary."""

    def explain(self, measurement: Measurement, limit: float) -> Sequence[Complaint]:
        """Return likely causes of too much downtime: problems known before the fault, then the workloads'
        current ones.
        """
        del measurement, limit
        causes = [*self.causes, *self.blame_known_causes()]
        for workload in self.system.workloads:
            causes.extend(workload.problems(Deadline(_HEALTH_CHECK_TIMEOUT_S)))
        return causes

    def blame_known_causes(self) -> Sequence[Complaint]:
        """Record and return the causes of downtime that were known before the fault, including a single replica."""
        return record_causes(self.world, [*self.known_downtime_causes, *self._single_replicas()])

    def _single_replicas(self) -> list[Finding]:
        """Return a finding for each workload of a website whose only pod the fault has hit, unless that is known."""
        if any(isinstance(cause, Finding) and cause.rule is SINGLE_REPLICA for cause in self.causes):
            return []
        hit = {(pod.namespace, pod.name) for pod in self.affected_pods}
        findings = []
        for name, pods in self.ready_pods_before.items():
            if len(pods) != 1 or (pods[0].namespace, pods[0].name) not in hit:
                continue
            if any(name in site.workloads for site in self.system.profile.web.values()):
                findings.append(SINGLE_REPLICA.found(f"there is only one replica of {the(name)}").of(name))
        return findings


def incident_of(world: World) -> Incident:
    """Return the record of the fault that was injected while traffic was running. Raise Unknown if there is none."""
    return cast(Incident, world.incident)


def inject(
    world: World,
    fault: Fault,
    hit: Sequence[Pod] = (),
    *,
    alongside: bool = False,
    aftermath: Callable[[float], Sequence[str]] = lambda _: (),
) -> Injection:
    """Inject a fault that is not aimed at a store's primary. If traffic is running, start measuring the downtime.

    If an earlier fault is still active, the downtime keeps counting from that one. `hit` lists the affected pods, and
    may be empty. With `alongside`, the platform need not be healthy first.
    """
    traffic = world.find_traffic()
    fault_injector = injector(world)
    if traffic is None:
        return fault_injector.inject(fault, [], hit, alongside=alongside)
    earlier = world.find_incident(Incident)
    if earlier and earlier.injection in fault_injector.active_injections and earlier.injection.fault.seconds:
        return fault_injector.inject(fault, traffic.running_probes.own_runs, hit, alongside=alongside)

    warm_up(world)
    incident = WorkloadIncident(world, traffic, None, missing="missing after the failure", aftermath=aftermath)
    world.incident = incident.inject(fault, hit=hit, alongside=alongside)
    return incident.injection


def judge_after_end(incident: Incident, limit: float) -> ExplainedVerdict:
    """Decide whether the service was back `limit` seconds after the fault ended. Raise Unknown if no end was seen."""
    end = incident.end()
    shortest = end.earliest - incident.injected_at
    longest = end.latest - incident.injected_at
    duration = ("fault ended", f"{round(shortest, 1):g} to {longest:.1f} s after the fault began")
    judged = incident.judge(limit, end, figures=[duration], after="it had ended")
    if judged.verdict.kept:
        return judged
    return replace(judged, causes=[*incident.aftermath(limit), *judged.causes])


def await_expiry(world: World, expires_at: float) -> None:
    """Wait until shortly after a fault expires. `expires_at` is on the runner's clock."""
    wait_until(world, expires_at + _GRACE_S, "The wait for the fault's scheduled end did not finish")


def wait_until(world: World, moment: float, reason: str) -> None:
    """Wait until this time on the runner's clock. Unlike a sleep, the wait ends if the run is halted."""

    def seconds_left() -> float:
        return max(0.0, moment - SYSTEM_CLOCK.now())

    def complaints(now: float) -> list[str]:
        return [] if now >= moment else [f"{moment - now:.0f} s to go"]

    def pause(_: Deadline) -> None:
        SYSTEM_CLOCK.sleep(min(_HALT_POLL_INTERVAL_S, seconds_left()))

    is_reached = without_complaints("the end of the waiting time", complaints)
    timeout = seconds_left() + _GRACE_S
    world.eventually(lambda _: SYSTEM_CLOCK.now(), is_reached, timeout, reason, pause=pause, must_take_it=True)


# What an incident adds to messages and to the report. Nothing below affects a verdict.


def _describe_client_errors(incident: Incident, measurement: Measurement, since: Moment | None) -> list[str]:
    """Return messages about the clients' errors during the outage: known causes, then the most frequent errors."""
    if since:
        start = since.earliest
    elif measurement.bounds.worst:
        start = measurement.bounds.worst.last_good
    else:
        start = incident.fault_started_at
    traffic = incident.traffic
    attempts = traffic.attempts(measurement.probe)
    failures = [attempt for attempt in attempts if not attempt.ok and attempt.start >= start]

    descriptions = list(traffic.explain({attempt.error for attempt in failures}))
    error_counts = Counter(attempt.describe_failure() for attempt in failures if attempt.error)
    errors = [error for error, _ in error_counts.most_common()]
    if errors:
        descriptions.append(
            f"{traffic.specification.clients_noun} got the error: {' | '.join(errors[:_MAX_ERRORS_SHOWN])}"
        )
    return descriptions


def _add_report_details(
    incident: Incident, judgement: DowntimeJudgement, step_figures: Sequence[ReportRow], since: Moment | None
) -> None:
    """Add the rows for the report's table to `judgement`."""
    incident_figures: Sequence[ReportRow] = ()
    if judgement.worst.valid and since is None:
        incident_figures = incident.figures(judgement.limit)

    figures = [("proof of the fault", incident.injection.proof)]
    warm_up_failures = incident.traffic.journal_for_verdict().warm_up_failures(incident.traffic.leading)
    if warm_up_failures:
        errors = "; ".join(sorted({attempt.error for attempt in warm_up_failures}))
        figures.append(("remark", f"{len(warm_up_failures)} requests failed during the warm-up: {errors}"))
    judgement.extra_rows = [*figures, *step_figures, *incident_figures]
