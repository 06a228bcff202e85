"""Queries a Redis for its master and replicas: its servers, and its Sentinels or its way in."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Sequence
from functools import cached_property, partial
from typing import Any, cast

from holdfast.base.errors import Skipped, Unknown
from holdfast.base.matchers import ComplaintMatcher
from holdfast.base.waiting import Deadline, is_own_trouble
from holdfast.failover.access import access_denied
from holdfast.failover.led_store import Leadership
from holdfast.failover.primary_service import PrimaryService
from holdfast.failover.store import Store
from holdfast.faults.base import Fault
from holdfast.faults.node_agent.fault import why_no_agent
from holdfast.faults.processes import unstoppable
from holdfast.faults.scripts import Processes
from holdfast.findings.finding import PromiseIds
from holdfast.observer.agent.names import short_name
from holdfast.observer.leftovers import Share
from holdfast.observer.observer import ObserverError, RespError
from holdfast.profiles.ways import Way
from holdfast.profiles.workload import WorkloadSection
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.store_abilities import EstimatesTakeover, RemovesTestData
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.world import World
from holdfast.stores.redis import authentication, shards
from holdfast.stores.redis import keys as own_keys
from holdfast.stores.redis.answering import ASK_S, Answering, pairs_of
from holdfast.stores.redis.answering import facts_of as facts_of
from holdfast.stores.redis.faults import ClientsPaused
from holdfast.stores.redis.section import RedisSection, SentinelSection
from holdfast.stores.redis.sentinels import Sentinels
from holdfast.stores.redis.view import (
    CacheView,
    SentinelView,
    Server,
    agrees_on_one_master,
    can_never_agree,
    disputes_in,
    gaps_in,
    names_pod,
)
from holdfast.verdicts import recovery_budget

_NOT_PASSED_ON = re.compile(r"(unknown|unsupported) command", re.IGNORECASE)
SERVER = Processes(
    "cache",
    """cache() { first=$(listener); tree "${first:-$(root '(redis|valkey|keydb)-server|dragonfly')}"; }""",
)
_REPLICA = re.compile(r"slave\d+")
_HELD_S = 1.0  # a paused server does not answer at all, any other within milliseconds


class Redis(Answering, Store, EstimatesTakeover, RemovesTestData):
    """One Redis of the profile."""

    entry: RedisSection

    def __init__(self, system: Installation, name: str) -> None:
        super().__init__(system, name)
        self._ways = {way: PrimaryService(self, way.name, way.word) for way in self.entry.ways if way.port}
        self._shard = frozenset[str]()  # in Cluster mode: the pods that have the suite's keys, as last seen

    @classmethod
    def processes_of(cls, entry: WorkloadSection) -> Sequence[Processes]:
        """The server, also of a fork."""
        del entry
        return (SERVER,)

    @property
    def sentinel(self) -> SentinelSection:
        """Raises Unknown when the profile names no Sentinels."""
        if self.entry.sentinel is None:
            raise Unknown(f"the profile names no Sentinels for {self.name} (key `sentinel`)")
        return self.entry.sentinel

    @cached_property
    def sentinels(self) -> Sentinels:
        """Its Sentinels, under the profile's name for them."""
        names = [name for name, entry in self.system.profile.entries.items() if entry is self.sentinel]
        return self.system.the(Sentinels, names[0])

    def key(self, name: str) -> str:
        """One of the suite's own."""
        return f"{self.entry.key_prefix}{shards.TAG if self.entry.cluster else ''}{name}"

    def view(self) -> CacheView:
        """Queries all servers and Sentinels. Raises AccessDenied if they keep holdfast out."""
        servers = [self._server(pod) for pod in self.pods() if not pod.leaving]
        if self.entry.sentinel:
            return self._watched(servers)
        self.access.judge([one.pod for one in servers], _errors(servers))
        if self.entry.cluster:
            view = shards.view_of(servers, self._shard, fails_over=bool(self.entry.failover))
            self._shard = self._shard if view.gaps and self._shard else frozenset(one.pod.name for one in view.servers)
            return view
        if not self.entry.way_in:
            return CacheView(servers, [], 0, next((one.pod.name for one in servers if one.role == "master"), ""))
        return CacheView(servers, [], 0, *self.reached(servers))

    def _watched(self, servers: Sequence[Server]) -> CacheView:
        if sum(one.role == "master" for one in servers) > 1:  # breaks the promise, even if others are unreachable
            return CacheView(servers, self.sentinels.views(), self.sentinel.quorum)
        watchers = self.watchers()
        self.aliases |= {short_name(w.master): one.pod.name for one in servers for w in watchers if w.names(one)}
        missed = [
            one.pod.name for one in servers if any(w.misses_master and names_pod(w.master, one.pod) for w in watchers)
        ]
        # If no server answers and the Sentinels cannot reach the master either, it is down, not firewalled.
        lost = any(one.misses_master for one in watchers) and (not missed or all(one.error for one in servers))
        down = [one.pod.name for one in servers] if lost else missed
        self.access.judge([one.pod for one in servers], _errors(servers), down=down)
        return CacheView(servers, watchers, self.sentinel.quorum)

    def reached(self, servers: Sequence[Server], through: Way | None = None) -> tuple[str, list[str]]:
        """The server to which a way in leads, by default the first, and what is wrong with that way."""
        through = through or next(iter(self._ways))
        way_in, way = self._ways[through], through.name
        behind = way_in.look()
        if not behind.proxied:
            there = [one for one in servers if one.pod.ip in behind.addresses]
            if there[1:]:
                names = ", ".join(one.pod.name for one in there if one.role != "master")
                return "", [f"the Service {way} also leads to {names}; name the master's (key `writes_to`)"]
            return "".join(one.pod.name for one in there), []
        try:
            process = self.process_at(f"{way}.{self.system.namespace}", through.port)
        except (ObserverError, RespError) as error:
            if is_own_trouble(error):
                raise
            way_in.demand_access(behind, str(error))
            if not (isinstance(error, RespError) and _NOT_PASSED_ON.search(str(error))):
                return "", [f"no server answers through {through.word}: {error}"]
            process = ""
        if not process and any(one.process for one in servers):
            seen = f"{through.word} does not pass INFO on, so the server behind it is not known"
            raise access_denied(self.name, seen, "Leave it out of `writes_to` in the profile.")
        named = next((one.pod.name for one in servers if one.process == process), "")
        if servers and not named and not _errors(servers):
            way_in.refuse_stranger()
        way_in.proven = True
        return named, []

    def demand_own_ways(self, servers: Sequence[Server]) -> None:
        """AccessDenied: if a way in would take writes to a server outside this store."""
        for way, way_in in self._ways.items():
            way_in.demand_no_neighbour()
            self.reached(servers, way)

    def watchers(self) -> list[SentinelView]:
        """Queries each Sentinel. Raises AccessDenied if they keep holdfast out."""
        watchers = self.sentinels.views()
        self.sentinels.access.judge([one.pod for one in watchers], _errors(watchers))
        return watchers

    def ask_server(
        self, pod: Pod, *commands: Sequence[str], within: float = ASK_S, node: str | None = None
    ) -> list[Any]:
        """Commands to one server on one connection. ObserverError: no answer; RespError: refused."""
        first = [["READONLY"]] if self.entry.cluster else []  # or a replica would send readers to its master
        return self.ask(pod.ip, *first, *commands, within=within, node=node)[len(first) :]

    def ask_sentinel(self, pod: Pod, *commands: Sequence[str]) -> list[Any]:
        """Commands to one Sentinel on one connection. ObserverError: no answer; RespError: refused."""
        return self.sentinels.ask(pod.ip, *commands)

    def demand_rights(self, master: Pod) -> None:
        """AccessDenied: if its ACL user may not do what the writers do. Nothing is written: there is no such key."""
        waits = [["WAIT", "0", "1"]] if self.entry.failover else []
        key = self.key(own_keys.unused_name())
        try:
            self.ask(master.ip, ["SET", key, "", "XX"], ["MGET", key], *waits)
        except (ObserverError, RespError) as error:  # whatever else is wrong, the writers measure it
            if isinstance(error, RespError) and error.code == "NOPERM":
                authentication.demand(self.name, master.name, "", error, proven=False, user=self.entry.user)

    def remove(self, keys: Sequence[str]) -> None:
        """Some of the suite's own, at the master. Raises Unknown without one, else as `ask_server`."""
        own_keys.delete(partial(self.ask_server, self.leading_pod()), keys)

    def setting(self, pod: Pod, name: str) -> str | None:
        """By CONFIG GET; None where that is renamed or forbidden, or does not know it."""
        with contextlib.suppress(RespError):
            return pairs_of(self.ask_server(pod, ["CONFIG", "GET", name])[0]).get(name)
        return None

    def process_at(self, host: str, port: int = 0) -> str:
        """The identity of the server process behind an address or a name, asked inside the cluster."""
        return facts_of(self.ask(host, ["INFO", "server"], port=port)[0]).get("run_id", "")

    def keys_of(self, pod: Pod, pattern: str) -> list[str]:
        """Keys of one server that match a pattern, in steps that keep no client of the team's waiting."""
        return own_keys.matching(partial(self.ask_server, pod), pattern)

    def note_keys(self) -> Share:
        """Records that this run's keys may stay. Call it before the first is written."""
        return own_keys.note(self.system, self.name, self.key(""))

    def remove_own_data(self) -> str:
        return own_keys.sweep(self.system, partial(self.ask_server, self.leading_pod()), self.key(""))

    @property
    def holding(self) -> int:
        return len(self._shard or self.view().servers) if self.entry.cluster else self.entry.least

    def holders(self) -> list[Pod]:
        return [one.pod for one in self.view().servers] if self.entry.cluster else super().holders()

    def has_primary_among(self, pods: Sequence[Pod]) -> bool:
        """In Cluster mode, the master of any shard. A server that does not tell may be one."""
        return any(self._server(pod).role != "slave" for pod in pods)

    def followers(self) -> list[Pod]:
        holders = {pod.uid for pod in self.holders()}
        return [pod for pod in super().followers() if pod.uid in holders]

    def whole(self) -> ComplaintMatcher[CacheView]:
        """Matches when one master has all its replicas, and all Sentinels say so."""
        return agrees_on_one_master(self.entry.least - 1, self._watching)

    @property
    def _watching(self) -> int:
        return self.entry.sentinel.least if self.entry.sentinel else 0

    def unsettled(self, deadline: Deadline) -> list[str]:
        """A replica or a Sentinel is missing, or a Sentinel does not know them all."""
        del deadline  # each query has its own timeout
        return list(self.whole().complaints(self.view())) if self.is_watched else []

    def leadership(self, deadline: Deadline) -> Leadership:
        """It is also a gap when the Sentinels do not know each other and every replica."""
        del deadline  # each query has its own timeout
        view = self.view()
        gaps = gaps_in(view, self.entry.least - 1, self._watching)
        master = view.master.pod if view.master else None
        silent = [server.pod.name for server in view.servers if server.error]
        silent += [sentinel.pod.name for sentinel in view.watchers if sentinel.error]
        return Leadership(str(view), self.disputes(view), len(view.servers) - 1, gaps, master, silent=silent)

    def disputes(self, view: CacheView) -> list[str]:
        """Every way in must lead to the master. Without Sentinels, the first is in the view already."""
        if (found := disputes_in(view)) or view.master is None:
            return found
        for way in list(self._ways)[0 if self.entry.sentinel else 1 :]:
            named, wrong = self.reached(view.servers, way)
            found += wrong or ([] if named == view.master.pod.name else [f"{way.word} leads to no master"])
        return found

    @property
    def lost_promises(self) -> PromiseIds:
        """The ids of the promises that a restart breaks if it loses data."""
        return ("RD-104", "RD-105") if self.entry.failover else ("RD-108",)

    def frozen(self, pods: Sequence[Pod], seconds: float) -> Fault:
        """Falls back to CLIENT PAUSE where nothing else can stop the servers; but that leaves the cluster bus alive."""
        found = (unstoppable(self.system.cluster, self.place(pod), self.processes) for pod in pods)
        if not why_no_agent(self.system.cluster, self.system.profile) or not (why := next(filter(None, found), "")):
            return super().frozen(pods, seconds)
        if self.entry.cluster:
            raise Skipped(why)
        return ClientsPaused([self.place(pod) for pod in pods], seconds, self._tell)

    def _tell(self, name: str, words: Sequence[str]) -> None:
        pod = next(one for one in self.pods() if one.name == name)
        self.ask(pod.ip, words, within=_HELD_S)

    def never_settles(self) -> bool:
        """Its Sentinels cannot reach their quorum."""
        return bool(can_never_agree(self.view().watchers))

    def await_rejoin(self, world: World, within: float) -> None:
        world.eventually(lambda _: self.view(), self.whole(), within, "The cache is not whole again")

    def data_folders(self, pod: Pod) -> list[str]:
        """Without CONFIG, only the profile can say it."""
        return list(filter(None, [self.setting(pod, "dir") or (self.entry.volume.path if self.entry.volume else "")]))

    def takeover(self) -> recovery_budget.RecoveryBudget:
        """The Sentinels or the other masters replace a silent one. Names cached for up to 5 s are in the discovery."""
        if self.entry.sentinel:
            waits = [("down-after", self.down_after()), ("ping", 1), ("start spread and election", 2)]
        elif self.entry.cluster and (timeout := self.setting(self.leading_pod(), "cluster-node-timeout")):
            seconds = float(timeout) / 1000  # it is in milliseconds
            waits = [("cluster-node-timeout", seconds), ("ping and gossip", seconds / 2), ("election", 2)]
        else:
            return recovery_budget.NOT_DERIVED
        names = self.system.profile.cluster.times.dns_ttl_s
        cached = [("name-service caching", names)] if names > 5 else []
        return recovery_budget.budget("cache takeover", *waits, ("client's discovery", 2), *cached)

    def down_after(self) -> float:
        """One Sentinel's live down-after-milliseconds, in seconds."""
        return self.sentinels.down_after()

    def _server(self, pod: Pod) -> Server:
        more = [["CLUSTER", "INFO"], ["CLUSTER", "NODES"]] if self.entry.cluster else []
        try:
            told = self.ask(pod.ip, ["INFO"], *more)
        except (ObserverError, RespError) as error:
            return Server(pod, "", (), "", self.why_silent(pod.name, pod.ip, error))
        facts = facts_of(told[0])
        if facts.get("cluster_enabled") == "1" and not more:
            raise access_denied(self.name, f"{pod.name} is in Cluster mode", "Say so in the profile: `cluster: true`.")
        # Dragonfly has words of its own.
        role, online = facts.get("role", "").replace("replica", "slave"), "state=online"
        followers = [
            text.replace("state=stable_sync", online) for key, text in facts.items() if _REPLICA.fullmatch(key)
        ]
        cluster = (facts_of(told[1]).get("cluster_state", ""), str(told[2])) if more else ()
        return Server(pod, role, followers, facts.get("master_link_status", ""), "", facts.get("run_id", ""), *cluster)


def _errors(asked: Sequence[Server | SentinelView]) -> dict[str, str]:
    return {one.pod.name: one.error for one in asked if one.error}


def redis_of(system: Installation) -> Redis:
    """The cache of a scenario whose sentences are Redis's own."""
    return cast(Redis, system.cache)
