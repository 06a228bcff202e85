"""The failover of a PostgreSQL: its settings, the promoted member, and the write downtime."""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial

from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.failover.failover import Event, Failover
from holdfast.scenario.guards.safety import LOOK_S
from holdfast.scenario.judging.blame import blamed
from holdfast.scenario.judging.judgement import Figure, MeasuredEndpoint
from holdfast.scenario.traffic import DIRECT
from holdfast.stores.postgres import budgets, leadership
from holdfast.stores.postgres.cluster import postgres_of
from holdfast.stores.postgres.leadership import Change, HistoryEntry
from holdfast.stores.postgres.rules import ASYNCHRONOUS
from holdfast.stores.postgres.settings import FailoverSettings
from holdfast.stores.postgres.view import ClusterView, synchronous_in
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.downtime import Downtime
from holdfast.verdicts.recovery_budget import RecoveryBudget
from holdfast.verdicts.verdict import Measurement

_MIN_DIRECT_WRITES = 80  # confirmed direct writes: 80 % of those in 20 s, at 5 a second


@dataclass(slots=True)
class PostgresFailover(Failover):
    """A failover that also knows the settings and the history of PostgreSQL's failover manager.

    "Direct" writes are those that holdfast sends to the database on new connections, beside the application's.
    """

    before: ClusterView
    settings: FailoverSettings

    @property
    def term(self) -> int:
        """The primary's timeline before the fault."""
        return self.before.timeline

    def budget(self, event: Event) -> RecoveryBudget:
        """Return the recovery time that the settings of the manager and the server allow after this event."""
        database = postgres_of(self.system)
        if event == "lost replica":
            timeout = database.seconds_of("wal_sender_timeout") or math.inf  # 0 switches it off
            if timeout == math.inf:
                self.causes = ["a silent replica is never dropped: wal_sender_timeout is 0"]
            return budgets.lost_follower(timeout, self.settings.loop_wait)
        if event == "switchover":
            # Unless the manager repoints it, the synchronous replica finds the new primary only by retrying.
            waits_for_retry = database.sync_follower() and not database.manager.repoints_replicas
            retry_s = database.seconds_of("wal_retrieve_retry_interval") if waits_for_retry else 0.0
            return budgets.planned_handover(retry_s)
        if event == "restart":
            return self.settings.restart()
        if event == "lost node":
            return self.settings.lost_node()
        return self.settings.takeover()

    def lost_with(self, node: str) -> list[str]:
        """Return a message if all synchronous replicas were on this node, because no other replica may be promoted."""
        return self.before.lost_with(node)

    def demand_promotion(self, limit: float | None, reason: str) -> None:
        """Raise Broken unless another member becomes the primary in time, and the manager records the change.

        A switchover must also happen only once.
        """
        if not self.traffic.writes_directly:  # no confirmation names a member
            Failover.demand_promotion(self, limit, reason)
            return
        within = self.promotion_time(limit)
        self.world.eventually(partial(read_change, self), leadership.is_led_by_another(), within, reason)

    def blame(self, limit: float) -> list[str]:
        """Return the settings that make the downtime exceed `limit`, including the leader lease if it is relevant."""
        if self.bar.title in budgets.BY_LEASE:
            return [*self.causes, *self.too_slow(self.settings.blame(limit))]
        return Failover.blame(self, limit)

    def too_slow(self, causes: Sequence[str]) -> list[str]:
        """Turn slow timeouts into findings, but only where their fix, a faster takeover, would help."""
        depends_on_other_settings = self.bar.title in (budgets.LOST_REPLICA, budgets.planned_handover().title)
        if self.settings.paused or depends_on_other_settings:
            return list(causes)
        return Failover.too_slow(self, causes)

    def synchrony(self) -> list[str]:
        """Record and return a finding if the database has a failover manager but no synchronous replica."""
        is_synchronous = self.settings.synchronous_mode or synchronous_in(self.before.replication)
        if is_synchronous or not self.store.entry.failover:
            return []
        return blamed(self.world, [ASYNCHRONOUS.found("no synchronous replica").of(self.store.name)])

    def why_missing(self) -> Sequence[str]:
        """Return the possible causes of lost writes: problems before the fault, and asynchronous replication."""
        return [*self.causes, *self.synchrony()]

    def other_ways(self, ways: Sequence[MeasuredEndpoint], limit: float) -> Sequence[MeasuredEndpoint]:
        """Return the measurement of holdfast's direct writes if they exceeded `limit` while all endpoints kept it.

        An application with a connection pool can hide that new connections fail. `ways` are the endpoints' results.
        """
        if not self.traffic.writes_directly or not all(endpoint.verdict.kept for endpoint in ways):
            return ()
        direct = self.way(DIRECT, limit)
        if direct.seen.bounds.lower > limit:
            return [replace(direct, verdict=direct.seen.judge(limit, _MIN_DIRECT_WRITES))]
        return ()

    def explain(self, seen: Measurement, limit: float) -> Sequence[str]:
        """Return the causes of the downtime: settings, a late application, or a database that stayed down."""
        if not self.traffic.writes_directly:
            return Failover.explain(self, seen, limit)
        causes = self.blame(limit)
        application = seen.bounds
        direct = self.measure(DIRECT).bounds
        if endpoint_delays := self.quicker_ways(seen, limit):
            return [*self.causes, *endpoint_delays]
        if self.bar.seconds < self.injection.fault.seconds <= direct.lower:
            causes.append("no write was confirmed for the whole duration of the fault")
        if seen.probe not in self.ways and late_although_writable(application, direct, limit):
            database_back = direct.worst.back if direct.worst else self.fault
            application_back = application.worst.back if application.worst else self.fault
            attempts_in_between = []
            for attempt in self.traffic.attempts(self.traffic.leading):
                if attempt.start >= database_back and attempt.end < application_back:
                    attempts_in_between.append(attempt)
            causes.append(why_late(attempts_in_between))
        if not direct.recovered:
            causes.append(f"no member confirmed writes again: {postgres_of(self.system).view(Deadline(LOOK_S))}")
        return causes

    def figures(self, limit: float) -> Sequence[Figure]:
        """Return the report's rows about the primary before and after the fault, and about the settings."""
        del limit
        primary_before = ("primary before", f"{self.leader.name} on timeline {self.before.timeline}")
        if not self.traffic.writes_directly:
            return [primary_before, *self.settings.lines()]
        direct = self.measure(DIRECT).bounds
        leader, timeline = self.led_after()
        return [
            ("direct writes interrupted", str(direct)),
            primary_before,
            ("primary after", f"{leader} on timeline {timeline}"),
            *self.settings.lines(),
        ]


def late_although_writable(application: Downtime, direct: Downtime, limit: float) -> bool:
    """Return whether the database took direct writes again while the application was still down."""
    only_application_is_late = direct.upper <= limit < application.lower
    only_application_stays_down = direct.recovered and not application.recovered
    return only_application_is_late or only_application_stays_down


def why_late(attempts: Sequence[Attempt]) -> str:
    """Return a message about the application's requests that failed after the database accepted writes again."""
    working_pods = {attempt.instance for attempt in attempts if attempt.ok}
    failures = [attempt for attempt in attempts if not attempt.ok]
    failing_pods = sorted({attempt.instance for attempt in failures if attempt.instance} - working_pods)
    if failing_pods:
        return f"some application pods confirm no write although the leader does: {', '.join(failing_pods)}"
    if working_pods:
        share = f"{len(failures)} of {len(attempts)}"
        return f"the application writes again, but {share} requests failed although the leader accepted direct writes"
    return "the application's pods confirm no write although the leader does"


def changes(incident: PostgresFailover) -> Callable[[Deadline], Change]:
    """Wait until writes are confirmed steadily again, and return a function that reads the change of primary."""
    incident.promotion_time(None)
    return lambda deadline: read_change(incident, deadline)


def read_change(incident: PostgresFailover, deadline: Deadline) -> Change:
    """Read the change of primary from the confirmed writes, the members and the manager's history."""
    former_primary = incident.leader.name
    successors = {write.answered_by for write in incident.taken_over()} - {former_primary}
    elapsed_s = int(SYSTEM_CLOCK.now() - incident.at)
    causes = incident.too_slow(incident.settings.blame(elapsed_s))  # only settings that explain so long a wait
    database = postgres_of(incident.system)
    history = history_entry(incident) if database.keeps_record else None
    change = Change(former_primary, sorted(successors), history, causes)
    if not incident.planned:
        return change
    view = database.view(deadline)
    primary = view.leader.name if view.leader else "nobody"
    promotions = view.timeline - incident.before.timeline
    return replace(change, leads=primary, steps=promotions, proof=incident.injection.proof)


def history_entry(incident: PostgresFailover) -> HistoryEntry:
    """Return the manager's record of the first change of primary since the fault."""
    for entry in postgres_of(incident.system).history():
        padded = [*map(str, entry), "", "", "", ""]  # a manager may leave out the last columns
        ended_timeline, _position, reason, time, new_primary = padded[:5]
        if int(ended_timeline) >= incident.before.timeline:
            return HistoryEntry(True, reason, time, new_primary)
    return HistoryEntry(False)
