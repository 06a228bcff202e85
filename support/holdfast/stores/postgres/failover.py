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

_DIRECT_NEEDED = 80  # confirmed direct writes: at five per second as long as 200 requests at ten take, less a fifth


@dataclass(slots=True)
class PostgresFailover(Failover):
    """Adds the manager's settings and history, and writers on new connections beside the application's."""

    before: ClusterView
    settings: FailoverSettings

    @property
    def term(self) -> int:
        """The primary's timeline before the fault."""
        return self.before.timeline

    def budget(self, event: Event) -> RecoveryBudget:
        """What the manager's settings allow; for a lost replica or a switchover also those of the server."""
        database = postgres_of(self.system)
        if event == "lost replica":
            timeout = database.seconds_of("wal_sender_timeout") or math.inf  # 0 switches it off
            if timeout == math.inf:
                self.causes = ["a silent replica is never dropped: wal_sender_timeout is 0"]
            return budgets.lost_follower(timeout, self.settings.loop_wait)
        if event == "switchover":
            asks = database.sync_follower() and not database.manager.repoints_replicas
            return budgets.planned_handover(database.seconds_of("wal_retrieve_retry_interval") if asks else 0.0)
        of = {"restart": self.settings.restart, "lost node": self.settings.lost_node}
        return of.get(event, self.settings.takeover)()

    def lost_with(self, node: str) -> list[str]:
        """Only a synchronous replica may take over."""
        return self.before.lost_with(node)

    def demand_promotion(self, limit: float | None, reason: str) -> None:
        """A switchover must also happen only once, and the manager must have recorded the change."""
        if not self.traffic.writes_directly:  # no confirmation names a member
            Failover.demand_promotion(self, limit, reason)
            return
        within = self.promotion_time(limit)
        self.world.eventually(partial(read_change, self), leadership.is_led_by_another(), within, reason)

    def blame(self, limit: float) -> list[str]:
        """Where the leader lease decides the time, that is named."""
        leased = self.bar.title in budgets.BY_LEASE
        return [*self.causes, *self.too_slow(self.settings.blame(limit))] if leased else Failover.blame(self, limit)

    def too_slow(self, causes: Sequence[str]) -> list[str]:
        """Other settings than those of a takeover decide on a switchover or a lost replica."""
        other = self.settings.paused or self.bar.title in (budgets.LOST_REPLICA, budgets.planned_handover().title)
        return [*causes] if other else Failover.too_slow(self, causes)

    def synchrony(self) -> list[str]:
        """Names asynchronous replication as a cause, if it is one."""
        copied = self.settings.synchronous_mode or synchronous_in(self.before.replication)
        if copied or not self.store.entry.failover:
            return []
        return blamed(self.world, [ASYNCHRONOUS.found("no synchronous replica").of(self.store.name)])

    def why_missing(self) -> Sequence[str]:
        """What was wrong before the fault, and asynchronous replication."""
        return [*self.causes, *self.synchrony()]

    def other_ways(self, ways: Sequence[MeasuredEndpoint], limit: float) -> Sequence[MeasuredEndpoint]:
        """New connections to the primary must be served in time, too: an application may hide that they are not."""
        if not self.traffic.writes_directly or not all(one.verdict.kept for one in ways):
            return ()
        direct = self.way(DIRECT, limit)
        late = direct.seen.bounds.lower > limit
        return [replace(direct, verdict=direct.seen.judge(limit, _DIRECT_NEEDED))] if late else ()

    def explain(self, seen: Measurement, limit: float) -> Sequence[str]:
        """The settings, an application that is later than its database, or a database that did not come back."""
        if not self.traffic.writes_directly:
            return Failover.explain(self, seen, limit)
        found, served, direct = self.blame(limit), seen.bounds, self.measure(DIRECT).bounds
        if ways := self.quicker_ways(seen, limit):
            return [*self.causes, *ways]
        if self.bar.seconds < self.injection.fault.seconds <= direct.lower:
            found.append("no write was confirmed as long as the failure lasted")
        if seen.probe not in self.ways and late_although_writable(served, direct, limit):
            writable = direct.worst.back if direct.worst else self.fault
            back = served.worst.back if served.worst else self.fault
            attempts = self.traffic.attempts(self.traffic.leading)
            between = [one for one in attempts if one.start >= writable and one.end < back]
            found.append(why_late(between))
        if not direct.recovered:
            found.append(f"no member confirmed writes again: {postgres_of(self.system).view(Deadline(LOOK_S))}")
        return found

    def figures(self, limit: float) -> Sequence[Figure]:
        """The primary before and after, and the settings."""
        del limit
        if not self.traffic.writes_directly:
            return [("led before", f"{self.leader.name} on timeline {self.before.timeline}"), *self.settings.lines()]
        direct, (leader, timeline) = self.measure(DIRECT).bounds, self.led_after()
        return [
            ("direct writes interrupted", str(direct)),
            ("led before", f"{self.leader.name} on timeline {self.before.timeline}"),
            ("led after", f"{leader} on timeline {timeline}"),
            *self.settings.lines(),
        ]


def late_although_writable(served: Downtime, direct: Downtime, limit: float) -> bool:
    """Whether new connections reach a member that confirms, in time or for good, and the application does not."""
    return direct.upper <= limit < served.lower or (direct.recovered and not served.recovered)


def why_late(served: Sequence[Attempt]) -> str:
    """What the application's pods did while the database took writes."""
    connected = {one.instance for one in served if one.ok}
    failing = sorted({one.instance for one in served if not one.ok and one.instance} - connected)
    if connected and not failing:
        failed = sum(not one.ok for one in served)
        return f"pods confirm writes again, but {failed} of {len(served)} failed although the leader confirmed ours"
    return f"pods confirm no write although the leader does{': ' * bool(failing)}{', '.join(failing)}"


def changes(incident: PostgresFailover) -> Callable[[Deadline], Change]:
    """A reader of the change of primary, once writes are confirmed steadily after the fault."""
    incident.promotion_time(None)
    return lambda deadline: read_change(incident, deadline)


def read_change(incident: PostgresFailover, deadline: Deadline) -> Change:
    """From the confirmed writes, the members and the manager's history."""
    before, others = incident.leader.name, {one.answered_by for one in incident.taken_over()}
    took = int(SYSTEM_CLOCK.now() - incident.at)  # only what explains so long a time
    causes = incident.too_slow(incident.settings.blame(took))
    recorded = postgres_of(incident.system).keeps_record
    seen = Change(before, sorted(others - {before}), history_entry(incident) if recorded else None, causes)
    if not incident.planned:
        return seen
    view = postgres_of(incident.system).view(deadline)
    leads = view.leader.name if view.leader else ""
    steps = view.timeline - incident.before.timeline
    return replace(seen, leads=leads or "nobody", steps=steps, proof=incident.injection.proof)


def history_entry(incident: PostgresFailover) -> HistoryEntry:
    for entry in postgres_of(incident.system).history():
        if int(entry[0]) >= incident.before.timeline:
            words = [str(word) for word in entry]
            return HistoryEntry(True, *(words[place] if len(words) > place else "" for place in (2, 3, 4)))
    return HistoryEntry(False)
