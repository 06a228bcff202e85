"""The store class for a MySQL or MariaDB outside the cluster, which is reached through a single address."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from holdfast.plugin.rows import RowQuery, RowSummary, SummarizesRows
from holdfast.plugin.store import (
    DIRECT,
    MAX_PROBE_RUN_S,
    Complaint,
    ConnectionLimit,
    Deadline,
    Identity,
    Installation,
    NoAnswer,
    OutsideStore,
    ProbePlan,
    ReportsConnectionLimits,
    Stops,
    StoredRow,
    Traffic,
    Unknown,
    Writers,
    WritersSpec,
    access_denied,
)
from holdfast.stores.mysql import existing_rows, rules, table
from holdfast.stores.mysql.client import MysqlClient, MysqlQueryFailed
from holdfast.stores.mysql.member import MysqlMember
from holdfast.stores.mysql.section import MysqlSection


class ExternalMysql(OutsideStore, ReportsConnectionLimits, SummarizesRows):
    """A MySQL or MariaDB whose profile entry has `external`, such as a managed database."""

    entry: MysqlSection
    _table: table.MysqlTestTable

    def __init__(self, system: Installation, name: str) -> None:
        super().__init__(system, name)
        self.client = MysqlClient(self, self.entry)
        self.client.replica_detection = {"outside": True}

    def identify(self, within: float) -> Identity:
        """Return which server is behind the address now, and whether it is a primary."""
        try:
            response = self.client.run_query("who", self.address.host, within)
        except MysqlQueryFailed as failed:
            raise self.client.as_access_error(str(self.address), failed) or NoAnswer(failed.error) from failed
        host_and_port = response["server"].split()[0]  # the start time follows
        return Identity(response["server"], response["primary"], machine=host_and_port)

    def connection_limits(self) -> list[ConnectionLimit]:
        """Return the server's `max_connections` and how many are in use."""
        return [self.client.connection_limit(str(self.address), self.address.host)]

    def summarize_rows(self, query: RowQuery, within: float) -> RowSummary:
        """Run a team's query, and return the summary of its rows. Raise RowsUnreadable."""
        return existing_rows.summarize_rows(self.client, self.address.host, query, within)

    def _fetch_primary(self) -> MysqlMember:
        """Return the state of the server behind the address.

        Raise Unknown if it is not a primary, and AccessDenied if writing would be unsafe, for example as root.
        """
        self.identity()
        members, failures = self.client.fetch_members({str(self.address): self.address.host})
        if failures:
            raise failures[str(self.address)]
        server = members[0]
        self.client.require_safe_account(server)
        if server.writable and server.replicates:
            observation = f"{self.address} replicates from another server, so a test write could break replication"
            raise access_denied(self.name, observation, "Set `external.host` to the primary's host name.")
        if server.channels is not None:
            self.client.replica_detection["version"] = server["version"]
        if not self.identity().primary:
            raise Unknown(f"the server at {self.address} is not a primary")
        return server

    def try_out(self) -> list[str]:
        """Report problems for `holdfast profile check`. If test data is allowed, also check the write privileges."""
        problems = super().try_out()
        if not problems:
            member = self._fetch_primary()
            if not self.system.profile.allow.why_no_test_data(self.address.host):
                table.MysqlTestTable(self.client, [member])
        return problems

    def risks(self, deadline: Deadline) -> Sequence[Complaint]:
        """Return the settings that could lose a confirmed write.

        Semi-synchronous replication is checked only if it is on, because a provider may replicate in ways that SQL does
        not show, such as mirrored disks.
        """
        del deadline
        member = self._fetch_primary()
        promises = self.promises_at_risk[Stops.PRIMARY]
        risks: list[Complaint] = list(rules.detect_unflushed(member, promises))
        _, semi_sync_enabled = member.semi_sync_setting("enabled")
        if semi_sync_enabled == "ON":
            risks += rules.detect_weak_replication(member, promises)
        risks += rules.detect_ignored_quorum(member, promises)
        risks += self.client.unsafe_tables(self.address.host, member, promises)
        return risks

    def start_writers(self) -> Traffic:
        """Create the test table, register its removal, and start inserting rows into it."""
        host, port = self.address.host, self.address.port
        test_table = self._table = table.MysqlTestTable(self.client, [self._fetch_primary()])
        test_table.create_table(host, lambda: [host])
        plan = ProbePlan(
            [test_table.writer_spec(DIRECT, self.system.cap_rate(self.rate), host, port)],
            MAX_PROBE_RUN_S,
            [test_table.cleanup_request(host, port)],
        )
        spec = WritersSpec(max_rate=self.max_rate, dense_during_fault=False)
        return Writers(self.system.observer.start(plan), test_table.ledger, DIRECT, members=self, specification=spec)

    def read_back(self, traffic: Traffic) -> Iterable[StoredRow]:
        """Read the test rows, but only from a primary: a demoted server may have rows that its successor lacks."""
        del traffic
        return self._table.read_rows(self.address.host, of_primary=True)

    def remove_own_data(self) -> str:
        """Drop the test tables that earlier runs left behind. Return a description of them, or "" if none.

        Do nothing if the profile does not allow test data there, because any such table is then another team's.
        """
        if self.system.profile.allow.why_no_test_data(self.address.host):
            return ""
        self._fetch_primary()
        return table.remove_all_test_tables(self.client, self.address.host)
