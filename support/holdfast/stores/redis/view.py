"""A snapshot of a Redis's servers and Sentinels, and the checks that find problems in it."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from holdfast.plugin.store import Complaint, ComplaintMatcher, Final, Pod, without_complaints

_MAX_LAG_S = 1  # the time since a replica's last acknowledgement


@dataclass(frozen=True, slots=True)
class RedisServerState:
    """The role and replication state that one Redis server reports."""

    pod: Pod
    role: str  # "master", "slave", or empty if the server did not respond
    replicas: Sequence[str]  # one INFO line per replica, such as "state=online,lag=0"
    master_link_status: str  # on a replica: "up" or "down"
    error: str = ""
    run_id: str = ""
    cluster_state: str = ""  # only in Cluster mode
    cluster_nodes: str = ""  # in Cluster mode: its reply to CLUSTER NODES

    @property
    def online_replicas(self) -> list[str]:
        """The INFO lines of this server's replicas that are online and lag by at most one second."""
        return [text for text in self.replicas if "state=online" in text and _parse_lag(text) <= _MAX_LAG_S]


@dataclass(frozen=True, slots=True)
class SentinelView:
    """What one Sentinel reports about the master, the replicas and the other Sentinels."""

    pod: Pod
    master: str  # host name or address of the master
    replica_count: int
    other_sentinel_count: int
    quorum: int
    quorum_ok: bool
    tilted: bool  # in TILT mode: its clock jumped or it was stopped, and it takes no action for a while
    # The replicas' host names that it cannot use because of `resolve-hostnames no`. Only read if it knows no replica.
    unresolved_hosts: Sequence[str]
    error: str = ""
    reconfiguring: bool = False  # it has promoted a server, and is still reconfiguring the replicas
    master_unreachable: bool = False
    port: str = ""  # of the master
    master_run_id: str = ""  # the run_id that it has found at the master's address
    was_reset: bool = False  # its log has +reset-master, and no replica since
    parallel_syncs: int = 1
    usable_sentinels: int = 0  # according to CKQUORUM, including itself; 0 without a quorum

    def reports_as_master(self, server: RedisServerState) -> bool:
        """Return whether this Sentinel reports `server` as the master.

        The `run_id` is compared too, because a server may announce another address, such as that of a per-pod Service.
        """
        has_same_run_id = bool(self.master_run_id) and self.master_run_id == server.run_id
        return is_address_of_pod(self.master, server.pod) or has_same_run_id


class SentinelViews(list[SentinelView]):
    """A list of Sentinel states that prints as the master which each Sentinel reports."""

    def __str__(self) -> str:
        return ", ".join(f"{sentinel.pod.name} reports {sentinel.master or 'no master'}" for sentinel in self)


@dataclass(frozen=True, slots=True)
class CacheView:
    """The state of all servers and Sentinels at one moment. In Cluster mode, it covers only one shard."""

    servers: Sequence[RedisServerState]
    sentinels: Sequence[SentinelView]
    promised_quorum: int  # 0 accepts whatever quorum the Sentinels have
    write_target: str | None = None  # the pod that receives writes, or empty if there is none; None with Sentinels
    disputes: Sequence[str] = ()  # problems with the write endpoint or with other shards
    replica_problems: Sequence[str] = ()  # replication problems in any shard
    replicas: int | None = None  # how many replicas the master must have, if the profile cannot say

    @property
    def master(self) -> RedisServerState | None:
        """The server that has the master role and also receives the writes or is reported by most Sentinels, if any."""
        for server in self.servers:
            votes = sum(sentinel.reports_as_master(server) for sentinel in self.sentinels)
            if server.role == "master" and (self.write_target == server.pod.name or votes * 2 > len(self.sentinels)):
                return server
        return None

    def __str__(self) -> str:
        roles = ", ".join(f"{server.pod.name} {server.role or 'unresponsive'}" for server in self.servers)
        if self.write_target is not None:
            return f"{roles}; writes go to {self.write_target or 'no server'}"
        masters = ", ".join(sorted({sentinel.master or "none" for sentinel in self.sentinels}))
        return f"{roles}; master according to the Sentinels: {masters}"


def agrees_on_one_master(replica_count: int, sentinel_count: int) -> ComplaintMatcher[CacheView]:
    """Match a healthy Redis: one master with this many online replicas, and this many Sentinels that agree on it."""

    def complaints(view: CacheView) -> list[Complaint]:
        if sum(server.role == "master" for server in view.servers) > 1:
            return [*find_master_disputes(view)]  # any missing replica is only a consequence of that
        return [*find_failover_obstacles(view, replica_count, sentinel_count), *find_master_disputes(view)]

    if sentinel_count:
        expected = f"{replica_count} online replicas, confirmed by {sentinel_count} Sentinels that know each other"
    else:
        expected = "all its replicas online"
    return without_complaints(f"one master with {expected}", complaints)


def find_master_disputes(view: CacheView) -> list[str]:
    """Return every reason to doubt that exactly one server is the master, such as an unresponsive member."""
    masters = [server.pod.name for server in view.servers if server.role == "master"]
    members: list[RedisServerState | SentinelView] = [*view.servers, *view.sentinels]
    problems = [f"{member.pod.name} {member.error}" for member in members if member.error]
    problems.extend(view.disputes)
    if len(masters) != 1:
        problems.append(f"{len(masters)} servers claim to be the master: {', '.join(masters) or 'none'}")
    elif view.master is None:
        problems.append(f"{masters[0]} claims to be the master, but {_why_master_is_unconfirmed(view)}")

    responding = [sentinel for sentinel in view.sentinels if not sentinel.error]
    reported: set[str] = set()
    for sentinel in responding:  # different addresses may refer to the same pod
        reported.add(
            next((server.pod.name for server in view.servers if sentinel.reports_as_master(server)), sentinel.master)
        )
    if view.write_target is None and len(reported) != 1:
        problems.append(describe_reported_masters(sentinel.master for sentinel in responding))
    return problems


def describe_reported_masters(hosts: Iterable[str]) -> str:
    """Return a message that lists the distinct hosts which the Sentinels report as the master."""
    names = " and ".join(sorted(set(hosts))) or "no server"
    return f"the Sentinels name {names} as the master"


def _why_master_is_unconfirmed(view: CacheView) -> str:
    """Explain why the only server with the master role is not backed by the write endpoint or by most Sentinels."""
    if view.write_target is not None:
        return f"writes go to {view.write_target or 'no server'}"
    master = next(server for server in view.servers if server.role == "master")
    responding = [sentinel for sentinel in view.sentinels if not sentinel.error]
    if other_hosts := sorted({sentinel.master for sentinel in responding if not sentinel.reports_as_master(master)}):
        return f"the Sentinels report a different master: {', '.join(other_hosts)}"
    return f"only {len(responding)} of {len(view.sentinels)} Sentinels confirm that"


def find_failover_obstacles(view: CacheView, replica_count: int, sentinel_count: int) -> list[Complaint]:
    """Describe what could prevent a failover: missing replicas or Sentinels, or Sentinels that are not ready for one.

    The two counts are the numbers that the profile expects.
    """
    if view.replicas is not None:
        replica_count = view.replicas
    problems: list[Complaint] = []
    if len(view.sentinels) != sentinel_count:
        problems.append(f"found {len(view.sentinels)} Sentinels instead of {sentinel_count}")
    problems.extend(view.replica_problems)
    problems.extend(sentinels_without_replicas(view.sentinels))
    # If the quorum exceeds the number of all Sentinels, there is no point in waiting.
    is_permanent = any(sentinel.quorum > max(sentinel_count, len(view.sentinels)) for sentinel in view.sentinels)
    for problem in sentinels_without_quorum(view.sentinels):
        problems.append(Final(problem) if is_permanent else problem)
    for sentinel in view.sentinels:
        if not sentinel.error:  # `find_master_disputes` reports the errors
            problems.extend(_check_sentinel(sentinel, replica_count, sentinel_count, view.promised_quorum))
    if view.master is None:
        return problems
    online = len(view.master.online_replicas)
    if online != replica_count:
        problems.append(f"{view.master.pod.name} has {online} online replicas instead of {replica_count}")
    for server in view.servers:
        if server.role == "slave" and server.master_link_status != "up":
            problems.append(f"{server.pod.name} has no link to its master")
    return list({str(problem): problem for problem in problems}.values())


def _check_sentinel(sentinel: SentinelView, replica_count: int, sentinel_count: int, expected_quorum: int) -> list[str]:
    """Describe a Sentinel's problems: undiscovered members, an unfinished failover, a wrong quorum, or TILT mode."""
    name = sentinel.pod.name
    problems: list[str] = []
    # A Sentinel never forgets an address, so it may know more members than exist.
    if not _knows_no_replicas(sentinel) and sentinel.replica_count < replica_count:
        problems.append(f"{name} knows {sentinel.replica_count} replicas instead of {replica_count}")
    if sentinel.reconfiguring and sentinel.replica_count > replica_count:
        problems.append(
            f"{name} has not finished its failover, "
            f"and knows {sentinel.replica_count} replicas instead of {replica_count}"
        )
    if sentinel.other_sentinel_count < sentinel_count - 1:
        problems.append(f"{name} knows {sentinel.other_sentinel_count} other Sentinels instead of {sentinel_count - 1}")
    if sentinel.quorum_ok and expected_quorum and sentinel.quorum != expected_quorum:
        problems.append(f"{name} is set to a quorum of {sentinel.quorum}, but the profile expects {expected_quorum}")
    if sentinel.tilted:
        problems.append(f"{name} is in TILT mode")
    return problems


def sentinels_without_quorum(sentinels: Sequence[SentinelView]) -> list[str]:
    """Return a message for each Sentinel that cannot reach a quorum, and so cannot start a failover."""
    return [
        f"{sentinel.pod.name} has no quorum: {sentinel.quorum} must agree, but too few Sentinels are reachable"
        for sentinel in sentinels
        if not (sentinel.quorum_ok or sentinel.error)
    ]


def sentinels_without_replicas(sentinels: Sequence[SentinelView]) -> list[str]:
    """Return a message if any Sentinel knows no replica that it could promote, with the cause if that is known."""
    affected = [sentinel for sentinel in sentinels if _knows_no_replicas(sentinel)]
    if not affected:
        return []
    message = "Sentinels know 0 replicas"
    if len(affected) != sum(not sentinel.error for sentinel in sentinels):
        message += " on " + ", ".join(sentinel.pod.name for sentinel in affected)
    unresolved: set[str] = set()
    for sentinel in affected:
        unresolved.update(sentinel.unresolved_hosts)
    if unresolved:
        hosts = ", ".join(sorted(unresolved))
        return [f"{message}: announced host names are not resolved ({hosts}; resolve-hostnames no)"]
    if reset_pods := ", ".join(sentinel.pod.name for sentinel in affected if sentinel.was_reset):
        return [f"{message}: the log of {reset_pods} shows +reset-master (SENTINEL RESET), and no replica found since"]
    return [message]


def can_never_fail_over(sentinels: Sequence[SentinelView]) -> bool:
    """Return whether the Sentinels' settings rule out any failover: too high a quorum, or unresolved host names."""
    return any(sentinel.quorum > len(sentinels) or sentinel.unresolved_hosts for sentinel in sentinels)


def _knows_no_replicas(sentinel: SentinelView) -> bool:
    """Return whether the Sentinel responded, and has discovered no replica."""
    return not sentinel.error and sentinel.replica_count == 0


def is_address_of_pod(host: str, pod: Pod) -> bool:
    """Return whether `host` is the pod's IP address or one of its DNS names."""
    return host == pod.ip or host.split(".")[0] == pod.name or host in pod.other_hosts


def _parse_lag(replica_line: str) -> int:
    """Return the lag in seconds from a replica's line in INFO, or 0 if the line has none."""
    fields = dict(part.split("=", 1) for part in replica_line.split(",") if "=" in part)
    return int(fields.get("lag", 0))
