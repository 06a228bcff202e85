"""A PostgreSQL outside the cluster, which holdfast queries at a single address with an unprivileged account."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from functools import cached_property, partial
from types import MappingProxyType

from holdfast.plugin.store import (
    DIRECT,
    MAX_PROBE_RUN_S,
    Change,
    Complaint,
    Deadline,
    Explanation,
    Finding,
    Identity,
    NoAnswer,
    OutsideStore,
    ProbePlan,
    ReportsOtherRisks,
    SqlError,
    Stops,
    StoredRow,
    Traffic,
    Unknown,
    Writers,
    WritersSpec,
    collect_all_problems,
    new_ledger,
    unsafe_target,
)
from holdfast.stores.postgres.accounts import SLOW_RATE, PostgresBase
from holdfast.stores.postgres.restore import drill
from holdfast.stores.postgres.section import PostgresSection
from holdfast.stores.postgres.table import TIMELINE
lazy from holdfast.stores.postgres import authentication, durability, ledger, slots, writer

# Behind a proxy all servers may have the same address, so a server's name includes its start time.
_SERVER_NAME_SQL = """(coalesce(host(inet_server_addr()), 'the server') || ' (started '
  || to_char(pg_postmaster_start_time() AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI:SS.MS') || ')')"""
# The comment and the volatile function make Pgpool send it to the primary. A server may be read-only by a setting.
_IDENTITY_SQL = f"""/*NO LOAD BALANCE*/ SELECT {_SERVER_NAME_SQL} AS server, random() AS volatile,
  host(inet_server_addr()) AS address,
  NOT pg_is_in_recovery() AND current_setting('transaction_read_only') = 'off' AS takes_writes,
  CASE WHEN NOT pg_is_in_recovery() THEN {{timeline}} END AS timeline"""
# Aurora does not support these WAL functions. Check first, because a failed query logs an ERROR on the server.
_QUERY_TIMEOUT_S = 5.0  # for one query on a new connection, including DNS and TLS
_CAN_READ_TIMELINE = """
SELECT to_regproc('aurora_version') IS NULL AND has_function_privilege('pg_current_wal_lsn()', 'EXECUTE')
  AND has_function_privilege('pg_walfile_name(pg_lsn)', 'EXECUTE')
"""
_NO_TIMELINE = "''::text"
_IS_SYNCHRONOUS = "SELECT current_setting('synchronous_standby_names') <> ''"
# This fails on a replica, on purpose. After a failover, DNS may still return a replica, which lacks the last rows.
_TABLE_ON_PRIMARY = "(SELECT * FROM {} WHERE txid_current() > 0) AS own"
_NO_TABLE = ("42P01", "3F000")  # SQLSTATE undefined_table, invalid_schema_name
_CONNECT_S = 2.0  # for DNS, the TLS handshake and the login across a network


@dataclass(frozen=True, slots=True)
class _Address:
    name: str
    ip: str


class ExternalPostgres(PostgresBase, OutsideStore, ReportsOtherRisks):
    """A PostgreSQL database whose profile entry has the key `external`, such as a managed cloud database."""

    entry: PostgresSection
    promises_at_risk = MappingProxyType({Stops.PRIMARY: "PG-117"})

    @property
    def primary_address(self) -> str:
        return self.address.host

    def require_access(self) -> None:
        """Query the database once, so that it raises if holdfast cannot connect or log in."""
        self.identity()

    def identify(self, within: float) -> Identity:
        """Return which server responds at the address, whether it accepts writes, and its timeline."""
        try:
            (row,) = self.writer_sql.ask(
                self.primary_address, _IDENTITY_SQL.format(timeline=self._timeline_sql), within=within
            )
        except SqlError as error:
            denied = authentication.explain_server_rejection(self.name, str(self.address), self.account, error)
            raise denied or NoAnswer(error.error) from error
        timeline = str(row["timeline"] or "")
        machine = f"{row['address']} {timeline}"  # behind a proxy, only the timeline may show a promotion
        return Identity(str(row["server"]), bool(row["takes_writes"]), timeline, machine)

    @cached_property
    def _timeline_sql(self) -> str:
        """The SQL expression for the server's timeline. It yields an empty string if the server cannot report one."""
        can_read = self.writer_sql.value(self.primary_address, _CAN_READ_TIMELINE, within=_QUERY_TIMEOUT_S)
        return TIMELINE if can_read else _NO_TIMELINE

    def try_out(self) -> list[str]:
        """Return the problems that would prevent a run.

        If test data is allowed, also check that the account can create the test table, and that a restore can run.
        """
        if (problems := super().try_out()) or self.system.profile.allow.why_no_test_data(self.address.host):
            return problems
        check_privilege = partial(self.ledger_table.require_create_privilege, self.name, self.account)
        return collect_all_problems(check_privilege) or drill.preflight_problems(self)

    def risks(self, deadline: Deadline) -> Sequence[Complaint]:
        """Return the primary's settings and tables that can lose confirmed writes.

        SQL does not show any replication that the provider does at another level, such as mirrored disks.
        """
        del deadline
        if not self.identity().primary:
            raise Unknown(f"{self.address} does not route to a primary, so the primary's settings cannot be read")
        is_synchronous = bool(self.sql.value(self.primary_address, _IS_SYNCHRONOUS))
        server = _Address(str(self.address), self.primary_address)
        client_for = partial(self._sql_as, self._reader, 0)
        findings, has_hidden_setting = durability.find_durability_risks(
            client_for, server, [], replicated=is_synchronous, promise="PG-117"
        )
        if has_hidden_setting and not findings:
            raise durability.hidden_setting_error(self.name, self._reader)
        return [*findings]

    def with_fixes(self, findings: Sequence[Finding]) -> list[Finding]:
        """Return the findings, with a SQL fix added to those about a setting of a role or a database.

        Server-wide settings get none, because they must be changed through the provider.
        """
        text = "As the database administrator, turn `synchronous_commit` on for these sessions:"
        result = []
        for finding in findings:
            if sql := finding.facts.get("sql"):
                change = Change(text, f"{sql};", recipe="session-commit", installation="external postgres")
                result.append(finding.changed_by([change]))
            else:
                result.append(finding)
        return result

    def other_risks(self) -> Sequence[Complaint]:
        """Return the findings about replication slots and backups."""
        return [*slots.find_external_unbounded_slots(self), *drill.risks(self)]

    def start_writers(self) -> Traffic:
        """Insert rows into holdfast's own table, each on a new connection."""
        system, ledger_id, table = self.system, new_ledger(self.system), self.ledger_table
        if problems := self.unsettled(Deadline(_QUERY_TIMEOUT_S)):
            raise Unknown(f"{problems[0]}, so nothing was written")
        self._require_no_other_run()
        self.require_unused_test_table()
        system.clean_up("remove the rows of the writers", partial(self._remove_rows, ledger_id))
        table.create(ledger_id, self._timeline_sql)
        rate = SLOW_RATE if self.slow_write_seconds else self.rate
        seconds = self.slow_write_seconds or MAX_PROBE_RUN_S
        probe = writer.direct_probe(system, DIRECT, self.primary_address, ledger_id, system.cap_rate(rate))
        probe = replace(probe, server=_SERVER_NAME_SQL, connect_s=_CONNECT_S)
        run = system.observer.start(
            ProbePlan([probe], seconds, [*map(probe.query_spec, table.clean_up_statements(ledger_id))])
        )
        spec = WritersSpec(max_rate=self.max_rate, dense_during_fault=False)
        return Writers(run, ledger_id, DIRECT, members=self, specification=spec)

    def _require_no_other_run(self) -> None:
        """Raise Refusal if another run has written to the test table in the last 30 seconds.

        A run in another cluster shares no Lease with this one. If its table were dropped, it would report data loss.
        """
        if owner_run := self.ledger_table.other_writing_run(self.system.run):
            raise unsafe_target(
                f"Another run ({owner_run}) is writing to {self.table} at {self.address}.",
                "Nothing was written. Wait for that run to end, or give each cluster a separate database (`account`).",
            )

    def _remove_rows(self, ledger_id: str) -> None:
        """Remove the test rows with this id. Raise Unknown if the address does not route to a primary."""
        if not self.identity().primary:  # on a replica that lacks the table, the removal would seem to succeed
            raise Unknown(
                Explanation(
                    f"{self.address} does not route to a primary, so holdfast's rows are left in {self.table}",
                    remedies=["Once the primary is back, the next run or `holdfast uninstall` removes the rows."],
                )
            )
        self.ledger_table.remove_ledger(ledger_id)

    def read_back(self, traffic: Traffic) -> Iterable[StoredRow]:
        """Return the test rows that the primary has. There are none if a failover has lost the whole table."""
        if not self.identity().primary:  # a former primary has what its successor may lack
            raise Unknown(f"{self.address} does not route to a primary")
        if (table_ledger := self.ledger_table.current_ledger()) and table_ledger != traffic.ledger:
            raise Unknown(f"another run has replaced {self.table} at {self.address}")
        try:
            return ledger.read_writer_rows(
                self.writer_sql, self.primary_address, _TABLE_ON_PRIMARY.format(self.table), traffic.ledger
            )
        except SqlError as error:
            if error.sqlstate in _NO_TABLE:
                return []
            raise

    def remove_own_data(self) -> str:
        """Remove holdfast's test data, and describe what was removed.

        Do nothing unless the profile allows test data, because any table would then belong to another team's run.
        """
        if self.system.profile.allow.why_no_test_data(self.address.host):
            return ""
        if not self.identity().primary:
            raise Unknown(f"{self.address} does not route to a primary")
        self._require_no_other_run()
        return self.ledger_table.remove_all()
