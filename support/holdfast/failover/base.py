"""The seam for any store: its members, its risks, its traffic, where that is read back, and its checkers."""

from __future__ import annotations

import contextlib
from abc import ABC, abstractmethod
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from typing import ClassVar, cast

from holdfast.base.english import the
from holdfast.base.errors import Skipped
from holdfast.base.matchers import ComplaintMatcher, Final, without_complaints
from holdfast.base.waiting import Deadline, Unknown
from holdfast.clients.sql import QuestionFailed
from holdfast.discovery import namespace
from holdfast.discovery.changes import mended
from holdfast.discovery.declared import declared_of, discovered
from holdfast.failover import disks
from holdfast.failover.connections import FEW_CONNECTIONS, ConnectionLimit, connection_findings, connections_for_writers
from holdfast.findings import rules
from holdfast.findings.finding import Finding, Rule, Stops, as_findings
from holdfast.findings.guesses import is_guess
from holdfast.kube import ApiError, Json
from holdfast.kube.workloads import is_on_claim, mounts_only_ephemeral
from holdfast.observer.plan import ProbePlan, ProbeSpec
from holdfast.observer.writer_limits import limit_writers
from holdfast.profiles.stores import CACHE, DATABASE, KINDS, QUEUE
from holdfast.scenario.guards.safety import LOOK_S, demand_room
from holdfast.scenario.incident import Incident, WorkloadIncident
from holdfast.scenario.injection.injector import comeback_of
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.store_workload import StoreWorkload
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.traffic import LONGEST_S, Traffic
from holdfast.scenario.world import World
from holdfast.verdicts.checkers import EXACTLY_ONCE, Converged
from holdfast.verdicts.history import Checker
from holdfast.verdicts.ledger import LedgerVerdict, StoredRow


@dataclass(frozen=True, slots=True)
class ReadPlace:
    """A place that must have every confirmed write: a member, a queue, or a copy. `read` lists them in its order."""

    name: str
    read: Callable[[], Iterable[StoredRow]]
    drains: bool = False  # whether reading removes what it reads; it is read once then, after all other places

    @classmethod
    def of_partitions(
        cls, name: str, partitions: Mapping[str, Callable[[], Iterable[StoredRow]]], *, drains: bool = False
    ) -> ReadPlace:
        """One place made of partitions, each of which has a part of the writes in an order of its own."""
        return cls(
            name, lambda: [replace(row, partition=key) for key, read in partitions.items() for row in read()], drains
        )


@dataclass(slots=True)
class MemberIncident(WorkloadIncident):
    """A fault in a store without a leader."""

    def await_effect(self, within: float) -> bool:
        """Until writes hold again."""
        deadline = Deadline(within)
        self.traffic.settle(self.in_effect, within, self.is_spent)
        return not deadline.over


class BaseStore(StoreWorkload, ABC):
    """Any store. As it is, one without a leader, in which every member takes writes.

    A subclass has `unsettled`, `risks` and `write`, and either `stored` or `read_places`.
    """

    system: Installation
    _settled: ClassVar[str] = "every member in step with the others"
    # What `discover` can only guess from manifests, and the store's own answers settle.
    answers: ClassVar[Collection[Rule]] = (rules.NO_VOLUME, rules.PAUSED, rules.OUTDATED_PODS)
    disk_needed: ClassVar[int] = 16 * 2**20  # bytes that the writers of one scenario may take, with room to spare
    _room: Sequence[str] | None = None

    @abstractmethod
    def unsettled(self, deadline: Deadline) -> list[str]:
        """Asks every member, and names those that are silent or behind. Raises AccessDenied if holdfast is kept out."""

    @abstractmethod
    def risks(self, deadline: Deadline) -> list[str]:
        """The settings by which a confirmed write could be lost with a member. No fault is injected then.

        Findings, or plain texts. A text that is Final is told at once; for the others to pass, the smoke test waits.
        """

    @abstractmethod
    def write(self) -> Traffic:
        """Starts open-loop writers in the observer, and registers the removal of what they write."""

    def stored(self, pod: Pod, traffic: Traffic) -> Iterable[StoredRow]:
        """What this very member has of the traffic's writes, in its order. Raises Unknown when it does not answer."""
        raise NotImplementedError(f"{type(self).__name__} cannot read {traffic.ledger} from {pod.name}")

    def read_places(self, traffic: Traffic) -> Sequence[ReadPlace]:
        """Where the writes are read back, if not from each member by `stored`. Listing the places reads nothing."""
        del traffic
        return ()

    @property
    def checkers(self) -> Sequence[Checker]:
        """What it promises of its history."""
        return (*EXACTLY_ONCE, Converged()) if self.holding > 1 else EXACTLY_ONCE

    def caught_up_members(self, world: World) -> list[Pod]:
        """The members to read back from, once they are in step. The writers have stopped."""
        self.await_return(world)
        return self.holders()

    def incident(self, world: World) -> Incident:
        """Its state just before a fault."""
        return MemberIncident(world, world.traffic, None, missing="missing after the failure")

    def member_to_lose(self) -> Pod:
        """The member that a fault hits where a sentence names no role. Raises Unknown when none is ready."""
        if not (pods := self.ready_pods()):
            raise Unknown(f"no member of {the(self.name)} is ready")
        return min(pods, key=lambda pod: pod.name)

    def leading_pod(self) -> Pod:
        """Raises Skipped: a scenario about a leader does not apply."""
        raise no_leader(self.name)

    def has_primary_among(self, pods: Sequence[Pod]) -> bool:
        """Every member confirms writes, so each is guarded as a primary is."""
        return bool(pods)

    def outage_risks(self) -> Sequence[str]:
        """What loses the data when every pod is deleted."""
        return self.not_persistent()

    def try_out(self) -> list[str]:
        """For `profile check`: signs in and asks, and writes nothing. What is wrong; raises AccessDenied."""
        return self.unsettled(Deadline(LOOK_S))

    def begin_writing(self) -> Traffic:
        """`write`, where there is room for that. Raises Refusal."""
        demand_room(self)
        with limit_writers(connections=connections_for_writers(self.name, self.connection_limits)):
            return self.write()

    def connection_limits(self) -> Sequence[ConnectionLimit]:
        """Return the connection limits that its servers report. The writers stay well below them."""
        return ()

    def write_beside(self, traffic: Traffic, pod: Pod, /) -> str:
        """Adds a writer that keeps its connections to this member, as by `start_beside`. Returns its name."""
        del traffic, pod
        raise Skipped(f"holdfast has no writer that keeps its connection to {the(self.name)}")

    def start_beside(self, traffic: Traffic, pod: Pod, probe: ProbeSpec) -> str:
        """Starts this writer on the member's node, which a partition spares. Its confirmed writes are read back."""
        traffic.must_write.append(probe.name)
        traffic.more_writers = [*traffic.more_writers, probe.name]
        traffic.titles = {**traffic.titles, probe.name: "writes on its node"}
        traffic.others.append(self.system.observer.start(ProbePlan([probe], LONGEST_S), node=pod.node))
        return probe.name

    def confirms_alone(self, pod: Pod, /) -> Sequence[str]:
        """The settings by which this member would go on confirming writes when it is cut off."""
        del pod
        return [*self.risks(Deadline(LOOK_S)), *self.split_risks()]

    def read_beside(self, traffic: Traffic, /) -> str:
        """Adds one consumer of the traffic's messages, as by `start_reader`. Returns its name."""
        del traffic
        raise Skipped(f"holdfast has no consumer for {the(self.name)}")

    def start_reader(self, traffic: Traffic, probe: ProbeSpec) -> str:
        """Starts this consumer in a run of its own, whose rate does not rise with that of the writers."""
        traffic.consumers = [*traffic.consumers, probe.name]
        traffic.others.append(self.system.observer.start(ProbePlan([probe], LONGEST_S, slow_start=False)))
        return probe.name

    @property
    def at_risk(self) -> Mapping[Stops, str]:
        """The promises of features/database or features/queue that are at risk, for findings that name none."""
        entry = self.entry
        if entry.noun == QUEUE and entry.all_promises:
            return {Stops.PRIMARY: "QU-101, QU-103", Stops.OUTAGE: "QU-103", Stops.PARTITION: "QU-105"}
        if entry.noun != DATABASE:
            return {}
        kept = "DB-104" if not entry.all_promises or entry.failover else "DB-110" if entry.has_pods else "DB-112"
        return {Stops.PRIMARY: kept, Stops.OUTAGE: kept, Stops.PARTITION: "DB-108"}

    def findings(self, deadline: Deadline, only: Stops | None = None) -> list[Finding]:
        """The one assessment, from its manifests and its servers. `only`: nothing else is asked than what stops this.

        Raises Unknown when the servers cannot be asked.
        """
        sources: Mapping[Rule, Callable[[], Iterable[str]]] = {
            rules.PAUSED: lambda: map(Final, filter(None, [self.failover_blocked()])),
            rules.UNSAFE_SETTING: lambda: self.risks(deadline),
            rules.SPLIT_BRAIN: self.split_risks,
            rules.NO_VOLUME: lambda: map(Final, self.outage_risks()),
            rules.DISK_LOW: self._room_at_first,
            FEW_CONNECTIONS: lambda: connection_findings(self.connection_limits),
            rules.OTHER: self.other_risks,
        }
        live = [
            finding
            for rule, ask in sources.items()
            if only in (None, rule.stops)
            for finding in as_findings(ask(), rule, self.at_risk.get(rule.stops, ""))
        ]
        told = {(one.rule, one.about) for one in live if isinstance(one, Final)}  # the manifests would only repeat it
        unasked = (one for one in self.declared if one.rule not in self.answers and (one.rule, one.about) not in told)
        declared: list[Finding] = []
        for finding in unasked:
            if only in (None, finding.rule.stops):
                declared += self.verify_guess(finding) if is_guess(finding) else [finding]
        return self.mended(list(dict.fromkeys([*live, *declared])))

    def verify_guess(self, guess: Finding) -> Sequence[Finding]:
        """Return what replaces a finding that discovery has only guessed. A store may ask its servers here.

        By default, a guess that would fail a check is dropped, because `risks` has read the live settings.
        """
        return [guess] if guess.rule.stops is Stops.NOTHING else []

    def mended(self, findings: Sequence[Finding]) -> list[Finding]:
        """The same, each with its changes as far as the manifests tell them."""
        kind = self.system.profile.kind_of(self.name) if findings else ""
        return mended(discovered(self.around, kind, self.entry), findings) if kind else [*findings]

    @cached_property
    def around(self) -> namespace.Namespace:
        """Its namespace, as it was when first asked for."""
        keys = [key for key in KINDS if self.system.profile.section(key)]
        return namespace.read_stores(self.system.cluster, self.system.namespace, keys)

    @cached_property
    def declared(self) -> Sequence[Finding]:
        """What `holdfast discover` finds in its manifests."""
        return declared_of(self.around, self.system.profile.kind_of(self.name), self.entry)

    def missed_ways(self) -> list[Finding]:
        """The ways in that its manifests show and the profile does not name. That they are unread stops nothing."""
        with contextlib.suppress(ApiError):
            return [one for one in self.declared if one.rule is rules.WAY_NOT_MEASURED]
        return []

    def split_risks(self) -> Sequence[str]:
        """The settings that lose confirmed writes only when the primary is cut off from its replicas."""
        return ()

    def other_risks(self) -> Sequence[str]:
        """The live settings that endanger a promise and stop nothing."""
        return ()

    def room(self) -> Sequence[str]:
        """Where the writers would fill or evict something."""
        pods = [] if self.system.profile.lacks.exec else self.ready_pods()
        folders = self._folders(pods[0]) if pods else []
        folders = folders or ([self.entry.volume.path] if self.entry.volume else [])
        return disks.nearly_full(self.system.cluster, [*map(self.place, pods)], folders, self.disk_needed)

    def _room_at_first(self) -> Sequence[str]:
        """Before the writers began. No `cached_property`: in Python 3.11 all stores would queue for its one lock."""
        if self._room is None:
            self._room = self.room()
        return self._room

    def data_folder(self, pod: Pod) -> str:
        """Where a member keeps its data; empty where it does not tell this account."""
        return next(iter(self._folders(pod)), "")

    def _folders(self, pod: Pod) -> list[str]:
        with contextlib.suppress(QuestionFailed, Unknown):
            return self.data_folders(pod)
        return []

    def remove_own_data(self) -> str:
        """Removes what killed runs have written, while no run is at work; says what that was, or nothing."""
        return ""

    @property
    def is_watched(self) -> bool:
        """Whether its roles count. Those of a store without failover do only in its own scenarios."""
        return bool(self.entry.failover or (self.system.subject and not self.system.profile.web))

    @property
    def holding(self) -> int:
        """The number of members that must have each write."""
        return self.entry.least

    def holders(self) -> list[Pod]:
        """Those members, as far as they are there."""
        return [pod for pod in self.pods() if not pod.leaving]

    def problems(self, deadline: Deadline) -> list[str]:
        """Missing pods, and whatever is unsettled."""
        return [*super().problems(deadline), *self.unsettled(deadline)]

    def await_rejoin(self, world: World, within: float) -> None:
        """Raises Broken unless nothing is unsettled any more in time."""
        whole: ComplaintMatcher[list[str]] = without_complaints(self._settled, list)
        world.eventually(self.unsettled, whole, within, f"{the(self.name, 'The')} is not complete again")

    def await_return(self, world: World) -> None:
        """The same for what needs every member and promises no time. What was waited for already counts."""
        comeback, limit = comeback_of(world), world.suite.limits.rejoin
        with comeback.awaited(limit):
            self.await_rejoin(world, comeback.patience(limit))

    def demand_complete(self, world: World, within: float) -> None:
        """The same, counted from the end of a fault that lasts."""
        if incident := world.find_incident(Incident):
            incident.await_end()
        self.await_rejoin(world, within)

    def not_persistent(self, among: Sequence[Pod] = ()) -> list[str]:
        """Names the members whose data lies on no PersistentVolumeClaim; empty when all data outlives its pod."""
        if not (pods := among or self.ready_pods()):
            raise Unknown(f"no member of {the(self.name)} is ready to tell where it keeps its data")
        folders, container = self._folders(pods[0]), self.entry.container

        def lasts(body: Json) -> bool:
            """Where a member does not tell its folders, any lasting volume will do."""
            if not folders:
                return not mounts_only_ephemeral(body, container)
            return all(is_on_claim(body, container, folder) for folder in folders)

        lost = sorted(body["metadata"]["name"] for body in self.system.parts.bodies(self.name) if not lasts(body))
        lost = [name for name in lost if not among or name in [pod.name for pod in among]]
        return [f"{self.entry.noun} data is not on a persistent volume: {', '.join(lost)}"] if lost else []

    def failover_blocked(self) -> str:
        """The setting that keeps anything from taking over or restarting, if there is one."""
        return ""

    def failover_report(self, limit: float) -> tuple[Sequence[str], Sequence[str]]:
        """For a diagnosis: its failover settings and history, and those that make a takeover slower than `limit`."""
        del limit
        return (), ()

    def why_down(self) -> Sequence[str]:
        """The settings by which writes stop until a lost member is back. Asked before a fault; named if they do."""
        return ()

    def why_lost(self, verdicts: Sequence[LedgerVerdict]) -> Sequence[str]:
        """The cause that the pattern of lost writes shows, if it shows one."""
        del verdicts
        return ()


def no_leader(name: str) -> Skipped:
    """The reason for which a scenario about a leader is skipped."""
    return Skipped(f"the {name} has no leader: every member takes writes")


def any_store_of(system: Installation, noun: str) -> BaseStore:
    """The store that a sentence calls by this noun, with or without a leader."""
    store = system.database if noun == DATABASE else system.cache if noun == CACHE else system.store(noun)
    return cast(BaseStore, store)
