"""Incidents of a Redis: its master is lost or frozen, its replicas are away, or all of it is."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace

from holdfast.base.english import format_value
from holdfast.base.errors import Unknown
from holdfast.base.expect import expect
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Deadline
from holdfast.failover.failover import Failover, demand_writes
from holdfast.profiles.stores import CACHE
from holdfast.report.attach import attach_table, attach_text
from holdfast.scenario.guards.safety import LOOK_S
from holdfast.scenario.incident import Incident
from holdfast.scenario.judging.blame import about, blamed
from holdfast.scenario.judging.judgement import Figure
from holdfast.scenario.world import World
from holdfast.stores.redis import rules
from holdfast.stores.redis.cluster import redis_of
from holdfast.stores.redis.view import CacheView, SentinelView, SentinelViews, alone, sentinels_without_replicas
from holdfast.stores.redis.writer import read_at
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.ledger import LedgerVerdict
from holdfast.verdicts.verdict import Measurement

_SWITCHED = "+switch-master"
_JOURNAL_S = 300  # seconds of the Sentinels' logs that are read
_NEEDED = 40  # writes tried in the time in which all must be refused: two seconds of them
_UNSYNCED_S = 2.0  # for which `everysec` puts a write to the file off while an fsync is under way
_SETTINGS = ("min-replicas-to-write", "min-replicas-max-lag")


@dataclass(slots=True)
class MasterFailover(Failover):
    """What is known of one incident of a Redis; the primary is its master."""

    before: CacheView
    noun: str = field(default=CACHE, kw_only=True)
    replaced: bool = field(default=False, kw_only=True)  # whether another server was seen as master

    @property
    def name(self) -> str:
        """The host name or address by which the Sentinels named the master."""
        return next((one.master for one in self.before.watchers if not one.error), "")

    @property
    def term(self) -> int:
        return 0

    def blame(self, limit: float) -> list[str]:
        """Add the dead members that the Sentinels remembered before the fault."""
        redis = redis_of(self.system)
        remembered = about(redis.name, rules.detect_dead_members(self.before, redis.entry))
        return [*Failover.blame(self, limit), *blamed(self.world, remembered)]

    def explain(self, seen: Measurement, limit: float) -> Sequence[str]:
        """Add a second master, or else the writes that were refused because the master had no replica."""
        causes = [] if seen.bounds.recovered else rules.detect_several_masters(redis_of(self.system).view())
        causes = causes or rules.detect_refusals_without_replica(self.traffic.attempts(seen.probe), self.fault)
        return [*Failover.explain(self, seen, limit), *blamed(self.world, about(self.store.name, causes))]

    def demand_promotion(self, limit: float | None, reason: str) -> None:
        """Every Sentinel names the same other server. The servers are not queried: a frozen one would delay it."""
        if not self.before.watchers:
            Failover.demand_promotion(self, limit, reason)
            self.replaced = True
            return
        former = {(one.master, one.port) for one in self.before.watchers}

        def complaints(seen: Sequence[SentinelView]) -> list[str]:
            places = {(watcher.master, watcher.port) for watcher in seen if not watcher.error}
            if len(places) == 1 and places.isdisjoint(former):
                return []
            names = {host for host, _ in places}
            named = f"the Sentinels name {' and '.join(sorted(names)) or 'nobody'}"
            return [*sentinels_without_replicas(seen), *alone(seen), *self.blame(limit or math.inf), named]

        matcher = without_complaints("another master named by all Sentinels", complaints)
        within = self.promotion_time(limit)
        self.world.eventually(lambda _: SentinelViews(redis_of(self.system).watchers()), matcher, within, reason)
        if not _that_switched(self):
            raise Unknown("the switch is in the log of no Sentinel, although all of them name another master")
        self.replaced = True

    def demand_writes_again(self, limit: float) -> None:
        """Where no write could be replicated, the time counts from the return of the replicas."""
        if refused := self.world.things.find(RefusedWrites):  # the writer has ended
            expect(refused, accepts_again(limit), f"The cache did not accept new data again within {limit:g} s")
        else:
            demand_writes(self, self.noun, limit)

    def figures(self, limit: float) -> Sequence[Figure]:
        """The master before and after, and the unreplicated writes."""
        del limit
        master = redis_of(self.system).view().master
        after = master.pod.name if master else "no member"
        how = "in place" if after == self.leader.name else "promotion"
        uncopied = sum(one.outcome == "uncopied" for one in self.traffic.attempts(*self.traffic.writers))
        return [("outcome", f"{how}: {self.leader.name}, then {after}"), ("written without a replica", str(uncopied))]

    def tolerated(self, verdict: LedgerVerdict) -> LedgerVerdict:
        """Without failover, a crash may cost the last writes that `appendfsync` has not forced to disk."""
        redis = redis_of(self.system)
        if redis.entry.failover or not verdict.lost or redis.risks(Deadline(LOOK_S)):
            return verdict
        policy = redis.setting(redis.leading_pod(), "appendfsync") or "everysec"
        since, attempts = self.fault - _UNSYNCED_S, self.traffic.attempts(*self.traffic.writers)
        last = {f"{one.probe}-{one.seq:06d}" for one in attempts if since <= one.end and one.start <= self.in_effect}
        if policy == "always" or not last.issuperset(verdict.lost):
            return verdict
        allowed = f"{len(verdict.lost)} writes of the last {_UNSYNCED_S:g} s are lost, as appendfsync {policy} allows"
        attach_text("Loss that the settings allow", f"{verdict.place}: {allowed}")
        return replace(verdict, lost=[])


def _that_switched(incident: Incident) -> list[str]:
    """The Sentinels whose logs have +switch-master, or that write no log."""
    system, found = incident.system, []
    for pod in redis_of(system).sentinels.ready_pods():
        container = redis_of(system).sentinel.container
        told = system.cluster.logs(system.namespace, pod.name, container, since_s=_JOURNAL_S)
        found += [pod.name] if _SWITCHED in told or not told.strip() else []
    return found


def demand_former_master_follows(world: World, limit: float) -> None:
    """Raises Broken unless the former master is a replica and all are online, in time after its return."""
    incident, followers = MasterFailover.of(world), redis_of(world.installation).holding - 1

    def complaints(view: CacheView) -> list[str]:
        former = next((server for server in view.servers if server.pod.name == incident.leader.name), None)
        role = former.role if former else "gone"
        wrong = [] if role == "slave" else [f"the former master {incident.leader.name} is {role or 'silent'}"]
        online = [text for text in (view.master.followers if view.master else ()) if "state=online" in text]
        return wrong if len(online) == followers else [*wrong, f"{len(online)} replicas are online"]

    matcher: ComplaintMatcher[CacheView] = without_complaints(
        f"{followers} replicas, the former master too", complaints
    )
    within = incident.left(incident.injection.fault.seconds) + limit
    reason = "The former cache master has not become a follower"
    world.eventually(lambda _: redis_of(world.installation).view(), matcher, within, reason)


@dataclass(frozen=True, slots=True)
class RefusedWrites:
    """The outcomes of writes while both replicas were frozen, and afterwards."""

    limit: float
    tried: Sequence[Attempt]  # from `limit` seconds after the fault until its end
    stored: LedgerVerdict  # all writes beside what the master has stored
    settings: Mapping[str, str]  # of the master, which decide about refusing
    back: float | None  # seconds from the end of the fault to the first copied write that lasts; None: not seen

    def __str__(self) -> str:
        return f"{len(self.tried)} writes: {format_value(Counter(one.outcome for one in self.tried))}"


def refused_writes(world: World, limit: float) -> RefusedWrites:
    """Reads what was refused and what was stored; ends the writer when it was served again, or patience is over."""
    known = world.things.find(RefusedWrites)
    if known and limit == known.limit:  # the writer has ended
        return known
    incident, traffic = MasterFailover.of(world), world.incident.traffic
    # The replicas resume by themselves so many seconds after the first of them was sent SIGSTOP.
    over = incident.fault + incident.injection.fault.seconds
    incident.await_end()
    traffic.settle(over, world.suite.limits.settle)
    told = {name: redis_of(world.installation).setting(incident.leader, name) for name in _SETTINGS}
    journal = traffic.stop()
    ways = traffic.endpoint_probes
    attempts = [
        [one for one in journal.attempts(name) if one.start < traffic.fault_watch.settled_until] for name in ways
    ]
    backs = [_back(its, over) for its in attempts]
    tried = [one for one in attempts[0] if incident.in_effect + limit <= one.start and one.end <= over]
    settings = {name: value for name, value in told.items() if value is not None}
    stored = read_at(incident, incident.leader, incident.leader.name)
    slowest = max(backs, key=lambda one: math.inf if one is None else one)
    seen = RefusedWrites(limit, tried, stored, settings, slowest)
    if journal.interrupted:
        raise Unknown(f"the writer was interrupted: {journal.end_reason}")
    back = "not seen" if seen.back is None else f"{seen.back:.1f} s after the replicas were let go on"
    rows = [("promised", f"refused from {limit:g} s on"), ("seen", str(seen)), ("copied again", back)]
    attach_table("Writes without a replica", ["figure", "value"], [*rows, *seen.settings.items()])
    world.things.put(seen)
    return seen


def _back(attempts: Sequence[Attempt], over: float) -> float | None:
    """When copied writes went on for good."""
    bad = max((one.start for one in attempts if one.outcome != "ok"), default=over)
    good = [one.end for one in attempts if one.start > bad]
    return max(0.0, min(good) - over) if good else None


def refuses_uncopied() -> ComplaintMatcher[RefusedWrites]:
    def complaints(seen: RefusedWrites) -> list[str]:
        accepted = [one for one in seen.tried if one.outcome in ("ok", "uncopied")]
        found = []
        if accepted:
            settings = ", ".join(f"{name} {value}" for name, value in seen.settings.items())
            found.append(
                f"cache accepts writes that no replica has: {len(accepted)} of {len(seen.tried)} from {seen.limit:g} s"
                f" after both replicas stood still ({settings})"
            )
        if seen.stored.phantom:
            found.append(f"{len(seen.stored.phantom)} refused writes are stored")
        return found or _doubts(seen)

    return without_complaints("every write refused that no replica has", complaints)


def _doubts(seen: RefusedWrites) -> list[str]:
    refused = [one for one in seen.tried if one.outcome == "fail" and rules.NO_REPLICAS in one.error]
    if len(refused) < _NEEDED:
        raise Unknown(f"only {len(refused)} writes were refused for want of a replica: {seen}")
    others = [one for one in seen.tried if one.outcome != "fail" or rules.NO_REPLICAS not in one.error]
    if others:
        raise Unknown(f"{len(others)} writes ended otherwise: {others[0].outcome} {others[0].error}")
    return []


def accepts_again(limit: float) -> ComplaintMatcher[RefusedWrites]:
    def complaints(seen: RefusedWrites) -> list[str]:
        if seen.back is None:
            return ["no write was confirmed with a replica after the replicas were back"]
        return [] if seen.back <= limit else [f"that took {seen.back:.1f} s after the replicas were back"]

    return without_complaints(f"copied writes again within {limit:g} s, without help", complaints)
