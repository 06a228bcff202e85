"""Samples the roles of all Redis servers five times a second while one of them is restarted."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import dataclass, field
from threading import Event

from hamcrest import equal_to

from holdfast.base.errors import Unknown
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.kube import ApiError
from holdfast.observer.observer import ObserverError, RespError
from holdfast.report.attach import attach_table
from holdfast.scenario.injection.injector import injector
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod, PodLoss
from holdfast.scenario.world import World
from holdfast.stores.redis.cluster import facts_of, redis_of
from holdfast.stores.redis.switchover import SentinelFailover
from holdfast.stores.redis.view import CacheView

_RATE = 5.0  # samples per second, as promised
_ASK_S = 1.0  # seconds for one answer: a server that is well answers in milliseconds
_THREADS = 15  # three servers, each asked five times a second, for one second each at most
_BACK_S = 60.0  # seconds until the restarted server works again
_AFTER_S = 12.0  # seconds of sampling after that: Sentinels correct a wrong role only after eight
_MISSED_S = 3.0  # uptime that a server may have when it is first seen: its pod IP is reported a moment later
_SEEN_SHARE = 0.8  # of the planned samples must have been taken, or the rate was not kept


@dataclass(frozen=True, slots=True)
class RoleReply:
    """What one server said of itself."""

    role: str  # empty: it did not answer
    process: str = ""  # identity of the server process
    age: float = 0.0  # seconds that this process has run


@dataclass(frozen=True, slots=True)
class Sample:
    """All servers at one moment."""

    at: float  # on the suite's clock
    servers: Mapping[str, RoleReply]

    @property
    def masters(self) -> list[str]:
        return sorted(name for name, answered in self.servers.items() if answered.role == "master")


@dataclass(slots=True)
class RoleWatch:
    """Samples on schedule until it is stopped, however slow the servers are."""

    system: Installation
    samples: list[Sample] = field(default_factory=list)
    _stop: Event = field(default_factory=Event)
    _pool: ThreadPoolExecutor = field(default_factory=lambda: ThreadPoolExecutor(max_workers=_THREADS + 1))
    _running: Future[None] | None = None
    error: str = ""

    def start(self) -> None:
        self._running = self._pool.submit(self._look_on, self.system.observer.nodes()[0])

    def stop(self) -> None:
        """Ends looking; a second call does nothing more."""
        self._stop.set()
        if self._running is not None:
            self._running.result()
        self._pool.shutdown()

    def _look_on(self, node: str) -> None:
        begin, number = SYSTEM_CLOCK.now(), 0
        pending: list[tuple[float, dict[str, Future[RoleReply]]]] = []
        while not self._stop.is_set():
            SYSTEM_CLOCK.sleep(max(0.0, begin + number / _RATE - SYSTEM_CLOCK.now()))
            number += 1
            try:
                pods = [pod for pod in redis_of(self.system).pods() if pod.ip]
            except ApiError as error:
                self.error = f"the servers could not be listed: {error}"
                continue
            asked = {pod.name: self._pool.submit(self._ask, pod, node) for pod in pods}
            pending.append((SYSTEM_CLOCK.now(), asked))
        self.samples = [Sample(at, {name: one.result() for name, one in asked.items()}) for at, asked in pending]

    def _ask(self, pod: Pod, node: str) -> RoleReply:
        try:
            role, info = redis_of(self.system).ask_server(pod, ["ROLE"], ["INFO", "server"], within=_ASK_S, node=node)
        except (ObserverError, RespError):
            return RoleReply("")
        facts = facts_of(info)
        return RoleReply(str(role[0]), facts.get("run_id", ""), float(facts.get("uptime_in_seconds", 0)))


@dataclass(frozen=True, slots=True)
class RestartedServer:
    """A server that was restarted while another one was master."""

    server: str
    process: str  # identity of its process before
    master: str  # the master before the restart
    begin: float
    end: float
    samples: Sequence[Sample]

    @property
    def life(self) -> list[Sample]:
        """The samples in which the new process answered."""
        seen = [(one, one.servers.get(self.server)) for one in self.samples]
        return [one for one, told in seen if told and told.process and told.process != self.process]

    def figures(self) -> list[tuple[str, str]]:
        age = f"{self.life[0].servers[self.server].age:.0f} s" if self.life else "never"
        return [
            ("looks", f"{len(self.samples)} in {self.end - self.begin:.1f} s"),
            ("with two masters", str(sum(len(one.masters) > 1 for one in self.samples))),
            ("answered by the new process", str(len(self.life))),
            ("its age when first seen", age),
        ]

    def __str__(self) -> str:
        return f"{self.server} restarted beside {self.master}: {len(self.samples)} samples, {len(self.life)} at it"


def _move_away_from_first(world: World) -> None:
    """Gives the master's role to another server if the first one has it."""
    system = world.installation
    view = redis_of(system).view()
    if view.master is None:
        raise Unknown(f"the cache has no master: {view}")
    first = min(server.pod.name for server in view.servers)
    if view.master.pod.name == first:
        cache, watcher = redis_of(system), view.watchers[0].pod
        place, name = cache.sentinels.place(watcher), cache.sentinels.master
        injector(world).once(SentinelFailover(place, name, lambda words: cache.ask_sentinel(watcher, words)[0]), [])
        redis_of(world.installation).await_rejoin(world, world.suite.limits.rejoin)


def lose_first_follower(world: World) -> RestartedServer:
    """Force-deletes a replica and samples all roles until it works again, and a while longer.

    It is the first server: the one that a wrong configuration always starts as the master.
    """
    _move_away_from_first(world)
    system, view = world.installation, redis_of(world.installation).view()
    first = min(view.servers, key=lambda server: server.pod.name)
    if view.master is None or view.master.pod.name == first.pod.name:
        raise Unknown(f"the first server is to be restarted beside another master: {view}")
    process = redis_of(system).process_at(first.pod.ip)
    watch = RoleWatch(system)
    world.clean_ups.add("stop looking at the roles", watch.stop)
    begin = SYSTEM_CLOCK.now()
    watch.start()
    injector(world).once(redis_of(system).lost(first.pod, PodLoss.KILL), [first.pod])
    _look_until_calm(world, first.pod)
    watch.stop()
    if watch.error:
        raise Unknown(watch.error)
    seen = RestartedServer(first.pod.name, process, view.master.pod.name, begin, SYSTEM_CLOCK.now(), watch.samples)
    attach_table("Looks at the roles", ["figure", "value"], seen.figures())
    return seen


def _look_until_calm(world: World, before: Pod) -> None:
    """Until the successor has been ready for some seconds, or the time is over; judges nothing."""

    def look(_: Deadline) -> bool:
        ready = [pod.uid for pod in redis_of(world.installation).ready_pods() if pod.name == before.name]
        return bool(ready) and ready != [before.uid]

    reason = f"{before.name} does not come back"
    world.eventually(look, equal_to(True), _BACK_S + _AFTER_S, reason, lasting=_AFTER_S)


def never_two_masters() -> ComplaintMatcher[RestartedServer]:
    """Matches when no sample showed two masters. Raises Unknown when there were too few samples to say so."""

    def complaints(seen: RestartedServer) -> list[str]:
        double = [one for one in seen.samples if len(one.masters) > 1]
        if double:
            first = double[0]
            cause = ["restarted first server came up as second master"] if seen.server in first.masters else []
            when = first.at - seen.begin
            names = " and ".join(first.masters)
            return [
                *cause,
                f"{names} were master at once in {len(double)} of {len(seen.samples)} samples, from {when:.1f} s on",
            ]
        return _doubts(seen)

    return without_complaints("one master at most in every sample", complaints)


def _doubts(seen: RestartedServer) -> list[str]:
    planned = (seen.end - seen.begin) * _RATE
    if len(seen.samples) < planned * _SEEN_SHARE:
        raise Unknown(f"only {len(seen.samples)} of {planned:.0f} samples were made")
    if not seen.life:
        raise Unknown(f"the new process of {seen.server} was never seen")
    age = seen.life[0].servers[seen.server].age
    if age > _MISSED_S:
        raise Unknown(f"{seen.server} was first seen {age:.0f} s after its start")
    wanted = (seen.end - seen.life[0].at) * _RATE * _SEEN_SHARE
    if len(seen.life) < wanted:
        raise Unknown(f"{seen.server} answered only {len(seen.life)} samples")
    return []


def takes_its_place(seen: RestartedServer) -> ComplaintMatcher[CacheView]:
    def complaints(view: CacheView) -> list[str]:
        if view.master is None:
            return [f"there is no master that the Sentinels name: {view}"]
        first = next((server for server in view.servers if server.pod.name == seen.server), None)
        role = first.role if first else ""
        found = [] if view.master.pod.name == seen.master else [f"the Sentinels name {view.master.pod.name}"]
        if role != "slave":
            return [*found, f"{seen.server} is {role or 'silent'}"]
        # A replica whose link is down receives no writes.
        return found if first and first.link == "up" else [*found, f"{seen.server} has no link to its master"]

    return without_complaints(f"{seen.server} follows {seen.master}", complaints)


def demand_its_place(world: World) -> None:
    """Raises Broken unless the restarted server ends up with the role that the Sentinels give it."""
    reason = "A restarted cache server did not take the role that the watchers give it"
    matcher, within = takes_its_place(world.things.get(RestartedServer)), world.suite.limits.at_rest
    world.eventually(lambda _: redis_of(world.installation).view(), matcher, within, reason)
