"""A MySQL or a MariaDB outside the cluster, asked through its one address."""

from __future__ import annotations

from collections.abc import Iterable

from holdfast.plugin.store import (
    DIRECT,
    LONGEST_S,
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
from holdfast.stores.mysql import rules, table
from holdfast.stores.mysql.client import Client, Failed
from holdfast.stores.mysql.member import Member
from holdfast.stores.mysql.section import MysqlSection


class OutsideMysql(OutsideStore, ReportsConnectionLimits):
    """One entry with `external`."""

    entry: MysqlSection
    _table: table.OwnTable

    def __init__(self, system: Installation, name: str) -> None:
        super().__init__(system, name)
        self.client = Client(self, self.entry)
        self.client.guard = {"outside": True}

    def identify(self, within: float) -> Identity:
        try:
            who = self.client.ask("who", self.address.host, within)
        except Failed as failed:
            raise self.client.refusal(str(self.address), failed) or NoAnswer(failed.error) from failed
        return Identity(who["server"], who["primary"])

    def connection_limits(self) -> list[ConnectionLimit]:
        return [self.client.connection_limit(str(self.address), self.address.host)]

    def _primary(self) -> Member:
        """Raises Unknown when the address leads to none, and AccessDenied for an account such as root."""
        self.identity()
        members, failed = self.client.members({str(self.address): self.address.host})
        for failure in failed.values():
            raise failure
        self.client.demand_harmless(members[0])
        if members[0].writable and members[0].replicates:
            seen = f"{self.address} replicates from another server, so a write of holdfast could break that"
            raise access_denied(self.name, seen, "Put the primary's name into `external.host`.")
        if members[0].channels is not None:
            self.client.guard["version"] = members[0]["version"]
        if not self.identity().primary:
            raise Unknown(f"{self.address} leads to no primary")
        return members[0]

    def try_out(self) -> list[str]:
        """Where test data is allowed, the account must be able to make its table."""
        if not (wrong := super().try_out()):
            member = self._primary()
            if not self.system.profile.allow.why_no_test_data(self.address.host):
                table.OwnTable(self.client, [member])
        return wrong

    def risks(self, deadline: Deadline) -> list[str]:
        """How its provider copies it, as by mirrored disks, SQL does not tell; so only semi-sync that is on counts."""
        del deadline
        member, promises = self._primary(), self.at_risk[Stops.PRIMARY]
        return [
            *rules.detect_unflushed(member, promises),
            *(rules.detect_weak_replication(member, promises) if member.semi_sync("enabled")[1] == "ON" else ()),
            *rules.detect_ignored_quorum(member, promises),
            *self.client.unsafe_tables(self.address.host, member, promises),
        ]

    def start_writers(self) -> Traffic:
        host, port = self.address.host, self.address.port
        test_table = self._table = table.OwnTable(self.client, [self._primary()])
        test_table.make(host, lambda: [host])
        plan = ProbePlan(
            [test_table.writer(DIRECT, self.system.capped(self.rate), host, port)],
            LONGEST_S,
            [test_table.left(host, port)],
        )
        spec = WritersSpec(max_rate=self.most, dense_during_fault=False)
        return Writers(self.system.observer.start(plan), test_table.ledger, DIRECT, members=self, specification=spec)

    def read_back(self, traffic: Traffic) -> Iterable[StoredRow]:
        """Only a primary is read: a former one has what its successor may lack."""
        del traffic
        return self._table.rows(self.address.host, of_primary=True)

    def remove_own_data(self) -> str:
        """Without consent to test data, a table there is that of another team's run."""
        if self.system.profile.allow.why_no_test_data(self.address.host):
            return ""
        self._primary()
        return table.remove_all(self.client, self.address.host)
