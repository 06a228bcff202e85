"""A Redis whose master is lost or silent, whose followers are away, or that is away altogether."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Self

from holdfast.base.expect import expect
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Deadline, Unknown
from holdfast.observer.attempts import Attempt
from holdfast.observer.downtime import Downtime, Moment, back_since, downtime
from holdfast.observer.ledger import LedgerVerdict
from holdfast.observer.verdicts import Measurement
from holdfast.report.attach import attach_table
from holdfast.report.outages import Outage
from holdfast.scenario.cordons import refuse_cordoned
from holdfast.scenario.fault_injection import warm_up
from holdfast.scenario.incident import Figure, Incident, keeps_the_promise
from holdfast.scenario.traffic import CACHE
from holdfast.scenario.workloads import Pod
from holdfast.scenario.world import World
from holdfast.stores.leaders import refuse_loss
from holdfast.stores.redis.cluster import CacheView, SentinelView, SentinelViews, alone, blind_watchers
from holdfast.stores.redis.writer import read_at

_SWITCHED = "+switch-master"
_JOURNAL_S = 300  # seconds of the Sentinels' logs that are read
_NEEDED = 40  # writes tried in the time in which all must be refused: two seconds of them
_REFUSED = "NOREPLICAS"  # Redis's own word for "nobody copies"
_SETTINGS = ("min-replicas-to-write", "min-replicas-max-lag")


@dataclass(slots=True)
class MasterFailover(Incident):
    """What is known of one incident of a Redis; the leader is its master."""

    leader: Pod
    before: CacheView
    replaced: bool = field(default=False, kw_only=True)  # whether another server was seen to lead instead

    @classmethod
    def begin(cls, world: World) -> Self:
        """Before the fault, with enough writes confirmed. Raises Unknown when there is no master."""
        refuse_cordoned(world.installation)
        refuse_loss(world, world.installation.cache)
        warm_up(world)
        view = world.installation.cache.view()
        if view.master is None:
            raise Unknown(f"the cache has no master before the fault: {view}")
        return cls(world, world.traffic, view.master.pod, view)

    @property
    def name(self) -> str:
        """The host name by which the Sentinels named the master."""
        return self.before.watchers[0].master

    def pause(self, pods: Sequence[Pod], seconds: float) -> Self:
        """These servers stand still, and go on later as if nothing had happened."""
        return self.strike(self.system.cache.frozen(pods, seconds), self.system.cache.takeover(), pods)

    def explain(self, seen: Measurement, limit: float) -> Sequence[str]:
        """The settings, and what is wrong with the Redis now."""
        del seen
        redis = self.system.cache
        return [*self.blame(limit), *redis.whole().complaints(redis.view())]

    def blame(self, limit: float) -> list[str]:
        """The settings that make a takeover slower than promised, if there are such."""
        cause = self.bar.cause(limit)
        return [cause] if cause else []

    def figures(self, limit: float) -> Sequence[Figure]:
        """Who is the master now."""
        del limit
        master = self.system.cache.view().master
        after = master.pod.name if master else "nobody"
        how = "in place" if after == self.leader.name else "promotion"
        uncopied = sum(one.outcome == "uncopied" for one in self.traffic.attempts(self.traffic.leading))
        found = [("outcome", f"{how}: {self.leader.name}, then {after}"), ("written without a copy", str(uncopied))]
        return [*found, ("plain writes away", str(self.plain_writes()))] if self.traffic.leading == CACHE else found

    def plain_writes(self, since: Moment | None = None) -> Downtime:
        """How long no master accepted a SET, whether or not a replica had it; ends the writers."""
        journal, until = self.traffic.stop(), self.traffic.settled_until
        attempts = [
            self.traffic.noticed(one)
            for one in journal.attempts(self.traffic.leading)
            if journal.steady_since <= one.start < until
        ]
        return back_since(attempts, since, self.fault) if since else downtime(attempts, self.fault)

    def _outage(self, seen: Measurement, limit: float, since: Moment | None) -> Outage:
        """Customers wait until a write is accepted; the verdict also waits until a replica has it."""
        noticed = replace(seen, bounds=self.plain_writes(since)) if seen.probe == CACHE else seen
        return Incident._outage(self, noticed, limit, since)


def lose_master(world: World, loss: str) -> MasterFailover:
    """The master crashes and returns in place, or its instance is deleted by force."""
    incident, redis = MasterFailover.begin(world), world.installation.cache
    return incident.strike(redis.lost(incident.leader, loss), redis.takeover())


def pause_master(world: World, seconds: float) -> MasterFailover:
    """The master stands still."""
    incident = MasterFailover.begin(world)
    return incident.pause([incident.leader], seconds)


def pause_all(world: World, seconds: float) -> MasterFailover:
    """Every server stands still."""
    incident = MasterFailover.begin(world)
    return incident.pause([server.pod for server in incident.before.servers], seconds)


def pause_followers(world: World, seconds: float) -> MasterFailover:
    """All followers stand still at once."""
    incident = MasterFailover.begin(world)
    pods = [server.pod for server in incident.before.servers if server.pod.uid != incident.leader.uid]
    if not pods:
        raise Unknown(f"the cache has no follower: {incident.before}")
    return incident.pause(pods, seconds)


def demand_promotion(world: World, limit: float) -> None:
    """Raises Broken unless every Sentinel names the same other server, `limit` s after the fault at the latest."""
    incident = MasterFailover.of(world)

    def complaints(seen: Sequence[SentinelView]) -> list[str]:
        names = {watcher.master for watcher in seen if not watcher.error}
        if len(names) == 1 and names != {incident.name}:
            return []
        named = f"the watchers name {' and '.join(sorted(names)) or 'nobody'}"
        return [*blind_watchers(seen), *alone(seen), *incident.blame(limit), named]

    def look(_: Deadline) -> SentinelViews:
        return SentinelViews(
            world.installation.cache.watchers()
        )  # not the servers: a silent one would hold up the look

    matcher: ComplaintMatcher[Sequence[SentinelView]] = without_complaints(
        "another master named by all watchers", complaints
    )
    world.eventually(look, matcher, incident.left(limit), f"No other cache server was promoted within {limit:g} s")
    if not _that_switched(incident):
        raise Unknown("the switch is in the journal of no watcher, although all of them name another master")
    incident.replaced = True


def _that_switched(incident: Incident) -> list[str]:
    """The Sentinels whose logs tell of the switch, or that write none."""
    system, found = incident.system, []
    for pod in system.cache.sentinels.ready_pods():
        container = system.cache.sentinel.container
        told = system.cluster.logs(system.namespace, pod.name, container, since_s=_JOURNAL_S)
        found += [pod.name] if _SWITCHED in told or not told.strip() else []
    return found


def demand_former_master_follows(world: World, limit: float) -> None:
    """Raises Broken unless the former master is a follower and all are online, in time after its return."""
    incident, followers = MasterFailover.of(world), world.installation.cache.entry.least - 1

    def complaints(view: CacheView) -> list[str]:
        former = next((server for server in view.servers if server.pod.name == incident.leader.name), None)
        role = former.role if former else "gone"
        wrong = [] if role == "slave" else [f"the former master {incident.leader.name} is {role or 'silent'}"]
        online = [text for text in (view.master.followers if view.master else ()) if "state=online" in text]
        return wrong if len(online) == followers else [*wrong, f"{len(online)} followers are online"]

    matcher: ComplaintMatcher[CacheView] = without_complaints(
        f"{followers} followers, the former master too", complaints
    )
    within = incident.left(incident.injection.fault.seconds) + limit
    reason = "The former cache master has not become a follower"
    world.eventually(lambda _: world.installation.cache.view(), matcher, within, reason)


@dataclass(frozen=True, slots=True)
class RefusedWrites:
    """What became of writes while both followers stood still, and afterwards."""

    limit: float
    tried: Sequence[Attempt]  # from `limit` seconds after the fault until its end
    stored: LedgerVerdict  # all writes beside what the master has stored
    settings: Mapping[str, str]  # of the master, which decide about refusing
    back: float | None  # seconds from the end of the fault to the first copied write that lasts; None: not seen

    def __str__(self) -> str:
        return f"{len(self.tried)} writes: {dict(Counter(one.outcome for one in self.tried))}; {self.stored}"


def refused_writes(world: World, limit: float) -> RefusedWrites:
    """Reads what was refused and what was stored; ends the writer when it was served again, or patience is over."""
    known = world.things.find(RefusedWrites)
    if known and limit == known.limit:  # the writer has ended
        return known
    incident, traffic = MasterFailover.of(world), world.incident.traffic
    # The followers go on by themselves so many seconds after the command that stopped the first of them was sent.
    over = incident.fault + incident.injection.fault.seconds
    incident.await_end()
    traffic.settle(over, world.suite.limits.settle)
    told = world.installation.cache.ask_server(incident.leader, *(["CONFIG", "GET", name] for name in _SETTINGS))
    journal = traffic.stop()
    attempts = [one for one in journal.attempts(traffic.leading) if one.start < traffic.settled_until]
    tried = [one for one in attempts if incident.in_effect + limit <= one.start and one.end <= over]
    settings = {str(words[0]): str(words[1]) for words in told if len(words) > 1}
    stored = read_at(incident, incident.leader, incident.leader.name)
    seen = RefusedWrites(limit, tried, stored, settings, _back(attempts, over))
    if journal.interrupted:
        raise Unknown(f"the writer was interrupted: {journal.end_reason}")
    back = "not seen" if seen.back is None else f"{seen.back:.1f} s after the followers were let go on"
    rows = [("promised", f"refused from {limit:g} s on"), ("seen", str(seen)), ("copied again", back)]
    attach_table("Writes that nobody could copy", ["figure", "value"], [*rows, *seen.settings.items()])
    world.things.put(seen)
    return seen


def _back(attempts: Sequence[Attempt], over: float) -> float | None:
    """When copied writes went on for good."""
    bad = max((one.start for one in attempts if not one.ok), default=over)
    good = [one.end for one in attempts if one.ok and one.start > bad]
    return max(0.0, min(good) - over) if good else None


def refuses_uncopied() -> ComplaintMatcher[RefusedWrites]:
    """Matches when every write was refused for want of a copy, and none of the refused ones is stored."""

    def complaints(seen: RefusedWrites) -> list[str]:
        accepted = [one for one in seen.tried if one.outcome in ("ok", "uncopied")]
        found = []
        if accepted:
            settings = ", ".join(f"{name} {value}" for name, value in seen.settings.items())
            found.append(
                f"cache accepts writes that no follower has: {len(accepted)} of {len(seen.tried)} from {seen.limit:g} s"
                f" after both followers stood still ({settings})"
            )
        if seen.stored.phantom:
            found.append(f"{len(seen.stored.phantom)} refused writes are stored")
        return found or _doubts(seen)

    return without_complaints("every write refused that nobody copies", complaints)


def _doubts(seen: RefusedWrites) -> list[str]:
    refused = [one for one in seen.tried if one.outcome == "fail" and _REFUSED in one.error]
    if len(refused) < _NEEDED:
        raise Unknown(f"only {len(refused)} writes were refused for want of a copy: {seen}")
    others = [one for one in seen.tried if one not in refused]
    if others:
        raise Unknown(f"{len(others)} writes ended otherwise: {others[0].outcome} {others[0].error}")
    return []


def accepts_again(limit: float) -> ComplaintMatcher[RefusedWrites]:
    """Matches when copied writes went on by themselves, `limit` seconds after the followers were back at the latest."""

    def complaints(seen: RefusedWrites) -> list[str]:
        if seen.back is None:
            return ["no write was confirmed with a copy after the followers were back"]
        return [] if seen.back <= limit else [f"that took {seen.back:.1f} s after the followers were back"]

    return without_complaints(f"copied writes again within {limit:g} s, without help", complaints)


def demand_writes_again(world: World, store: str, limit: float) -> None:
    """Raises Broken unless writes to a cache or a database are confirmed again in time after the loss.

    Where none could be copied the time counts from the return of the followers.
    """
    refused = world.things.find(RefusedWrites)
    if refused:  # the writer has ended
        expect(refused, accepts_again(limit), f"The cache did not accept new data again within {limit:g} s")
        return
    judged = world.incident.judge(limit)
    matcher = keeps_the_promise(f"writes confirmed within {limit:g} s")
    cache = world.find_incident(MasterFailover)
    accepted = cache is not None and cache.traffic.leading == CACHE and cache.plain_writes().upper <= limit
    what = "accepted new data, but did not copy it" if accepted else "did not accept new data"
    expect(judged, matcher, f"The {store} {what} again in time: {judged.verdict.reason}")
