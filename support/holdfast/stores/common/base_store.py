"""`BaseStore`: what every store must implement, and the behaviour that all stores share.

The optional abilities are the protocols in `holdfast.scenario.platform.store_abilities`.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from functools import cached_property
from typing import ClassVar, cast

from holdfast.base.english import the
from holdfast.base.errors import Skipped, Unknown
from holdfast.base.explanation import Complaint
from holdfast.base.matchers import ComplaintMatcher, Final, without_complaints
from holdfast.base.waiting import Deadline
from holdfast.findings import rules
from holdfast.findings.finding import Finding, Rule, Stops, as_findings
from holdfast.findings.guesses import is_guess
from holdfast.kube import ApiError
from holdfast.observer.clients.sql import SqlError
from holdfast.observer.plan import MAX_PROBE_RUN_S, ProbePlan, ProbeSpec
from holdfast.observer.writer_limits import limit_writers
from holdfast.platforms.instances import InstanceSpec, Storage
from holdfast.profiles.stores import CACHE, DATABASE, KINDS, QUEUE
from holdfast.scenario.guards.safety import MEMBER_QUERY_TIMEOUT_S, require_free_space, require_test_data_allowed
from holdfast.scenario.incident import Incident
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.store_abilities import (
    ReadPlace,
    ReadsMembers,
    ReadsPlaces,
    ReportsBlockedFailover,
    ReportsOtherRisks,
    ReportsPartitionRisks,
    VerifiesGuesses,
)
from holdfast.scenario.platform.store_workload import StoreWorkload
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.world import World
from holdfast.stores.common import disk_space
from holdfast.stores.common.connections import FEW_CONNECTIONS, connection_findings, connections_for_writers
from holdfast.verdicts.checkers import EXACTLY_ONCE, Converged
from holdfast.verdicts.history import Checker
from holdfast.verdicts.ledger import StoredRow
lazy from holdfast.discovery import namespace
lazy from holdfast.discovery.changes import with_fixes
lazy from holdfast.discovery.endpoints import ENDPOINT_NOT_MEASURED
lazy from holdfast.discovery.profile_findings import discover_store, store_findings
lazy from holdfast.discovery.workload import DiscoveredComponent
lazy from holdfast.scenario.injection.injector import recovery_tracker_of


class BaseStore(StoreWorkload, ABC):
    """The base of all stores. Derive from it directly for a store without a primary, where every member takes writes.

    A subclass implements `unsettled`, `risks` and `write`, and has the ability `ReadsMembers` or `ReadsPlaces`.
    The other methods work as they are for most technologies.
    """

    system: Installation
    # The rules that are checked on the live servers. Discovery's findings for these rules are ignored.
    answers: ClassVar[Collection[Rule]] = (rules.NO_VOLUME, rules.PAUSED, rules.OUTDATED_PODS)
    disk_needed: ClassVar[int] = 16 * 2**20  # bytes that the writers of one scenario may take, with room to spare
    _settled: ClassVar[str] = "every member in sync with the others"
    _cached_space_shortages: Sequence[Complaint] | None = None

    # What every store implements.

    @abstractmethod
    def unsettled(self, deadline: Deadline) -> Sequence[Complaint]:
        """Query every member, and report those that are down or behind. Raise AccessDenied if access is blocked."""

    @abstractmethod
    def risks(self, deadline: Deadline) -> Sequence[Complaint]:
        """Return the settings that could lose a confirmed write when a member fails.

        While there are any, holdfast refuses to inject such a failure. Each is a Finding or a plain string. Wrap a
        string in `Final` if the risk is permanent; otherwise the smoke test waits for it to clear.
        """

    @abstractmethod
    def write(self) -> Traffic:
        """Start writing test data at a fixed rate from the observer, and register its removal."""

    # The members and their health.

    @property
    def data_member_count(self) -> int:
        """The number of members that are expected to store a copy of every write."""
        return self.entry.min_pods

    def holders(self) -> list[Pod]:
        """Return the pods that are expected to store a copy of every write: by default, all that are not
        terminating.
        """
        return [pod for pod in self.pods() if not pod.leaving]

    def member_to_lose(self) -> Pod:
        """Choose the pod for a fault that may target any member: the first ready pod by name, or raise Unknown."""
        pods = self.ready_pods()
        if not pods:
            raise Unknown(f"no member of {the(self.name)} is ready")
        return min(pods, key=lambda pod: pod.name)

    def leading_pod(self) -> Pod:
        """Skip the scenario, because it needs a primary and this kind of store has none."""
        raise no_primary_skip(self.name)

    def has_primary_among(self, pods: Sequence[Pod]) -> bool:
        """Return True unless `pods` is empty. Every member accepts writes, so each is treated as a primary."""
        return bool(pods)

    @property
    def roles_affect_health(self) -> bool:
        """Whether health checks should look at the store's primary and replication, and not only at its pods.

        They do if the store has automatic failover, or if the scenario tests a store rather than a website.
        """
        return bool(self.entry.failover or (self.system.subject and not self.system.profile.web))

    def problems(self, deadline: Deadline) -> Sequence[Complaint]:
        """Report missing pods, and members that are down or behind."""
        return [*super().problems(deadline), *self.unsettled(deadline)]

    def try_out(self) -> Sequence[Complaint]:
        """Log in to the store without writing, and return its health problems. Raise AccessDenied if that is blocked.

        The command `holdfast profile check` calls this.
        """
        return self.unsettled(Deadline(MEMBER_QUERY_TIMEOUT_S))

    # Before and after a fault.

    def await_rejoin(self, world: World, within: float) -> None:
        """Wait until no member is down or behind. Raise Broken after `within` seconds."""
        is_settled: ComplaintMatcher[Sequence[Complaint]] = without_complaints(self._settled, list)
        world.eventually(self.unsettled, is_settled, within, f"{the(self.name, 'The')} has not fully recovered")

    def await_return(self, world: World) -> None:
        """Wait until all members have rejoined, with the default timeout. Earlier waits count against that timeout."""
        recovery = recovery_tracker_of(world)
        limit = world.suite.limits.rejoin
        with recovery.recording_timeout(limit):
            self.await_rejoin(world, recovery.shorten_timeout(limit))

    def recovery_timeout(self, world: World, seconds: float) -> float:
        """Return how long to wait for a member: `seconds`, or less if an earlier wait for recovery has timed out."""
        return recovery_tracker_of(world).shorten_timeout(seconds)

    def require_all_rejoined(self, world: World, within: float) -> None:
        """Wait for the fault to end, then raise Broken unless all members rejoin in `within` seconds."""
        if incident := world.find_incident(Incident):
            incident.await_end()
        self.await_rejoin(world, within)

    def caught_up_members(self, world: World) -> list[Pod]:
        """Wait until the members have caught up, and return those to read from. The writers have stopped by now."""
        self.await_return(world)
        return self.holders()

    @property
    def checkers(self) -> Sequence[Checker]:
        """The consistency checks to run on the data that is read back: exactly once, and the same on all members."""
        if self.data_member_count > 1:
            return (*EXACTLY_ONCE, Converged())
        return EXACTLY_ONCE

    def require_may_write(self, *, needs_space: bool = True) -> None:
        """Raise Skipped or Refusal if the profile forbids test data here, or the store has too little space for it."""
        require_test_data_allowed(self)
        if needs_space:
            require_free_space(self)

    def other_live_runs(self) -> set[str]:
        """Return the ids of the other runs of holdfast that are active, and may write to this store."""
        return self.system.left_data.other_live_runs()

    # Findings.

    def findings(self, deadline: Deadline, only: Stops | None = None) -> list[Finding]:
        """Return the store's risky settings, from its servers and manifests. Raise Unknown if a query fails.

        Some findings make holdfast refuse an action, such as writing or killing the primary. Pass that action as `only`
        to look for just those findings.
        """
        live = self._live_findings(deadline, only)
        by_text: dict[str, Finding] = {}
        for finding in [*live, *self._manifest_findings(live, only)]:
            by_text.setdefault(finding.text, finding)
        return self.with_fixes(list(by_text.values()))

    def _live_findings(self, deadline: Deadline, only: Stops | None) -> list[Finding]:
        """Query the running servers for risky settings.

        If `only` names an action, such as killing the primary, look just for settings that make it unsafe.
        """
        queries: Mapping[Rule, Callable[[], Iterable[Complaint]]] = {
            rules.PAUSED: lambda: _failover_blockers(self),
            rules.UNSAFE_SETTING: lambda: self.risks(deadline),
            rules.SPLIT_BRAIN: lambda: _partition_risks(self),
            rules.NO_VOLUME: lambda: [Final(str(risk)) for risk in self.outage_risks()],
            rules.DISK_LOW: self._initial_space_shortages,
            FEW_CONNECTIONS: lambda: connection_findings(self),
            rules.OTHER: lambda: _other_risks(self),
        }
        findings: list[Finding] = []
        for rule, query in queries.items():
            if only in (None, rule.stops):
                findings += as_findings(query(), rule, self.promises_at_risk.get(rule.stops, ()))
        return findings

    def _manifest_findings(self, live: Sequence[Finding], only: Stops | None) -> list[Finding]:
        """Return the risky settings in the store's manifests, except those already checked on the running servers.

        `live` has the servers' findings. If `only` names an action, keep just the settings that make it unsafe.
        Settings that could only be guessed from the manifests are verified first.
        """
        already_reported = {(finding.rule, finding.about) for finding in live if finding.is_lasting}
        findings: list[Finding] = []
        for finding in self.manifest_findings:
            if finding.rule in self.answers or (finding.rule, finding.about) in already_reported:
                continue
            if only not in (None, finding.rule.stops):
                continue
            if is_guess(finding):
                findings += _verify_guess(self, finding)
            else:
                findings.append(finding)
        return findings

    def with_fixes(self, findings: Sequence[Finding]) -> list[Finding]:
        """Return the findings with the fixes that can be derived from the manifests."""
        if not findings:
            return []
        return with_fixes(self.discovered(), findings)

    def discovered(self) -> DiscoveredComponent | None:
        """Return what `holdfast discover` finds out about this store, or None if it does not recognise it."""
        kind = self.system.profile.kind_of(self.name)
        return discover_store(self.namespace_objects, kind, self.entry) if kind else None

    @cached_property
    def namespace_objects(self) -> namespace.Namespace:
        """The Kubernetes objects in the store's namespace, read on first use. Another platform has none."""
        if not self.system.platform.is_kubernetes:
            return namespace.Namespace(self.system.namespace, {})
        kinds = [kind for kind in KINDS if self.system.profile.section(kind)]
        return namespace.read_stores(self.system.cluster, self.system.namespace, kinds)

    @cached_property
    def manifest_findings(self) -> Sequence[Finding]:
        """The findings that `holdfast discover` derives from the store's manifests."""
        return store_findings(self.namespace_objects, self.system.profile.kind_of(self.name), self.entry)

    @property
    def promises_at_risk(self) -> Mapping[Stops, str]:
        """The promises to list as at risk for a finding that names none itself.

        The key is the action that the finding makes unsafe. The value lists ids, such as "QU-101, QU-103".
        """
        entry = self.entry
        if entry.noun == QUEUE and entry.all_promises:
            return {Stops.PRIMARY: "QU-101, QU-103", Stops.OUTAGE: "QU-103", Stops.PARTITION: "QU-105"}
        if entry.noun != DATABASE:
            return {}
        if not entry.all_promises or entry.failover:
            durability = "DB-104"
        elif entry.has_pods:
            durability = "DB-110"
        else:
            durability = "DB-112"
        return {Stops.PRIMARY: durability, Stops.OUTAGE: durability, Stops.PARTITION: "DB-108"}

    def isolated_write_risks(self, pod: Pod, /) -> Sequence[Complaint]:
        """Return the settings that let this member keep confirming writes while it is cut off."""
        del pod
        return [*self.risks(Deadline(MEMBER_QUERY_TIMEOUT_S)), *_partition_risks(self)]

    # Volumes.

    def outage_risks(self) -> Sequence[str]:
        """Return the reasons why deleting every pod would lose the data."""
        return self.ephemeral_data_risks()

    def _known_data_folders(self, pod: Pod) -> list[str]:
        """Return a member's data directories, or [] if the server does not reveal them.

        Subclasses may override this.
        """
        try:
            return self.data_folders(pod)
        except SqlError, Unknown:
            return []

    def main_data_folder(self, pod: Pod) -> str:
        """Return a member's main data directory, or "" if the server does not reveal it."""
        folders = self._known_data_folders(pod)
        return folders[0] if folders else ""

    def ephemeral_data_risks(self, among: Sequence[Pod] = ()) -> list[str]:
        """Report the members whose data is not on a PersistentVolumeClaim. `among` limits the check to some pods."""
        pods = among or self.ready_pods()
        if not pods:
            raise Unknown(f"no member of {the(self.name)} is ready, so its data directory cannot be determined")
        folders = self._known_data_folders(pods[0])
        selected = {pod.name for pod in among}
        ephemeral = []
        for name, spec in self.system.parts.specs(self.name).items():
            if selected and name not in selected:
                continue
            if not _data_outlives_pod(spec, folders):
                ephemeral.append(name)
        if not ephemeral:
            return []
        return [f"{self.entry.noun} data is not on a persistent volume: {', '.join(sorted(ephemeral))}"]

    def space_shortages(self) -> Sequence[Complaint]:
        """Return a message for each volume that has too little free space for holdfast's test data."""
        pods = [] if self.system.profile.lacks.exec else self.ready_pods()
        folders = self._known_data_folders(pods[0]) if pods else []
        if not folders and self.entry.volume:
            folders = [self.entry.volume.path]
        containers = [self.place(pod) for pod in pods]
        return disk_space.find_full_volumes(self.system.platform, containers, folders, self.disk_needed)

    def _initial_space_shortages(self) -> Sequence[Complaint]:
        """Return the storage shortages as they were at the first call, before holdfast wrote any test data."""
        if self._cached_space_shortages is None:
            self._cached_space_shortages = self.space_shortages()
        return self._cached_space_shortages


def find_any_store(system: Installation, noun: str) -> BaseStore:
    """Return the store that a word such as "database" or "cache" refers to, whether or not it has a primary."""
    if noun == DATABASE:
        store = system.database
    elif noun == CACHE:
        store = system.cache
    else:
        store = system.store(noun)
    return cast(BaseStore, store)


def no_primary_skip(name: str) -> Skipped:
    """Return the exception that skips a scenario which needs a primary, because the store `name` is leaderless."""
    return Skipped(f"the {name} has no primary: every member accepts writes")


def begin_writing(store: BaseStore) -> Traffic:
    """Start the store's writers. Raise Refusal if it has too little space or too few free connections for them."""
    store.require_may_write()
    with limit_writers(connections=connections_for_writers(store)):
        return store.write()


def start_member_writer(store: BaseStore, traffic: Traffic, pod: Pod, probe: ProbeSpec) -> str:
    """Start the writer that `probe` describes on the same node as `pod`, and return the writer's name.

    From there it can still reach the pod during a network partition. Its writes are checked for data loss too.
    """
    traffic.running_probes.required_writers.append(probe.name)
    traffic.specification = replace(
        traffic.specification,
        extra_writers=[*traffic.specification.extra_writers, probe.name],
        titles={**traffic.specification.titles, probe.name: "writes on its node"},
    )
    run = store.system.observer.start(ProbePlan([probe], MAX_PROBE_RUN_S), node=pod.node)
    traffic.running_probes.extra_runs.append(run)
    return probe.name


def start_consumer(store: BaseStore, traffic: Traffic, probe: ProbeSpec) -> str:
    """Start the queue consumer that `probe` describes in the observer pod, and return the consumer's name.

    It runs separately from the writers, so raising the write rate does not affect it.
    """
    traffic.specification = replace(traffic.specification, consumers=[*traffic.specification.consumers, probe.name])
    run = store.system.observer.start(ProbePlan([probe], MAX_PROBE_RUN_S, slow_start=False))
    traffic.running_probes.extra_runs.append(run)
    return probe.name


def places_to_read(store: BaseStore, traffic: Traffic) -> Sequence[ReadPlace]:
    """Return where to read the test data back from, such as the store's queues or topics.

    An empty result means that the data should be read from each of the store's pods instead.
    """
    if isinstance(store, ReadsPlaces):
        return store.read_places(traffic)
    return ()


def read_member(store: BaseStore, pod: Pod, traffic: Traffic) -> Iterable[StoredRow]:
    """Read the scenario's test writes back from one member."""
    if not isinstance(store, ReadsMembers):
        raise NotImplementedError(f"{type(store).__name__} cannot read {traffic.ledger} from {pod.name}")
    return store.stored(pod, traffic)


def unmeasured_endpoints(store: BaseStore) -> list[Finding]:
    """Return a finding for each endpoint of the store that its manifests define but the profile does not list."""
    try:
        return [finding for finding in store.manifest_findings if finding.rule is ENDPOINT_NOT_MEASURED]
    except ApiError:  # unreadable manifests must not stop the scenario
        return []


def _data_outlives_pod(spec: InstanceSpec, folders: Sequence[str]) -> bool:
    """Return whether the pod keeps these data folders on persistent volumes."""
    if not folders:  # the member does not report its folders, so any persistent volume counts
        return spec.outlasts()
    return all(spec.storage_of(folder) is Storage.PERSISTENT for folder in folders)


def _failover_blockers(store: BaseStore) -> Sequence[Complaint]:
    """Return the setting that pauses automatic failover, as a list that is empty if there is none."""
    setting = store.failover_blocked() if isinstance(store, ReportsBlockedFailover) else ""
    return [Final(setting)] if setting else []


def _partition_risks(store: BaseStore) -> Sequence[Complaint]:
    """Return the settings that lose confirmed writes in a network partition, if the store reports them."""
    return store.split_risks() if isinstance(store, ReportsPartitionRisks) else ()


def _other_risks(store: BaseStore) -> Sequence[Complaint]:
    """Return the settings that endanger a promise without making any fault unsafe, if the store reports them."""
    return store.other_risks() if isinstance(store, ReportsOtherRisks) else ()


def _verify_guess(store: BaseStore, guess: Finding) -> Sequence[Finding]:
    """Check a finding that was guessed from the manifests against the servers, and return the findings that hold."""
    if isinstance(store, VerifiesGuesses):
        return store.verify_guess(guess)
    # A guess must not fail a check, because `risks` has read the live settings.
    return [guess] if guess.rule.stops is Stops.NOTHING else []
