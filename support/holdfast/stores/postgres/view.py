"""A snapshot of a PostgreSQL cluster's roles and replication, and the checks on it."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from holdfast.plugin.store import ComplaintMatcher, Pod, without_complaints
from holdfast.stores.postgres.settings import SYNCHRONOUS_MODE, SYNCHRONOUS_MODE_NAME, is_synchronous

_MAX_LAG_BYTES = 1_000_000
_ROLES = {True: "replica", False: "primary", None: "without role"}  # by whether it is in recovery
_SYNCHRONOUS_STATES = ("sync", "quorum")  # values of sync_state for synchronous replicas


@dataclass(frozen=True, slots=True)
class PostgresMember:
    """A database member and the state that it reports."""

    pod: Pod
    label: str  # the value of its role label
    in_recovery: bool | None  # None if it did not respond
    receiver: str  # the status in pg_stat_wal_receiver
    reported_primaries: Sequence[str] | None  # None if members do not know the primary's name
    timeline: int = 0  # 0 if it reported none
    error: str = ""

    @property
    def name(self) -> str:
        return self.pod.name


@dataclass(frozen=True, slots=True)
class ClusterView:
    """The cluster's state at one moment, according to its members, its failover manager and its write Service."""

    members: Sequence[PostgresMember]
    recorded_primary: str  # the primary according to the failover manager
    primary_ip: str  # the address behind the primary Service
    synchronous_replicas: str  # the synchronous replicas according to the failover manager, or else to the primary
    replication: Sequence[Mapping[str, Any]]  # pg_stat_replication on the primary
    settings: Mapping[str, Any] = field(default_factory=dict)
    primary_label: str = "master"
    unsafe_durability: Sequence[str] = ()  # settings by which a write is confirmed before a second member has it
    write_addresses: Sequence[str] = ()  # every address behind the Service for writes
    proxy_error: str = ""  # why the query through a pooler or proxy failed
    replication_error: str = ""  # why pg_stat_replication could not be read
    mode_name: str = SYNCHRONOUS_MODE  # what messages call the manager's switch for synchronous replication

    @property
    def knows_replication(self) -> bool:
        """Whether `replication` was read from a primary. Otherwise an empty list says nothing about the replicas."""
        return self.primary is not None and self.primary.in_recovery is False and not self.replication_error

    @property
    def primary(self) -> PostgresMember | None:
        """The member that the write Service routes to, or None if there is none."""
        return next((member for member in self.members if member.pod.ip == self.primary_ip), None)

    @property
    def timeline(self) -> int:
        """The timeline that the primary reports, 0 when it does not."""
        return self.primary.timeline if self.primary else 0

    def node_loss_risks(self, node: str) -> list[str]:
        """Return a message if all synchronous replicas are on this node, because no other replica may be promoted."""
        replicas = [member for member in self.members if member.name in synchronous_replica_names(self.replication)]
        if not replicas or any(member.pod.node != node for member in replicas):
            return []
        names = ", ".join(member.name for member in replicas)
        return [f"every replica that may take over was on the primary's node: {names}"]

    def __str__(self) -> str:
        descriptions = []
        for member in self.members:
            description = f"{member.name} {member.label or _ROLES[member.in_recovery]}"
            if member.error:
                description += f" ({member.error})"
            descriptions.append(description)
        roles = ", ".join(descriptions)
        return f"leader record {self.recorded_primary or 'empty'}, timeline {self.timeline or '?'}; {roles}"


def agrees_on_one_primary(replica_count: int) -> ComplaintMatcher[ClusterView]:
    """Return a matcher for one agreed primary and `replica_count` streaming replicas, one of them synchronous.

    A synchronous replica that no commit waits for does not count.
    """

    def complaints(view: ClusterView) -> list[str]:
        return [
            *find_primary_disagreements(view),
            *find_replica_problems(view, replica_count),
            *find_sync_problems(view),
            *view.unsafe_durability,
        ]

    return without_complaints(
        f"one agreed primary, {replica_count} streaming replicas on its timeline, one of them synchronous",
        complaints,
    )


def follow_one_primary(replica_count: int) -> ComplaintMatcher[ClusterView]:
    """Return a matcher that requires one agreed primary and `replica_count` streaming replicas."""
    return without_complaints(
        f"one agreed primary, {replica_count} streaming replicas on its timeline",
        lambda view: [*find_primary_disagreements(view), *find_replica_problems(view, replica_count)],
    )


def find_primary_disagreements(view: ClusterView) -> list[str]:
    """Return a message for each disagreement about the primary among the Service, manager, labels and members."""
    primary = view.primary
    if primary is None and len(view.write_addresses) > 1:
        names = [member.name for member in view.members if member.pod.ip in view.write_addresses and member.in_recovery]
        return [f"the address for writes leads to a replica, too: {', '.join(names) or 'its pod is unknown'}"]
    if primary is None and view.proxy_error:
        return [view.proxy_error]
    if primary is None:
        return [f"no member has the IP address that writes are routed to ({view.primary_ip or 'none'})"]
    problems = []
    if view.recorded_primary != primary.name:
        problems.append(f"the leader record names {view.recorded_primary or 'nobody'}, but writes go to {primary.name}")
    labelled = [member.name for member in view.members if member.label and member.label == view.primary_label]
    if len(labelled) > 1:
        problems.append(f"{len(labelled)} members are labelled primary: {', '.join(labelled)}")
    elif labelled != [primary.name] and any(member.label for member in view.members):  # not every manager labels
        problems.append(
            f"{', '.join(labelled) or 'no member'} has the primary's label, but writes go to {primary.name}"
        )
    accepting = [member.name for member in view.members if member.in_recovery is False]
    if not accepting:
        problems.append(f"writes go to {primary.name}, but no member reports that it accepts writes")
    elif accepting != [primary.name]:
        problems.append(f"only {primary.name} should accept writes, but these do: {', '.join(accepting)}")
    for member in view.members:
        if member.error:
            problems.append(f"{member.name} {member.error}")
        elif member.reported_primaries is not None and list(member.reported_primaries) != [primary.name]:
            problems.append(
                f"{member.name} reports {', '.join(member.reported_primaries) or 'no member'} as the primary"
            )
    return problems


def find_replica_problems(view: ClusterView, replica_count: int) -> list[str]:
    """Return messages about replicas that are missing, not streaming, lagging or on another timeline.

    `replica_count` is the expected number of replicas.
    """
    primary = view.primary
    if primary is None:
        return []
    replicas = [member for member in view.members if member is not primary]
    problems = [] if len(replicas) == replica_count else [f"{len(replicas)} replicas instead of {replica_count}"]
    if view.replication_error:
        return [*problems, f"{primary.name} did not list its replicas: {view.replication_error}"]
    streams = {str(row["name"]): row for row in view.replication}
    for member in replicas:
        row = streams.get(member.name)
        if row is None or row["state"] != "streaming" or member.receiver != "streaming":
            problems.append(f"{member.name} does not stream from {primary.name}")
        elif row["lag"] is None or int(row["lag"]) >= _MAX_LAG_BYTES:
            problems.append(f"{member.name} is {row['lag']} bytes behind")
        if member.timeline != view.timeline:
            problems.append(f"{member.name} is on timeline {member.timeline}, but the primary is on {view.timeline}")
    return problems


def find_sync_problems(view: ClusterView) -> list[str]:
    """Return a message if no replica is synchronous, or if the failover manager and the primary disagree on which.

    Return an empty list if no primary could be queried.
    """
    if not view.knows_replication:
        return []
    synchronous = synchronous_replica_names(view.replication)
    if not synchronous:
        setting = _describe_synchronous_setting(view)
        if not view.replication and is_synchronous(view.settings):
            return [f"no synchronous replica is connected ({setting})"]
        return [f"replicas are asynchronous: no synchronous replica ({setting})"]
    if sorted(filter(None, view.synchronous_replicas.split(","))) != synchronous:
        recorded = view.synchronous_replicas or "no member"
        reported = ", ".join(synchronous)
        return [f"the failover manager lists {recorded} as synchronous, but the primary lists {reported}"]
    return []


def _describe_synchronous_setting(view: ClusterView) -> str:
    """Return the setting that decides on synchronous replication, under the name that this manager gives it."""
    if not view.settings:
        return "according to pg_stat_replication"
    standby_names = view.settings.get("synchronous_standby_names")
    if standby_names is not None:
        return f"synchronous_standby_names is {standby_names!r}"
    value = "not set" if view.settings.get(SYNCHRONOUS_MODE) is None else str(view.settings[SYNCHRONOUS_MODE]).lower()
    return f"{view.settings.get(SYNCHRONOUS_MODE_NAME, view.mode_name)} is {value}"


def synchronous_replica_names(replication: Sequence[Mapping[str, Any]]) -> list[str]:
    """Return the sorted names of the synchronous replicas in the rows of pg_stat_replication."""
    return sorted(str(row["name"]) for row in replication if row["sync_state"] in _SYNCHRONOUS_STATES)
