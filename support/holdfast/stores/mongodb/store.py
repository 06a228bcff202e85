"""The store class for MongoDB: its health and findings, and the life cycle of holdfast's test collection."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from urllib.parse import urlsplit

from holdfast.plugin.faults import Fault
from holdfast.plugin.ownership import NO_PROOF, owns_container
from holdfast.plugin.store import (
    DIRECT,
    MAX_PROBE_RUN_S,
    MINORITY,
    NOT_DERIVED,
    Complaint,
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
    require_hosts_in_cluster,
    row_of_note,
    start_member_writer,
    with_port,
    without_complaints,
)
from holdfast.stores.mongodb import rules
from holdfast.stores.mongodb.durability import Durability
from holdfast.stores.mongodb.member import Json, MongoMember, server_process_id
from holdfast.stores.mongodb.section import MongoSection
lazy from holdfast.stores.mongodb.client import MongoMembers
lazy from holdfast.stores.mongodb.stepdown import require_step_down_possible, step_down
lazy from holdfast.stores.mongodb.view import MongoView

_WRITES_PER_S = 20.0
_MEMBER_WRITES_PER_S = 10.0
_COLLECTION_TIMEOUT_S = 20.0  # to create, read or drop a collection
_CREATE_TIMEOUT_MS = 10_000
_JANITOR_DROP_TIMEOUT_S = 3.0  # to drop the collection of a killed run: the janitor waits only five seconds
_PREFIX = "holdfast_"
_TEST_COLLECTION_PATTERN = r"holdfast_[a-z0-9]{6}-[0-9a-f]{6}"
_LEFTOVER_KIND = "collections of holdfast"
_WIRE_8_0 = 25  # the wire protocol version of MongoDB 8.0
_ELECTION_JITTER = 0.15  # each member adds up to this fraction to the election timeout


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
    """A MongoDB replica set under test, or a standalone server, which counts as the primary."""

    entry: MongoSection
    # Not WEAK_CONCERN: `discover` finds that in an application's connection string, which no server shows.
    answers = (*Store.answers, rules.NEEDS_EVERY_MEMBER, rules.NO_ELECTION, rules.NO_JOURNAL)

    def __init__(self, system: Installation, name: str) -> None:
        super().__init__(system, name)
        self.members = MongoMembers(self, self.entry)
        self._arbiters_and_delayed: set[str] = set()  # pod names
        self._initial_rollback_ids: Mapping[str, tuple[int, str]] = {}

    def fetch_view(self) -> MongoView:
        """Query the current state of every member. Raise AccessDenied if holdfast cannot log in."""
        view = self.members.fetch_view()
        self.aliases |= {member.host: member.pod.name for member in view.members if member.host}
        self._arbiters_and_delayed |= {
            member.pod.name for member in view.members if not member.replicates_without_delay
        }
        return view

    def leadership(self, deadline: Deadline) -> Leadership:
        """Return the primary, along with any disagreement about it, and any missing or lagging members."""
        del deadline  # the query has its own short timeout
        return self.fetch_view().leadership(self.entry.min_pods)

    def try_out(self) -> Sequence[Complaint]:
        """Check the primary and the account's privileges for `holdfast profile check`, and return any problems."""
        view = self.fetch_view()
        connection_errors = self._check_write_access(view, view.primary) if view.primary else []
        return [*view.leadership(self.entry.min_pods).disputes, *connection_errors]

    def risks(self, deadline: Deadline) -> Sequence[Complaint]:
        """Report a second replica set, a weak write concern, and members without a journal or a volume."""
        del deadline
        view = self.fetch_view()
        findings = [*view.second_set_findings(), *rules.detect_write_loss(self._fetch_durability(view))]
        for member in view.members:
            if member.is_primary or member.hello.get("secondary"):
                _, options = self.members.fetch_settings(member.pod)
                promises = self.promises_at_risk[rules.NO_JOURNAL.stops]
                findings += rules.detect_no_journal(member.pod.name, options.get("storage", {}), promises)
        return [*findings, *self.outage_risks()]

    def why_down(self) -> Sequence[Complaint]:
        """Return the settings of the replica set that block writes while one member is down."""
        return list(rules.detect_stalls(self._fetch_durability(self.fetch_view())))

    def other_risks(self) -> Sequence[Complaint]:
        """Return the findings that block no fault: availability risks, and an unsafe default write concern."""
        view = self.fetch_view()
        durability = self._fetch_durability(view)
        return [
            *view.voters_without_pod(),
            *rules.detect_stalls(durability),
            *rules.detect_weak_default(durability),
            *view.chained_replication_findings(),
        ]

    def takeover(self) -> RecoveryBudget:
        """Estimate from the replica set's timeouts how long it takes to replace an unresponsive primary."""
        member = self.fetch_view().settings_source
        settings = member.config.get("settings") if member else None
        if not self.entry.failover or not settings:
            return NOT_DERIVED
        election_timeout_s = settings["electionTimeoutMillis"] / 1000
        # The winner of the election then waits to hear which members are ahead of it, including the old primary.
        catch_up_timeout_s = settings.get("catchUpTimeoutMillis", -1) / 1000
        heartbeat_timeout_s = settings["heartbeatTimeoutSecs"]
        if 0 <= catch_up_timeout_s < heartbeat_timeout_s:
            catch_up = ("catchUpTimeoutMillis", catch_up_timeout_s)
        else:
            catch_up = ("heartbeatTimeoutSecs", heartbeat_timeout_s)
        return budget(
            "takeover",
            ("electionTimeoutMillis", election_timeout_s),
            ("election jitter", election_timeout_s * _ELECTION_JITTER),
            catch_up,
            ("heartbeatIntervalMillis", settings["heartbeatIntervalMillis"] / 1000),
        )

    def demand_switchable(self) -> None:
        """Raise Skipped if the account may not make the primary step down, or if no secondary is electable."""
        require_step_down_possible(self, self.members, self.leading_pod())

    def switchover(self, primary: Pod, candidate: str, *, awaited: bool) -> Fault:
        """Return the fault that makes the primary step down. Raise Skipped if the account may not request that."""
        return step_down(self, self.members, primary, candidate, awaited=awaited)

    def holders(self) -> list[Pod]:
        """Return the pods that must have every write, which excludes arbiters and delayed members."""
        return [pod for pod in super().holders() if pod.name not in self._arbiters_and_delayed]

    @property
    def data_member_count(self) -> int:
        """The number of members that must have every write."""
        return self.entry.min_pods - len(self._arbiters_and_delayed)

    def followers(self) -> list[Pod]:
        """Return the ready, undelayed secondaries that are electable, or all of them if none is electable."""
        secondaries = [
            member
            for member in self.fetch_view().members
            if member.pod.ready and member.replicates_without_delay and not member.is_primary
        ]
        electable = [member for member in secondaries if member.config_entry.get("priority")]
        return [member.pod for member in electable or secondaries]

    def outage_risks(self) -> Sequence[str]:
        """Report the data-bearing members that have no persistent volume."""
        pods = [member.pod for member in self.fetch_view().members if not member.hello.get("arbiterOnly")]
        return self.ephemeral_data_risks(pods)

    def data_folders(self, pod: Pod) -> list[str]:
        """Return the member's `storage.dbPath`."""
        _, options = self.members.fetch_settings(pod)
        return [options.get("storage", {}).get("dbPath", "/data/db")]

    def connection_limits(self) -> Sequence[ConnectionLimit]:
        """Return the connection limit and usage of each member that lets the account run `serverStatus`."""
        pods = self.ready_pods()
        limits: list[ConnectionLimit] = []
        for pod, response in zip(pods, self.members.run_on_all(pods, {"serverStatus": 1}), strict=True):
            (status,) = response.get("replies") or [{}]
            if counts := status.get("connections"):
                limit = counts["current"] + counts["available"]
                limits.append(ConnectionLimit(pod.name, "net.maxIncomingConnections", limit, counts["current"] - 1))
        return limits

    def write(self) -> Traffic:
        """Create the test collection, register its removal, and start inserting documents into it."""
        view = self.fetch_view()
        ledger = new_ledger(self.system)
        if view.primary is None:
            raise Unknown(f"the {self.name} has no primary: {view.leadership(self.entry.min_pods)}")
        # Connection errors are ignored: DNS may be stale for some seconds, and the warm-up waits for that.
        self._check_write_access(view, view.primary)
        self._initial_rollback_ids = self._fetch_rollback_ids()
        collection = _PREFIX + ledger
        hosts = self._writer_addresses(view, view.primary)
        remedy = "`holdfast uninstall` removes them."
        leftover = Leftover(f'the store "{self.name}"', _LEFTOVER_KIND, f"{_PREFIX}{self.system.run}-", remedy)
        self.system.left_data.register_removal(
            "drop the test collection", lambda: self._drop_collection(collection), leftover
        )
        # Create it now, so that no write waits for that. Use w=1, because the set may be unable to confirm majority
        # writes. Without a time limit, a locked server would create it later, after the clean-up.
        self._run_command(
            view.primary.pod, {"create": collection, "writeConcern": {"w": 1}, "maxTimeMS": _CREATE_TIMEOUT_MS}
        )
        removal = {
            **self._collection_arguments(collection),
            "hosts": [*hosts.values()],
            "kind": f"{__package__}.queries:drop",
        }
        removal["within"] = _JANITOR_DROP_TIMEOUT_S
        plan = ProbePlan([self._writer_spec(DIRECT, _WRITES_PER_S, ledger, hosts)], MAX_PROBE_RUN_S, [removal])
        return Writers(self.system.observer.start(plan), ledger, DIRECT, members=self)

    def write_beside(self, traffic: Traffic, pod: Pod) -> str:
        """Start a writer that uses only this member, with the same write concern. Return its probe's name."""
        writer = self._writer_spec(
            MINORITY, _MEMBER_WRITES_PER_S, traffic.ledger, {pod.name: self.members.address(pod)}
        )
        return start_member_writer(self, traffic, pod, writer)

    def await_caught_up(self, world: World, primary: Pod, replicas: Sequence[Pod]) -> None:
        """Wait until each secondary has finished any rollback and applied the primary's latest write."""
        super().await_caught_up(world, primary, replicas)
        primary_optime = max(
            (member.last_optime for member in self.fetch_view().members if member.is_primary), default=None
        )
        if primary_optime is None:
            raise Unknown(f"the {self.name} has just lost its primary")

        def describe_lagging(_: Deadline) -> list[str]:
            caught_up = {
                member.pod.name for member in self.fetch_view().members if member.last_optime >= primary_optime
            }
            return [f"{pod.name} is behind" for pod in replicas if pod.name not in caught_up]

        world.eventually(
            describe_lagging,
            without_complaints("the primary's latest write on every secondary", list),
            world.suite.limits.rejoin,
            "Not every database replica has caught up",
        )

    def stored(self, pod: Pod, traffic: Traffic) -> Iterable[StoredRow]:
        """Read the test documents of all writers from this member's own data. Raise Unknown if that fails."""
        request = {**self._collection_arguments(_PREFIX + traffic.ledger), "host": self.members.address(pod)}
        response = self.system.observer.ask_store("mongodb", "notes", request, within=_COLLECTION_TIMEOUT_S)
        if response["error"]:
            raise Unknown(f"{pod.name} cannot be read: {response['error']}")
        return [
            row_of_note(traffic.ledger, str(writer), int(seq or 0), str(note))
            for writer, seq, note in response["notes"]
        ]

    def why_lost(self, verdicts: Sequence[LedgerVerdict]) -> Sequence[Complaint]:
        """Explain lost writes: name the members that rolled back, and the settings that allowed the loss."""
        if not any(verdict.lost for verdict in verdicts):
            return ()
        causes: list[Complaint] = []
        with contextlib.suppress(ObserverError, Unknown):  # the loss is then reported without a cause
            for name, (rollback_id, process) in self._fetch_rollback_ids().items():
                initial_id, initial_process = self._initial_rollback_ids.get(name, (rollback_id, process))
                restarts = int(process != initial_process)  # a start after a crash also increments the rollback id
                if rollback_id - initial_id > restarts:
                    causes.append(f"confirmed writes were rolled back on {name}")
            causes += rules.detect_write_loss(self._fetch_durability(self.fetch_view()))
        return causes

    def remove_own_data(self) -> str:
        """Drop the test collections that earlier runs left behind. Return a description of them, or "" if none."""
        listing = {"listCollections": 1, "nameOnly": True, "filter": {"name": {"$regex": f"^{_PREFIX}"}}}
        primary = self.leading_pod()
        collections = self._run_command(primary, listing)["cursor"]["firstBatch"]
        names = sorted(
            collection["name"]
            for collection in collections
            if collection["type"] == "collection" and self._was_created_by_holdfast(primary, collection["name"])
        )
        for name in names:
            self._drop_collection(name)
        self.system.left_data.forget_removed(_LEFTOVER_KIND, 0.0)
        return f"the collections {', '.join(names)} of the database {self.entry.database}" if names else ""

    def _was_created_by_holdfast(self, primary: Pod, name: str) -> bool:
        """Return whether holdfast provably created this collection. If only its name matches, report it as kept."""
        find_first = {"find": name, "projection": {"_id": 0, "note": 1}, "limit": 1}
        documents = self._run_command(primary, find_first)["cursor"]["firstBatch"]
        first_value = str(documents[0].get("note")) if documents else None
        if owns_container(name.removeprefix(_PREFIX), first_value, self.system.left_data.recorded_runs()):
            return True
        if re.fullmatch(_TEST_COLLECTION_PATTERN, name):
            self.system.left_data.record_kept(f"the collection {name}", NO_PROOF)
        return False

    def _fetch_durability(self, view: MongoView) -> Durability:
        """Read the default write concern, and combine it with the set's configuration. Raise Unknown if that fails."""
        member = view.settings_source
        if member is None:
            raise Unknown(f"no member of the {self.name} reports its settings: {view.leadership(self.entry.min_pods)}")
        default = self.members.fetch_settings(member.pod)[0]
        if member.config and not default.get("ok") and not self._profile_concern:
            raise Unknown(
                Explanation(
                    f"{member.pod.name} did not report its default write concern: {default.get('errmsg')}",
                    remedies=["Set `write_concern` in the profile to the one that the application uses."],
                )
            )
        inherits_default_w = member.hello["maxWireVersion"] >= _WIRE_8_0
        return Durability(member.config, default, self._profile_concern, inherits_default_w)

    @property
    def _profile_concern(self) -> dict[str, object]:
        """The write concern that the profile sets, or an empty dict for the server's default."""
        return self.entry.write_concern.model_dump(exclude_none=True) if self.entry.write_concern else {}

    def _writer_spec(self, name: str, rate: float, ledger: str, hosts: Mapping[str, str]) -> StoreProbe:
        """Return the specification of a writer to the test collection, for the observer to run."""
        settings = {**self._collection_arguments(_PREFIX + ledger), "members": hosts, "concern": self._profile_concern}
        return StoreProbe(f"{__package__}.probe", name, self.system.cap_rate(rate), ledger, settings)

    def _writer_addresses(self, view: MongoView, primary: MongoMember) -> dict[str, str]:
        """Map the name of each member that can be primary to its address from the observer's namespace.

        The members of a replica set are reached by the host names that the set advertises.
        """
        if service := self.entry.client_service:
            return {primary.pod.name: with_port(self.host_of(service), self.entry.service_port)}
        if not self.entry.failover:
            return {primary.pod.name: self.members.address(primary.pod)}
        pods = [*(member.pod.name for member in view.members), *view.errors_by_pod]
        addresses = {host: qualify_host(host, pods, self.host_of) for host in primary.hello.get("hosts", ())}
        if self.entry.account:
            hosts = [urlsplit(f"//{address}").hostname or "" for address in addresses.values()]
            require_hosts_in_cluster(self, self.entry.tls, hosts)
        return addresses

    def _check_write_access(self, view: MongoView, primary: MongoMember) -> list[str]:
        """Return any errors in connecting to the primary as the writer would.

        Raise AccessDenied if the account lacks a privilege for the test collection, or if the server is a shard.
        """
        database = self.entry.database
        hosts = self._writer_addresses(view, primary)
        self.members.fetch_settings(primary.pod)  # raises for a shard
        actions = ("createCollection", "insert", "find", "dropCollection", "listCollections")
        resources = [{"db": database, "collection": ""}, {"db": "", "collection": ""}]
        lacking = self.members.missing_actions(primary.pod, actions, resources)
        if lacking:
            remedy = (
                f"{self.members.grant_role_remedy('readWrite', database)}; or set another `database` in the profile."
            )
            raise self.members.access_error(
                f"the account lacks {', '.join(lacking)} in the database {database}", remedy
            )
        return self.members.check_writer_address(hosts.get(primary.host) or hosts[primary.pod.name], view)

    def _fetch_rollback_ids(self) -> dict[str, tuple[int, str]]:
        """Return each member's rollback id and process id, by pod name."""
        pods = [pod for pod in self.holders() if pod.ip]
        responses = self.members.run_on_all(pods, {"serverStatus": 1, "metrics": 0, "wiredTiger": 0, "tcmalloc": 0})
        ids: dict[str, tuple[int, str]] = {}
        for pod, response in zip(pods, responses, strict=True):
            replication = response.get("replies", [{}])[0].get("repl", {})
            if "rbid" in replication:
                ids[pod.name] = (replication["rbid"], server_process_id(replication))
        return ids

    def _collection_arguments(self, collection: str) -> dict[str, object]:
        """Return the login, database and collection name that the observer needs to access a collection."""
        return {"login": self.members.login, "database": self.entry.database, "collection": collection}

    def _drop_collection(self, collection: str) -> None:
        request = {**self._collection_arguments(collection), "hosts": [self.members.address(self.leading_pod())]}
        if error := self.system.observer.ask_store("mongodb", "drop", request, within=_COLLECTION_TIMEOUT_S)["error"]:
            raise Unknown(f"the collection {self.entry.database}.{collection} cannot be dropped: {error}")

    def _run_command(self, primary: Pod, command: Json) -> Json:
        """Run a command in the profile's database, and return the reply. Raise Unknown if it fails."""
        (reply,) = self.members.run_on_member(
            primary, command, database=self.entry.database, within=_COLLECTION_TIMEOUT_S
        )
        if not reply.get("ok"):
            raise Unknown(f"the command {next(iter(command))} failed on {primary.name}: {reply.get('errmsg')}")
        return reply


def qualify_host(host: str, pods: Sequence[str], host_of: Callable[[str], str]) -> str:
    """Add the namespace to "<host>:<port>" if the host is `<Service>` or `<pod>.<Service>`.

    Such short names resolve only in their own namespace.
    """
    name, _, port = host.rpartition(":")
    first, *rest = name.split(".")
    is_short = (not rest and name != "localhost" and ":" not in name) or (len(rest) == 1 and first in pods)
    return f"{host_of(name)}:{port}" if is_short else host
