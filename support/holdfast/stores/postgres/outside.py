"""A PostgreSQL outside the cluster, asked through its one address by an account without special privileges."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from functools import cached_property, partial
from types import MappingProxyType

from holdfast.base.errors import Unknown, unsafe_target
from holdfast.base.explanation import Explanation
from holdfast.base.waiting import Deadline
from holdfast.clients.sql import SqlError
from holdfast.failover.access import all_obstacles
from holdfast.failover.external.store import ASK_S, Identity, NoAnswer, OutsideStore
from holdfast.findings.change import Change
from holdfast.findings.finding import Finding, Stops
from holdfast.observer.plan import LONGEST_S, ProbePlan
from holdfast.scenario.platform.store_abilities import ReportsOtherRisks
from holdfast.scenario.traffic import DIRECT, Traffic, Writers, new_ledger
from holdfast.scenario.traffic.spec import WritersSpec
from holdfast.stores.postgres import authentication, durability, ledger, slots, writer
from holdfast.stores.postgres.accounts import SLOW_RATE, AnyPostgres
from holdfast.stores.postgres.restore import drill
from holdfast.stores.postgres.section import PostgresSection
from holdfast.stores.postgres.table import TIMELINE
from holdfast.verdicts.ledger import StoredRow

# Behind a proxy every server may have the same address, so the moment of its start belongs to its name.
_SERVER = """(coalesce(host(inet_server_addr()), 'the server') || ' (started '
  || to_char(pg_postmaster_start_time() AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI:SS.MS') || ')')"""
# The comment and the volatile function make Pgpool send it to the primary. A server may be read-only by a setting.
_WHO = f"""/*NO LOAD BALANCE*/ SELECT {_SERVER} AS server, random() AS volatile,
  NOT pg_is_in_recovery() AND current_setting('transaction_read_only') = 'off' AS takes_writes,
  CASE WHEN NOT pg_is_in_recovery() THEN {{timeline}} END AS timeline"""
# Aurora has no write-ahead log of that kind. Asked first: a failed query is an ERROR in the server's log.
_TELLS_TIMELINE = """
SELECT to_regproc('aurora_version') IS NULL AND has_function_privilege('pg_current_wal_lsn()', 'EXECUTE')
  AND has_function_privilege('pg_walfile_name(pg_lsn)', 'EXECUTE')
"""
_NO_TIMELINE = "''::text"
_WAITS = "SELECT current_setting('synchronous_standby_names') <> ''"
_IN_USE = "SELECT EXISTS (SELECT FROM holdfast.ledger WHERE at > now() - interval '30 seconds')"
# Fails on a replica: after a failover the name may flip between two connections, and a replica lacks the last rows.
_OF_PRIMARY = "(SELECT * FROM {} WHERE txid_current() > 0) AS own"
_NO_TABLE = ("42P01", "3F000")  # SQLSTATE undefined_table, invalid_schema_name
_CONNECT_S = 2.0  # seconds for a lookup, TLS and a sign-in across a network


@dataclass(frozen=True, slots=True)
class _Address:
    name: str
    ip: str


class OutsidePostgres(AnyPostgres, OutsideStore, ReportsOtherRisks):
    """One entry with `external`."""

    entry: PostgresSection
    at_risk = MappingProxyType({Stops.PRIMARY: "PG-117"})

    @property
    def leader_address(self) -> str:
        return self.address.host

    def demand_access(self) -> None:
        self.identity()

    def identify(self, within: float) -> Identity:
        try:
            (row,) = self.own_sql.ask(self.leader_address, _WHO.format(timeline=self._timeline), within=within)
        except SqlError as error:
            refused = authentication.turned_away(self.name, str(self.address), self.account, error)
            raise refused or NoAnswer(error.error) from error
        return Identity(str(row["server"]), bool(row["takes_writes"]), str(row["timeline"] or ""))

    @cached_property
    def _timeline(self) -> str:
        return TIMELINE if self.own_sql.value(self.leader_address, _TELLS_TIMELINE, within=ASK_S) else _NO_TIMELINE

    def try_out(self) -> list[str]:
        """Where test data is allowed, the account must be able to make its table."""
        if (wrong := super().try_out()) or self.system.profile.allow.why_no_test_data(self.address.host):
            return wrong
        return all_obstacles(partial(self.own_table.demand_right, self.name, self.account)) or drill.obstacles(self)

    def risks(self, deadline: Deadline) -> list[str]:
        """Of the server at the address. How its provider copies it, as by mirrored disks, SQL does not tell."""
        del deadline
        if not self.identity().primary:
            raise Unknown(f"{self.address} leads to no primary, so the settings of that are not known")
        waits = bool(self.sql.value(self.leader_address, _WAITS))
        server, sql_in = _Address(str(self.address), self.leader_address), partial(self._sql_as, self._reader, 0)
        found, hidden = durability.risks_of(sql_in, server, [], replicated=waits, promise="PG-117")
        if hidden and not found:
            raise durability.kept_hidden(self.name, self._reader)
        return [*found]

    def mended(self, findings: Sequence[Finding]) -> list[Finding]:
        """A role's or a database's setting is changed by SQL; the server's, wherever its provider keeps them."""
        text = "As its administrator, turn `synchronous_commit` on for these sessions:"
        return [
            one.changed_by([Change(text, f"{sql};", recipe="session-commit", installation="external postgres")])
            if (sql := one.facts.get("sql"))
            else one
            for one in findings
        ]

    def other_risks(self) -> Sequence[str]:
        return [*slots.unbounded(self), *drill.risks(self)]

    def start_writers(self) -> Traffic:
        """Insert rows into holdfast's own table, each on a new connection."""
        system, name, table = self.system, new_ledger(self.system), self.own_table
        if problems := self.unsettled(Deadline(ASK_S)):
            raise Unknown(f"{problems[0]}, so nothing was written")
        self._refuse_other_run()
        system.clean_up("remove the rows of the writers", partial(self._forget, name))
        table.make(name, self._timeline)
        rate, seconds = (SLOW_RATE, self.slowly_for) if self.slowly_for else (self.rate, LONGEST_S)
        probe = writer.direct_probe(system, DIRECT, self.leader_address, name, system.capped(rate))
        probe = replace(probe, server=_SERVER, connect_s=_CONNECT_S)
        run = system.observer.start(ProbePlan([probe], seconds, [*map(probe.asking, table.left(name))]))
        spec = WritersSpec(max_rate=self.most, dense_during_fault=False)
        return Writers(run, name, DIRECT, members=self, specification=spec)

    def _refuse_other_run(self) -> None:
        """A run in another cluster shares no lease with this one, and would take its table's removal for a loss."""
        other = self.own_table.made_for()
        if other and other.rpartition("-")[0] != self.system.run and self.own_sql.value(self.leader_address, _IN_USE):
            raise unsafe_target(
                f"Another run ({other.rpartition('-')[0]}) is writing to {self.table} at {self.address}.",
                "Nothing was written. Wait for its end, or give each cluster a database of its own (`account`).",
            )

    def _forget(self, name: str) -> None:
        if not self.identity().primary:  # on a replica that lacks the table, the removal would seem to succeed
            raise Unknown(
                Explanation(
                    f"{self.address} leads to no primary, so holdfast's rows are left in {self.table}",
                    remedies=["When it does again, the next run or `holdfast uninstall` removes them."],
                )
            )
        self.own_table.forget(name)

    def read_back(self, traffic: Traffic) -> Iterable[StoredRow]:
        """A successor that has not even the table has none of the rows."""
        if not self.identity().primary:  # a former primary has what its successor may lack
            raise Unknown(f"{self.address} leads to no primary")
        if (other := self.own_table.made_for()) and other != traffic.ledger:
            raise Unknown(f"another run has replaced {self.table} at {self.address}")
        try:
            return ledger.own_rows(self.own_sql, self.leader_address, _OF_PRIMARY.format(self.table), traffic.ledger)
        except SqlError as error:
            if error.sqlstate in _NO_TABLE:
                return []
            raise

    def remove_own_data(self) -> str:
        """Without consent to test data, a table there is that of another team's run."""
        if self.system.profile.allow.why_no_test_data(self.address.host):
            return ""
        if not self.identity().primary:
            raise Unknown(f"{self.address} leads to no primary")
        self._refuse_other_run()
        return self.own_table.remove_all()
