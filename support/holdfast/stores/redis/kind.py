"""Redis as a kind of store."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from itertools import product

from holdfast.base.errors import Unknown
from holdfast.base.expect import expect
from holdfast.base.waiting import Deadline, is_own_trouble
from holdfast.failover.access import all_obstacles, merge_denials
from holdfast.failover.store import Kind
from holdfast.faults.node_agent.fault import why_no_agent
from holdfast.faults.processes import Place, unstoppable
from holdfast.findings.finding import Finding
from holdfast.kube import Cluster
from holdfast.kube.workloads import instances, is_ready
from holdfast.observer.observer import ObserverError, RespError
from holdfast.profiles import Profile
from holdfast.profiles.stores import CACHE
from holdfast.scenario.guards.safety import demand_room
from holdfast.scenario.platform.store_abilities import (
    ConnectionLimit,
    ExplainsLostWrites,
    ReadsMembers,
    ReportsConnectionLimits,
    ReportsOtherRisks,
    ReportsPartitionRisks,
    VerifiesGuesses,
    WritesToMember,
)
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.world import World
from holdfast.stores.redis import (
    authentication,
    discovery,
    durability,
    failover,
    guesses,
    memory,
    persistence,
    roles,
    rules,
    sentinels,
    writer,
)
from holdfast.stores.redis.answering import facts_of
from holdfast.stores.redis.cluster import SERVER, Redis
from holdfast.stores.redis.connections import limits_from_info
from holdfast.stores.redis.keys import unused_name
from holdfast.stores.redis.outside import OutsideRedis
from holdfast.stores.redis.section import RedisSection, SentinelSection
from holdfast.stores.redis.sentinels import Sentinels
from holdfast.stores.redis.victims import VICTIMS
from holdfast.verdicts.ledger import LedgerVerdict, StoredRow


class RedisStore(
    Redis,
    ExplainsLostWrites,
    ReadsMembers,
    ReportsConnectionLimits,
    ReportsOtherRisks,
    ReportsPartitionRisks,
    VerifiesGuesses,
    WritesToMember,
):
    """The servers with their writers, their ledger and their failover."""

    answers = (*Redis.answers, rules.NO_AOF, rules.WRITES_ALONE)

    def risks(self, deadline: Deadline) -> list[str]:
        del deadline  # each query has its own timeout
        return [*persistence.restart_risks(self)]

    def verify_guess(self, guess: Finding) -> Sequence[Finding]:
        return guesses.verify(self, guess)

    def split_risks(self) -> Sequence[str]:
        return persistence.split_risks(self)

    def connection_limits(self) -> Sequence[ConnectionLimit]:
        limits: list[ConnectionLimit] = []
        for pod in self.holders():
            if pod.ready:
                limits += limits_from_info(pod.name, facts_of(self.ask_server(pod, ["INFO"])[0]))
        return limits

    def other_risks(self) -> Sequence[str]:
        return rules.detect_dead_members(self.view(), self.entry) if self.entry.sentinel else ()

    def room(self) -> Sequence[str]:
        """In its memory, too."""
        return [*memory.too_little(self), *super().room()]

    def write(self) -> Traffic:
        demand_room(self)
        return writer.write_copied(self.system)

    def write_beside(self, traffic: Traffic, leader: Pod) -> str:
        return writer.write_beside(self, traffic, leader)

    def confirms_alone(self, leader: Pod) -> Sequence[str]:
        least, lag = (self.setting(leader, name) for name in ("min-replicas-to-write", "min-replicas-max-lag"))
        told = f" (min-replicas-to-write {least}, min-replicas-max-lag {lag})" if least else ""
        return [f"the master confirms writes without any replica{told}"]

    def try_out(self) -> list[str]:
        """Also at the address at which programs are told to write, and under one of the suite's keys."""
        return all_obstacles(self._try_master, self._demand_acl, self._demand_sentinels)

    def _demand_acl(self) -> None:
        """Asks each command alone, since a refusal hides the next. Nothing is written: there is no such key."""
        key, denials = self.key(unused_name()), []
        commands = [["INFO", "server"], ["GET", key], ["MGET", key], ["SET", key, "", "XX"]]
        commands += [["WAIT", "0", "1"]] if self.entry.failover else []
        for pod, command in product(self.ready_pods()[:1], commands):
            try:
                self.ask(pod.ip, command)
            except RespError as error:
                if error.code == "NOPERM" and (
                    denial := authentication.denial(self.name, pod.name, error, self.entry.user)
                ):
                    denials.append(denial)
            except ObserverError:  # the view has told that
                break
        if denials:
            raise merge_denials(denials)

    def _demand_sentinels(self) -> None:
        if self.entry.sentinel:
            self.watchers()

    def _try_master(self) -> list[str]:
        view = self.view()
        if (found := self.disputes(view)) or view.master is None:
            return found
        self.demand_own_ways(view.servers)
        places = [(view.master.pod.ip, 0)]
        places += [(one.master, int(one.port)) for one in view.watchers[:1] if self.entry.asks_for_master]
        for host, port in places:
            try:
                self.ask(host, ["GET", self.key(unused_name())], port=port)
            except RespError as error:
                authentication.demand(self.name, host, "", error, proven=False, user=self.entry.user)
                found.append(f"the master at {host} refuses: {error}")
            except ObserverError as error:
                if is_own_trouble(error):
                    raise
                found.append(f"the master does not answer at the address that the Sentinels announce: {error}")
        return found

    def stored(self, pod: Pod, traffic: Traffic) -> Iterable[StoredRow]:
        return writer.stored(
            self, pod, traffic.ledger, traffic.attempts(traffic.leading, *traffic.specification.peer_probes)
        )

    def why_lost(self, verdicts: Sequence[LedgerVerdict]) -> Sequence[str]:
        """Whether a server has nothing left of what was confirmed before the fault."""
        empty = [one for one in verdicts if len(one.lost) >= one.confirmed_before > 0]
        return [f"all earlier writes are gone from the cache on {one.place}" for one in empty[:1]]

    def incident(self, world: World) -> failover.MasterFailover:
        view = self.view()
        if view.master is None:
            raise Unknown(f"the cache has no master before the fault: {view}")
        return failover.MasterFailover(world, world.traffic, view.master.pod, view)

    def demand_complete(self, world: World, within: float) -> None:
        """A server that was restarted or replaced must also have its new role, and everything that it had kept."""
        if losses := world.things.find(durability.ServerLosses):
            reason = "A cache server did not come back with what it had kept"
            expect(losses, durability.come_back_with_the_value(within), reason)
        if world.things.find(roles.RestartedServer):
            roles.demand_its_place(world)
        if incident := world.find_incident(failover.MasterFailover):
            incident.await_end()
            if incident.replaced:
                failover.demand_former_master_follows(world, within)
        self.await_rejoin(world, within)

    def second_leaders(self, world: World) -> Sequence[str]:
        """By the roles that were sampled while a server restarted."""
        return roles.never_two_masters().complaints(world.things.get(roles.RestartedServer))


def _why_none_can_hang(cluster: Cluster, profile: Profile) -> str:
    """Only in Cluster mode: any other server can pause its clients."""
    home = profile.cluster.namespace
    if not why_no_agent(cluster, profile):
        return ""
    for entry in (one for one in profile.section(CACHE).values() if getattr(one, "cluster", None)):
        for body in [body for body in instances(cluster, home, entry) if is_ready(body)][:1]:
            place = Place(home, body["metadata"]["name"], entry.container, entry.port)
            return profile.lacking("exec") or unstoppable(cluster, place, [SERVER])
    return ""


KIND = Kind(
    "Redis",
    RedisSection,
    RedisStore,
    runs=discovery.is_redis,
    discover=discovery.caches,
    promises="redis",
    requires=("redis",),
    companions={SentinelSection: Sentinels},
    needs={
        "pods": "a Redis in the cluster",
        "external": "a Redis outside the cluster",
        "fail_over": "a Redis outside the cluster, whose `fail_over` may be run",
        "sentinel": "a Redis that Sentinels watch",
        "failover": "a Redis that Sentinels, an operator or its own cluster fail over",
        "no_failover": "a Redis that nothing fails over",
        "replication": "a Redis with replicas or with failover",
        "watcher_apart": "a Sentinel that can be stopped without a server",
        "freezing": "a Redis that can be made to hang",
    },
    asks={"watcher_apart": sentinels.why_none_can_stop, "freezing": _why_none_can_hang},
    victims=VICTIMS,
    outside=OutsideRedis,
    words={"Keepsake": {"value": durability.kept_value}},
)
