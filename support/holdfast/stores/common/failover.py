"""`Failover`: one fault in a store with a primary, from the checks before it to the verdict on its write downtime.

A `When` step calls `prepare_failover`, and then `Failover.inject` with its fault. `Then` steps call
`require_promotion` and `require_writes_resume`.
"""

from __future__ import annotations

import contextlib
import math
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Literal, Protocol, Self, cast, runtime_checkable

from holdfast.base.english import the
from holdfast.base.errors import Broken, Unknown
from holdfast.base.explanation import Advice, Complaint, Explanation
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline, eventually
from holdfast.faults.base import Injection
from holdfast.kube import ApiError
from holdfast.observer.clients.sql import SqlError
from holdfast.observer.run import ObserverError
from holdfast.profiles.stores import CACHE, DATABASE, QUEUE, member_of
from holdfast.scenario.incident import Incident, WorkloadIncident, incident_of, judge_after_end
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.traffic import DIRECT
from holdfast.scenario.world import World
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.downtime import STABLE_RECOVERY_S, Moment
from holdfast.verdicts.recovery_budget import NOT_DERIVED, RecoveryBudget
from holdfast.verdicts.verdict import Measurement
lazy from holdfast.base.expect import expect
lazy from holdfast.base.matchers import ComplaintMatcher, without_complaints
lazy from holdfast.findings import rules
lazy from holdfast.findings.finding import Stops
lazy from holdfast.scenario.guards import safety
lazy from holdfast.scenario.guards.cordons import reject_if_all_cordoned
lazy from holdfast.scenario.guards.safety import MEMBER_QUERY_TIMEOUT_S
lazy from holdfast.scenario.injection.injector import injector, not_injected_clause, warm_up
lazy from holdfast.scenario.judging.blame import attribute_to, record_causes, suggested_fixes
lazy from holdfast.scenario.judging.judgement import ExplainedVerdict, ReportRow, keeps_the_promise
lazy from holdfast.scenario.platform.store_abilities import ExplainsDowntime
lazy from holdfast.stores.common.base_store import BaseStore, find_any_store
lazy from holdfast.stores.common.health_checks import reject_data_loss_risk, require_one_primary_under_traffic
lazy from holdfast.stores.common.store import Leadership, Store, store_of, takeover_budget
lazy from holdfast.stores.common.writers import EndpointWriters

# What happened: the primary ended, stopped responding, lost its node or handed over; or a replica stopped responding.
FailoverEvent = Literal["restart", "takeover", "lost node", "switchover", "lost replica"]
_TAKEOVER_S = 30.0  # what the general features promise for one failover
_SUCCESSOR_POLL_S = 0.25  # short, because the second fault must come before redundancy is restored
_TAKEOVER_PROPAGATION_S = 2.0  # until a takeover is known everywhere: Sentinels inform each other this often


def prepare_failover(world: World, noun: str) -> Failover:
    """Run the safety checks and the warm-up for a fault in a primary or replica, and return the new incident.

    Raise Skipped if the store has no primary.
    """
    store_of(world.installation, noun)  # called only because it raises Skipped for a store without a primary
    return cast(Failover, prepare_store_incident(world, noun))


def prepare_store_incident(world: World, noun: str) -> Incident:
    """Prepare for a fault in a store: run the safety checks, warm up the traffic, and record the store's state.

    Raise Refusal if confirmed data could be lost. Raise Broken if automatic failover is paused, because nothing would
    restart a crashed member. Also raise it if the members disagree about the primary, because the fault might then
    target the wrong one.
    """
    store = find_any_store(world.installation, noun)
    reject_if_all_cordoned(world.installation)
    blockers = safety.blocking_findings(world, store, Stops.FAULTS)
    if blockers:
        headline = f"The {noun} would not recover automatically, so {not_injected_clause(world)}."
        raise Broken(Explanation(headline, observations=blockers, advice=Advice(suggested_fixes(blockers))))
    reject_data_loss_risk(world, store)

    traffic = world.find_traffic()
    # Dense traffic is cheap enough to warm up during the checks.
    if traffic and traffic.specification.dense_during_fault:
        traffic.raise_rate_for_sample()

    downtime_causes: Sequence[Complaint] = ()
    if not injector(world).has_injected:  # after an earlier fault, a member may rightly be down
        if isinstance(store, Store) and store.has_primary_label:
            require_one_primary_under_traffic(world, store)
        if isinstance(store, ExplainsDowntime):
            downtime_causes = attribute_to(store.name, store.why_down())

    warm_up(world)
    incident = new_incident(world, store)
    incident.known_downtime_causes = [*downtime_causes, *_single_server_causes(store)]
    return incident


@runtime_checkable
class CreatesIncident(Protocol):
    """A store with its own subclass of `Failover`."""

    def incident(self, world: World) -> Incident:
        """Record the store's state just before a fault. Raise Unknown if it has no primary."""


def new_incident(world: World, store: BaseStore) -> Incident:
    """Create the object that tracks an upcoming fault in this store, and measures its effect on the traffic."""
    if isinstance(store, CreatesIncident):
        return store.incident(world)
    if isinstance(store, Store) and store.entry.has_pods:
        return Failover.before_fault(world, store)
    return MemberIncident(world, world.traffic, None, missing="missing after the failure")


def _single_server_causes(store: BaseStore) -> list[Complaint]:
    """Return a finding if the store has one server and no failover, so that it is down while that server is.

    The general scenarios for such a store get none, because their limits allow for a restart.
    """
    if store.system.subject or not store.entry.no_failover or len(store.holders()) != 1:
        return []
    text = f'the {store.entry.noun} "{store.name}" has only one server and no failover, so nothing can take over'
    return [rules.NO_FAILOVER.found(text).of(store.name)]


@dataclass(slots=True)
class MemberIncident(WorkloadIncident):
    """A fault in a store without a primary."""

    def await_effect(self, within: float) -> bool:
        """Wait until writes succeed steadily again, and return whether that happened in time."""
        deadline = Deadline(within)
        self.traffic.settle(self.injected_at, within, self.is_impact_over)
        return not deadline.over


@dataclass(slots=True)
class Failover(Incident):
    """One fault in a store with a primary. A technology may subclass it to add causes and stricter checks."""

    primary: Pod
    before: Any  # the store's state before the fault: a Leadership, unless a subclass has its own type
    noun: str = field(default=DATABASE, kw_only=True)
    remaining: Pod | None = field(default=None, kw_only=True)  # the replica that stays when another one is lost
    expects_one_successor: bool = field(default=False, kw_only=True)  # the primary was lost only once
    planned: bool = field(default=False, kw_only=True)  # the primary was asked to hand over
    partition: str = field(default="", kw_only=True)  # the partition that `primary` led, if each has its own leader

    @classmethod
    def before_fault(cls, world: World, store: Store) -> Self:
        """Record the store's state just before a fault. Raise Unknown if it has no primary."""
        state = store.leadership(Deadline(MEMBER_QUERY_TIMEOUT_S))
        if state.leader is None:
            raise Unknown(f"{the(store.name)} has no primary before the fault: {state}")
        incident = cls(world, world.traffic, state.leader, state, noun=store.entry.noun, partition=state.partition)
        if not store.entry.failover:
            incident.missing = "missing after the restart"
        return incident

    @property
    def store(self) -> Store:
        """The store that the fault hits."""
        return store_of(self.system, self.noun)

    @property
    def term(self) -> int:
        """The primary's term or timeline before the fault."""
        return int(self.before.term)

    def budget(self, event: FailoverEvent) -> RecoveryBudget:
        """Return how long recovery from `event` can take, as calculated from the store's configured timeouts."""
        if event in ("switchover", "lost replica"):
            return NOT_DERIVED
        return takeover_budget(self.store)

    # The verdicts.

    def require_writes_resume(self, limit: float) -> None:
        """Raise Broken unless writes are confirmed again within `limit` seconds."""
        require_write_downtime_within(self, self.noun, limit)

    def require_promotion(self, limit: float | None, reason: str) -> None:
        """Raise Broken with the message `reason` unless another member becomes the primary and confirms a write.

        That must happen within `limit` seconds of the fault or, if `limit` is None, soon after writes resume.
        """

        def complaints(leadership: Leadership) -> list[Complaint]:
            successor = leadership.leader
            if successor is None or successor.name == self.primary.name:
                causes = self.downtime_causes(limit or math.inf)
                return [*causes, f"no other member took over from {self.primary.name}: {leadership}"]
            confirming_members = {write.answered_by for write in self.confirmed_after()}
            writes_name_members = any(write.answered_by for write in self.traffic.attempts(self.traffic.leading))
            if writes_name_members and successor.name not in confirming_members:
                return [f"the new primary {successor.name} has not confirmed any write"]
            return []

        matcher = without_complaints("another primary", complaints)
        self.world.eventually(self.store.leadership, matcher, self.promotion_time(limit), reason)

    def promotion_time(self, limit: float | None) -> float:
        """Return the timeout, in seconds, to use when polling for a new primary.

        It is `limit` minus the time since the fault. If `limit` is None, this first waits for writes to resume, and
        then returns the default timeout for health checks.
        """
        if limit is not None:
            return self.seconds_left(limit)
        self.settle(0.0 if self.recovery_budget is NOT_DERIVED else self.recovery_budget.seconds)
        return self.world.suite.limits.at_rest

    # Causes and figures for the report.

    def explain(self, measurement: Measurement, limit: float) -> Sequence[Complaint]:
        """Return the likely causes of this downtime: a slow endpoint, or else settings and unhealthy members."""
        if endpoint_delays := self.explain_slow_endpoint(measurement, limit):
            return [*self.causes, *endpoint_delays]
        return [*self.downtime_causes(limit), *self.store.unsettled(Deadline(MEMBER_QUERY_TIMEOUT_S))]

    def downtime_causes(self, limit: float) -> Sequence[Complaint]:
        """Return the likely causes of a downtime longer than `limit` seconds.

        These are the causes recorded so far. If there are none, blame the store's timeouts if they exceed `limit`.
        """
        causes = [*self.causes, *record_causes(self.world, self.known_downtime_causes)]
        if causes:
            return causes
        slow_timeouts = "" if self.recovery_budget is NOT_DERIVED else self.recovery_budget.describe_excess(limit)
        return self.blame_slow_timeouts([slow_timeouts] if slow_timeouts else [])

    def blame_slow_timeouts(self, causes: Sequence[Complaint]) -> list[Complaint]:
        """Record these descriptions of long timeouts as findings that explain the step's failure, and return them."""
        findings = [rules.SLOW_FAILOVER.found(cause).of(self.store.name) for cause in causes]
        return record_causes(self.world, findings)

    def node_loss_risks(self, node: str) -> list[str]:
        """Return the reasons why no replica may take over when this node is lost."""
        del node
        return []

    def figures(self, limit: float) -> Sequence[ReportRow]:
        """Return report rows that name the primary before and after the fault."""
        del limit
        primary, term = self.final_primary()
        return [
            ("primary before", f"{self.primary.name} in term {self.term}"),
            ("primary after", f"{primary} in term {term}"),
        ]

    # Stores with several endpoints, such as a Service and a pooler.

    @property
    def writer_probes(self) -> Sequence[str]:
        """The names of the test writers, one per endpoint of the store (Service, pooler). Empty if it has only one."""
        if isinstance(self.traffic, EndpointWriters) and self.traffic.specification.peer_probes:
            return self.traffic.endpoint_probes
        return ()

    def explain_slow_endpoint(self, measurement: Measurement, limit: float) -> list[str]:
        """Return a message that blames the measured endpoint, such as a pooler, for a slow recovery.

        It is to blame if it took over `limit` seconds while another endpoint of the same store recovered in time.
        Otherwise return [].
        """
        if measurement.probe not in self.writer_probes or (
            measurement.bounds.recovered and measurement.bounds.upper <= limit
        ):
            return []
        in_time = []
        for probe in self.writer_probes:
            bounds = self.measure(probe).bounds
            if bounds.recovered and bounds.upper <= limit:
                in_time.append(f"{self.traffic.all_titles[probe]}: {bounds}")
        if not in_time:
            return []
        return [f"the store itself recovered in time ({'; '.join(in_time)}), so the delay is in this connection path"]

    def stale_endpoints(self) -> list[str]:
        """Return the names of the test writers that still reach the old primary while others reach the new one."""
        member_by_probe: dict[str, str] = {}
        for probe in self.writer_probes:
            finished = [write for write in self.traffic.attempts(probe) if write.outcome != "open"]
            if finished and finished[-1].ok:
                member_by_probe[probe] = finished[-1].answered_by
        other_members = set(self.traffic.running_probes.pod_names.values()) - {self.primary.name}
        if other_members.isdisjoint(member_by_probe.values()):
            return []
        return [probe for probe, member in member_by_probe.items() if member == self.primary.name]

    # Which member confirmed which write.

    def confirmed_after(self) -> list[Attempt]:
        """Return the writes confirmed after the fault. In a partitioned store, only the targeted partition counts."""
        return [write for write in Incident.confirmed_after(self) if _is_write_to_partition(self.partition, write)]

    def writes_after_takeover(self) -> list[Attempt]:
        """Return the writes confirmed by a newly elected primary (one with a higher term), earliest first."""
        writes = [write for write in self.confirmed_after() if term_of(write) > self.term]
        return sorted(writes, key=lambda write: write.end)

    def takeover_time(self) -> float:
        """Return the time at which a new primary first confirmed a write, or infinity if none has."""
        attempts = self.traffic.run.attempts()
        confirmed = [
            write
            for write in attempts
            if write.ok and write.answered_by and _is_write_to_partition(self.partition, write)
        ]
        former_members = {write.answered_by for write in confirmed if write.end < self.fault_started_at}
        return min((write.end for write in confirmed if write.answered_by not in former_members), default=math.inf)

    def final_primary(self) -> tuple[str, str]:
        """Return the member that confirmed the last write, and its term."""
        last = max(self.confirmed_after(), key=lambda write: write.end, default=None)
        if last is None:
            return "no member", "none"
        return last.answered_by, str(term_of(last))

    def unreplicated_writes(self, attempts: Sequence[Attempt]) -> list[Attempt]:
        """Return the confirmed writes that asynchronous replication may lose, because no replica had them.

        These exclude a write that the former primary accepted long after another member had taken over. Replication is
        not to blame for its loss: an endpoint sent it to the wrong member.
        """
        takeover = math.inf
        for write in attempts:
            by_successor = write.answered_by not in ("", self.primary.name)
            if (
                _is_write_to_partition(self.partition, write)
                and write.ok
                and by_successor
                and write.start >= self.fault_started_at
            ):
                takeover = min(takeover, write.end)

        writes = []
        for write in attempts:
            misrouted = (
                _is_write_to_partition(self.partition, write)
                and write.answered_by == self.primary.name
                and write.start >= takeover + _TAKEOVER_PROPAGATION_S
            )
            if write.outcome == "uncopied" and not misrouted:
                writes.append(write)
        return writes

    # Waiting for the fault to play out.

    def settle(self, limit: float = 0.0, since: Moment | None = None) -> None:
        """Wait until writes succeed steadily again and no endpoint routes to the old primary.

        Such an endpoint would fail again when the old primary steps down. `limit` is the promised recovery time in
        seconds, counted from `since` (default: the fault).
        """
        Incident.settle(self, limit, since)
        if self.writer_probes and not self.traffic.running_probes.stopped and self.stale_endpoints():
            rerouted: ComplaintMatcher[list[str]] = without_complaints(
                "no endpoint that routes to the former primary", list
            )
            with contextlib.suppress(Broken):  # the ledger reports the writes that this has cost
                eventually(
                    lambda _: self.stale_endpoints(),
                    rerouted,
                    self.world.suite.limits.settle,
                    "Two members still confirm writes",
                )
            Incident.settle(self, limit, since)

    def is_impact_over(self) -> bool:
        """Return whether the store has got over the fault.

        During the fault, this is true a few seconds after a new primary has taken over. After the fault has ended, it
        is true when all members have rejoined.
        """
        try:
            if self.is_ongoing:
                return SYSTEM_CLOCK.now() - self.traffic.run.to_suite_time(self.takeover_time()) >= STABLE_RECOVERY_S
            return not self.store.unsettled(Deadline(MEMBER_QUERY_TIMEOUT_S))
        except ApiError, ObserverError, SqlError, Unknown:
            return False

    def await_effect(self, within: float) -> bool:
        """Wait until writes succeed steadily again, and return whether that happened in time."""
        deadline = Deadline(within)
        if self.shows_late:  # such a fault has had no effect until another member has taken over
            self._await_takeover(deadline)
        self.traffic.settle(self.injected_at, deadline.left(), self.is_impact_over)
        return not deadline.over

    def await_successor(self) -> str:
        """Wait until another member confirms a write, and return its name. Raise Broken with the cause if none does."""
        former_primary = self.primary.name

        def successors(_: Deadline) -> list[str]:
            return [write.answered_by for write in self.writes_after_takeover() if write.answered_by != former_primary]

        def complaints(names: Sequence[str]) -> list[Complaint]:
            if names:
                return []
            return [*self.downtime_causes(_TAKEOVER_S), f"no member took over from {former_primary}"]

        def pause(deadline: Deadline) -> None:
            SYSTEM_CLOCK.sleep(deadline.left(at_most=_SUCCESSOR_POLL_S))

        matcher: ComplaintMatcher[list[str]] = without_complaints("a write confirmed by another member", complaints)
        reason = f"No other {member_of(self.noun)} took over"
        names = self.world.eventually(successors, matcher, _TAKEOVER_S, reason, pause=pause)
        return names[-1]

    def _await_takeover(self, deadline: Deadline) -> None:
        """Wait until another member has taken over as primary. A timeout raises nothing."""

        def poll(_: Deadline) -> bool:
            self.world.suite.check_lease()
            return self.is_impact_over()

        took_over: ComplaintMatcher[bool] = without_complaints(
            "a takeover", lambda has_taken_over: [] if has_taken_over else ["no takeover yet"]
        )
        with contextlib.suppress(Broken):
            eventually(poll, took_over, deadline.left(), "No other member took over")

    def end_and_await_rejoin(self) -> None:
        """End the fault now if its step allows that ("for up to N seconds"), and wait for all members to rejoin.

        No error is raised if they do not rejoin in time.
        """
        if self.ends_early and self.is_ongoing:
            self.await_end()
            with contextlib.suppress(Broken):  # another step judges their return
                self.store.await_return(self.world)

    def stop_all(self, since: Moment | None = None) -> None:
        """Stop the writers only after the lost members are back, because writes can be lost when one rejoins."""
        self.end_and_await_rejoin()
        Incident.stop_all(self, since)


def _is_write_to_partition(partition: str, write: Attempt) -> bool:
    """Return whether the write went to this partition. An empty name stands for the whole store."""
    return partition in ("", write.key)


def term_of(attempt: Attempt) -> int:
    """Return the election term (or PostgreSQL timeline) in which a write was confirmed, or 0 if it is unknown."""
    return int(attempt.timeline or "0", 16)


def require_promotion(world: World, limit: float | None = None, noun: str = CACHE) -> None:
    """Raise Broken unless another member becomes the primary within `limit` seconds of the fault.

    If `limit` is None, wait for writes to resume and check then.
    """
    store_of(world.installation, noun)  # skips a store without a primary
    incident = Failover.of(world)
    if incident.noun != noun:
        raise Unknown(f"this step is about the {noun}, but the fault hit the {incident.noun}")
    reason = f"No other {member_of(noun)} took over"
    if limit is not None:
        reason += f" within {limit:g} s"
    incident.require_promotion(limit, reason)


def require_writes_resume(world: World, noun: str, limit: float) -> None:
    """Raise Broken unless the store confirms writes again within `limit` seconds, whatever the fault has hit."""
    if incident := world.find_incident(Failover):
        incident.require_writes_resume(limit)
    else:
        require_write_downtime_within(incident_of(world), noun, limit)


def require_write_downtime_within(incident: Incident, noun: str, limit: float) -> None:
    """Measure the writers' downtime, and raise Broken if it exceeds `limit` seconds."""
    judged = incident.judge(limit)
    writes = "messages" if noun == QUEUE else "new data"
    reason = f"The {noun} did not accept {writes} again in time: {judged.verdict.reason}"
    expect(judged, keeps_the_promise(f"writes confirmed within {limit:g} s", value_in_headline=True), reason)


# Recovery times that count from a later moment than the fault.


@dataclass(frozen=True, slots=True)
class SecondFailure:
    """The loss of the member that had just taken over."""

    lost: Pod
    injection: Injection
    at: Moment


def second_failure_of(world: World) -> SecondFailure:
    """Return the record of the scenario's second fault, in which the newly promoted primary was lost as well."""
    return world.things.get(SecondFailure)


def judge_second_failure(incident: Failover, second: SecondFailure, limit: float) -> ExplainedVerdict:
    """Judge whether writes succeeded steadily again `limit` seconds after the new primary was lost, too."""
    figures = [
        ("counted from", "the second failure"),
        ("recovery budget for each failure", str(incident.budget("takeover"))),
        ("second pod lost", second.lost.name),
        ("seconds between the failures", f"{second.at.earliest - incident.fault_started_at:.1f}"),
        ("proof of the second failure", second.injection.proof),
        ("final primary", " in term ".join(incident.final_primary())),
    ]
    causes = incident.downtime_causes(limit / 2)  # each takeover may take half of the limit
    return incident.judge(limit, second.at, causes, figures, after="the second loss")


def judge_after_primary_recovery(incident: Incident, limit: float) -> ExplainedVerdict:
    """Judge whether the application recovered within `limit` seconds after its frozen database primary did.

    The primary counts as recovered when holdfast's direct writes to it succeed again.
    """
    if not incident.traffic.writes_directly:
        raise Unknown(
            'this traffic cannot detect when the database is back: use "after the failure has ended" in the step'
        )
    incident.settle(limit)
    outage = incident.measure(DIRECT).bounds.worst
    if outage is None or not outage.recovered:
        raise Unknown("no outage and recovery of the primary was observed, so there is no recovery to count from")
    direct_writes = incident.traffic.stop().attempts(DIRECT)
    first_success = next(write for write in direct_writes if write.ok and write.end == outage.recovered_at)
    freeze_seconds = incident.injection.fault.seconds
    recovery_seconds = outage.recovered_at - incident.fault_started_at
    figures = [("primary recovered", f"{recovery_seconds:.1f} s after the start of the {freeze_seconds:g} s freeze")]
    since = Moment(first_success.start, first_success.end)
    return incident.judge(limit, since, figures=figures, after="the database was back")


# A step's words for the moment from which the recovery time counts -> the function that judges it.
JUDGES_BY_START_MOMENT: Mapping[str, Callable[[World, float], ExplainedVerdict]] = {
    "after the second loss": lambda world, limit: judge_second_failure(
        Failover.of(world), second_failure_of(world), limit
    ),
    "after the database is back": lambda world, limit: judge_after_primary_recovery(incident_of(world), limit),
    "after the connection is back": lambda world, limit: judge_after_end(incident_of(world), limit),
    "after the failure has ended": lambda world, limit: judge_after_end(incident_of(world), limit),
}
