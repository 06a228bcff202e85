"""Queries the servers and Sentinels of a Redis for its master and replicas."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import cached_property
from typing import Any, cast

from holdfast.base.matchers import ComplaintMatcher, Final
from holdfast.base.waiting import Deadline, Unknown
from holdfast.faults.base import Fault
from holdfast.faults.processes import unstoppable
from holdfast.faults.scripts import Processes
from holdfast.kube.workloads import mounts_only_ephemeral
from holdfast.observer import recovery_budget
from holdfast.observer.observer import ObserverError, RespError
from holdfast.profiles import model
from holdfast.scenario.installation import Installation
from holdfast.scenario.workloads import Pod, Workload
from holdfast.scenario.world import World
from holdfast.stores.access import Access
from holdfast.stores.redis import authentication
from holdfast.stores.redis.faults import ClientsPaused
from holdfast.stores.redis.section import RedisSection, SentinelSection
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
from holdfast.stores.store import Leadership, Store

SERVER = Processes("cache", """cache() { tree "$(root '(redis|valkey|keydb)-server')"; }""")
_ASK_S = 3.0  # a server that is well answers in milliseconds; a paused one must not hold up the view of the others
_ALL_KEYS = 1_000_000  # far above what 32 MB can hold
_HELD_S = 1.0  # a paused server does not answer at all, any other within milliseconds
_UNWRITTEN = "cannot write its append-only file"  # the only risk that is no setting


class _Answering(Workload):
    """A workload that speaks RESP."""

    keys = ""  # what stands before its keys in the profile

    def silence(self, ip: str, within: float, port: int = 0) -> str:
        where = (ip, port or self.entry.port)
        try:
            asked = self.system.observer.ask_redis(*where, self.password, [["PING"]], within=within)
        except (ObserverError, RespError) as error:
            return self.why_silent(ip, ip, error)
        return "" if str(asked[0]).upper() in ("PONG", "TRUE") else f"answers {asked[0]!r}"

    def why_silent(self, who: str, ip: str, error: ObserverError | RespError) -> str:
        """A server's failure in words. AccessDenied: if it refuses the suite, and an error of the observer itself."""
        if isinstance(error, RespError):
            authentication.demand(self.name, who, self.keys, error, proven=self.access.proven)
        elif not str(error).startswith(f"{ip}: "):
            raise error
        return f"does not answer: {error}"

    @cached_property
    def access(self) -> Access:
        """Whether its pods let the suite in."""
        return Access(self, self.entry.port, f"{self.keys}port", authentication.PLAIN)

    @cached_property
    def password(self) -> str:
        """What opens it; empty when it wants none."""
        return self.system.secret(self.entry.password) if isinstance(self.entry, RedisSection | SentinelSection) else ""


class Sentinels(_Answering):
    """The Sentinels of a Redis, which itself checks that they agree."""

    keys = "sentinel."

    def data_folders(self, pod: Pod) -> list[str]:
        """The folder of the configuration file, which a Sentinel rewrites."""
        info = self.system.observer.ask_redis(pod.ip, self.entry.port, self.password, [["INFO", "server"]])
        file = facts_of(info[0]).get("config_file", "").strip()
        return [file.rpartition("/")[0]] if file else []


class Redis(_Answering, Store):
    """One Redis of the profile."""

    entry: RedisSection

    @classmethod
    def processes_of(cls, entry: model.Workload) -> Sequence[Processes]:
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

    def view(self) -> CacheView:
        """Queries all servers and Sentinels. Raises AccessDenied if they keep holdfast out."""
        servers = [self._server(pod) for pod in self.pods() if not pod.leaving]
        if sum(one.role == "master" for one in servers) > 1:  # breaks the promise, even if others are unreachable
            return CacheView(servers, self._watchers(), self.sentinel.quorum)
        watchers = self.watchers()
        missed = [
            one.pod.name for one in servers if any(w.misses_master and names_pod(w.master, one.pod) for w in watchers)
        ]
        # If no server answers and the Sentinels cannot reach the master either, it is down, not firewalled.
        down = [one.pod.name for one in servers] if missed and all(one.error for one in servers) else missed
        self.access.judge([one.pod for one in servers], _errors(servers), down=down)
        return CacheView(servers, watchers, self.sentinel.quorum)

    def watchers(self) -> list[SentinelView]:
        """Queries each Sentinel. Raises AccessDenied if they keep holdfast out."""
        watchers = self._watchers()
        self.sentinels.access.judge([one.pod for one in watchers], _errors(watchers))
        return watchers

    def ask_server(
        self, pod: Pod, *commands: Sequence[str], within: float = _ASK_S, node: str | None = None
    ) -> list[Any]:
        """Commands to one server on one connection. ObserverError: no answer; RespError: refused."""
        words = [list(command) for command in commands]
        return self.system.observer.ask_redis(pod.ip, self.entry.port, self.password, words, within=within, node=node)

    def ask_sentinel(self, pod: Pod, *commands: Sequence[str]) -> list[Any]:
        """Commands to one Sentinel on one connection. ObserverError: no answer; RespError: refused."""
        words, password = [list(command) for command in commands], self.sentinels.password
        return self.system.observer.ask_redis(pod.ip, self.sentinel.port, password, words, within=_ASK_S)

    def process_at(self, host: str) -> str:
        """The identity of the server process behind an address or a name, asked inside the cluster."""
        info = self.system.observer.ask_redis(host, self.entry.port, self.password, [["INFO", "server"]], within=_ASK_S)
        return facts_of(info[0]).get("run_id", "")

    def keys_of(self, pod: Pod, pattern: str) -> list[str]:
        """Keys of one server that match a pattern. Raises Unknown when one scan does not reach the end."""
        cursor, keys = self.ask_server(pod, ["SCAN", "0", "MATCH", pattern, "COUNT", str(_ALL_KEYS)])[0]
        if str(cursor) != "0":
            raise Unknown(f"{pod.name} has more than {_ALL_KEYS} keys")
        return [str(key) for key in keys]

    def whole(self) -> ComplaintMatcher[CacheView]:
        """Matches when one master has all its replicas, and all Sentinels say so."""
        return agrees_on_one_master(self.entry.least - 1, self.sentinel.least)

    def unsettled(self, deadline: Deadline) -> list[str]:
        """A replica or a Sentinel is missing, or a Sentinel does not know them all."""
        del deadline  # each query has its own timeout
        return list(self.whole().complaints(self.view())) if self.entry.sentinel else []

    def leadership(self, deadline: Deadline) -> Leadership:
        """It is also a gap when the Sentinels do not know each other and every replica."""
        del deadline  # each query has its own timeout
        view = self.view()
        gaps = gaps_in(view, self.entry.least - 1, self.sentinel.least)
        return Leadership(
            str(view), disputes_in(view), len(view.servers) - 1, gaps, view.master.pod if view.master else None
        )

    def risks(self, deadline: Deadline) -> list[str]:
        """A master that crashes restarts with what its disk has, and its replicas then sync from that."""
        del deadline  # each query has its own timeout
        if not (pods := self.ready_pods()):
            raise Unknown(f"no server of {self.name} is ready to tell its settings")
        found = []
        for pod in pods:
            try:
                risk = self._risk(pod)
                found += [(str if risk == _UNWRITTEN else Final)(f"{pod.name} {risk}")] if risk else []
            except (ObserverError, RespError) as error:
                self.access.judge([pod], {pod.name: self.why_silent(pod.name, pod.ip, error)})
                raise
        return found

    def _risk(self, pod: Pod) -> str:
        facts = facts_of(self.ask_server(pod, ["INFO", "persistence"])[0])
        if facts.get("aof_enabled") == "1":
            body = self.system.cluster.get("pods", pod.name, self.system.namespace)
            if mounts_only_ephemeral(body, self.entry.container):
                return "has its append-only file on no persistent volume: a new pod comes back empty"
            return "" if facts.get("aof_last_write_status", "ok") == "ok" else _UNWRITTEN
        try:
            save = _pairs(self.ask_server(pod, ["CONFIG", "GET", "save"])[0]).get("save")
        except RespError:  # CONFIG is renamed or forbidden, and would only choose the words
            return "has no append-only file (appendonly no): a crash loses every write since its last snapshot, if any"
        if save:
            return f"has snapshots only (save {save}, appendonly no): a crash loses every write since the last one"
        return "keeps nothing on disk, neither an append-only file nor snapshots"

    def frozen(self, pods: Sequence[Pod], seconds: float) -> Fault:
        """Falls back to CLIENT PAUSE where no signal can stop the servers."""
        if not any(unstoppable(self.system.cluster, self.place(pod), self.processes) for pod in pods):
            return super().frozen(pods, seconds)
        return ClientsPaused([self.place(pod) for pod in pods], seconds, self._tell)

    def _tell(self, name: str, words: Sequence[str]) -> None:
        pod = next(one for one in self.pods() if one.name == name)
        self.ask_server(pod, words, within=_HELD_S)

    def never_settles(self) -> bool:
        """Its Sentinels cannot reach their quorum."""
        return bool(can_never_agree(self.view().watchers))

    def await_rejoin(self, world: World, within: float) -> None:
        world.eventually(lambda _: self.view(), self.whole(), within, "The cache is not whole again")

    def data_folders(self, pod: Pod) -> list[str]:
        return list(filter(None, [_pairs(self.ask_server(pod, ["CONFIG", "GET", "dir"])[0]).get("dir", "")]))

    def takeover(self) -> recovery_budget.RecoveryBudget:
        """The Sentinels replace a silent master. Names that are cached for up to 5 s are within the discovery."""
        names = self.system.profile.cluster.times.dns_ttl_s
        waits = [("down-after", self.down_after()), ("ping", 1), ("start spread and election", 2)]
        cached = [("name-service caching", names)] if names > 5 else []
        return recovery_budget.budget("cache takeover", *waits, ("client's discovery", 2), *cached)

    def down_after(self) -> float:
        """One Sentinel's live down-after-milliseconds, in seconds."""
        pods = self.sentinels.ready_pods()
        if not pods:
            raise Unknown("no Sentinel is ready to tell its settings")
        facts = _pairs(self.ask_sentinel(pods[0], ["SENTINEL", "MASTER", self.sentinel.master])[0])
        return float(facts["down-after-milliseconds"]) / 1000  # the setting is in milliseconds

    def _server(self, pod: Pod) -> Server:
        try:
            facts = facts_of(self.ask_server(pod, ["INFO", "replication"])[0])
        except (ObserverError, RespError) as error:
            return Server(pod, "", (), "", self.why_silent(pod.name, pod.ip, error))
        followers = [value for key, value in facts.items() if key.startswith("slave") and key[5:].isdigit()]
        return Server(pod, facts.get("role", ""), followers, facts.get("master_link_status", ""))

    def _watchers(self) -> list[SentinelView]:
        return [self._watcher(pod) for pod in self.sentinels.pods() if not pod.leaving]

    def _watcher(self, pod: Pod) -> SentinelView:
        name = self.sentinel.master
        asked = (["SENTINEL", "MASTER", name], ["INFO", "sentinel"], ["SENTINEL", "CONFIG", "GET", "resolve-hostnames"])
        try:
            master, info, resolve = self.ask_sentinel(pod, *asked)
            quorum_ok = self._quorum_ok(pod)
        except (ObserverError, RespError) as error:
            return SentinelView(pod, "", 0, 0, 0, False, False, "", self.sentinels.why_silent(pod.name, pod.ip, error))
        facts, own, names = _pairs(master), facts_of(info), _pairs(resolve)
        return SentinelView(
            pod=pod,
            master=facts.get("ip", ""),
            followers=int(facts.get("num-slaves", 0)),
            others=int(facts.get("num-other-sentinels", 0)),
            quorum=int(facts.get("quorum", 0)),
            quorum_ok=quorum_ok,
            tilted=own.get("sentinel_tilt", "0") != "0",
            resolves_names=names.get("resolve-hostnames", ""),
            reconfiguring=facts.get("failover-state") == "reconf_slaves",
            misses_master=not {"s_down", "disconnected"}.isdisjoint(facts.get("flags", "").split(",")),
        )

    def _quorum_ok(self, pod: Pod) -> bool:
        try:
            return str(self.ask_sentinel(pod, ["SENTINEL", "CKQUORUM", self.sentinel.master])[0]).startswith("OK")
        except RespError as error:
            if error.code == "NOPERM":
                raise
            return False  # CKQUORUM answers with an error when there is no quorum


def _errors(asked: Sequence[Server | SentinelView]) -> dict[str, str]:
    return {one.pod.name: one.error for one in asked if one.error}


def redis_of(system: Installation) -> Redis:
    """The cache of a scenario whose sentences are Redis's own."""
    return cast(Redis, system.cache)


def facts_of(info: Any) -> dict[str, str]:
    """INFO as a table, whether it comes as text or was read already."""
    if isinstance(info, Mapping):
        return {str(key): _flat(value) for key, value in info.items()}
    return dict(line.split(":", 1) for line in str(info).splitlines() if ":" in line)


def _flat(value: Any) -> str:
    return ",".join(f"{key}={entry}" for key, entry in value.items()) if isinstance(value, Mapping) else str(value)


def _pairs(answer: Any) -> dict[str, str]:
    if isinstance(answer, Mapping):
        return {str(key): str(value) for key, value in answer.items()}
    words = [str(word) for word in answer]
    return dict(zip(words[::2], words[1::2], strict=False))
