"""A Redis seen from its servers and from its Sentinels (the watchers): who is the master, according to whom."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any

from support.components.leaders import Leadership
from support.components.workloads.workloads import Pod, Workload
from support.faults.base import Fault
from support.faults.processes import unstoppable
from support.faults.scripts import Processes
from support.faults.stores import ClientsHeld
from support.matchers import ComplaintMatcher, without_complaints
from support.observers import bars
from support.observers.observer import ObserverError, RedisAnswerError
from support.profiles import model
from support.waiting import Deadline, Unknown
from support.world import World

_ASK_S = 3.0  # a server that is well answers in milliseconds; a paused one must not hold up the view of the others
_ALL_KEYS = 1_000_000  # far above what 32 MB can hold
_HELD_S = 1.0  # a server that lets everybody wait answers nobody, and one that does not answers in milliseconds
_HIGHEST_LAG_S = 1  # seconds since a follower was last heard of


@dataclass(frozen=True, slots=True)
class Server:
    """One cache server and what it says of itself."""

    pod: Pod
    role: str  # master, slave, or empty when it did not answer
    followers: Sequence[str]  # one text per follower, such as state=online,lag=0
    link: str  # of a follower to its master: up or down
    error: str = ""


@dataclass(frozen=True, slots=True)
class Watcher:
    """One watcher and what it knows of the master."""

    pod: Pod
    master: str  # host name of the master
    followers: int
    others: int
    quorum: int
    quorum_ok: bool
    tilted: bool  # its clock has jumped, or it was stopped: it takes part in nothing for a while
    resolves_names: str  # yes or no
    error: str = ""
    reconfiguring: bool = False  # it has promoted a server, and is still telling the followers


class Watchers(list[Watcher]):
    """Watchers that print as whom they name."""

    def __str__(self) -> str:
        return ", ".join(f"{watcher.pod.name} names {watcher.master or 'nobody'}" for watcher in self)


@dataclass(frozen=True, slots=True)
class CacheView:
    """Servers and watchers at one moment."""

    servers: Sequence[Server]
    watchers: Sequence[Watcher]
    promised_quorum: int  # 0: as many as the watchers are set to

    @property
    def master(self) -> Server | None:
        """The server that most watchers name and that takes itself for the master; None while there is none."""
        for server in self.servers:
            named = [watcher for watcher in self.watchers if _is(watcher.master, server.pod)]
            if server.role == "master" and len(named) * 2 > len(self.watchers):
                return server
        return None

    def __str__(self) -> str:
        roles = ", ".join(f"{server.pod.name} {server.role or 'silent'}" for server in self.servers)
        return f"{roles}; watchers name {', '.join(sorted({watcher.master or 'nobody' for watcher in self.watchers}))}"


class _Answering(Workload):
    """Whoever speaks Redis."""

    def silence(self, ip: str, within: float, port: int = 0) -> str:
        """See Workload."""
        where = (ip, port or self.entry.port)
        try:
            asked = self.system.observer.ask_redis(*where, self.password, [["PING"]], within=within)
        except (ObserverError, RedisAnswerError) as error:
            return f"does not answer: {error}"
        return "" if str(asked[0]).upper() in ("PONG", "TRUE") else f"answers {asked[0]!r}"

    @cached_property
    def password(self) -> str:
        """What opens it; empty when it wants none."""
        return self.system.secret(self.entry.password) if isinstance(self.entry, model.Redis | model.Sentinel) else ""


class Sentinels(_Answering):
    """Who watches a Redis: whether they agree is seen from the Redis."""


class Redis(_Answering):
    """One Redis of the profile, as its servers and its Sentinels tell of it."""

    processes = (Processes.CACHE,)
    entry: model.Redis
    labelled = False  # see Led

    @property
    def sentinel(self) -> model.Sentinel:
        """Who watches it. Raises Unknown when the profile does not say."""
        if self.entry.sentinel is None:
            raise Unknown(f"the profile names no Sentinels for {self.name} (key `sentinel`)")
        return self.entry.sentinel

    @cached_property
    def sentinels(self) -> Sentinels:
        """Its Sentinels, under the profile's name for them."""
        names = [name for name, entry in self.system.profile.entries.items() if entry is self.sentinel]
        return self.system.the(Sentinels, names[0])

    def view(self) -> CacheView:
        """All servers and watchers, each asked anew."""
        servers = [self._server(pod) for pod in self.pods() if not pod.leaving]
        return CacheView(servers, self.watchers(), self.sentinel.quorum)

    def watchers(self) -> list[Watcher]:
        """What each watcher knows now."""
        return [self._watcher(pod) for pod in self.sentinels.pods() if not pod.leaving]

    def ask_server(
        self, pod: Pod, *commands: Sequence[str], within: float = _ASK_S, node: str | None = None
    ) -> list[Any]:
        """Commands to one server on one connection. ObserverError: no answer; RedisAnswerError: refused."""
        words = [list(command) for command in commands]
        return self.system.observer.ask_redis(pod.ip, self.entry.port, self.password, words, within=within, node=node)

    def ask_watcher(self, pod: Pod, *commands: Sequence[str]) -> list[Any]:
        """Commands to one watcher on one connection. ObserverError: no answer; RedisAnswerError: refused."""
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
        """Matches when one master has all its followers, and all watchers say so."""
        return agrees_on_one_master(self.entry.least - 1, self.sentinel.least)

    def problems(self, deadline: Deadline) -> list[str]:
        """See Component: one master with all its followers, and all Sentinels say so."""
        return [*super().problems(deadline), *self.unrest(deadline)]

    def unrest(self, deadline: Deadline) -> list[str]:
        """See Component: a follower or a Sentinel is missing, or a Sentinel does not know them all."""
        del deadline  # each question has a short time of its own
        return list(self.whole().complaints(self.view())) if self.entry.sentinel else []

    def leadership(self, deadline: Deadline) -> Leadership:
        """See Led. Its Sentinels know each other and every copy, so that another server can take over."""
        del deadline  # each question has a short time of its own
        view = self.view()
        gaps = _gaps(view, self.entry.least - 1, self.sentinel.least)
        return Leadership(str(view), _disputes(view), len(view.servers) - 1, gaps)

    def risks(self, deadline: Deadline) -> list[str]:
        """See Led: a server that keeps nothing on disk comes back empty, and its copies then copy that."""
        del deadline  # each question has a short time of its own
        return [
            f"{pod.name} keeps nothing on disk, neither an append-only file nor snapshots"
            for pod in self.ready_pods()
            if not self._is_kept(pod)
        ]

    def _is_kept(self, pod: Pod) -> bool:
        persistence, save = self.ask_server(pod, ["INFO", "persistence"], ["CONFIG", "GET", "save"])
        return facts_of(persistence).get("aof_enabled") == "1" or bool(_pairs(save).get("save"))

    def frozen(self, pods: Sequence[Pod], seconds: float) -> Fault:
        """See Workload. Servers that nothing in their containers can stop are told to let everybody wait."""
        if not any(unstoppable(self.system.cluster, self.place(pod), self.processes) for pod in pods):
            return super().frozen(pods, seconds)
        return ClientsHeld([self.place(pod) for pod in pods], seconds, self._tell)

    def _tell(self, name: str, words: Sequence[str]) -> None:
        pod = next(one for one in self.pods() if one.name == name)
        self.ask_server(pod, words, within=_HELD_S)

    def takeover(self) -> bars.Bar:
        """Another server is master and is found, as the live settings allow it."""
        return bars.cache_takeover(self.down_after(), self.system.profile.cluster.times.dns_ttl_s)

    def down_after(self) -> float:
        """Seconds of silence after which the watchers replace the master, as one of them has it now."""
        pods = self.sentinels.ready_pods()
        if not pods:
            raise Unknown("no watcher is ready to tell its settings")
        facts = _pairs(self.ask_watcher(pods[0], ["SENTINEL", "MASTER", self.sentinel.master])[0])
        return float(facts["down-after-milliseconds"]) / 1000  # the setting is in milliseconds

    def _server(self, pod: Pod) -> Server:
        try:
            facts = facts_of(self.ask_server(pod, ["INFO", "replication"])[0])
        except (ObserverError, RedisAnswerError) as error:
            return Server(pod, "", (), "", _silent(pod, error, "password"))
        followers = [value for key, value in facts.items() if key.startswith("slave") and key[5:].isdigit()]
        return Server(pod, facts.get("role", ""), followers, facts.get("master_link_status", ""))

    def _watcher(self, pod: Pod) -> Watcher:
        name = self.sentinel.master
        asked = (["SENTINEL", "MASTER", name], ["INFO", "sentinel"], ["SENTINEL", "CONFIG", "GET", "resolve-hostnames"])
        try:
            master, info, resolve = self.ask_watcher(pod, *asked)
            quorum_ok = self._quorum_ok(pod)
        except (ObserverError, RedisAnswerError) as error:
            return Watcher(pod, "", 0, 0, 0, False, False, "", _silent(pod, error, "sentinel.password"))
        facts, own, names = _pairs(master), facts_of(info), _pairs(resolve)
        return Watcher(
            pod=pod,
            master=facts.get("ip", ""),
            followers=int(facts.get("num-slaves", 0)),
            others=int(facts.get("num-other-sentinels", 0)),
            quorum=int(facts.get("quorum", 0)),
            quorum_ok=quorum_ok,
            tilted=own.get("sentinel_tilt", "0") != "0",
            resolves_names=names.get("resolve-hostnames", ""),
            reconfiguring=facts.get("failover-state") == "reconf_slaves",
        )

    def _quorum_ok(self, pod: Pod) -> bool:
        try:
            return str(self.ask_watcher(pod, ["SENTINEL", "CKQUORUM", self.sentinel.master])[0]).startswith("OK")
        except RedisAnswerError:
            return False  # the watcher answers this question with an error when it has no quorum


def _silent(pod: Pod, error: Exception, key: str) -> str:
    """Why it tells nothing. Raises Unknown when only the password is missing that belongs under this key."""
    if isinstance(error, RedisAnswerError) and error.code == "NOAUTH":
        raise Unknown(f"{pod.name} wants a password, and the profile does not say where it is kept (key `{key}`)")
    return f"does not answer: {error}"


def demand_followers(world: World, within: float) -> None:
    """Raises Broken unless Sentinels and servers agree on one master with all its followers again, in time."""
    redis = world.installation.cache
    world.eventually(lambda _: redis.view(), redis.whole(), within, "The cache is not whole again")


def agrees_on_one_master(followers: int, watchers: int) -> ComplaintMatcher[CacheView]:
    """Matches when all watchers name the same master and know everybody, and the servers agree."""
    return without_complaints(
        f"one master with {followers} online followers, named by {watchers} watchers that know each other",
        lambda view: [*_gaps(view, followers, watchers), *_disputes(view)],
    )


def _disputes(view: CacheView) -> list[str]:
    """Why it is not certain that exactly one server is the master."""
    masters = [server.pod.name for server in view.servers if server.role == "master"]
    everybody: list[Server | Watcher] = [*view.servers, *view.watchers]
    found = [f"{one.pod.name} {one.error}" for one in everybody if one.error]
    if len(masters) != 1:
        found.append(f"{len(masters)} servers take themselves for the master: {', '.join(masters) or 'none'}")
    elif view.master is None:
        found.append(f"{masters[0]} takes itself for the master, but the watchers name another")
    named = sorted({watcher.master for watcher in view.watchers if not watcher.error})
    return found + ([f"the watchers name {' and '.join(named) or 'nobody'}"] if len(named) != 1 else [])


def _gaps(view: CacheView, followers: int, watchers: int) -> list[str]:
    """What is missing for another server to take over: a follower, a watcher, or what one knows of the others."""
    found = [] if len(view.watchers) == watchers else [f"{len(view.watchers)} watchers instead of {watchers}"]
    found += [*blind_watchers(view.watchers), *alone(view.watchers)]
    for watcher in view.watchers:
        name = watcher.pod.name
        if watcher.error:
            continue  # told among the disputes
        # A watcher never forgets an address: it may know more than there are.
        if not _is_blind(watcher) and watcher.followers < followers:
            found.append(f"{name} knows {watcher.followers} followers instead of {followers}")
        if watcher.reconfiguring and watcher.followers > followers:
            found.append(f"{name} has not ended its failover: it remembers followers that are gone (SENTINEL RESET)")
        if watcher.others < watchers - 1:
            found.append(f"{name} knows {watcher.others} other watchers instead of {watchers - 1}")
        if watcher.quorum_ok and watcher.quorum != (view.promised_quorum or watcher.quorum):
            found.append(f"{name} has no quorum as promised (needs {watcher.quorum}, promised {view.promised_quorum})")
        found += [f"{name} is in its protective mode"] if watcher.tilted else []
        if watcher.resolves_names == "yes" and watcher.master.replace(".", "").isdigit():
            found.append(f"{name} names the master by address ({watcher.master}), not by host name")
    if view.master is None:
        return found
    online = [text for text in view.master.followers if "state=online" in text and _lag(text) <= _HIGHEST_LAG_S]
    if len(online) != followers:
        found.append(f"{view.master.pod.name} has {len(online)} online followers instead of {followers}")
    return found + [f"{s.pod.name} has lost its master" for s in view.servers if s.role == "slave" and s.link != "up"]


def alone(watchers: Sequence[Watcher]) -> list[str]:
    """Watchers that do not reach as many others as must agree: they could replace nobody either."""
    return [
        f"{one.pod.name} has no quorum: {one.quorum} must agree, and so many cannot be reached"
        for one in watchers
        if not (one.quorum_ok or one.error)
    ]


def blind_watchers(watchers: Sequence[Watcher]) -> list[str]:
    """Watchers that know no follower could replace nobody; and why they do not, if their settings tell it."""
    blind = [watcher for watcher in watchers if _is_blind(watcher)]
    unresolved = any(watcher.resolves_names == "no" for watcher in blind)
    if not blind:
        return []
    return ["watchers know 0 followers" + (": announced host names are not resolved" if unresolved else "")]


def can_never_agree(watchers: Sequence[Watcher]) -> bool:
    """Whether their own settings keep the watchers from ever replacing a master, however long one waits."""
    return any(one.quorum > len(watchers) or (_is_blind(one) and one.resolves_names == "no") for one in watchers)


def _is_blind(watcher: Watcher) -> bool:
    return not watcher.error and watcher.followers == 0


def _is(host: str, pod: Pod) -> bool:
    return host == pod.ip or host.split(".")[0] == pod.name


def _lag(text: str) -> int:
    return int(dict(part.split("=", 1) for part in text.split(",") if "=" in part).get("lag", 0))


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
