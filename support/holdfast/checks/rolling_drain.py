"""Drains one worker node after another under traffic, as a cluster upgrade does, and judges each drain."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from math import inf, nextafter

from holdfast.base.english import counted
from holdfast.base.errors import Broken, Skipped, Unknown, explanation_of
from holdfast.base.explanation import Complaint, Detail, Explanation
from holdfast.checks.failure_domains import LostFailureDomain
from holdfast.checks.workloads.fault_window import FaultWindow, measure_window
from holdfast.checks.workloads.replacement import start_counting_requests
from holdfast.facts.attach import attach_table
from holdfast.facts.caveats import attach_caveat
from holdfast.faults import means
from holdfast.faults.drain import why_no_drain
from holdfast.observer.placement import CONTROL_PLANE
from holdfast.scenario.injection.hits import Hit, Whom, all_workloads
from holdfast.scenario.injection.victim import Victim, incident_action
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Workload, all_pods
from holdfast.scenario.traffic.watch import FULL_RECOVERY_S
from holdfast.scenario.world import World
from holdfast.verdicts.attempts import Attempt, Journal
from holdfast.verdicts.downtime import Moment
from holdfast.verdicts.unobserved import require_observed
from holdfast.verdicts.verdict import describe_own_failures
lazy from holdfast.base.expect import expect
lazy from holdfast.checks import budgets, maintenance
lazy from holdfast.checks.endurance.measuring import keep_measuring
lazy from holdfast.checks.web.causes import causes_of_errors
lazy from holdfast.scenario.guards.safety import PassedSafetyChecks
lazy from holdfast.scenario.injection.injector import injector
lazy from holdfast.scenario.judging.blame import record_causes
lazy from holdfast.scenario.judging.judgement import (
    DowntimeJudgement,
    ExplainedVerdict,
    MeasuredEndpoint,
    ReportRow,
    keeps_the_promise,
)

_EMPTY_WITHIN_S = 300.0
_HEALTHY_WITHIN_S = 300.0  # after the uncordon; a replica may have to catch up first


@dataclass(frozen=True, slots=True)
class DrainResult:
    """What the traffic saw from the start of one node's drain until the system had recovered."""

    node: str
    endpoints: Sequence[MeasuredEndpoint]  # their verdicts are without a limit
    window: FaultWindow
    moved_stores: Sequence[str] = ()  # the stores whose primary was on the node
    emptied_website: bool = False  # whether the drain could evict all pods of one of the website's workloads at once
    causes: Sequence[Complaint] = ()

    @property
    def failures(self) -> list[Attempt]:
        """The requests that failed."""
        return _failures_at(self.endpoints)

    @property
    def allows_downtime(self) -> bool:
        """Whether a short outage is acceptable, because a primary had to move and the website kept a pod."""
        return bool(self.moved_stores) and not self.emptied_website


@dataclass(slots=True)
class RollingDrain(LostFailureDomain):
    """The latest drain of a series. Its verdict on downtime covers every drain of the series."""

    results: list[DrainResult] = field(default_factory=list, kw_only=True)

    @property
    def requests_count_from(self) -> float:
        """The start of the first drain."""
        return self.results[0].endpoints[0].fault if self.results else self.fault_started_at

    def judge(
        self,
        limit: float,
        since: Moment | None = None,
        causes: Sequence[Complaint] = (),
        figures: Sequence[ReportRow] = (),
        after: str = "",
    ) -> ExplainedVerdict:
        """Return whether the downtime during each drain was at most `limit` seconds."""
        if since is not None:
            with _ignoring_failures_of(self.results[:-1], self.traffic.run.journal):
                return LostFailureDomain.judge(self, limit, since, causes, figures, after)
        needed = self.traffic.specification.min_successes
        verdicts = []
        for result in self.results:
            endpoints = [
                replace(endpoint, verdict=endpoint.measurement.judge(limit, needed)) for endpoint in result.endpoints
            ]
            rows = [("drained node", result.node)]
            judgement = DowntimeJudgement(self.traffic, limit, endpoints, (), "", self.recovery_budget, rows)
            self.traffic.step_results.conclusions.append(judgement.conclude)
            verdict = replace(judgement.verdict, reason=f"{judgement.verdict.reason} when {result.node} was drained")
            verdicts.append(ExplainedVerdict(verdict, result.causes, judgement.figures()))
        worst = min(verdicts, key=lambda judged: judged.verdict.rank)
        record_causes(self.world, worst.causes)
        return worst


@contextmanager
def _ignoring_failures_of(earlier: Sequence[DrainResult], journal: Journal) -> Iterator[None]:
    """Treat the failures of earlier drains as part of the warm-up, but only while a later drain is measured."""
    original = journal.warm_up_ended_at
    for result in earlier:
        if result.failures:
            journal.warm_up_ended_at = nextafter(max(failure.start for failure in result.failures), inf)
    try:
        yield
    finally:
        journal.warm_up_ended_at = original


def nodes_to_drain(system: Installation) -> list[str]:
    """Return the worker nodes that run a pod of the profile. A drain would leave the pods of a DaemonSet alone."""
    hosting: set[str] = set()
    for name, entry in system.profile.entries.items():
        if not entry.daemonset:
            hosting.update(pod.node for pod in system.parts.ready_pods(name))
    workers = set()
    for node in system.cluster.list("nodes"):
        if CONTROL_PLANE not in node["metadata"].get("labels", {}):
            workers.add(node["metadata"]["name"])
    return sorted(hosting & workers)


def drain_in_turn(world: World) -> RollingDrain:
    """Drain each worker node that runs the profile's pods. Raise Broken at the first that does not recover.

    The nodes are chosen once, at the start. Following the evicted pods could reach every node of a shared cluster.
    """
    system = world.installation
    if reason := why_no_drain(system.profile):
        raise Skipped(reason)
    injector(world)  # waits until all pods are ready
    nodes = nodes_to_drain(system)
    _require_opt_ins_for(system, nodes)
    traffic = world.traffic
    # A rate that all pods can take may overload the remaining ones.
    traffic.specification = replace(traffic.specification, dense_during_fault=False, continues_after_verdict=True)
    start_counting_requests(world)

    results: list[DrainResult] = []
    try:
        for index, node in enumerate(nodes):
            if node not in nodes_to_drain(system):  # an autoscaler has removed its pods meanwhile
                continue
            try:
                # The drains may outlast the traffic's usual lifetime.
                with keep_measuring(world), _ignoring_failures_of(results, traffic.run.journal):
                    results.append(_drain_and_recover(RollingDrain(world, traffic, None, results=results), node))
            except Broken as error:
                raise _stopped_at(node, nodes[index + 1 :], error) from error
            except Skipped as error:
                if failed := sum(len(result.failures) for result in results):  # a skip would hide them
                    prefix = f"{counted(failed, 'request')} failed in earlier drains, and {node} could not be drained: "
                    raise Unknown(error.explanation.prefixed(prefix)) from error
                raise
    finally:
        _attach_results(results)
    if not results:
        raise Skipped("no worker node runs a pod of the profile that a drain would evict")
    return RollingDrain.of(world)


def _require_opt_ins_for(system: Installation, nodes: Sequence[str]) -> None:
    """Raise Skipped before the first drain if any of them would reach another namespace without its opt-in."""
    for name in system.profile.entries:
        reason = system.profile.why_no_faults_on(name)
        if reason and any(pod.node in nodes for pod in system.parts.pods(name)):
            raise Skipped(reason)


def _drain_and_recover(incident: RollingDrain, node: str) -> DrainResult:
    """Drain one node, uncordon it once customers are served without it, and wait until the system is healthy."""
    world, system, traffic = incident.world, incident.system, incident.traffic
    world.things.put(PassedSafetyChecks())  # the previous drain may have changed which failover is safe
    moved_stores = _stores_with_primary_on(system, node)
    risks: list[Complaint] = []
    for name in system.website_workloads if system.profile.web else ():
        risks.extend(budgets.find_drain_risks(system, name, node))
    incident.causes = [*risks, *(f'the primary of "{name}" was on {node}' for name in moved_stores)]

    world.incident = maintenance.drain_node(incident, node)
    maintenance.assert_node_drained(world, _EMPTY_WITHIN_S)
    # The node stays cordoned for this wait: in a real upgrade it is gone for minutes, or for good.
    _await_service(incident, traffic.run.mark(f"emptied {node}"), f"while {node} was out of service")
    if stranded := _pods_without_node(system):
        attach_caveat(
            f"{', '.join(stranded)} stayed down while {node} was cordoned, because no other node fits. "
            "The test traffic worked without them, but other requests may not."
        )

    injector(world).end(incident.injection, [traffic.run])
    with injector(world).comeback.recording_timeout(_HEALTHY_WITHIN_S):
        injector(world).require_full_recovery(_HEALTHY_WITHIN_S)
    uncordoned_at = traffic.run.marks[incident.injection.ended]
    _await_service(incident, uncordoned_at, f"after {node} was back")

    endpoints = [incident.measure_endpoint(probe, inf) for probe in traffic.endpoint_probes]
    failures = _failures_at(endpoints)
    errors = {f"status {failure.status}: {failure.error}" for failure in failures}
    causes = causes_of_errors(world, errors, [traffic.run.to_suite_time(failure.end) for failure in failures])
    window = measure_window(traffic, endpoints[0].attempts, incident.fault_started_at, uncordoned_at)
    return DrainResult(node, endpoints, window, moved_stores, bool(risks), causes)


def _await_service(incident: RollingDrain, since: float, period: str) -> None:
    """Wait until requests succeed steadily. Raise Broken if they keep failing, or Unknown if that is not certain."""
    traffic = incident.traffic
    traffic.settle(since, FULL_RECOVERY_S)
    if traffic.fault_watch.settled_until < inf:
        return
    stranded = [f"{name} cannot be scheduled on any other node" for name in _pods_without_node(incident.system)]
    incident.causes = [*incident.causes, *stranded]
    traffic.stop()
    # Half of the wait, so that an outage which began late in it still has a verdict.
    judged = LostFailureDomain.judge(incident, FULL_RECOVERY_S / 2)
    # The scenario has not promised that limit. Without the judgement, the report lists the outage with no limit.
    traffic.step_results.conclusions.pop()
    measured = [incident.measure_endpoint(probe, inf).measurement.bounds for probe in traffic.endpoint_probes]
    downtime = f"down for {max(measured, key=lambda bounds: bounds.lower)}"
    if not judged.verdict.kept and judged.verdict.flaw is None:
        judged = replace(judged, verdict=replace(judged.verdict, reason=downtime))
    headline = f"Customers were not served {period}: {downtime}"
    expect(judged, keeps_the_promise("customers served again", value_in_headline=True), headline)
    raise Unknown(f"requests did not succeed steadily {period}, so no further node was drained")


def _failures_at(endpoints: Sequence[MeasuredEndpoint]) -> list[Attempt]:
    """Return the requests that failed at these endpoints since the drain began."""
    failures: list[Attempt] = []
    for endpoint in endpoints:
        failures.extend(attempt for attempt in endpoint.attempts if not attempt.ok and attempt.end >= endpoint.fault)
    return failures


def _stores_with_primary_on(system: Installation, node: str) -> list[str]:
    """Return the website's stores whose primary is on the node. Without `uses`, every store of the profile counts."""
    used = system.profile.stores_used_by(system.profile.site) if system.profile.web else ()
    names = []
    for name in system.profile.stores:
        if name in system.profile.entries and (name in used or not used):
            members = [pod for pod in system.parts.ready_pods(name) if pod.node == node]
            if members and system.the(Workload, name).has_primary_among(members):
                names.append(name)
    return names


def _pods_without_node(system: Installation) -> list[str]:
    return sorted(pod.name for pod in all_pods(system) if not pod.node)


def _stopped_at(node: str, spared: Sequence[str], error: Broken) -> Broken:
    """Return the error with a note on where the series of drains has stopped."""
    explanation = explanation_of(error)
    note = f"holdfast stopped at the drain of {node}."
    if spared:
        note += f" It did not drain {', '.join(spared)}."
    return Broken(replace(explanation, notes=[*explanation.notes, Detail("Note", note)]), error.timeline)


def _attach_results(results: Sequence[DrainResult]) -> None:
    rows = []
    for result in results:
        bounds = max((endpoint.measurement.bounds for endpoint in result.endpoints), key=lambda bounds: bounds.upper)
        rows.append((result.node, ", ".join(result.moved_stores) or "none", str(len(result.failures)), str(bounds)))
    if rows:
        attach_table("The drains, in order", ["node", "primaries on it", "failed requests", "downtime"], rows)


def assert_served_throughout(world: World, limit: float) -> None:
    """Raise Broken if a request failed in any drain. One that moved a primary may instead cost `limit` seconds."""
    incident = RollingDrain.of(world)
    strict = [result for result in incident.results if not result.allows_downtime]
    own_failures = 0
    for result in strict:
        caused_by_own_load = sum(endpoint.measurement.own_failures for endpoint in result.endpoints)
        own_failures += caused_by_own_load
        if len(result.failures) > caused_by_own_load:
            headline = f"{counted(len(result.failures), 'request')} failed when the node {result.node} was drained."
            first_error = f"the first error was: {result.failures[0].error}"
            raise Broken(Explanation(headline, observations=[*record_causes(world, result.causes), first_error]))

    judged = incident.judge(limit)
    headline = f"Customers were not served again in time: {judged.verdict.reason}"
    expect(judged, keeps_the_promise(f"customers served within {limit:g} s", value_in_headline=True), headline)
    if own_failures:
        raise Unknown(describe_own_failures(own_failures))
    for result in strict:
        require_observed(result.endpoints[0].measurement.evidence.unobserved)
        result.window.require_enough_requests()


_EACH_DRAIN = Hit(means.DRAIN, Whom.WORKER_NODES, all_workloads, maintenance.MAX_CORDON_S)
VICTIM = Victim("each worker node", {"is drained in turn": incident_action(drain_in_turn).hitting(_EACH_DRAIN)})
