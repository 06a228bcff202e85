"""The failover of a PostgreSQL: its settings, the promoted member, and the write downtime."""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import partial

from holdfast.plugin.store import (
    DIRECT,
    MEMBER_QUERY_TIMEOUT_S,
    SYSTEM_CLOCK,
    Complaint,
    Deadline,
    Downtime,
    Failover,
    MeasuredEndpoint,
    Measurement,
    RecoveryBudget,
    record_causes,
)
from holdfast.plugin.traffic import Attempt
from holdfast.stores.postgres import budgets, leadership
from holdfast.stores.postgres.cluster import postgres_of
from holdfast.stores.postgres.leadership import HistoryEntry, PrimaryChange
from holdfast.stores.postgres.rules import ASYNCHRONOUS
from holdfast.stores.postgres.settings import FailoverSettings
from holdfast.stores.postgres.view import ClusterView, synchronous_replica_names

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

    def budget(self, event: str) -> RecoveryBudget:
        """Return the recovery time that the settings of the manager and the server allow after this event."""
        database = postgres_of(self.system)
        if event == "lost replica":
            timeout = database.read_setting_seconds("wal_sender_timeout") or math.inf  # 0 switches it off
            if timeout == math.inf:
                self.causes = ["a silent replica is never dropped: wal_sender_timeout is 0"]
            return budgets.lost_replica(timeout, self.settings.loop_wait)
        if event == "switchover":
            # Unless the manager repoints it, the synchronous replica finds the new primary only by retrying.
            waits_for_retry = database.synchronous_replicas_csv() and not database.manager.repoints_replicas
            retry_s = database.read_setting_seconds("wal_retrieve_retry_interval") if waits_for_retry else 0.0
            return budgets.planned_switchover(retry_s)
        if event == "restart":
            return self.settings.restart()
        if event == "lost node":
            return self.settings.lost_node()
        return self.settings.takeover()

    def node_loss_risks(self, node: str) -> list[str]:
        """Return a message if all synchronous replicas were on this node, because no other replica may be promoted."""
        return self.before.node_loss_risks(node)

    def require_promotion(self, limit: float | None, reason: str) -> None:
        """Raise Broken unless another member becomes the primary in time, and the manager records the change.

        A switchover must also happen only once.
        """
        if not self.traffic.writes_directly:  # no confirmation names a member
            Failover.require_promotion(self, limit, reason)
            return
        within = self.promotion_time(limit)
        self.world.eventually(partial(read_change, self), leadership.has_new_primary(), within, reason)

    def downtime_causes(self, limit: float) -> Sequence[Complaint]:
        """Return the settings that make the downtime exceed `limit`, including the leader lease if it is relevant."""
        if self.recovery_budget.title in budgets.LEASE_DEPENDENT_TITLES:
            return [*self.causes, *self.blame_slow_timeouts(self.settings.blame(limit))]
        return Failover.downtime_causes(self, limit)

    def blame_slow_timeouts(self, causes: Sequence[Complaint]) -> list[Complaint]:
        """Turn slow timeouts into findings, but only where their fix, a faster takeover, would help."""
        depends_on_other_settings = self.recovery_budget.title in (
            budgets.LOST_REPLICA,
            budgets.planned_switchover().title,
        )
        if self.settings.paused or depends_on_other_settings:
            return list(causes)
        return Failover.blame_slow_timeouts(self, causes)

    def blame_async_replication(self) -> Sequence[Complaint]:
        """Record and return a finding if the database has a failover manager but no synchronous replica."""
        is_synchronous = self.settings.synchronous_mode or synchronous_replica_names(self.before.replication)
        if is_synchronous or not self.store.entry.failover:
            return []
        return record_causes(self.world, [ASYNCHRONOUS.found("no synchronous replica").of(self.store.name)])

    def data_loss_causes(self) -> Sequence[Complaint]:
        """Return the possible causes of lost writes: problems before the fault, and asynchronous replication."""
        return [*self.causes, *self.blame_async_replication()]

    def extra_endpoints(self, measured: Sequence[MeasuredEndpoint], limit: float) -> Sequence[MeasuredEndpoint]:
        """Return the measurement of holdfast's direct writes if they exceeded `limit` while all endpoints kept it.

        An application with a connection pool can hide that new connections fail. `measured` are the endpoints' results.
        """
        if not self.traffic.writes_directly or not all(endpoint.verdict.kept for endpoint in measured):
            return ()
        direct = self.measure_endpoint(DIRECT, limit)
        if direct.measurement.bounds.lower > limit:
            return [replace(direct, verdict=direct.measurement.judge(limit, _MIN_DIRECT_WRITES))]
        return ()

    def explain(self, measurement: Measurement, limit: float) -> Sequence[Complaint]:
        """Return the causes of the downtime: settings, a late application, or a database that stayed down."""
        if not self.traffic.writes_directly:
            return Failover.explain(self, measurement, limit)
        causes = list(self.downtime_causes(limit))
        application = measurement.bounds
        direct = self.measure(DIRECT).bounds
        if endpoint_delays := self.explain_slow_endpoint(measurement, limit):
            return [*self.causes, *endpoint_delays]
        if self.recovery_budget.seconds < self.injection.fault.seconds <= direct.lower:
            causes.append("no write was confirmed for the whole duration of the fault")
        if measurement.probe not in self.writer_probes and application_lags_database(application, direct, limit):
            database_back = direct.worst.recovered_at if direct.worst else self.fault_started_at
            application_back = application.worst.recovered_at if application.worst else self.fault_started_at
            attempts_in_between = []
            for attempt in self.traffic.attempts(self.traffic.leading):
                if attempt.start >= database_back and attempt.end < application_back:
                    attempts_in_between.append(attempt)
            causes.append(explain_application_lag(attempts_in_between))
        if not direct.recovered:
            causes.append(
                f"no member confirmed writes again: {postgres_of(self.system).view(Deadline(MEMBER_QUERY_TIMEOUT_S))}"
            )
        return causes

    def figures(self, limit: float) -> Sequence[tuple[str, str]]:
        """Return the report's rows about the primary before and after the fault, and about the settings."""
        del limit
        primary_before = ("primary before", f"{self.primary.name} on timeline {self.before.timeline}")
        if not self.traffic.writes_directly:
            return [primary_before, *self.settings.lines()]
        direct = self.measure(DIRECT).bounds
        primary, timeline = self.final_primary()
        return [
            ("direct writes interrupted", str(direct)),
            primary_before,
            ("primary after", f"{primary} on timeline {timeline}"),
            *self.settings.lines(),
        ]


def application_lags_database(application: Downtime, direct: Downtime, limit: float) -> bool:
    """Return whether the database took direct writes again while the application was still down."""
    only_application_is_late = direct.upper <= limit < application.lower
    only_application_stays_down = direct.recovered and not application.recovered
    return only_application_is_late or only_application_stays_down


def explain_application_lag(attempts: Sequence[Attempt]) -> str:
    """Return a message about the application's requests that failed after the database accepted writes again."""
    working_pods = {attempt.instance for attempt in attempts if attempt.ok}
    failures = [attempt for attempt in attempts if not attempt.ok]
    failing_pods = sorted({attempt.instance for attempt in failures if attempt.instance} - working_pods)
    if failing_pods:
        return f"some application pods confirm no write although the primary does: {', '.join(failing_pods)}"
    if working_pods:
        share = f"{len(failures)} of {len(attempts)}"
        return f"the application writes again, but {share} requests failed although the primary accepted direct writes"
    return "the application's pods confirm no write although the primary does"


def read_change(incident: PostgresFailover, deadline: Deadline) -> PrimaryChange:
    """Read the change of primary from the confirmed writes, the members and the manager's history."""
    former_primary = incident.primary.name
    successors = {write.answered_by for write in incident.writes_after_takeover()} - {former_primary}
    elapsed_s = int(SYSTEM_CLOCK.now() - incident.at)
    # Blame only the settings that explain so long a wait.
    causes = incident.blame_slow_timeouts(incident.settings.blame(elapsed_s))
    database = postgres_of(incident.system)
    history = history_entry(incident) if database.keeps_record else None
    change = PrimaryChange(former_primary, sorted(successors), history, causes)
    if not incident.planned:
        return change
    view = database.view(deadline)
    primary = view.primary.name if view.primary else "nobody"
    promotions = view.timeline - incident.before.timeline
    return replace(change, current_primary=primary, promotions=promotions, proof=incident.injection.proof)


def history_entry(incident: PostgresFailover) -> HistoryEntry:
    """Return the manager's record of the first change of primary since the fault."""
    for entry in postgres_of(incident.system).history():
        padded = [*map(str, entry), "", "", "", ""]  # a manager may leave out the last columns
        ended_timeline, _position, reason, time, new_primary = padded[:5]
        if int(ended_timeline) >= incident.before.timeline:
            return HistoryEntry(True, reason, time, new_primary)
    return HistoryEntry(False)
