"""A PostgreSQL cluster seen from every side at once: who leads, according to whom."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from typing import TYPE_CHECKING, Any

from support.clients.sql import Account, QuestionFailed, Row, SqlClient
from support.components.leaders import Leadership
from support.components.postgres.cnpg import CloudNativePG
from support.components.postgres.manager import Manager
from support.components.postgres.patroni import Patroni
from support.components.postgres.settings import MODE, is_synchronous
from support.components.postgres.table import OwnTable, table_in
from support.components.workloads.workloads import Pod, Workload
from support.faults.scripts import DATABASE_MEMBER, SERVER_ALONE
from support.matchers import ComplaintMatcher, without_complaints
from support.profiles import model
from support.waiting import Deadline, Unknown

if TYPE_CHECKING:
    from support.components.installation import Installation

_MEGABYTE = 1_000_000  # bytes of lag that the promise allows
_ASK_S = 3.0  # a member that is well answers in milliseconds; a frozen one must not hold up the view of the others

_COPYING = ("sync", "quorum")  # as the leader says of copies that have each write before it is confirmed
_REPLICATION = """
SELECT application_name AS name, state, sync_state, pg_wal_lsn_diff(pg_current_wal_lsn(), replay_lsn)::bigint AS lag
FROM pg_stat_replication
"""
# Settings by which a write is confirmed before it is safe: the server's, and those of roles that may store sales; of
# every role where there are none.
_CARELESS = """
WITH settings AS (
  SELECT 'the server' AS whose, name, setting AS value FROM pg_settings
  UNION ALL
  SELECT coalesce(r.rolname, 'every role'), split_part(pair, '=', 1), split_part(pair, '=', 2)
  FROM pg_db_role_setting s LEFT JOIN pg_roles r ON r.oid = s.setrole CROSS JOIN unnest(s.setconfig) AS pair
  WHERE (s.setdatabase = 0 OR s.setdatabase = (SELECT oid FROM pg_database WHERE datname = current_database()))
    AND (r.oid IS NULL
      OR NOT r.rolsuper AND coalesce(has_table_privilege(r.oid, to_regclass('sales'), 'INSERT'), true)))
SELECT whose, name, value FROM settings
WHERE name = 'synchronous_commit' AND lower(value) NOT IN ('on', 'true', 'yes', '1', 'remote_apply')
   OR name = 'fsync' AND lower(value) NOT IN ('on', 'true', 'yes', '1')
"""
# A copy that does not stream tells the timeline of its last checkpoint.
_OWN_VIEW = """
SELECT pg_is_in_recovery() AS follows, (SELECT status FROM pg_stat_wal_receiver) AS receiver,
  CASE WHEN pg_is_in_recovery()
    THEN coalesce((SELECT received_tli FROM pg_stat_wal_receiver), (SELECT timeline_id FROM pg_control_checkpoint()))
    ELSE ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int
  END AS timeline
"""


@dataclass(frozen=True, slots=True)
class Member:
    """One database member and what it says of itself."""

    pod: Pod
    label: str  # role by label: leader, follower, or whatever stands there
    follows: bool | None  # None: it did not answer
    receiver: str  # state of its stream from the leader
    names: Sequence[str] | None  # whom it takes for the leader; None: members are not told who leads
    timeline: int = 0  # 0: it did not say
    error: str = ""

    @property
    def name(self) -> str:
        """The member's name."""
        return self.pod.name


@dataclass(frozen=True, slots=True)
class ClusterView:
    """All sources at one moment."""

    members: Sequence[Member]
    record_leader: str  # who the leader record names
    record_address: str  # the address behind the leader Service
    sync_follower: str  # who the synchronisation record names, or the leader where there is none
    replication: Sequence[Row]  # the leader's list of its followers
    settings: Mapping[str, Any] = field(default_factory=dict)
    leader_label: str = "master"
    careless: Sequence[str] = ()  # settings by which a write is confirmed before a second member has it
    behind: Sequence[str] = ()  # every address behind the Service for writes

    @property
    def leader(self) -> Member | None:
        """The member behind the leader address, None while there is none."""
        return next((member for member in self.members if member.pod.ip == self.record_address), None)

    @property
    def timeline(self) -> int:
        """The leader's timeline as it tells it itself, 0 when it does not."""
        return self.leader.timeline if self.leader else 0

    def lost_with(self, node: str) -> list[str]:
        """Why nobody may take over when the leader's machine is lost: only a synchronous copy may."""
        copies = [member for member in self.members if member.name in _synchronous(self.replication)]
        if not copies or any(member.pod.node != node for member in copies):
            return []
        names = ", ".join(member.name for member in copies)
        return [f"every copy that may take over was on the leader's machine: {names}"]

    def __str__(self) -> str:
        roles = ", ".join(
            f"{m.name} {m.label or 'without role'}{' (' + m.error + ')' if m.error else ''}" for m in self.members
        )
        return f"leader record {self.record_leader or 'empty'}, timeline {self.timeline or '?'}; {roles}"


class Postgres(Workload):
    """One PostgreSQL of the profile, as its members, its supervisor's records and its Services tell of it."""

    entry: model.Postgres
    labelled = True  # see Led

    def __init__(self, system: Installation, name: str) -> None:
        super().__init__(system, name)
        self.processes = DATABASE_MEMBER if self.entry.patroni else SERVER_ALONE

    @cached_property
    def sql(self) -> SqlClient:
        """Reads any member."""
        return self._sql_as(self.system.reader or self.entry.account)

    @cached_property
    def own_sql(self) -> SqlClient:
        """Writes to the suite's own table, and to nothing else."""
        return self._sql_as(self.entry.account)

    @property
    def own_table(self) -> OwnTable:
        """The suite's own table, at the leader."""
        return OwnTable(self.own_sql, self.leader_address, self.entry.account.table_schema)

    @property
    def table(self) -> str:
        """Its name, as statements have it."""
        return table_in(self.entry.account.table_schema)

    @cached_property
    def manager(self) -> Manager:
        """Who fails it over. Raises Unknown when the profile does not say."""
        if self.entry.cnpg:
            return CloudNativePG(self)
        if self.entry.patroni:
            return Patroni(self, self.entry.patroni)
        raise Unknown(f"the profile does not say what fails {self.name} over (key `patroni` or `cnpg`)")

    @property
    def roles(self) -> model.Roles:
        """How its members are labelled. Raises Unknown when nobody fails it over."""
        if self.entry.failover is None:
            raise Unknown(f"nobody fails {self.name} over, so its members have no roles")
        return self.entry.failover

    @property
    def leader_address(self) -> str:
        """The name under which clients reach the leader, with its port where that is another one than the members'."""
        service, ports = next(iter(self.entry.services.items()))
        port = "" if self.entry.port in ports else f":{min(ports)}"
        return f"{service}.{self.system.namespace}{port}"

    def silence(self, ip: str, within: float, port: int = 0) -> str:
        """See Workload."""
        sql = self._sql_as(self.system.reader or self.entry.account, port)
        try:
            return "" if sql.value(ip, "SELECT 1 AS one", within=within) == 1 else "answers nonsense"
        except QuestionFailed as error:
            return f"does not answer: {error.error}"

    def problems(self, deadline: Deadline) -> list[str]:
        """See Component: one leader that everybody agrees on, and all others follow it, as they are set to."""
        found = super().problems(deadline)
        if self.entry.failover is None:
            return found
        view = self.view(deadline)
        copied = [*_synchrony(view), *view.careless] if is_synchronous(view.settings) else []
        return [*found, *_leadership(view), *_following(view, self.entry.least - 1), *copied]

    def unrest(self, deadline: Deadline) -> list[str]:
        """See Component: who leads is not agreed, or a member does not follow. How it copies is a setting."""
        settled = follow_one_leader(self.entry.least - 1)
        return list(settled.complaints(self.view(deadline))) if self.entry.failover else []

    def leadership(self, deadline: Deadline) -> Leadership:
        """See Led. A copy is synchronous, and no write is confirmed before that one has it."""
        view = self.view(deadline)
        gaps = [*_following(view, self.entry.least - 1), *_synchrony(view), *view.careless]
        return Leadership(str(view), _leadership(view), len(view.members) - 1, gaps)

    def risks(self, deadline: Deadline) -> list[str]:
        """See Led. Without copies nobody else takes over, and the only member comes back with what it has."""
        if self.entry.failover is None or self.entry.least == 1:
            return []
        view = self.view(deadline)
        return [*_synchrony(view), *view.careless]

    def leader_record(self) -> tuple[str, str]:
        """Who the leader record names, and the one address behind the leader Service; empty when there is none.

        Where nothing fails it over, the only member leads.
        """
        if self.entry.failover is None:
            pods = self.ready_pods()
            return (pods[0].name, pods[0].ip) if len(pods) == 1 else ("", "")
        named, behind = self._leading()
        return named, behind[0] if len(behind) == 1 else ""

    def leading_pod(self) -> Pod:
        """The instance behind the leader address. Raises Unknown when there is none."""
        address = self.leader_record()[1]
        for pod in self.pods():
            if pod.ip == address and not pod.leaving:
                return pod
        raise Unknown(f"no database member has the leader's address {address or '(none)'}")

    def followers(self) -> list[Pod]:
        """The ready members that do not have the leader's address."""
        address = self.leader_record()[1]
        return [pod for pod in self.ready_pods() if pod.ip != address]

    def sync_follower(self) -> str:
        """Who has each write before it is confirmed, several with commas; empty when nobody."""
        return self._synchronous(lambda: self._replication(self.leader_record()[1]))

    def view(self, deadline: Deadline) -> ClusterView:
        """All sources, each asked anew, none longer than a few seconds."""
        named, behind = self._leading()
        address = behind[0] if len(behind) == 1 else ""
        replication = self._replication(address)
        return ClusterView(
            members=[self._member(pod, deadline) for pod in self.pods() if not pod.leaving],
            record_leader=named,
            record_address=address,
            sync_follower=self._synchronous(lambda: replication),
            replication=replication,
            settings=self.settings(),
            leader_label=self.roles.leader,
            careless=self._careless(address),
            behind=behind,
        )

    def settings(self) -> Mapping[str, Any]:
        """The live settings of the failover; empty when unreadable."""
        return self.manager.settings()

    def history(self) -> list[list[Any]]:
        """The recorded changes of leadership: timeline, position, reason, time, new leader."""
        return self.manager.history()

    def _sql_as(self, kept: model.Account, port: int = 0) -> SqlClient:
        account = Account(kept.user, self.system.secret(kept.secret), kept.database)
        return SqlClient(self.system.observer, account, port or self.entry.port)

    def _leading(self) -> tuple[str, list[str]]:
        """Who the leader record names, and every address behind the Service for writes."""
        service = next(iter(self.entry.services))
        body = self.system.cluster.get("endpoints", service, self.system.namespace)
        behind = [entry["ip"] for subset in body.get("subsets") or [] for entry in subset.get("addresses") or []]
        return self.manager.leader(body), behind

    def _synchronous(self, replication: Callable[[], Sequence[Row]]) -> str:
        noted = self.manager.synchronous()
        return ",".join(_synchronous(replication())) if noted is None else noted

    def _member(self, pod: Pod, deadline: Deadline) -> Member:
        label = pod.labels.get(self.roles.role_label, "")
        names, unsaid = self.manager.named_by(pod, deadline.left(at_most=_ASK_S) or _ASK_S)
        try:
            own = self.sql.ask(pod.ip, _OWN_VIEW, within=_ASK_S)[0]
        except QuestionFailed as error:
            return Member(pod, label, None, "", names, error=f"does not answer: {error.error}")
        receiver, timeline = str(own["receiver"] or ""), int(own["timeline"] or 0)
        return Member(pod, label, bool(own["follows"]), receiver, names, timeline, unsaid)

    def _replication(self, address: str) -> list[Row]:
        try:
            return self.sql.ask(address, _REPLICATION, within=_ASK_S) if address else []
        except QuestionFailed:
            return []  # the view then shows a leader without followers

    def _careless(self, address: str) -> list[str]:
        try:
            rows = self.sql.ask(address, _CARELESS, within=_ASK_S) if address else []
        except QuestionFailed as error:
            return [f"how writes are confirmed cannot be read ({error.error})"]
        return [
            f"a write is confirmed before a second member has it on disk: {row['name']} is {row['value']} "
            f"for {row['whose']}"
            for row in rows
        ]


def agrees_on_one_leader(followers: int) -> ComplaintMatcher[ClusterView]:
    """Matches when every source names the same leader, `followers` others follow it, and one of them synchronously.

    A synchronous follower that no write waits for is none.
    """

    def complaints(view: ClusterView) -> list[str]:
        return [*_leadership(view), *_following(view, followers), *_synchrony(view), *view.careless]

    return without_complaints(
        f"one leader named by every source, {followers} streaming followers on its timeline, one of them synchronous",
        complaints,
    )


def follow_one_leader(followers: int) -> ComplaintMatcher[ClusterView]:
    """Matches when every source names the same leader and `followers` others follow it, synchronously or not."""
    return without_complaints(
        f"one leader named by every source, {followers} streaming followers on its timeline",
        lambda view: [*_leadership(view), *_following(view, followers)],
    )


def _leadership(view: ClusterView) -> list[str]:
    leader = view.leader
    if leader is None and len(view.behind) > 1:
        names = [member.name for member in view.members if member.pod.ip in view.behind and member.follows]
        return [f"the address for writes leads to a copy, too: {', '.join(names) or 'nobody knows to which'}"]
    if leader is None:
        return [f"no member has the address behind the leader name ({view.record_address or 'none'})"]
    found = []
    if view.record_leader != leader.name:
        found.append(f"the leader record names {view.record_leader or 'nobody'}, its address belongs to {leader.name}")
    labelled = [member.name for member in view.members if member.label == view.leader_label]
    if len(labelled) > 1:
        found.append(f"{len(labelled)} members are labelled leader: {', '.join(labelled)}")
    elif labelled != [leader.name]:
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


def _following(view: ClusterView, followers: int) -> list[str]:
    leader = view.leader
    if leader is None:
        return []
    others = [member for member in view.members if member is not leader]
    found = [] if len(others) == followers else [f"{len(others)} followers instead of {followers}"]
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


def _synchrony(view: ClusterView) -> list[str]:
    synchronous = _synchronous(view.replication)
    if not synchronous:
        return [f"copies are asynchronous: no synchronous follower (synchronous_mode is {view.settings.get(MODE)})"]
    if sorted(filter(None, view.sync_follower.split(","))) != synchronous:
        named, says = view.sync_follower or "nobody", ", ".join(synchronous)
        return [f"the record names {named} as synchronous, the leader {says}"]
    return []


def _synchronous(replication: Sequence[Row]) -> list[str]:
    return sorted(str(row["name"]) for row in replication if row["sync_state"] in _COPYING)
