"""Measures a team's change under the scenario's traffic, from its start until the platform has settled.

`holdfast watch` and the step that runs a command both call `measure_change`. A change is not a fault: holdfast records
no intent for it, reverts nothing, and does not expect the platform to be as before.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Protocol, cast

from holdfast.base.errors import Broken, Unknown
from holdfast.base.explanation import Complaint, Explanation
from holdfast.base.terminal import activity, format_elapsed
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.checks.endurance.measuring import keep_measuring
from holdfast.checks.outage_causes import diagnose_outages, quote_logs
from holdfast.checks.outage_causes.history import PlatformHistory, website_workloads
from holdfast.checks.workloads import rollout
from holdfast.facts.attach import attach_text
from holdfast.facts.caveats import attach_caveat
from holdfast.facts.change_summary import attach_change_summary
from holdfast.faults.base import Fault, Injection, Marker, NothingToRevert
from holdfast.journeys.data_loss_window import UnknownChange
from holdfast.platforms.instances import Pod
from holdfast.scenario.incident import WorkloadIncident
from holdfast.scenario.judging.blame import record_causes
from holdfast.scenario.traffic import streams
from holdfast.scenario.traffic.traffic_guard import guard_of
from holdfast.scenario.world import World
from holdfast.verdicts.downtime import Moment
from holdfast.verdicts.recovery_budget import NOT_DERIVED
from holdfast.watch.baseline import Baseline
from holdfast.watch.changes.history import history_from
from holdfast.watch.changes.instances import InstanceRecorder
from holdfast.watch.changes.log import ChangeLog
from holdfast.watch.changes.recorder import recorder_of_cluster
from holdfast.watch.changes.recording import Recorder

POLL_INTERVAL_S = 0.25


class WatchedChange(Protocol):
    """A command, or a period in which something else changes the platform."""

    @property
    def title(self) -> str:
        """The name of the change in the timeline, such as 'the command "deploy"'."""

    def begin(self) -> None:
        """Start it, or raise Refusal."""

    def await_end(self) -> None:
        """Wait until it has ended."""

    def is_interrupted(self) -> bool:
        """Return whether to stop waiting for the cluster to settle."""

    def transcript(self) -> str:
        """Return the command and its output without secrets, or an empty string if there is no command."""


@dataclass(frozen=True, slots=True)
class ChangeResult:
    """How a change has left the cluster."""

    number: int  # within its scenario
    seconds: float  # from its start until nothing was pending any more, or until holdfast stopped waiting
    unsettled: Explanation | None = None
    rotated_credentials: Sequence[str] = ()  # each `<secret>/<key>` of holdfast's own that has a new value
    cluster_changed: bool = True  # whether anything changed in the cluster
    failures: Sequence[str] = ()  # a sentence for each Job that has failed, and each Rollout that was aborted
    partly_replaced: Sequence[str] = ()  # a sentence for each operator that may not have finished
    failure_logs: Sequence[str] = ()  # what was logged while a failed Job ran

    @property
    def failure(self) -> Explanation | None:
        """Why the change has failed, or None if it has not."""
        if not self.failures:
            return None
        headline = f"The change is incomplete: {'; '.join(self.failures)}."
        remedy = "Read the logs of its pods, and fix or roll back the release."
        return Explanation(headline, causes=self.failure_logs, remedies=[remedy])


@dataclass(frozen=True, slots=True)
class TeamChange(NothingToRevert):
    """Stands in for the fault of an incident. It is never injected."""

    target: str
    kind: str = field(default="team-change", init=False)


@dataclass(slots=True)
class ChangeIncident(WorkloadIncident):
    """A team's change under traffic. It is over before any Then step runs."""

    _diagnosis: Sequence[Complaint] | None = field(default=None, init=False)

    def blame_known_causes(self) -> Sequence[Complaint]:
        """Record and return what coincides with the outages."""
        if self._diagnosis is None:
            self._diagnosis = diagnose_outages(self.world, self.traffic)
        return record_causes(self.world, self._diagnosis)

    def await_end(self) -> None:
        """Wait until enough requests have succeeded after the change."""
        self.settle()

    def end(self) -> Moment:
        """Return when the change had settled."""
        return Moment(self.injected_at, self.injected_at)

    def is_impact_over(self) -> bool:
        """Return True, because the When step has waited for that."""
        return True


def measure_change(world: World, change: WatchedChange, settle_timeout_s: float) -> ChangeResult:
    """Begin the change under the traffic, which has warmed up, and make it the scenario's incident.

    Raise Refusal or Unknown, without beginning it, if requests already fail.
    """
    earlier = world.things.find(ChangeResult)
    number = earlier.number + 1 if earlier else 1
    before, after = f"before command {number}", f"after command {number}"
    system = world.installation
    ready_pods = {name: system.parts.ready_pods(name) for name in system.profile.workloads}
    baseline = Baseline(world)
    recorder = record_changes(world)
    markers = _admit_in_every_stream(world)

    with keep_measuring(world):
        for marker in markers:
            marker.mark(before)
        started_at = SYSTEM_CLOCK.now()
        world.things.put(UnknownChange())
        change.begin()
        try:
            recorder.mark("start", f"{change.title} started", kind="fault")
            change.await_end()
            ended_at = SYSTEM_CLOCK.now()
            recorder.mark("end", f"{change.title} ended")
            with activity("waiting for the change to settle"):
                busy_until, unsettled = _await_settlement(recorder, change, ended_at, settle_timeout_s)
            _mark_running_traffic(world, after)
            settlement = recorder.settlement(since=ended_at)
        finally:
            if transcript := change.transcript():
                attach_text("Output of the command", transcript)
            log = recorder.finish()
            attach_change_summary(log.summary())
            rotated = baseline.adopt_changes()

    world.things.put(_history_of(world, log, ready_pods))
    if traffic := world.find_traffic():
        incident = ChangeIncident(world, traffic, None, missing="missing after the change")
        proof = " ".join(log.summary())
        incident.injection = Injection(cast(Fault, TeamChange(change.title)), "", "", proof, before, after, after)
        incident.recovery_budget = NOT_DERIVED
        incident.ready_pods_before = ready_pods
        world.incident = incident
    result = ChangeResult(
        number,
        busy_until - started_at,
        unsettled,
        rotated,
        cluster_changed=not log.no_change_notes(),
        failures=settlement.failures,
        failure_logs=_quote_failed_jobs(world),
        partly_replaced=settlement.partly_replaced,
    )
    world.things.put(result)
    return result


def _history_of(world: World, log: ChangeLog, ready_before: Mapping[str, Sequence[Pod]]) -> PlatformHistory:
    profile = world.installation.profile
    of_website = {workload: ready_before[workload] for workload in website_workloads(world)}
    workload_by_owner = {}
    for workload in of_website:
        for name in profile.entry(workload).names:
            workload_by_owner[profile.namespace_of(workload), name] = workload
    return history_from(log, of_website, workload_by_owner)


def _quote_failed_jobs(world: World) -> list[str]:
    history = world.things.get(PlatformHistory)
    periods = [(job.start, job.end) for job in history.jobs if job.has_failed]
    return list(quote_logs(world.installation, periods, history.began_at)) if periods else []


def record_changes(world: World) -> Recorder:
    """Read the present state, and record changes until `finish` or the end of the scenario."""
    platform, profile = world.suite.platform, world.suite.profile
    recorder: Recorder
    if not platform.is_kubernetes:
        recorder = InstanceRecorder(platform.instances(profile), has_instances=bool(profile.entries))
    else:
        recorder = recorder_of_cluster(platform.cluster, profile)
    world.register("stop recording changes", recorder.stop)
    world.things.put(recorder.log, f"recording {len(world.things.named(ChangeLog))}")
    recorder.read_baseline()
    recorder.start()
    return recorder


def _admit_in_every_stream(world: World) -> list[Marker]:
    """Raise Refusal if any traffic already fails. Return the hooks that mark the start of the change."""
    markers: list[Marker] = []
    for name in [*streams.others(world), streams.selected(world)]:
        with streams.selecting(world, name):
            traffic = world.find_traffic()
            if traffic and not traffic.running_probes.stopped:
                markers.extend(guard_of(world).admit_fault(traffic.running_probes.own_runs))
    return markers


def _mark_running_traffic(world: World, mark: str) -> None:
    for traffic in world.all_traffic:
        if not traffic.running_probes.stopped:
            traffic.run.mark(mark)


def _await_settlement(
    recorder: Recorder, change: WatchedChange, ended_at: float, timeout_s: float
) -> tuple[float, Explanation | None]:
    """Wait for the cluster. Return when it was last busy and, if the wait was given up, why."""
    deadline = Deadline(timeout_s)
    while not (state := recorder.settlement(since=ended_at)).is_settled:
        if change.is_interrupted():
            reason = "holdfast was interrupted before the change had settled"
            remedy = "Check the state of the release yourself."
        elif state.is_stuck:
            reason = "The change is stuck"
            remedy = "Complete the rollout, or roll it back."
        elif deadline.over:
            reason = f"The change had not settled {format_elapsed(timeout_s)} after {change.title} ended"
            remedy = "If a pod does not start, read its logs. If the change is only slow, raise `watch.settle_timeout`."
        else:
            SYSTEM_CLOCK.sleep(POLL_INTERVAL_S)
            continue
        headline = f"{reason}, so its full effect was not measured."
        attach_caveat(headline)
        return SYSTEM_CLOCK.now(), Explanation(headline, observations=state.pending, remedies=[remedy])
    return SYSTEM_CLOCK.now() - state.quiet_s, None


def assert_deployment_complete(world: World, limit: float) -> None:
    """Raise Broken unless holdfast's rollout, or else what the team's command started, was complete in time."""
    result = world.things.find(ChangeResult)
    if result is None or world.things.find(rollout.Release) is not None:
        rollout.assert_rollout_complete(world, limit)
    elif result.failure:
        raise Broken(result.failure)
    elif result.seconds > limit:
        headline = f"The deployment was still under way after {result.seconds:.0f} s. The limit is {limit:g} s."
        raise Broken(Explanation(headline, observations=result.unsettled.observations if result.unsettled else ()))
    elif result.unsettled:
        raise Unknown(result.unsettled)
    elif not result.cluster_changed:
        raise Unknown(f"No change was seen in {world.suite.platform.noun}, so there is no deployment to judge.")
    elif result.partly_replaced:
        raise Unknown(Explanation("An operator may not have finished.", observations=result.partly_replaced))
