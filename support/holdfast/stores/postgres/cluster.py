"""Queries a PostgreSQL cluster's members, manager and Services for its primary and replicas."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Mapping, Sequence
from functools import cached_property, partial
from types import MappingProxyType
from typing import Any, cast

from hamcrest import not_

from holdfast.plugin.faults import Fault, Processes
from holdfast.plugin.store import (
    MEMBER_QUERY_TIMEOUT_S,
    SYSTEM_CLOCK,
    Access,
    AwaitsWorstMoment,
    Broken,
    Complaint,
    Deadline,
    DiagnosesFailover,
    Finding,
    Installation,
    Leadership,
    Pod,
    PrimaryService,
    ReportsBlockedFailover,
    ReportsSynchronousReplicas,
    SqlError,
    Stops,
    Store,
    SwitchesOver,
    Unknown,
    Workload,
    WorkloadSection,
    WriteEndpoint,
    access_denied,
    eventually,
)
from holdfast.stores.postgres.accounts import PostgresBase
from holdfast.stores.postgres.by_sql import BySql
from holdfast.stores.postgres.manager import MANAGERS, Manager
from holdfast.stores.postgres.members import IDENTITY_SQL, MEMBER_STATE_SQL, REPLICATION_SQL, with_pod_names
from holdfast.stores.postgres.section import PostgresSection
from holdfast.stores.postgres.settings import PAUSED, is_synchronous
from holdfast.stores.postgres.view import (
    ClusterView,
    PostgresMember,
    find_primary_disagreements,
    find_replica_problems,
    find_sync_problems,
    follow_one_primary,
    synchronous_replica_names,
)
lazy from holdfast.stores.postgres import authentication, auto_failover, durability, host_lists, rules

# The postmaster is listed first, so that it cannot start more children.
SERVER = Processes("server", 'server() { tree "$(root postgres)"; }')
_HISTORY_ENTRIES = 3  # how many changes of primary a diagnosis lists
_LEASE_POLL_S = 0.05
_PRIMARY_POLL_S = 0.5
_SETTING_SECONDS_SQL = "SELECT setting::float / 1000 AS seconds FROM pg_settings WHERE name = %s"
_QUERY_TIMEOUT_S = 3.0  # a healthy member responds in milliseconds, and a frozen one must not delay the others


class Postgres(
    PostgresBase,
    Store,
    AwaitsWorstMoment,
    DiagnosesFailover,
    ReportsBlockedFailover,
    ReportsSynchronousReplicas,
    SwitchesOver,
):
    """A PostgreSQL database in the cluster. It reads the members' roles, replication state and settings."""

    entry: PostgresSection
    has_primary_label = True
    promises_at_risk = MappingProxyType({Stops.PRIMARY: "PG-104", Stops.OUTAGE: "PG-109"})
    answers = (*Store.answers, rules.ASYNCHRONOUS, rules.EARLY_COMMIT, rules.UNSAFE_AT_START)
    disk_needed = 40 * 2**20  # two more segments of the write-ahead log, and the rows

    def __init__(self, system: Installation, name: str) -> None:
        super().__init__(system, name)
        manager_ports = [self.entry.manager_port] if self.entry.manager_port else []
        self._access = Access(self, self.entry.port, "port", "", manager_ports)
        self._write_service = PrimaryService(self, self.entry.primary_endpoint.name)

    @classmethod
    def processes_of(cls, entry: WorkloadSection) -> Sequence[Processes]:
        """Return a member's processes. The failover manager comes first, so that it does not see the server stop."""
        key = cast(PostgresSection, entry).manager
        manager_processes = MANAGERS[key].processes if key else ()
        return (*manager_processes, SERVER)

    @cached_property
    def manager(self) -> Manager:
        """The client for the failover manager, or a SQL-only fallback if the database has none."""
        return MANAGERS[self.entry.manager].open(self, self.entry.failover) if self.entry.manager else BySql(self)

    @property
    def keeps_record(self) -> bool:
        """Whether the failover manager records the current primary and each change of primary."""
        return bool(getattr(self.manager, "keeps_record", True))

    @property
    def roles(self) -> tuple[str, str, str]:
        """The role label, and its values on the primary and on a replica; empty where none is known."""
        return self.entry.failover.roles if self.entry.failover else ("", "", "")

    @property
    def primary_address(self) -> str:
        """The host name at which clients reach the primary, with its port if that differs from the members'."""
        return self.address_of(self.entry.primary_endpoint)

    def address_of(self, endpoint: WriteEndpoint) -> str:
        """Return the endpoint as the observer resolves it, with its port if that differs from the members'."""
        hosts = ",".join(self.host_of(host.name) for host in endpoint.hosts)
        return hosts if endpoint.port == self.entry.port else f"{hosts}:{endpoint.port}"

    def health_check_error(self, ip: str, within: float, port: int = 0) -> str:
        """Run `SELECT 1` on a server. Return why it failed, or an empty string if it succeeded."""
        sql = self._sql_as(self._reader, port)
        try:
            result = sql.value(ip, "SELECT 1 AS one", within=within)
        except SqlError as error:
            self._raise_if_login_rejected(ip, error)
            return f"does not respond: {error.error}"
        self._access.proven |= self.entry.min_pods == 1
        return "" if result == 1 else "returns a wrong result for SELECT 1"

    def problems(self, deadline: Deadline) -> Sequence[Complaint]:
        """Return why the database is unhealthy: unready pods, no agreed primary, or replication not as configured."""
        pod_problems = Workload.problems(self, deadline)
        if not self.roles_affect_health:
            return pod_problems
        view = self.view(deadline)
        sync_problems = [*find_sync_problems(view), *view.unsafe_durability] if is_synchronous(view.settings) else []
        return [
            *pod_problems,
            *find_primary_disagreements(view),
            *find_replica_problems(view, self.entry.min_pods - 1),
            *sync_problems,
        ]

    def unsettled(self, deadline: Deadline) -> list[str]:
        """Return signs of an unfinished failover: no agreed primary, or a replica that is not streaming.

        Asynchronous replication is a setting and not a transient state, so it is not listed.
        """
        matcher = follow_one_primary(self.entry.min_pods - 1)
        return list(matcher.complaints(self.view(deadline))) if self.roles_affect_health else []

    def leadership(self, deadline: Deadline) -> Leadership:
        """Return the current primary and any problems with the roles or the replication.

        With a failover manager, it is also a problem if no replica is synchronous, or if commits do not wait for it.
        """
        view = self.view(deadline)
        sync_problems = [*find_sync_problems(view), *view.unsafe_durability] if self.entry.failover else []
        replica_problems = [*find_replica_problems(view, self.entry.min_pods - 1), *sync_problems]
        primary = view.primary.pod if view.primary else None
        unresponsive = [member.name for member in view.members if member.error]
        return Leadership(
            str(view),
            find_primary_disagreements(view),
            len(view.members) - 1,
            replica_problems,
            primary,
            view.timeline,
            silent=unresponsive,
        )

    def risks(self, deadline: Deadline) -> Sequence[Complaint]:
        """Return the settings that can lose confirmed writes. Raise Unknown if they cannot be read.

        With a failover manager, every member is checked, because any of them may be promoted.
        """
        if self.entry.failover is None or self.entry.min_pods == 1:
            self.require_access()
            if not (pods := self.ready_pods()):
                raise Unknown(f"the settings of {self.name} cannot be read, because none of its members is ready")
            primary = self.leading_pod() if len(pods) > 1 else pods[0]
            check_volume = not self.entry.failover and (self.roles_affect_health or self._lacks_data_volume(primary))
            volume_findings = rules.detect_missing_volume(self, primary) if check_volume else []
            return self._find_data_loss_risks(primary, [], volume_findings, replicated=False)
        view = self.view(deadline)
        # A failover may be just ending, so wait for a primary.
        while not view.knows_replication and len(view.write_addresses) < 2 and not deadline.over:
            SYSTEM_CLOCK.sleep(deadline.left(at_most=_PRIMARY_POLL_S))
            view = self.view(deadline)
        if view.primary is None or not view.knows_replication:
            reasons = "; ".join(find_primary_disagreements(view)) or view.replication_error
            raise Unknown(f"the replication state of {self.name} cannot be read from a primary: {reasons}")
        replicas = [member.pod for member in view.members if member.in_recovery]
        is_configured_async = (
            view.settings
            and not is_synchronous(view.settings)
            and not find_replica_problems(view, self.entry.min_pods - 1)
        )
        if getattr(self.entry.failover, "name", "") == auto_failover.NAME:
            is_configured_async = False  # it clears the setting while a standby catches up, and then restores it
        async_findings = [
            rules.ASYNCHRONOUS.found(problem, passing=not is_configured_async) for problem in find_sync_problems(view)
        ]
        return self._find_data_loss_risks(view.primary.pod, replicas, async_findings)

    def findings(self, deadline: Deadline, only: Stops | None = None) -> list[Finding]:
        """Return the settings that put promises at risk.

        A write Service that also selects replicas is reported even though it keeps holdfast from finding the primary.
        """
        try:
            return super().findings(deadline, only)
        except Unknown:
            wrong_services = [
                finding for finding in self.manifest_findings if finding.rule is rules.WRITES_REACH_REPLICAS
            ]
            if only is not None or not wrong_services:
                raise
            return self.with_fixes(wrong_services)

    def _lacks_data_volume(self, pod: Pod) -> bool:
        """Return whether the pod's data is on no volume, not even an emptyDir, so that a container crash loses it."""
        folder = self.main_data_folder(pod)
        return bool(folder) and self.spec_of(pod).mount_of(folder) is None

    def require_access(self) -> None:
        """Raise AccessDenied if holdfast cannot connect or log in to a member."""
        pods = [pod for pod in self.pods() if not pod.leaving]
        self._access.raise_if_blocked(
            pods, {pod.name: error for pod in pods if (error := self.health_check_error(pod.ip, _QUERY_TIMEOUT_S))}
        )

    def leader_record(self) -> tuple[str, str]:
        """Return the primary's name according to the failover manager, and the IP address that writes are routed to.

        Each is an empty string if there is none. Without a failover manager, a single member is the primary.
        """
        if self.entry.failover is None and self.entry.min_pods == 1:
            pods = self.ready_pods()
            return (pods[0].name, pods[0].ip) if len(pods) == 1 else ("", "")
        recorded_primary, write_ips, _ = self._locate_primary()
        return recorded_primary, write_ips[0] if len(write_ips) == 1 else ""

    def leading_pod(self) -> Pod:
        """Return the primary's pod, which is the one behind the write Service. Raise Unknown if there is none."""
        address = self.leader_record()[1]
        for pod in self.pods():
            if pod.ip == address and not pod.leaving:
                return pod
        raise Unknown(f"no database member has the IP address that writes are routed to ({address or 'none'})")

    def followers(self) -> list[Pod]:
        """Return the ready replica pods."""
        address = self.leader_record()[1]
        return [pod for pod in self.ready_pods() if pod.ip != address]

    def synchronous_replicas_csv(self) -> str:
        """Return the names of the synchronous replicas, separated by commas."""
        return self._synchronous_names(lambda: self._read_replication(self.leader_record()[1])[0])

    def view(self, deadline: Deadline) -> ClusterView:
        """Query the members, the failover manager and the write Service, and return a snapshot of the cluster's state.

        Nothing is cached, and each query times out after a few seconds.
        """
        del deadline  # a member that got only the deadline's last milliseconds would seem unresponsive
        recorded_primary, write_ips, proxy_error = self._locate_primary()
        address = write_ips[0] if len(write_ips) == 1 else ""
        replication, replication_error = self._read_replication(address)
        return ClusterView(
            members=self._query_members(),
            recorded_primary=recorded_primary,
            primary_ip=address,
            synchronous_replicas=self._synchronous_names(lambda: replication),
            replication=replication,
            settings=self.settings(),
            primary_label=self.roles[1],
            unsafe_durability=self._find_unsafe_durability(address) if self.entry.failover else (),
            write_addresses=write_ips,
            proxy_error=proxy_error,
            replication_error=replication_error,
            mode_name=getattr(self.manager, "mode_name", "synchronous replication"),
        )

    def settings(self) -> Mapping[str, Any]:
        """Return the failover manager's live settings, or an empty mapping if they cannot be read."""
        return self.manager.settings()

    def history(self) -> list[list[Any]]:
        """Return the recorded changes of primary, each as [timeline, WAL position, reason, time, new primary]."""
        return self.manager.history()

    def synchronous(self) -> list[str]:
        """Return the names of the synchronous replicas."""
        return list(filter(None, self.synchronous_replicas_csv().split(",")))

    def evictable(self) -> list[Pod]:
        """Return the pods that an eviction test may evict: the replicas, with the synchronous ones last.

        Evicting the primary causes seconds of downtime, which a different promise covers.
        """
        synchronous_names = self.synchronous()
        return sorted(self.followers(), key=lambda pod: pod.name in synchronous_names)

    def switchover(self, primary: Pod, candidate: str, *, awaited: bool) -> Fault:
        """Return a fault that requests a switchover to `candidate`. With `awaited`, it fails unless that happens."""
        return self.manager.handover(primary, candidate, awaited=awaited)

    def await_worst_moment(self) -> None:
        """Wait until the primary has just renewed its lease, which is when a failover takes longest.

        Return at once if the failover manager does not report renewals.
        """
        read_renewal: Callable[[], str] = getattr(self.manager, "renewal", str) if self.entry.failover else str
        if last_renewal := read_renewal():
            loop_wait = self.manager.timing(self.settings(), self.system.clients()).loop_wait
            with contextlib.suppress(Broken):  # the takeover is measured all the same
                reason = "The primary must renew its lease"
                eventually(
                    lambda _: read_renewal(),
                    not_(last_renewal),
                    loop_wait + _QUERY_TIMEOUT_S,
                    reason,
                    pause=lambda deadline: SYSTEM_CLOCK.sleep(deadline.left(at_most=_LEASE_POLL_S)),
                )

    def data_folders(self, pod: Pod) -> list[str]:
        """Return the paths of the pod's data directory and WAL directory."""
        folder = str(self.sql.value(pod.ip, "SELECT current_setting('data_directory') AS folder"))
        return [folder, f"{folder}/pg_wal"]

    def _known_data_folders(self, pod: Pod) -> list[str]:
        """Return the paths of the pod's data and WAL directories, or an empty list if they cannot be determined.

        pg_settings hides the path from an account without pg_monitor, and logs no error. PGDATA is the fallback.
        """
        folder = self.spec_of(pod).variables.get("PGDATA", "")
        with contextlib.suppress(SqlError, Unknown):
            folder = self.sql.value(pod.ip, "SELECT setting FROM pg_settings WHERE name = 'data_directory'")
        return [folder, f"{folder}/pg_wal"] if folder and "$" not in folder else []

    def read_setting_seconds(self, setting: str) -> float:
        """Read a millisecond setting from the primary, and return its value in seconds."""
        return float(self.sql.value(self.primary_address, _SETTING_SECONDS_SQL, [setting]))

    def failover_blocked(self) -> str:
        """Return a message if automatic failover is paused, or else an empty string."""
        live_settings = self.view(Deadline(MEMBER_QUERY_TIMEOUT_S)).settings
        timing = self.manager.timing(live_settings, self.system.clients())
        return PAUSED if timing.paused else ""

    def failover_report(self, limit: float) -> tuple[Sequence[str], Sequence[Complaint]]:
        """Return lines about the failover settings and history, and the reasons why a failover would exceed `limit`.

        Raise Unknown if the failover manager's settings cannot be read.
        """
        if not (live_settings := self.settings()):
            raise Unknown("the failover manager's live settings cannot be read")
        settings = self.manager.timing(live_settings, self.system.clients())
        history = [" ".join(map(str, entry[:5])) for entry in self.history()[-_HISTORY_ENTRIES:]]
        observations = [", ".join(f"{name} {value}" for name, value in settings.lines()), str(settings.takeover())]
        observations.append(f"history: {'; '.join(history) or 'the primary has not changed yet'}")
        return observations, settings.blame(limit)

    def _locate_primary(self) -> tuple[str, list[str], str]:
        """Return the recorded primary's name, the IP addresses that writes are routed to, and any proxy error."""
        backends = self._write_service.read_backends()
        host_lists.require_write_endpoint(self, self._write_service.service, backends)
        addresses, proxy_error = backends.addresses, ""
        if backends.proxied:
            try:
                addresses = self.identify_behind_proxy(self._write_service, self.primary_address)
            except SqlError as error:
                endpoint = self.entry.primary_endpoint
                explain = (
                    authentication.explain_server_rejection
                    if endpoint.is_host_list
                    else authentication.explain_pooler_rejection
                )
                if not self._write_service.has_responded and (
                    denied := explain(self.name, endpoint.name, self.account, error)
                ):
                    raise denied from error
                self._write_service.require_proxy_access(backends, error.error)
                addresses = []
                proxy_error = f"no member responds {endpoint.title}: {error.error}"
        if self.keeps_record:
            return self.manager.recorded_primary(backends.endpoints), addresses, proxy_error
        return next((pod.name for pod in self.pods() if [pod.ip] == addresses), ""), addresses, proxy_error

    def identify_behind_proxy(self, service: PrimaryService, address: str) -> list[str]:
        """Query through a proxy, and return a list with the IP address of the member that responds, if it is known.

        Raise SqlError if the query fails, and AccessDenied if the server is not a member of this database.
        """
        started = self.writer_sql.value(address, IDENTITY_SQL, within=_QUERY_TIMEOUT_S)
        pods = self.pods()
        # Querying a member adds its start time to `aliases`.
        members = [] if started in self.aliases else [self._query_member(pod) for pod in pods]
        if members and started not in self.aliases and all(member.in_recovery is not None for member in members):
            service.reject_foreign_server()
        service.has_responded = True
        return [pod.ip for pod in pods if pod.name == self.aliases.get(started)]

    def _synchronous_names(self, read_replication: Callable[[], Sequence[Mapping[str, Any]]]) -> str:
        """Return the comma-separated synchronous replicas, from the failover manager or else pg_stat_replication."""
        recorded = self.manager.synchronous()
        return ",".join(synchronous_replica_names(read_replication())) if recorded is None else recorded

    def _raise_if_login_rejected(self, host: str, error: SqlError) -> None:
        """Raise AccessDenied if the error is a rejected login, unless all members have accepted the account before.

        A later rejection is not a mistake in the profile: it means that the member came back without its data.
        """
        if self._access.proven:
            return
        if denied := authentication.explain_server_rejection(self.name, host, self._reader, error):
            raise denied from error

    def _query_members(self) -> list[PostgresMember]:
        """Return the state of every member that is not terminating. Raise AccessDenied if one blocks holdfast."""
        members = [self._query_member(pod) for pod in self.pods() if not pod.leaving]
        if sum(member.in_recovery is False for member in members) > 1:
            return members  # two primaries break the promise, even if another member denies access
        errors = {member.name: member.error for member in members if member.in_recovery is None}
        may_be_blocked = errors and not self._access.proven
        self._access.raise_if_blocked(
            [member.pod for member in members], errors, down=self.manager.stopped() if may_be_blocked else ()
        )
        responsive = [member for member in members if member.name not in errors]
        self.manager.require_access(
            [member.pod for member in responsive], {member.name: member.error for member in responsive if member.error}
        )
        return members

    def _query_member(self, pod: Pod) -> PostgresMember:
        """Return the role and timeline that a member reports, and remember its start time to identify it by."""
        label = pod.labels.get(self.roles[0], "")
        reported_primaries, manager_error = self.manager.named_by(pod, _QUERY_TIMEOUT_S)
        try:
            state = self.sql.ask(pod.ip, MEMBER_STATE_SQL, within=_QUERY_TIMEOUT_S)[0]
        except SqlError as error:
            self._raise_if_login_rejected(pod.name, error)
            return PostgresMember(pod, label, None, "", reported_primaries, error=f"does not respond: {error.error}")
        self.aliases[str(state.get("started"))] = pod.name
        receiver, timeline = str(state["receiver"] or ""), int(state["timeline"] or 0)
        return PostgresMember(pod, label, bool(state["follows"]), receiver, reported_primaries, timeline, manager_error)

    def _read_replication(self, address: str) -> tuple[list[Mapping[str, Any]], str]:
        """Return the primary's pg_stat_replication, and the error if it could not be read."""
        try:
            rows = self.sql.ask(address, REPLICATION_SQL, within=_QUERY_TIMEOUT_S) if address else []
        except SqlError as error:
            return [], error.error
        if any(row["state"] is None for row in rows):
            observation = f"pg_stat_replication hides the state of the replicas from {self._reader.user}"
            raise access_denied(
                self.name, observation, authentication.format_remedy(authentication.GRANT_MONITOR, self._reader)
            )
        replicas = [pod for pod in self.pods() if pod.ip != address] if rows else []
        return with_pod_names(rows, replicas), ""

    def _find_unsafe_durability(self, address: str) -> list[str]:
        """Return a message for each setting that lets the server confirm a write before it is safely on disk."""
        try:
            settings = durability.read_settings(self.sql, address) if address else []
        except SqlError as error:
            return [f"the settings fsync and synchronous_commit cannot be read ({error.error})"]
        return [risk for setting in settings if (risk := setting.risk())]

    def _find_data_loss_risks(
        self, primary: Pod, replicas: Sequence[Pod], known_risks: Sequence[Complaint] = (), *, replicated: bool = True
    ) -> list[Complaint]:
        """Return `known_risks` plus the settings and unlogged tables that can lose confirmed writes.

        Raise AccessDenied if there are none but the account cannot see the server's `synchronous_commit`.
        """
        client_for_database = partial(self._sql_as, self._reader, 0)
        manifest_findings = [finding for finding in self.manifest_findings if finding.rule is rules.UNSAFE_AT_START]
        findings, has_hidden_setting = durability.find_durability_risks(
            client_for_database, primary, replicas, manifest_findings, replicated=replicated
        )
        if has_hidden_setting and not (known_risks or findings):
            raise durability.hidden_setting_error(self.name, self._reader)
        return [*known_risks, *findings]


def postgres_of(system: Installation) -> Postgres:
    """Return the scenario's database, typed as `Postgres`, for steps that apply only to PostgreSQL."""
    return cast(Postgres, system.database)
