"""Queries a PostgreSQL cluster's members, manager and Services for its primary and replicas."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Mapping, Sequence
from functools import cached_property, partial
from types import MappingProxyType
from typing import Any, cast

from hamcrest import not_

from holdfast.base.errors import Broken, Unknown
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline, eventually, steadily
from holdfast.clients.sql import Row, SqlError
from holdfast.failover.access import Access, access_denied
from holdfast.failover.base_store import main_data_folder
from holdfast.failover.led_store import Leadership
from holdfast.failover.primary_service import PrimaryService
from holdfast.failover.store import Store
from holdfast.faults.base import Fault
from holdfast.faults.scripts import Processes
from holdfast.findings.finding import Finding, Stops
from holdfast.kube.workloads import mount_under
from holdfast.profiles.ways import Way
from holdfast.profiles.workload import WorkloadSection
from holdfast.scenario.guards.safety import LOOK_S
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.store_abilities import (
    AwaitsWorstMoment,
    DiagnosesFailover,
    ReportsBlockedFailover,
    ReportsSynchronousReplicas,
    SwitchesOver,
)
from holdfast.scenario.platform.workloads import Pod, Workload
from holdfast.stores.postgres import authentication, auto_failover, durability, host_lists, rules
from holdfast.stores.postgres.accounts import AnyPostgres
from holdfast.stores.postgres.by_sql import BySql
from holdfast.stores.postgres.manager import MANAGERS, Manager
from holdfast.stores.postgres.members import OWN_VIEW, REPLICATION, WHO, by_pod
from holdfast.stores.postgres.section import PostgresSection
from holdfast.stores.postgres.settings import PAUSED, is_synchronous
from holdfast.stores.postgres.view import (
    ClusterView,
    Member,
    asynchrony_in,
    disputes_in,
    follow_one_leader,
    gaps_in,
    synchronous_in,
)

SERVER = Processes("server", 'server() { tree "$(root postgres)"; }')  # postmaster first: it starts no further child
_HISTORY = 3  # changes of the primary that a diagnosis lists
_RENEWAL_S = 0.05  # seconds between two looks at the lease
_POLL_S = 0.5  # between two attempts to find the primary
_SECONDS = "SELECT setting::float / 1000 AS seconds FROM pg_settings WHERE name = %s"
_ASK_S = 3.0  # a member that is well answers in milliseconds; a frozen one must not hold up the view of the others


class Postgres(
    AnyPostgres,
    Store,
    AwaitsWorstMoment,
    DiagnosesFailover,
    ReportsBlockedFailover,
    ReportsSynchronousReplicas,
    SwitchesOver,
):
    """One PostgreSQL of the profile."""

    entry: PostgresSection
    labelled = True
    at_risk = MappingProxyType({Stops.PRIMARY: "PG-104", Stops.OUTAGE: "PG-109"})
    answers = (*Store.answers, rules.ASYNCHRONOUS, rules.EARLY_COMMIT, rules.UNSAFE_AT_START)
    disk_needed = 40 * 2**20  # two more segments of the write-ahead log, and the rows

    def __init__(self, system: Installation, name: str) -> None:
        super().__init__(system, name)
        beside = [self.entry.manager_port] if self.entry.manager_port else []
        self._access = Access(self, self.entry.port, "port", "", beside)
        self._way = PrimaryService(self, self.entry.primary_endpoint.name)

    @classmethod
    def processes_of(cls, entry: WorkloadSection) -> Sequence[Processes]:
        """Its manager's first, so that this does not see the server stop."""
        key = cast(PostgresSection, entry).manager
        return (*(MANAGERS[key].processes if key else ()), SERVER)

    @cached_property
    def manager(self) -> Manager:
        """What fails it over; without one, only the members are asked."""
        return MANAGERS[self.entry.manager].open(self, self.entry.failover) if self.entry.manager else BySql(self)

    @property
    def keeps_record(self) -> bool:
        """Whether its manager records which member leads, and each change."""
        return bool(getattr(self.manager, "keeps_record", True))

    @property
    def roles(self) -> tuple[str, str, str]:
        """The role label, and its values on the primary and on a replica; empty where none is known."""
        return self.entry.failover.roles if self.entry.failover else ("", "", "")

    @property
    def leader_address(self) -> str:
        """The name under which clients reach the primary, with its port where that is another one than the members'."""
        return self.address_of(self.entry.primary_endpoint)

    def address_of(self, endpoint: Way) -> str:
        """Return the endpoint as the observer resolves it, with its port if that differs from the members'."""
        hosts = ",".join(f"{host.name}.{self.system.namespace}" for host in endpoint.hosts)
        return hosts if endpoint.port == self.entry.port else f"{hosts}:{endpoint.port}"

    def silence(self, ip: str, within: float, port: int = 0) -> str:
        sql = self._sql_as(self._reader, port)
        try:
            one = sql.value(ip, "SELECT 1 AS one", within=within)
        except SqlError as error:
            self._demand_authentication(ip, error)
            return f"does not answer: {error.error}"
        self._access.proven |= self.entry.least == 1
        return "" if one == 1 else "answers nonsense"

    def problems(self, deadline: Deadline) -> list[str]:
        """Also requires one undisputed primary whose replicas follow it as configured."""
        found = Workload.problems(self, deadline)
        if not self.is_watched:
            return found
        view = self.view(deadline)
        copied = [*asynchrony_in(view), *view.unsafe_durability] if is_synchronous(view.settings) else []
        return [*found, *disputes_in(view), *gaps_in(view, self.entry.least - 1), *copied]

    def unsettled(self, deadline: Deadline) -> list[str]:
        """The primary is disputed, or a replica does not stream. Asynchronous replication is only a setting."""
        settled = follow_one_leader(self.entry.least - 1)
        return list(settled.complaints(self.view(deadline))) if self.is_watched else []

    def leadership(self, deadline: Deadline) -> Leadership:
        """It is also a gap when no replica is synchronous, or a commit does not wait for it."""
        view = self.view(deadline)
        copied = [*asynchrony_in(view), *view.unsafe_durability] if self.entry.failover else []
        gaps = [*gaps_in(view, self.entry.least - 1), *copied]
        leader = view.leader.pod if view.leader else None
        silent = [member.name for member in view.members if member.error]
        return Leadership(
            str(view), disputes_in(view), len(view.members) - 1, gaps, leader, view.timeline, silent=silent
        )

    def risks(self, deadline: Deadline) -> list[str]:
        """Every member's settings count, since each may be promoted. Raises Unknown when they cannot be read."""
        if self.entry.failover is None or self.entry.least == 1:
            self.demand_access()
            if not (pods := self.ready_pods()):
                raise Unknown(f"no member of {self.name} is ready to tell its settings")
            primary = self.leading_pod() if pods[1:] else pods[0]
            counts = not self.entry.failover and (self.is_watched or self._on_no_volume(primary))
            lost = rules.detect_missing_volume(self, primary) if counts else []
            return self._losses(primary, [], lost, replicated=False)
        view = self.view(deadline)
        while not view.knows_replication and len(view.behind) < 2 and not deadline.over:  # a failover may be ending
            SYSTEM_CLOCK.sleep(deadline.left(at_most=_POLL_S))
            view = self.view(deadline)
        if view.leader is None or not view.knows_replication:
            reasons = "; ".join(disputes_in(view)) or view.replication_error
            raise Unknown(f"no primary of {self.name} could be asked whether its replicas are synchronous: {reasons}")
        replicas = [member.pod for member in view.members if member.follows]
        by_setting = view.settings and not is_synchronous(view.settings) and not gaps_in(view, self.entry.least - 1)
        if getattr(self.entry.failover, "name", "") == auto_failover.NAME:
            by_setting = False  # it clears the setting while a standby catches up, and then restores it
        behind = [rules.ASYNCHRONOUS.found(one, passing=not by_setting) for one in asynchrony_in(view)]
        return self._losses(view.leader.pod, replicas, behind)

    def findings(self, deadline: Deadline, only: Stops | None = None) -> list[Finding]:
        """Return the findings. A write Service that selects replicas is listed although it hides the primary."""
        try:
            return super().findings(deadline, only)
        except Unknown:
            wrong_services = [finding for finding in self.declared if finding.rule is rules.WRITES_REACH_REPLICAS]
            if only is not None or not wrong_services:
                raise
            return self.mended(wrong_services)

    def _on_no_volume(self, pod: Pod) -> bool:
        """Return whether the data is not even on an emptyDir, so that a crash loses it, too."""
        folder = main_data_folder(self, pod)
        body = self.system.cluster.get("pods", pod.name, self.system.namespace)
        return bool(folder) and mount_under(body, self.entry.container, folder) is None

    def demand_access(self) -> None:
        """AccessDenied: if a member keeps the suite out."""
        pods = [pod for pod in self.pods() if not pod.leaving]
        self._access.judge(pods, {pod.name: told for pod in pods if (told := self.silence(pod.ip, _ASK_S))})

    def leader_record(self) -> tuple[str, str]:
        """The member in the leader record, and the address of the one that writes go to; empty when there is none.

        Without a failover manager, an only member is the primary.
        """
        if self.entry.failover is None and self.entry.least == 1:
            pods = self.ready_pods()
            return (pods[0].name, pods[0].ip) if len(pods) == 1 else ("", "")
        named, behind, _ = self._leading()
        return named, behind[0] if len(behind) == 1 else ""

    def leading_pod(self) -> Pod:
        """The pod behind the write Service. Raises Unknown when there is none."""
        address = self.leader_record()[1]
        for pod in self.pods():
            if pod.ip == address and not pod.leaving:
                return pod
        raise Unknown(f"no database member has the leader's address {address or '(none)'}")

    def followers(self) -> list[Pod]:
        address = self.leader_record()[1]
        return [pod for pod in self.ready_pods() if pod.ip != address]

    def sync_follower(self) -> str:
        """The synchronous replicas, comma-separated."""
        return self._synchronous(lambda: self._replication(self.leader_record()[1])[0])

    def view(self, deadline: Deadline) -> ClusterView:
        """All sources, each asked anew, none longer than a few seconds."""
        del deadline  # a member that was given only its last milliseconds would look silent
        named, behind, unanswered = self._leading()
        address = behind[0] if len(behind) == 1 else ""
        replication, replication_error = self._replication(address)
        return ClusterView(
            members=self._members(),
            record_leader=named,
            record_address=address,
            sync_follower=self._synchronous(lambda: replication),
            replication=replication,
            settings=self.settings(),
            leader_label=self.roles[1],
            unsafe_durability=self._unsafe_durability(address) if self.entry.failover else (),
            behind=behind,
            unanswered=unanswered,
            replication_error=replication_error,
            mode_name=getattr(self.manager, "mode_name", "synchronous replication"),
        )

    def settings(self) -> Mapping[str, Any]:
        """The live settings of the failover; empty when unreadable."""
        return self.manager.settings()

    def history(self) -> list[list[Any]]:
        """The recorded changes of leadership: timeline, position, reason, time, new primary."""
        return self.manager.history()

    def synchronous(self) -> list[str]:
        return list(filter(None, self.sync_follower().split(",")))

    def evictable(self) -> list[Pod]:
        """Only replicas, the synchronous one last: moving the primary costs seconds, which is another promise."""
        waited_for = self.synchronous()
        return sorted(self.followers(), key=lambda pod: pod.name in waited_for)

    def switchover(self, leader: Pod, candidate: str, *, awaited: bool) -> Fault:
        return self.manager.handover(leader, candidate, awaited=awaited)

    def await_worst_moment(self) -> None:
        """Just after the primary has renewed its lease, where the manager tells when it does."""
        renewal: Callable[[], str] = getattr(self.manager, "renewal", str) if self.entry.failover else str
        if last := renewal():
            loop_wait = self.manager.timing(self.settings(), self.system.clients()).loop_wait
            with contextlib.suppress(Broken):  # the takeover is measured all the same
                reason = "The primary must renew its lease"
                eventually(lambda _: renewal(), not_(last), loop_wait + _ASK_S, reason, pause=steadily(_RENEWAL_S))

    def data_folders(self, pod: Pod) -> list[str]:
        """The data directory, and the write-ahead log in it."""
        folder = str(self.sql.value(pod.ip, "SELECT current_setting('data_directory') AS folder"))
        return [folder, f"{folder}/pg_wal"]

    def _known_data_folders(self, pod: Pod) -> list[str]:
        """pg_settings hides it from an account without pg_monitor, and logs no error; PGDATA tells then."""
        body = self.system.cluster.get("pods", pod.name, self.system.namespace)
        own = (one for one in body["spec"]["containers"] if one["name"] == self.entry.container)
        folder = next((its.get("value") for one in own for its in one.get("env", []) if its["name"] == "PGDATA"), "")
        with contextlib.suppress(SqlError, Unknown):
            folder = self.sql.value(pod.ip, "SELECT setting FROM pg_settings WHERE name = 'data_directory'")
        return [folder, f"{folder}/pg_wal"] if folder and "$" not in folder else []

    def seconds_of(self, setting: str) -> float:
        """A setting of the primary whose unit is milliseconds, in seconds."""
        return float(self.sql.value(self.leader_address, _SECONDS, [setting]))

    def failover_blocked(self) -> str:
        """A manager that is paused."""
        return PAUSED if self.manager.timing(self.view(Deadline(LOOK_S)).settings, self.system.clients()).paused else ""

    def failover_report(self, limit: float) -> tuple[Sequence[str], Sequence[str]]:
        """Raises Unknown when the manager's settings cannot be read."""
        if not (live := self.settings()):
            raise Unknown("the live settings of the failover cannot be read")
        settings = self.manager.timing(live, self.system.clients())
        history = [" ".join(map(str, entry[:5])) for entry in self.history()[-_HISTORY:]]
        seen = [", ".join(f"{name} {value}" for name, value in settings.lines()), str(settings.takeover())]
        return [*seen, f"history: {'; '.join(history) or 'no change of leadership yet'}"], settings.blame(limit)

    def _leading(self) -> tuple[str, list[str], str]:
        """The member in the leader record, the addresses to which writes go, and why a proxy did not tell them."""
        behind = self._way.look()
        host_lists.require_write_endpoint(self, self._way.service, behind)
        addresses, unanswered = behind.addresses, ""
        if behind.proxied:
            try:
                addresses = self.answering(self._way, self.leader_address)
            except SqlError as error:
                endpoint = self.entry.primary_endpoint
                explain = authentication.turned_away if endpoint.is_host_list else authentication.of_proxy
                if not self._way.proven and (refused := explain(self.name, endpoint.name, self.account, error)):
                    raise refused from error
                self._way.demand_access(behind, error.error)
                addresses, unanswered = [], f"no member answers {endpoint.title}: {error.error}"
        if self.keeps_record:
            return self.manager.leader(behind.endpoints), addresses, unanswered
        return next((pod.name for pod in self.pods() if [pod.ip] == addresses), ""), addresses, unanswered

    def answering(self, way: PrimaryService, address: str) -> list[str]:
        """The address of the member that answers through a proxy. Raises SqlError, or AccessDenied if none is."""
        started, pods = self.own_sql.value(address, WHO, within=_ASK_S), self.pods()
        members = [] if started in self.aliases else [self._member(pod) for pod in pods]
        if members and started not in self.aliases and all(one.follows is not None for one in members):
            way.refuse_stranger()
        way.proven = True
        return [pod.ip for pod in pods if pod.name == self.aliases.get(started)]

    def _synchronous(self, replication: Callable[[], Sequence[Row]]) -> str:
        noted = self.manager.synchronous()
        return ",".join(synchronous_in(replication())) if noted is None else noted

    def _demand_authentication(self, who: str, error: SqlError) -> None:
        """A member that forgets the account after all have accepted it has come back without its data."""
        if not self._access.proven and (refused := authentication.turned_away(self.name, who, self._reader, error)):
            raise refused from error

    def _members(self) -> list[Member]:
        members = [self._member(pod) for pod in self.pods() if not pod.leaving]
        if sum(member.follows is False for member in members) > 1:
            return members  # two primaries break the promise, even if another member denies access
        silent = {member.name: member.error for member in members if member.follows is None}
        doubt = silent and not self._access.proven
        self._access.judge([one.pod for one in members], silent, down=self.manager.stopped() if doubt else ())
        answering = [member for member in members if member.name not in silent]
        self.manager.demand_access(
            [one.pod for one in answering], {one.name: one.error for one in answering if one.error}
        )
        return members

    def _member(self, pod: Pod) -> Member:
        label = pod.labels.get(self.roles[0], "")
        names, unsaid = self.manager.named_by(pod, _ASK_S)
        try:
            own = self.sql.ask(pod.ip, OWN_VIEW, within=_ASK_S)[0]
        except SqlError as error:
            self._demand_authentication(pod.name, error)
            return Member(pod, label, None, "", names, error=f"does not answer: {error.error}")
        self.aliases[str(own.get("started"))] = pod.name
        receiver, timeline = str(own["receiver"] or ""), int(own["timeline"] or 0)
        return Member(pod, label, bool(own["follows"]), receiver, names, timeline, unsaid)

    def _replication(self, address: str) -> tuple[list[Row], str]:
        """Return the primary's pg_stat_replication, and the error if it could not be read."""
        try:
            rows = self.sql.ask(address, REPLICATION, within=_ASK_S) if address else []
        except SqlError as error:
            return [], error.error
        if any(row["state"] is None for row in rows):
            seen = f"pg_stat_replication hides the state of the replicas from {self._reader.user}"
            raise access_denied(self.name, seen, authentication.filled(authentication.MONITOR, self._reader))
        replicas = [pod for pod in self.pods() if pod.ip != address] if rows else []
        return by_pod(rows, replicas), ""

    def _unsafe_durability(self, address: str) -> list[str]:
        try:
            settings = durability.read_settings(self.sql, address) if address else []
        except SqlError as error:
            return [f"how writes are confirmed cannot be read ({error.error})"]
        return [risk for one in settings if (risk := one.risk())]

    def _losses(
        self, leader: Pod, replicas: Sequence[Pod], known: Sequence[str] = (), *, replicated: bool = True
    ) -> list[str]:
        """The known risks, and those of settings and tables. AccessDenied: if there is none but one may be hidden."""
        sql_in = partial(self._sql_as, self._reader, 0)
        declared = [one for one in self.declared if one.rule is rules.UNSAFE_AT_START]
        found, hidden = durability.risks_of(sql_in, leader, replicas, declared, replicated=replicated)
        if hidden and not (known or found):
            raise durability.kept_hidden(self.name, self._reader)
        return [*known, *found]


def postgres_of(system: Installation) -> Postgres:
    """The database of a scenario whose sentences are PostgreSQL's own."""
    return cast(Postgres, system.database)
