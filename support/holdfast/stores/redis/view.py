"""The view of a Redis's servers and Sentinels at one moment, and what is wrong with it."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from holdfast.base.explanation import distinct_complaints
from holdfast.base.matchers import ComplaintMatcher, Final, without_complaints
from holdfast.scenario.platform.workloads import Pod

_HIGHEST_LAG_S = 1  # seconds since a replica was last heard of


@dataclass(frozen=True, slots=True)
class Server:
    """One cache server and what it says of itself."""

    pod: Pod
    role: str  # master, slave, or empty when it did not answer
    followers: Sequence[str]  # one text per replica, such as state=online,lag=0
    link: str  # of a replica to its master: up or down
    error: str = ""
    process: str = ""  # its run_id
    state: str = ""  # in Cluster mode: cluster_state, and what CLUSTER NODES says
    nodes: str = ""

    @property
    def online(self) -> list[str]:
        """Its replicas that are up to date."""
        return [text for text in self.followers if "state=online" in text and _lag(text) <= _HIGHEST_LAG_S]


@dataclass(frozen=True, slots=True)
class SentinelView:
    """One Sentinel and what it knows of the master."""

    pod: Pod
    master: str  # host name or address of the master
    followers: int
    others: int
    quorum: int
    quorum_ok: bool
    tilted: bool  # in TILT mode: its clock jumped or it was stopped, and it takes no action for a while
    # Host names under which its master lists replicas, while it is set to resolve none; asked if it knows no replica.
    unresolved: Sequence[str]
    error: str = ""
    reconfiguring: bool = False  # it has promoted a server, and is still reconfiguring the replicas
    misses_master: bool = False  # it cannot reach the master either
    port: str = ""  # of the master
    process: str = ""  # the run_id that it has found at the master's address
    was_reset: bool = False  # its log has +reset-master, and no replica since
    parallel_syncs: int = 1
    usable_sentinels: int = 0  # by CKQUORUM, itself included; 0 without a quorum

    def names(self, server: Server) -> bool:
        """Also by an announced address, such as that of a Service for each pod."""
        return names_pod(self.master, server.pod) or bool(self.process and self.process == server.process)


class SentinelViews(list[SentinelView]):
    """Prints the master that each Sentinel names."""

    def __str__(self) -> str:
        return ", ".join(f"{watcher.pod.name} names {watcher.master or 'nobody'}" for watcher in self)


@dataclass(frozen=True, slots=True)
class CacheView:
    """Servers and Sentinels at one moment. In Cluster mode the servers are those of one shard."""

    servers: Sequence[Server]
    watchers: Sequence[SentinelView]
    promised_quorum: int  # 0: as many as the Sentinels are set to
    named: str | None = None  # without Sentinels: the server to which writes go, or nothing
    disputes: Sequence[str] = ()  # those that the way in or the other shards show
    gaps: Sequence[str] = ()
    replicas: int | None = None  # how many the master must have, where the profile cannot say

    @property
    def master(self) -> Server | None:
        """The server that writes go to, or that most Sentinels name, if it has the master role; else None."""
        for server in self.servers:
            named = [watcher for watcher in self.watchers if watcher.names(server)]
            if server.role == "master" and (self.named == server.pod.name or len(named) * 2 > len(self.watchers)):
                return server
        return None

    def __str__(self) -> str:
        roles = ", ".join(f"{server.pod.name} {server.role or 'silent'}" for server in self.servers)
        if self.named is not None:
            return f"{roles}; writes go to {self.named or 'no server'}"
        return f"{roles}; Sentinels name {', '.join(sorted({watcher.master or 'nobody' for watcher in self.watchers}))}"


def agrees_on_one_master(followers: int, watchers: int) -> ComplaintMatcher[CacheView]:
    def complaints(view: CacheView) -> list[str]:
        several = sum(one.role == "master" for one in view.servers) > 1  # then every gap only follows from that
        return [*([] if several else gaps_in(view, followers, watchers)), *disputes_in(view)]

    named = f"{followers} online replicas, named by {watchers} Sentinels that know each other"
    return without_complaints(f"one master with {named if watchers else 'all its replicas online'}", complaints)


def disputes_in(view: CacheView) -> list[str]:
    """Why it is not certain that exactly one server is the master."""
    masters = [server.pod.name for server in view.servers if server.role == "master"]
    everybody: list[Server | SentinelView] = [*view.servers, *view.watchers]
    found = [*(f"{one.pod.name} {one.error}" for one in everybody if one.error), *view.disputes]
    if len(masters) != 1:
        found.append(f"{len(masters)} servers take themselves for the master: {', '.join(masters) or 'none'}")
    elif view.master is None:
        but = _whom_they_name(view) if view.named is None else f"writes go to {view.named or 'no server'}"
        found.append(f"{masters[0]} takes itself for the master, but {but}")
    answers = [one for one in view.watchers if not one.error]
    meant = {next((its.pod.name for its in view.servers if one.names(its)), one.master) for one in answers}
    if view.named is None and len(meant) != 1:
        found.append(f"the Sentinels name {' and '.join(sorted({one.master for one in answers})) or 'nobody'}")
    return found


def _whom_they_name(view: CacheView) -> str:
    """Where there is one master, and no majority of the Sentinels names it."""
    master = next(server for server in view.servers if server.role == "master")
    answers = [one for one in view.watchers if not one.error]
    if others := sorted({one.master for one in answers if not one.names(master)}):
        return f"the Sentinels name another: {', '.join(others)}"
    return f"only {len(answers)} of {len(view.watchers)} Sentinels name it"


def gaps_in(view: CacheView, followers: int, watchers: int) -> list[str]:
    """What is missing for another server to take over: a replica, a Sentinel, or what one knows of the others."""
    followers = followers if view.replicas is None else view.replicas
    found = [] if len(view.watchers) == watchers else [f"{len(view.watchers)} Sentinels instead of {watchers}"]
    found += view.gaps
    too_few = any(one.quorum > max(watchers, len(view.watchers)) for one in view.watchers)  # even when all are there
    found += [*sentinels_without_replicas(view.watchers), *map(Final if too_few else str, alone(view.watchers))]
    for watcher in view.watchers:
        name = watcher.pod.name
        if watcher.error:
            continue  # reported among the disputes
        # A Sentinel never forgets an address: it may know more than there are.
        if not _is_blind(watcher) and watcher.followers < followers:
            found.append(f"{name} knows {watcher.followers} replicas instead of {followers}")
        if watcher.reconfiguring and watcher.followers > followers:
            found.append(f"{name} has not ended its failover, and knows {watcher.followers} replicas of {followers}")
        if watcher.others < watchers - 1:
            found.append(f"{name} knows {watcher.others} other Sentinels instead of {watchers - 1}")
        if watcher.quorum_ok and watcher.quorum != (view.promised_quorum or watcher.quorum):
            found.append(f"{name} has no quorum as promised (needs {watcher.quorum}, promised {view.promised_quorum})")
        found += [f"{name} is in TILT mode"] if watcher.tilted else []
    if view.master is None:
        return found
    if len(online := view.master.online) != followers:
        found.append(f"{view.master.pod.name} has {len(online)} online replicas instead of {followers}")
    found += [f"{one.pod.name} has lost its master" for one in view.servers if one.role == "slave" and one.link != "up"]
    return distinct_complaints(found)


def alone(watchers: Sequence[SentinelView]) -> list[str]:
    """Sentinels that cannot reach a quorum, and so cannot fail over."""
    return [
        f"{one.pod.name} has no quorum: {one.quorum} must agree, and so many cannot be reached"
        for one in watchers
        if not (one.quorum_ok or one.error)
    ]


def sentinels_without_replicas(watchers: Sequence[SentinelView]) -> list[str]:
    """Sentinels that know no replica cannot fail over; with the cause, if they show it themselves."""
    if not (blind := [watcher for watcher in watchers if _is_blind(watcher)]):
        return []
    everybody = len(blind) == sum(not watcher.error for watcher in watchers)
    told = "Sentinels know 0 replicas" + ("" if everybody else f" on {', '.join(one.pod.name for one in blind)}")
    if names := sorted({name for watcher in blind for name in watcher.unresolved}):
        return [f"{told}: announced host names are not resolved ({', '.join(names)}; resolve-hostnames no)"]
    if reset := [watcher.pod.name for watcher in blind if watcher.was_reset]:
        return [f"{told}: +reset-master (SENTINEL RESET) is in the log of {', '.join(reset)}, and no replica since"]
    return [told]


def can_never_agree(watchers: Sequence[SentinelView]) -> bool:
    """Whether their own settings keep the Sentinels from ever replacing a master, however long one waits."""
    return any(one.quorum > len(watchers) or one.unresolved for one in watchers)


def _is_blind(watcher: SentinelView) -> bool:
    return not watcher.error and watcher.followers == 0


def names_pod(host: str, pod: Pod) -> bool:
    return host == pod.ip or host.split(".")[0] == pod.name


def _lag(text: str) -> int:
    return int(dict(part.split("=", 1) for part in text.split(",") if "=" in part).get("lag", 0))
