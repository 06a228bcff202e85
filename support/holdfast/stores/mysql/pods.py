"""What every MySQL or MariaDB in the cluster has, whatever its shape: members, settings and writers."""

from __future__ import annotations

from abc import abstractmethod
from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from holdfast.plugin.store import (
    DIRECT,
    LOOK_S,
    MINORITY,
    Access,
    BaseStore,
    ConnectionLimit,
    Deadline,
    ExplainsLostWrites,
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
    Way,
    WayWriters,
    WritesToMember,
    access_denied,
    await_none,
    start_member_writer,
)
from holdfast.stores.mysql import rules, table
from holdfast.stores.mysql.client import Client, Failed
from holdfast.stores.mysql.member import Member
from holdfast.stores.mysql.section import MysqlSection
from holdfast.stores.mysql.startup import configured_value

_RATE = 10.0  # steady writes a second, each of which takes a connection for as long as it hangs
_COPIED_S = 20.0  # seconds for a row to reach every member at rest


@dataclass(frozen=True, slots=True)
class View:
    """One look at all members."""

    pods: dict[str, Pod]
    members: list[Member]  # that have answered
    silent: dict[str, str]  # name -> the complaint
    missing: list[str]  # the complaints about them, and about too few pods

    def ip(self, member: Member) -> str:
        return self.pods[member.name].ip


class InPods(BaseStore, ExplainsLostWrites, ReadsMembers, RemovesTestData, ReportsConnectionLimits, WritesToMember):
    """A subclass says which members take writes."""

    entry: MysqlSection
    _table: table.OwnTable
    _risked: Sequence[str] = ()

    def __init__(self, system: Installation, name: str) -> None:
        super().__init__(system, name)
        self.client = Client(self, self.entry)
        self._access = Access(self, self.entry.port, "port", "")

    @abstractmethod
    def writing(self, view: View) -> list[Member]:
        """The members that take writes now. Raises Unknown when there is none."""

    def demand_shape(self, view: View) -> None:
        """Raises Unknown or AccessDenied when the servers are not what the profile says."""
        for member in view.members:
            self.client.demand_harmless(member)
            if member.in_galera != self.entry.galera:
                remedy = "Set `galera: true`" if member.in_galera else "Remove `galera`"
                seen = f"{member.name} is {'a' if member.in_galera else 'no'} member of a Galera cluster"
                raise access_denied(self.name, seen, f"{remedy} in the profile.")

    def view(self) -> View:
        """Until all have answered once, a refusal is the suite's trouble; later it is the member's."""
        pods, first = self.holders(), not self._access.proven
        members, failed = self.client.members({pod.name: pod.ip for pod in pods if pod.ip})
        silent = {pod.name: f"{pod.name} has no address" for pod in pods if not pod.ip}
        silent |= {name: str(one) for name, one in failed.items()}
        few = [f"{len(pods)} members instead of {self.entry.least}"] if len(pods) < self.entry.least else []
        view = View({pod.name: pod for pod in pods}, members, silent, [*silent.values(), *few])
        self.aliases |= {one.server: one.name for one in members}
        if first:
            for name, one in failed.items():
                if view.pods[name].ready and (refusal := self.client.refusal(name, one)):
                    raise refusal
            self.demand_shape(view)
        self._access.judge(pods, silent)
        return view

    def risks(self, deadline: Deadline) -> list[str]:
        """Of the members that write, or may come to."""
        del deadline
        view, promises = self.view(), self.at_risk[Stops.PRIMARY]
        first = self.writing(view)[0]
        members = view.members if self.entry.failover else [first]
        return [
            *rules.merge_members(found for one in members for found in rules.detect_unflushed(one, promises)),
            *self._restart_risks(first, promises),
            *self.copy_risks(view),
            *self.client.unsafe_tables(view.ip(first), first, promises),
            *self.not_persistent([view.pods[one.name] for one in members]),
        ]

    def _restart_risks(self, member: Member, promises: Sequence[str]) -> Iterable[str]:
        """Report settings that are safe now, but that a restart of this member would undo."""
        for pod in self.system.parts.bodies(self.name):
            if pod["metadata"]["name"] == member.name:
                configured = configured_value(self.around, pod, "sync_binlog")
                yield from rules.detect_binlog_after_restart(member, configured, promises)

    @abstractmethod
    def copy_risks(self, view: View) -> Iterable[str]:
        """The settings by which a write is confirmed that the other members may never get."""

    def why_lost(self, verdicts: Sequence[LedgerVerdict]) -> Sequence[str]:
        """The settings from before the fault."""
        return self._risked if any(one.lost for one in verdicts) else ()

    def try_out(self) -> list[str]:
        """Also on every way in, and whether the account could make its table."""
        if wrong := super().try_out():
            return wrong
        view = self.view()
        table.OwnTable(self.client, view.members)
        return list(filter(None, (self._astray(way, view) for way in self.entry.ways)))

    def _astray(self, way: Way, view: View) -> str:
        try:
            server = self.client.ask("who", self._host(way), port=way.port)["server"]
        except Failed as failed:
            return f"no member answers {way.title}: {failed.error}; correct `writes_to`, or mend that way"
        if server in [one.server for one in self.writing(view)]:
            return ""
        who = f"the replica {self.aliases[server]}" if server in self.aliases else "a server that is no member"
        return f"{who} answers {way.title}; name only ways for writes (key `writes_to`)"

    def _host(self, way: Way) -> str:
        return f"{way.name}.{self.system.namespace}"

    def write(self) -> Traffic:
        """Rows into a table of its own, once that has reached every member."""
        reason = "the database is not whole, so holdfast has made no table"
        await_none(self.unsettled, LOOK_S, reason)
        view, first = self.view(), self.entry.ways[0]
        own = self._table = table.OwnTable(self.client, view.members)
        self._risked = self.risks(Deadline(LOOK_S))
        own.make(view.ip(self.writing(view)[0]), self._writing_hosts)
        self.await_copies(
            _COPIED_S,
            f"holdfast's table in the database {self.client.database} does not reach every member",
            "If a filter of the replication leaves it out, name one that is copied (`account.database`).",
        )

        def writer(way: Way, name: str, rate: float) -> StoreProbe:
            return own.writer(name, rate, self._host(way), way.port)

        left = [own.left(self._host(first), first.port)]
        return WayWriters.start(self, self.entry.ways, writer, ledger=own.ledger, leading=DIRECT, rate=_RATE, left=left)

    def await_copies(self, within: float, reason: str, remedy: str = "") -> None:
        """Raises Unknown unless every member soon has all that the first one has now."""
        if not self._table.mark(self._writing_hosts()[0]):
            return  # it has lost even the table, which the ledger will tell

        def behind(_: Deadline) -> list[str]:
            return [f"{pod.name} lacks the last row" for pod in self.holders() if not self._table.has_mark(pod.ip)]

        await_none(behind, within, reason, remedy)

    def connection_limits(self) -> Sequence[ConnectionLimit]:
        return [self.client.connection_limit(pod.name, pod.ip) for pod in self.ready_pods()]

    def _writing_hosts(self) -> list[str]:
        view = self.view()
        return [view.ip(one) for one in self.writing(view)]

    def write_beside(self, traffic: Traffic, pod: Pod) -> str:
        probe = self._table.writer(MINORITY, self.system.capped(_RATE), pod.ip, self.entry.port, keeps=True)
        return start_member_writer(self, traffic, pod, probe)

    def stored(self, pod: Pod, traffic: Traffic) -> Iterable[StoredRow]:
        del traffic
        return self._table.rows(pod.ip)

    def remove_own_data(self) -> str:
        if wrong := self.unsettled(Deadline(LOOK_S)):
            raise Unknown(f"it is not whole: {wrong[0]}")
        return table.remove_all(self.client, self._writing_hosts()[0])

    def data_folders(self, pod: Pod) -> list[str]:
        return [self.client.rows(pod.ip, "SELECT @@datadir AS folder")[0]["folder"].rstrip("/")]
