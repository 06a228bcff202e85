"""A MongoDB as a store with one primary."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterable, Mapping, Sequence

from holdfast.plugin.faults import Fault
from holdfast.plugin.ownership import NO_PROOF, owns_container
from holdfast.plugin.store import (
    DIRECT,
    LONGEST_S,
    MINORITY,
    NOT_DERIVED,
    ConnectionLimit,
    Deadline,
    EstimatesTakeover,
    ExplainsDowntime,
    ExplainsLostWrites,
    Explanation,
    GuardsSwitchover,
    Installation,
    Leadership,
    LedgerVerdict,
    Leftover,
    ObserverError,
    Pod,
    ProbePlan,
    ReadsMembers,
    RecoveryBudget,
    RemovesTestData,
    ReportsConnectionLimits,
    ReportsOtherRisks,
    Store,
    StoredRow,
    StoreProbe,
    SwitchesOver,
    Traffic,
    Unknown,
    World,
    Writers,
    WritesToMember,
    budget,
    new_ledger,
    row_of_note,
    start_member_writer,
    with_port,
    without_complaints,
)
from holdfast.stores.mongodb import rules
from holdfast.stores.mongodb.asking import Members
from holdfast.stores.mongodb.durability import Durability
from holdfast.stores.mongodb.member import Json, Member, process_of
from holdfast.stores.mongodb.section import MongoSection
from holdfast.stores.mongodb.stepdown import demand_possible, step_down
from holdfast.stores.mongodb.view import View

_RATE, _BESIDE_RATE = 20.0, 10.0  # writes per second
_SLOW_S = 20.0  # seconds to make, read or drop a collection
_CREATE_MS = 10_000
_JANITOR_S = 3.0  # for the same after a run was killed: the janitor waits for five
_PREFIX, _OWN, _LEFT = "holdfast_", r"holdfast_[a-z0-9]{6}-[0-9a-f]{6}", "collections of holdfast"
_WIRE_8_0 = 25  # the protocol of MongoDB 8.0
_JITTER = 0.15  # of the election timeout, by which each member waits longer at most


class MongoDB(
    Store,
    EstimatesTakeover,
    ExplainsDowntime,
    ExplainsLostWrites,
    GuardsSwitchover,
    ReadsMembers,
    RemovesTestData,
    ReportsConnectionLimits,
    ReportsOtherRisks,
    SwitchesOver,
    WritesToMember,
):
    """A server alone is its own primary."""

    entry: MongoSection
    # Not WEAK_CONCERN: `discover` finds that in an application's connection string, which no server shows.
    answers = (*Store.answers, rules.NEEDS_EVERY_MEMBER, rules.NO_ELECTION, rules.NO_JOURNAL)

    def __init__(self, system: Installation, name: str) -> None:
        super().__init__(system, name)
        self.members = Members(self, self.entry)
        self._apart: set[str] = set()  # the pods of arbiters and delayed members
        self._before: Mapping[str, tuple[int, str]] = {}  # see `_rollbacks`

    def look(self) -> View:
        """Asks every member. Raises AccessDenied."""
        view = self.members.look()
        self.aliases |= {one.host: one.pod.name for one in view.members if one.host}
        self._apart |= {one.pod.name for one in view.members if not one.keeps_up}
        return view

    def leadership(self, deadline: Deadline) -> Leadership:
        del deadline  # the question has a short time of its own
        return self.look().leadership(self.entry.least)

    def try_out(self) -> list[str]:
        """Also whether the account may have a collection of its own, and the writer would reach the primary."""
        view = self.look()
        unreached = self._ready_to_write(view, view.primary) if view.primary else []
        return [*view.leadership(self.entry.least).disputes, *unreached]

    def risks(self, deadline: Deadline) -> list[str]:
        """A second replica set, the write concern, the journal and the volumes."""
        del deadline
        view = self.look()
        found = [*view.second_set(), *rules.detect_write_loss(self._durability(view))]
        for pod in (one.pod for one in view.members if one.leads or one.hello.get("secondary")):
            storage = self.members.settings(pod)[1].get("storage", {})
            found += rules.detect_no_journal(pod.name, storage, self.at_risk[rules.NO_JOURNAL.stops])
        return [*found, *self.outage_risks()]

    def why_down(self) -> Sequence[str]:
        """The shape, if writes need every member."""
        return list(rules.detect_stalls(self._durability(self.look())))

    def other_risks(self) -> Sequence[str]:
        """What stops the writes while one member is away, and what endangers other applications."""
        view = self.look()
        durability = self._durability(view)
        return [
            *view.voters_without_pod(),
            *rules.detect_stalls(durability),
            *rules.detect_weak_default(durability),
            *view.chains(),
        ]

    def takeover(self) -> RecoveryBudget:
        """Secondaries call an election when they have not heard of the primary for `electionTimeoutMillis`."""
        speaker = self.look().speaker
        if not (self.entry.failover and speaker and (settings := speaker.config.get("settings"))):
            return NOT_DERIVED
        timeout, beat = settings["electionTimeoutMillis"] / 1000, settings["heartbeatIntervalMillis"] / 1000
        # The winner then waits to hear who is ahead, also of the former primary.
        limit, unheard = settings.get("catchUpTimeoutMillis", -1) / 1000, settings["heartbeatTimeoutSecs"]
        catch_up = ("catchUpTimeoutMillis", limit) if 0 <= limit < unheard else ("heartbeatTimeoutSecs", unheard)
        election = ("electionTimeoutMillis", timeout), ("its random part", timeout * _JITTER)
        return budget("takeover", *election, catch_up, ("heartbeatIntervalMillis", beat))

    def demand_switchable(self) -> None:
        demand_possible(self, self.members, self.leading_pod())

    def switchover(self, leader: Pod, candidate: str, *, awaited: bool) -> Fault:
        """`replSetStepDown`. Raises Skipped if the account may not."""
        return step_down(self, self.members, leader, candidate, awaited=awaited)

    def holders(self) -> list[Pod]:
        """Neither arbiters nor delayed members."""
        return [pod for pod in super().holders() if pod.name not in self._apart]

    @property
    def holding(self) -> int:
        return self.entry.least - len(self._apart)

    def followers(self) -> list[Pod]:
        """The secondaries that may take over; where none may, all that keep up."""
        copies = [one for one in self.look().members if one.pod.ready and one.keeps_up and not one.leads]
        return [one.pod for one in [one for one in copies if one.own.get("priority")] or copies]

    def outage_risks(self) -> Sequence[str]:
        """An arbiter has no data to lose."""
        pods = [one.pod for one in self.look().members if not one.hello.get("arbiterOnly")]
        return self.not_persistent(pods)

    def data_folders(self, pod: Pod) -> list[str]:
        return [self.members.settings(pod)[1].get("storage", {}).get("dbPath", "/data/db")]

    def connection_limits(self) -> Sequence[ConnectionLimit]:
        """Return the limit of each member that lets the account run `serverStatus`."""
        pods, limits = self.ready_pods(), []
        for pod, answer in zip(pods, self.members.ask_all(pods, {"serverStatus": 1}), strict=True):
            (status,) = answer.get("replies") or [{}]
            if counts := status.get("connections"):
                limit = counts["current"] + counts["available"]
                limits.append(ConnectionLimit(pod.name, "net.maxIncomingConnections", limit, counts["current"] - 1))
        return limits

    def write(self) -> Traffic:
        """Into a collection that is made for this ledger. A replica set is reached by the names that it gives out."""
        view, ledger = self.look(), new_ledger(self.system)
        if view.primary is None:
            raise Unknown(f"the {self.name} has no primary: {view.leadership(self.entry.least)}")
        self._ready_to_write(view, view.primary)  # a name may be stale for some seconds, which the warm-up waits for
        self._before, collection, hosts = self._rollbacks(), _PREFIX + ledger, self._hosts(view, view.primary)
        remedy = "`holdfast uninstall` removes them."
        left = Leftover(f'the store "{self.name}"', _LEFT, f"{_PREFIX}{self.system.run}-", remedy)
        self.system.left_data.removed_by("remove the collection of the writers", lambda: self._drop(collection), left)
        # Now, so that no write waits for it. Not by a majority: it may be the finding that none confirms.
        # With a limit, or a server that is locked would make it later, after its removal.
        self._in_database(view.primary.pod, {"create": collection, "writeConcern": {"w": 1}, "maxTimeMS": _CREATE_MS})
        removal = {**self._at(collection), "hosts": [*hosts.values()], "kind": f"{__package__}.queries:drop"}
        removal["within"] = _JANITOR_S
        plan = ProbePlan([self._writer(DIRECT, _RATE, ledger, hosts)], LONGEST_S, [removal])
        return Writers(self.system.observer.start(plan), ledger, DIRECT, members=self)

    def write_beside(self, traffic: Traffic, pod: Pod) -> str:
        """Straight to that member, under the same write concern."""
        writer = self._writer(MINORITY, _BESIDE_RATE, traffic.ledger, {pod.name: self.members.address(pod)})
        return start_member_writer(self, traffic, pod, writer)

    def await_caught_up(self, world: World, leader: Pod, replicas: Sequence[Pod]) -> None:
        """Until each has applied the primary's latest write, which it does only after its own rollback."""
        super().await_caught_up(world, leader, replicas)
        mark = max((one.applied for one in self.look().members if one.leads), default=None)
        if mark is None:
            raise Unknown(f"the {self.name} has just lost its primary")

        def behind(_: Deadline) -> list[str]:
            there = {one.pod.name for one in self.look().members if one.applied >= mark}
            return [f"{pod.name} is behind" for pod in replicas if pod.name not in there]

        wanted, within = "the primary's latest write on every secondary", world.suite.limits.rejoin
        world.eventually(behind, without_complaints(wanted, list), within, "Not every database has caught up")

    def stored(self, pod: Pod, traffic: Traffic) -> Iterable[StoredRow]:
        """A local read, of all writers."""
        question = {**self._at(_PREFIX + traffic.ledger), "host": self.members.address(pod)}
        told = self.system.observer.ask_store("mongodb", "notes", question, within=_SLOW_S)
        if told["error"]:
            raise Unknown(f"{pod.name} cannot be read: {told['error']}")
        return [
            row_of_note(traffic.ledger, str(writer), int(seq or 0), str(note)) for writer, seq, note in told["notes"]
        ]

    def why_lost(self, verdicts: Sequence[LedgerVerdict]) -> Sequence[str]:
        """A rollback, if a member has counted one; and the settings that allowed the loss."""
        if not any(one.lost for one in verdicts):
            return ()
        causes: list[str] = []
        with contextlib.suppress(ObserverError, Unknown):  # the loss is told without its cause then
            for name, (count, process) in self._rollbacks().items():
                before, former = self._before.get(name, (count, process))
                if count - before > (process != former):  # a start after a crash counts as one, too
                    causes.append(f"confirmed writes were rolled back on {name}")
            causes += rules.detect_write_loss(self._durability(self.look()))
        return causes

    def remove_own_data(self) -> str:
        """Every collection that a run has made."""
        listing = {"listCollections": 1, "nameOnly": True, "filter": {"name": {"$regex": f"^{_PREFIX}"}}}
        primary = self.leading_pod()
        found = self._in_database(primary, listing)["cursor"]["firstBatch"]
        names = sorted(
            one["name"] for one in found if one["type"] == "collection" and self._is_own(primary, one["name"])
        )
        for name in names:
            self._drop(name)
        self.system.left_data.swept(_LEFT, 0.0)
        return f"the collections {', '.join(names)} of the database {self.entry.database}" if names else ""

    def _is_own(self, primary: Pod, name: str) -> bool:
        """Return whether a run has created this collection. One that only has such a name is reported as spared."""
        first = {"find": name, "projection": {"_id": 0, "note": 1}, "limit": 1}
        documents = self._in_database(primary, first)["cursor"]["firstBatch"]
        first_value = str(documents[0].get("note")) if documents else None
        if owns_container(name.removeprefix(_PREFIX), first_value, self.system.left_data.recorded_runs()):
            return True
        if re.fullmatch(_OWN, name):
            self.system.left_data.spare(f"the collection {name}", NO_PROOF)
        return False

    def _durability(self, view: View) -> Durability:
        if view.speaker is None:
            raise Unknown(f"no member of the {self.name} tells its settings: {view.leadership(self.entry.least)}")
        default = self.members.settings(view.speaker.pod)[0]
        if view.speaker.config and not default.get("ok") and not self._concern:
            raise Unknown(
                Explanation(
                    f"{view.speaker.pod.name} does not tell its default write concern: {default.get('errmsg')}",
                    remedies=["Name that of the application in the profile (`write_concern`)."],
                )
            )
        return Durability(
            view.speaker.config, default, self._concern, view.speaker.hello["maxWireVersion"] >= _WIRE_8_0
        )

    @property
    def _concern(self) -> dict[str, object]:
        return self.entry.write_concern.model_dump(exclude_none=True) if self.entry.write_concern else {}

    def _writer(self, name: str, rate: float, ledger: str, hosts: Mapping[str, str]) -> StoreProbe:
        settings = {**self._at(_PREFIX + ledger), "members": hosts, "concern": self._concern}
        return StoreProbe(f"{__package__}.probe", name, self.system.capped(rate), ledger, settings)

    def _hosts(self, view: View, primary: Member) -> dict[str, str]:
        """What a confirmation calls each member that may lead -> its address from the observer's namespace."""
        namespace = self.system.namespace
        if service := self.entry.way_in:
            return {primary.pod.name: with_port(f"{service}.{namespace}", self.entry.service_port)}
        if not self.entry.failover:
            return {primary.pod.name: self.members.address(primary.pod)}
        pods = [*(one.pod.name for one in view.members), *view.silent]
        return {host: qualified(host, pods, namespace) for host in primary.hello.get("hosts", ())}

    def _ready_to_write(self, view: View, primary: Member) -> list[str]:
        """Raises AccessDenied; returns why the writer would not get through just now."""
        database, hosts = self.entry.database, self._hosts(view, primary)
        self.members.settings(primary.pod)  # which refuses a shard
        actions = ("createCollection", "insert", "find", "dropCollection", "listCollections")
        if lacking := self.members.lacks(
            primary.pod, actions, [{"db": one, "collection": ""} for one in (database, "")]
        ):
            remedy = f"{self.members.granting('readWrite', database)}; or name another `database` in the profile."
            raise self.members.denied(f"the account lacks {', '.join(lacking)} in the database {database}", remedy)
        return self.members.unreached(hosts.get(primary.host) or hosts[primary.pod.name], view)

    def _rollbacks(self) -> dict[str, tuple[int, str]]:
        """By pod: its rollback id, and which process that is."""
        pods = [pod for pod in self.holders() if pod.ip]
        told = self.members.ask_all(pods, {"serverStatus": 1, "metrics": 0, "wiredTiger": 0, "tcmalloc": 0})
        found = {pod.name: one.get("replies", [{}])[0].get("repl", {}) for pod, one in zip(pods, told, strict=True)}
        return {name: (one["rbid"], process_of(one)) for name, one in found.items() if "rbid" in one}

    def _at(self, collection: str) -> dict[str, object]:
        """For the observer."""
        return {"login": self.members.login, "database": self.entry.database, "collection": collection}

    def _drop(self, collection: str) -> None:
        question = {**self._at(collection), "hosts": [self.members.address(self.leading_pod())]}
        if error := self.system.observer.ask_store("mongodb", "drop", question, within=_SLOW_S)["error"]:
            raise Unknown(f"the collection {self.entry.database}.{collection} cannot be dropped: {error}")

    def _in_database(self, primary: Pod, command: Json) -> Json:
        (reply,) = self.members.ask(primary, command, database=self.entry.database, within=_SLOW_S)
        if not reply.get("ok"):
            raise Unknown(f"{primary.name} refuses {next(iter(command))}: {reply.get('errmsg')}")
        return reply


def qualified(host: str, pods: Sequence[str], namespace: str) -> str:
    """A member's name and port. `<Service>` and `<pod>.<Service>` are known only in their own namespace."""
    name, _, port = host.rpartition(":")
    first, *rest = name.split(".")
    is_short = (not rest and name != "localhost" and ":" not in name) or (len(rest) == 1 and first in pods)
    return f"{name}.{namespace}:{port}" if is_short else host
