"""The base class for MySQL and MariaDB in the cluster: the members, settings and writers of every topology."""

from __future__ import annotations

from abc import abstractmethod
from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from holdfast.plugin.rows import RowQuery, RowSummary, SummarizesRows
from holdfast.plugin.store import (
    DIRECT,
    MEMBER_QUERY_TIMEOUT_S,
    MINORITY,
    Access,
    BaseStore,
    Complaint,
    ConnectionLimit,
    Deadline,
    EndpointWriters,
    ExplainsLostWrites,
    Finding,
    Installation,
    LedgerVerdict,
    Pod,
    ReadsMembers,
    RemovesTestData,
    ReportsConnectionLimits,
    Stops,
    StoredRow,
    StoreProbe,
    Traffic,
    Unknown,
    WriteEndpoint,
    WritesToMember,
    access_denied,
    await_no_problems,
    start_member_writer,
)
from holdfast.stores.mysql import existing_rows, rules, table
from holdfast.stores.mysql.client import MysqlClient, MysqlQueryFailed
from holdfast.stores.mysql.member import MysqlMember
from holdfast.stores.mysql.section import MysqlSection
from holdfast.stores.mysql.startup import configured_value

_WRITES_PER_S = 10.0  # kept low, because each write holds a connection for as long as it hangs
_REPLICATION_TIMEOUT_S = 20.0  # for a row to reach every member while no fault is active


@dataclass(frozen=True, slots=True)
class MysqlView:
    """The state of all members at one moment."""

    pods: dict[str, Pod]
    members: list[MysqlMember]  # those that responded
    errors_by_pod: dict[str, str]  # pod name -> why it did not respond
    missing: list[str]  # the same messages, and one more if there are too few pods

    def ip(self, member: MysqlMember) -> str:
        return self.pods[member.name].ip


class InClusterMysql(
    BaseStore,
    ExplainsLostWrites,
    ReadsMembers,
    RemovesTestData,
    ReportsConnectionLimits,
    SummarizesRows,
    WritesToMember,
):
    """A MySQL or MariaDB that runs in the cluster. Subclasses decide which members accept writes."""

    entry: MysqlSection
    _table: table.MysqlTestTable
    _risks_before_fault: Sequence[Complaint] = ()

    def __init__(self, system: Installation, name: str) -> None:
        super().__init__(system, name)
        self.client = MysqlClient(self, self.entry)
        self._access = Access(self, self.entry.port, "port", "")

    @abstractmethod
    def writable_members(self, view: MysqlView) -> list[MysqlMember]:
        """Return the members that currently accept writes. Raise Unknown if there is none."""

    def check_topology(self, view: MysqlView) -> None:
        """Raise AccessDenied if the topology does not match the profile, or the account is unsafe to use."""
        for member in view.members:
            self.client.require_safe_account(member)
            if member.in_galera != self.entry.galera:
                remedy = "Set `galera: true`" if member.in_galera else "Remove `galera`"
                verb = "is" if member.in_galera else "is not"
                observation = f"{member.name} {verb} a member of a Galera cluster"
                raise access_denied(self.name, observation, f"{remedy} in the profile.")

    def fetch_view(self) -> MysqlView:
        """Query the current state of every member.

        A rejected login raises AccessDenied until all members have responded once. After that, it counts as a failure
        of the member.
        """
        pods = self.holders()
        access_is_proven = self._access.proven
        members, failures = self.client.fetch_members({pod.name: pod.ip for pod in pods if pod.ip})
        errors = {pod.name: f"{pod.name} has no IP address" for pod in pods if not pod.ip}
        errors |= {name: str(failure) for name, failure in failures.items()}
        missing = list(errors.values())
        if len(pods) < self.entry.min_pods:
            missing.append(f"{len(pods)} members instead of {self.entry.min_pods}")
        view = MysqlView({pod.name: pod for pod in pods}, members, errors, missing)
        self.aliases |= {member.server: member.name for member in members}
        if not access_is_proven:
            for name, failure in failures.items():
                if view.pods[name].ready and (denial := self.client.as_access_error(name, failure)):
                    raise denial
            self.check_topology(view)
        self._access.raise_if_blocked(pods, errors)
        return view

    def risks(self, deadline: Deadline) -> Sequence[Complaint]:
        """Return the settings that could lose a confirmed write, on every member that is or may become a primary."""
        del deadline
        view = self.fetch_view()
        promises = self.promises_at_risk[Stops.PRIMARY]
        primary = self.writable_members(view)[0]
        members = view.members if self.entry.failover else [primary]
        unflushed: list[Finding] = []
        for member in members:
            unflushed += rules.detect_unflushed(member, promises)
        return [
            *rules.merge_members(unflushed),
            *self._restart_risks(primary, promises),
            *self.replication_risks(view),
            *self.client.unsafe_tables(view.ip(primary), primary, promises),
            *self.ephemeral_data_risks([view.pods[member.name] for member in members]),
        ]

    def _restart_risks(self, member: MysqlMember, promises: Sequence[str]) -> Iterable[Complaint]:
        """Report settings that are safe now, but that a restart of this member would undo."""
        for pod in [] if self.entry.is_compose_service else self.system.parts.pod_objects(self.name):
            if pod["metadata"]["name"] == member.name:
                configured = configured_value(self.namespace_objects, pod, "sync_binlog")
                yield from rules.detect_binlog_after_restart(member, configured, promises)

    @abstractmethod
    def replication_risks(self, view: MysqlView) -> Iterable[Complaint]:
        """Return the replication settings under which a confirmed write may never reach the other members."""

    def why_lost(self, verdicts: Sequence[LedgerVerdict]) -> Sequence[Complaint]:
        """Return the risky settings from before the fault as the likely causes, if any write was lost."""
        return self._risks_before_fault if any(verdict.lost for verdict in verdicts) else ()

    def try_out(self) -> Sequence[Complaint]:
        """Check the members, the write privileges and each endpoint for `holdfast profile check`. Return problems."""
        if problems := super().try_out():
            return problems
        view = self.fetch_view()
        if not self.system.profile.why_no_test_data_in(self.name):
            table.MysqlTestTable(self.client, view.members)  # only checks that the table could be created
        return list(
            filter(None, (self._check_write_endpoint(endpoint, view) for endpoint in self.entry.write_endpoints))
        )

    def _check_write_endpoint(self, endpoint: WriteEndpoint, view: MysqlView) -> str:
        """Return a message if the endpoint does not lead to a writable member, or else an empty string."""
        try:
            server = self.client.run_query("who", self._endpoint_host(endpoint), port=endpoint.port)["server"]
        except MysqlQueryFailed as failed:
            return f"no member responds {endpoint.title}: {failed.error}; correct `writes_to`, or fix that endpoint"
        if server in [member.server for member in self.writable_members(view)]:
            return ""
        responder = f"the replica {self.aliases[server]}" if server in self.aliases else "a server that is not a member"
        return f"{responder} responds {endpoint.title}; list only endpoints for writes in `writes_to`"

    def _endpoint_host(self, endpoint: WriteEndpoint) -> str:
        """Return the endpoint's DNS name, qualified with the namespace."""
        return self.host_of(endpoint.name)

    def summarize_rows(self, query: RowQuery, within: float) -> RowSummary:
        """Run a team's query where applications write, and return the summary of its rows. Raise RowsUnreadable."""
        endpoint = self.entry.write_endpoints[0]
        host = self._endpoint_host(endpoint)
        return existing_rows.summarize_rows(self.client, host, query, within, port=endpoint.port)

    def write(self) -> Traffic:
        """Create the test table, wait until every member has it, and start inserting rows through each endpoint."""
        reason = "the database is not healthy, so holdfast did not create its test table"
        await_no_problems(self.unsettled, MEMBER_QUERY_TIMEOUT_S, reason)
        view = self.fetch_view()
        main_endpoint = self.entry.write_endpoints[0]
        test_table = self._table = table.MysqlTestTable(self.client, view.members)
        self._risks_before_fault = self.risks(Deadline(MEMBER_QUERY_TIMEOUT_S))
        test_table.create_table(view.ip(self.writable_members(view)[0]), self._writable_member_ips)
        self.await_replication(
            _REPLICATION_TIMEOUT_S,
            f"holdfast's test table in the database {self.client.database} was not replicated to every member",
            "If a replication filter excludes that database, set `account.database` to one that is replicated.",
        )

        def writer_spec(endpoint: WriteEndpoint, name: str, rate: float) -> StoreProbe:
            return test_table.writer_spec(name, rate, self._endpoint_host(endpoint), endpoint.port)

        cleanup_requests = [test_table.cleanup_request(self._endpoint_host(main_endpoint), main_endpoint.port)]
        return EndpointWriters.start(
            self,
            self.entry.write_endpoints,
            writer_spec,
            ledger=test_table.ledger,
            leading=DIRECT,
            rate=_WRITES_PER_S,
            left=cleanup_requests,
        )

    def await_replication(self, within: float, reason: str, remedy: str = "") -> None:
        """Write a marker row, and raise Unknown with `reason` unless all members have it in `within` seconds."""
        if not self._table.write_marker(self._writable_member_ips()[0]):
            return  # the table itself is lost, which the check for lost writes will report

        def describe_lagging(_: Deadline) -> list[str]:
            return [f"{pod.name} lacks the last row" for pod in self.holders() if not self._table.has_marker(pod.ip)]

        await_no_problems(describe_lagging, within, reason, remedy)

    def connection_limits(self) -> Sequence[ConnectionLimit]:
        """Return each ready member's `max_connections` and how many are in use."""
        return [self.client.connection_limit(pod.name, pod.ip) for pod in self.ready_pods()]

    def _writable_member_ips(self) -> list[str]:
        view = self.fetch_view()
        return [view.ip(member) for member in self.writable_members(view)]

    def write_beside(self, traffic: Traffic, pod: Pod) -> str:
        """Start a writer that stays connected to this member, and return its probe's name."""
        probe = self._table.writer_spec(
            MINORITY, self.system.cap_rate(_WRITES_PER_S), pod.ip, self.entry.port, keeps=True
        )
        return start_member_writer(self, traffic, pod, probe)

    def stored(self, pod: Pod, traffic: Traffic) -> Iterable[StoredRow]:
        """Read the scenario's test rows back from one member."""
        del traffic
        return self._table.read_rows(pod.ip)

    def remove_own_data(self) -> str:
        """Drop the test tables that earlier runs left behind. Return a description of them, or "" if none."""
        if problems := self.unsettled(Deadline(MEMBER_QUERY_TIMEOUT_S)):
            raise Unknown(f"the database is not healthy: {problems[0]}")
        return table.remove_all_test_tables(self.client, self._writable_member_ips()[0])

    def data_folders(self, pod: Pod) -> list[str]:
        """Return the member's `datadir`."""
        return [self.client.run_sql(pod.ip, "SELECT @@datadir AS folder")[0]["folder"].rstrip("/")]
