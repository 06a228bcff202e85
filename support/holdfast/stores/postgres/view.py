"""All sources' view of a PostgreSQL cluster at one moment, and what is wrong with it."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.clients.sql import Row
from holdfast.scenario.platform.workloads import Pod
from holdfast.stores.postgres.settings import MODE, MODE_CALLED, is_synchronous

_MEGABYTE = 1_000_000  # bytes of lag that the promise allows
_ROLES = {True: "replica", False: "primary", None: "without role"}  # by whether it is in recovery
_COPYING = ("sync", "quorum")  # values of sync_state for synchronous replicas


@dataclass(frozen=True, slots=True)
class Member:
    """One database member and what it says of itself."""

    pod: Pod
    label: str  # the value of its role label
    follows: bool | None  # None: it did not answer
    receiver: str  # state of its stream from the primary
    names: Sequence[str] | None  # the primaries that it reports; None: members do not know the primary by name
    timeline: int = 0  # 0: it did not say
    error: str = ""

    @property
    def name(self) -> str:
        return self.pod.name


@dataclass(frozen=True, slots=True)
class ClusterView:
    """All sources at one moment."""

    members: Sequence[Member]
    record_leader: str  # the member in the leader record
    record_address: str  # the address behind the primary Service
    sync_follower: str  # by the manager's record, or by the primary where there is none
    replication: Sequence[Row]  # pg_stat_replication on the primary
    settings: Mapping[str, Any] = field(default_factory=dict)
    leader_label: str = "master"
    unsafe_durability: Sequence[str] = ()  # settings by which a write is confirmed before a second member has it
    behind: Sequence[str] = ()  # every address behind the Service for writes
    unanswered: str = ""  # why a pooler or proxy on that way did not tell where it leads
    replication_error: str = ""  # why pg_stat_replication could not be read
    mode_name: str = MODE  # what messages call the manager's switch for synchronous replication

    @property
    def knows_replication(self) -> bool:
        """Whether `replication` is a primary's answer. Otherwise an empty list says nothing about the replicas."""
        return self.leader is not None and self.leader.follows is False and not self.replication_error

    @property
    def leader(self) -> Member | None:
        """The member behind the leader address, None while there is none."""
        return next((member for member in self.members if member.pod.ip == self.record_address), None)

    @property
    def timeline(self) -> int:
        """The timeline that the primary reports, 0 when it does not."""
        return self.leader.timeline if self.leader else 0

    def lost_with(self, node: str) -> list[str]:
        """Why no member may take over when the primary's node is lost: only a synchronous replica may."""
        copies = [member for member in self.members if member.name in synchronous_in(self.replication)]
        if not copies or any(member.pod.node != node for member in copies):
            return []
        names = ", ".join(member.name for member in copies)
        return [f"every replica that may take over was on the leader's node: {names}"]

    def __str__(self) -> str:
        roles = ", ".join(
            f"{m.name} {m.label or _ROLES[m.follows]}{' (' + m.error + ')' if m.error else ''}" for m in self.members
        )
        return f"leader record {self.record_leader or 'empty'}, timeline {self.timeline or '?'}; {roles}"


def agrees_on_one_leader(followers: int) -> ComplaintMatcher[ClusterView]:
    """Matches when every source names the same primary, and it has `followers` replicas, one of them synchronous.

    A synchronous replica that no commit waits for does not count.
    """

    def complaints(view: ClusterView) -> list[str]:
        return [*disputes_in(view), *gaps_in(view, followers), *asynchrony_in(view), *view.unsafe_durability]

    return without_complaints(
        f"one leader named by every source, {followers} streaming replicas on its timeline, one of them synchronous",
        complaints,
    )


def follow_one_leader(followers: int) -> ComplaintMatcher[ClusterView]:
    return without_complaints(
        f"one leader named by every source, {followers} streaming replicas on its timeline",
        lambda view: [*disputes_in(view), *gaps_in(view, followers)],
    )


def disputes_in(view: ClusterView) -> list[str]:
    leader = view.leader
    if leader is None and len(view.behind) > 1:
        names = [member.name for member in view.members if member.pod.ip in view.behind and member.follows]
        return [f"the address for writes leads to a replica, too: {', '.join(names) or 'its pod is unknown'}"]
    if leader is None and view.unanswered:
        return [view.unanswered]
    if leader is None:
        return [f"no member has the address behind the leader name ({view.record_address or 'none'})"]
    found = []
    if view.record_leader != leader.name:
        found.append(f"the leader record names {view.record_leader or 'nobody'}, its address belongs to {leader.name}")
    labelled = [member.name for member in view.members if member.label and member.label == view.leader_label]
    if len(labelled) > 1:
        found.append(f"{len(labelled)} members are labelled leader: {', '.join(labelled)}")
    elif labelled != [leader.name] and any(member.label for member in view.members):  # not every manager labels
        found.append(f"by label {', '.join(labelled) or 'nobody'} leads, by address {leader.name}")
    accepting = [member.name for member in view.members if member.follows is False]
    if accepting != [leader.name]:
        found.append(f"{', '.join(accepting) or 'nobody'} accepts writes, by address {leader.name} leads")
    for member in view.members:
        if member.error:
            found.append(f"{member.name} {member.error}")
        elif member.names is not None and list(member.names) != [leader.name]:
            found.append(f"{member.name} takes {', '.join(member.names) or 'nobody'} for the leader")
    return found


def gaps_in(view: ClusterView, followers: int) -> list[str]:
    """What keeps the other members from being fresh replicas of the primary."""
    leader = view.leader
    if leader is None:
        return []
    others = [member for member in view.members if member is not leader]
    found = [] if len(others) == followers else [f"{len(others)} replicas instead of {followers}"]
    if view.replication_error:
        return [*found, f"{leader.name} did not list its replicas: {view.replication_error}"]
    streams = {str(row["name"]): row for row in view.replication}
    for member in others:
        row = streams.get(member.name)
        if row is None or row["state"] != "streaming" or member.receiver != "streaming":
            found.append(f"{member.name} does not stream from {leader.name}")
        elif row["lag"] is None or int(row["lag"]) >= _MEGABYTE:
            found.append(f"{member.name} is {row['lag']} bytes behind")
        if member.timeline != view.timeline:
            found.append(f"{member.name} is on timeline {member.timeline}, the leader on {view.timeline}")
    return found


def asynchrony_in(view: ClusterView) -> list[str]:
    """Why no replica is known to have each write before it is confirmed. Empty if no primary could be asked."""
    if not view.knows_replication:
        return []
    synchronous = synchronous_in(view.replication)
    if not synchronous:
        setting = _describe_synchronous_setting(view)
        if not view.replication and is_synchronous(view.settings):
            return [f"no synchronous replica is connected ({setting})"]
        return [f"replicas are asynchronous: no synchronous replica ({setting})"]
    if sorted(filter(None, view.sync_follower.split(","))) != synchronous:
        named, says = view.sync_follower or "no member", ", ".join(synchronous)
        return [f"the record names {named} as synchronous, the leader {says}"]
    return []


def _describe_synchronous_setting(view: ClusterView) -> str:
    """Return the setting that decides on synchronous replication, under the name that this manager gives it."""
    if not view.settings:
        return "according to pg_stat_replication"
    standby_names = view.settings.get("synchronous_standby_names")
    if standby_names is not None:
        return f"synchronous_standby_names is {standby_names!r}"
    value = "not set" if view.settings.get(MODE) is None else str(view.settings[MODE]).lower()
    return f"{view.settings.get(MODE_CALLED, view.mode_name)} is {value}"


def synchronous_in(replication: Sequence[Row]) -> list[str]:
    """The replicas that the primary waits for."""
    return sorted(str(row["name"]) for row in replication if row["sync_state"] in _COPYING)
