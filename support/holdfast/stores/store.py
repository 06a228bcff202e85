"""The seam for stores: what holdfast must know of a technology to fail it over and judge the result."""

from __future__ import annotations

import contextlib
from abc import ABC, abstractmethod
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING, ClassVar, cast

from holdfast.base.errors import Skipped
from holdfast.base.matchers import ComplaintMatcher, Final, without_complaints
from holdfast.base.plugins import Plugins
from holdfast.base.waiting import Deadline, Unknown, throughout
from holdfast.clients.sql import QuestionFailed
from holdfast.discovery import namespace, workload
from holdfast.discovery.declared import declared_of
from holdfast.faults.base import Fault
from holdfast.findings import rules
from holdfast.findings.finding import Finding, Rule, Stops, as_findings
from holdfast.kube import ApiError, Cluster
from holdfast.kube.workloads import is_on_claim, mounts_only_ephemeral
from holdfast.profiles import Profile, stores
from holdfast.profiles.section import Section
from holdfast.profiles.stores import CACHE, DATABASE, StoreSection
from holdfast.scenario.incident import Incident
from holdfast.scenario.installation import Installation
from holdfast.scenario.safety import LOOK_S as LOOK_S
from holdfast.scenario.safety import demand_room
from holdfast.scenario.store_workload import StoreWorkload
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.victim import Victim
from holdfast.scenario.workloads import Pod, Workload
from holdfast.scenario.world import World
from holdfast.stores import disks
from holdfast.verdicts.ledger import LedgerVerdict, StoredRow
from holdfast.verdicts.recovery_budget import NOT_DERIVED, RecoveryBudget

if TYPE_CHECKING:
    from holdfast.stores.failover import Failover

_EVERY_S = 1.0  # seconds between two polls for a second primary


@dataclass(frozen=True, slots=True)
class Leadership:
    """What all members, and the records of their manager, say at one moment."""

    seen: str
    disputes: Sequence[str]  # why it is not certain that there is exactly one primary
    copies: int  # the number of replicas
    gaps: Sequence[str]  # what keeps a replica from taking over
    leader: Pod | None = None
    term: int = 0  # rises with each election or promotion; 0 where the store has no such number

    def __str__(self) -> str:
        return self.seen


class Store(StoreWorkload, ABC):
    """One database or cache with a primary and replicas. Four methods are required; the others have defaults."""

    system: Installation
    # Whether pod labels mark the primary: where two programs set them in turn, one poll is not enough.
    labelled: ClassVar[bool] = False
    # The promises that are at risk, for findings that name none.
    at_risk: ClassVar[Mapping[Stops, str]] = {Stops.PRIMARY: "DB-104", Stops.OUTAGE: "DB-104"}
    # What `discover` can only guess from manifests, and the store's own answers settle.
    answers: ClassVar[Collection[Rule]] = (rules.NO_VOLUME, rules.PAUSED, rules.OUTDATED_PODS)
    disk_needed: ClassVar[int] = 16 * 2**20  # bytes that the writers of one scenario may take, with room to spare
    _room: Sequence[str] | None = None

    @abstractmethod
    def leadership(self, deadline: Deadline) -> Leadership:
        """Asks every member. A silent one is a dispute or a gap; raises AccessDenied if holdfast is kept out."""

    @abstractmethod
    def risks(self, deadline: Deadline) -> list[str]:
        """The settings by which a confirmed write could be lost with the primary. No fault is injected then.

        Findings, or plain texts. A text that is Final is told at once; for the others to pass, the smoke test waits.
        """

    @abstractmethod
    def write(self) -> Traffic:
        """Starts open-loop writers in the observer, and registers the removal of what they write."""

    @abstractmethod
    def stored(self, pod: Pod, traffic: Traffic) -> Iterable[StoredRow]:
        """What this very member has of the traffic's writes. Raises Unknown when it does not answer."""

    def begin_writing(self) -> Traffic:
        """`write`, where there is room for that. Raises Refusal."""
        demand_room(self)
        return self.write()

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
        }
        live = (
            finding
            for rule, ask in sources.items()
            if only in (None, rule.stops)
            for finding in as_findings(ask(), rule, self.at_risk.get(rule.stops, ""))
        )
        declared = (one for one in self.declared if one.rule not in self.answers and only in (None, one.rule.stops))
        return list(dict.fromkeys([*live, *declared]))

    @cached_property
    def around(self) -> namespace.Namespace:
        """Its namespace, as it was when first asked for."""
        return namespace.read_stores(self.system.cluster, self.system.namespace)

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

    def outage_risks(self) -> Sequence[str]:
        """What loses the data when every pod is deleted; without failover, when the primary's is."""
        return self.not_persistent(() if self.entry.failover or self.entry.least == 1 else [self.leading_pod()])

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

    def leading(self) -> str:
        return self.leading_pod().name

    def has_primary_among(self, pods: Sequence[Pod]) -> bool:
        return self.leading() in [pod.name for pod in pods]

    def remove_own_data(self) -> str:
        """Removes what killed runs have written, while no run is at work; says what that was, or nothing."""
        return ""

    def await_caught_up(self, world: World, leader: Pod, replicas: Sequence[Pod]) -> None:
        """Waits until the replicas have applied what the primary has now. The writers have stopped."""
        del leader, replicas
        self.await_rejoin(world, world.suite.limits.rejoin)

    def write_beside(self, traffic: Traffic, leader: Pod) -> str:
        """Adds a writer on the primary's node to `traffic.others` that keeps its connections. Returns its name."""
        del traffic, leader
        raise Skipped(f"holdfast has no writer that keeps its connection to the {self.name}")

    def confirms_alone(self, leader: Pod) -> Sequence[str]:
        """The settings by which the primary would go on confirming writes when it is cut off."""
        del leader
        return [*self.risks(Deadline(LOOK_S)), *self.split_risks()]

    def takeover(self) -> RecoveryBudget:
        """How long its live settings allow for replacing a silent primary."""
        return NOT_DERIVED

    def await_worst_moment(self) -> None:
        """Waits for the moment at which a silent primary is replaced latest, so that no verdict depends on luck."""

    def switchover(self, leader: Pod, candidate: str, *, awaited: bool) -> Fault:
        """A planned change of the primary, to `candidate` if one is named. `awaited`: its proof is the new primary."""
        del leader, candidate, awaited
        raise Unknown(f"holdfast cannot ask the {self.name} for a switchover")

    def synchronous(self) -> list[str]:
        """The replicas that the primary waits for by name; only they may take over. Empty: any may."""
        return []

    def incident(self, world: World) -> Failover:
        """Its state just before a fault. Raises Unknown when there is no primary."""
        from holdfast.stores.failover import Failover  # which is built on this module

        seen = self.leadership(Deadline(LOOK_S))
        if seen.leader is None:
            raise Unknown(f"the {self.name} has no primary before the fault: {seen}")
        return Failover(world, world.traffic, seen.leader, seen, noun=self.entry.noun)

    def leading_pod(self) -> Pod:
        """The primary. Raises Unknown when there is none."""
        seen = self.leadership(Deadline(LOOK_S))
        if seen.leader is None:
            raise Unknown(f"the {self.name} has no primary: {seen}")
        return seen.leader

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

    def try_out(self) -> list[str]:
        """For `profile check`: signs in and asks, and writes nothing. What is wrong; raises AccessDenied."""
        return list(self.leadership(Deadline(LOOK_S)).disputes)

    def followers(self) -> list[Pod]:
        """The ready replicas."""
        leader = self.leading_pod()
        return [pod for pod in self.ready_pods() if pod.uid != leader.uid]

    def unsettled(self, deadline: Deadline) -> list[str]:
        """The primary is disputed, or a replica is missing or behind."""
        seen = self.leadership(deadline)
        return [*seen.disputes, *seen.gaps]

    def problems(self, deadline: Deadline) -> list[str]:
        """Missing pods, and whatever is unsettled."""
        return [*super().problems(deadline), *self.unsettled(deadline)]

    def await_rejoin(self, world: World, within: float) -> None:
        """Raises Broken unless every member follows one primary again in time."""
        whole: ComplaintMatcher[list[str]] = without_complaints("one primary that every replica follows", list)
        world.eventually(self.unsettled, whole, within, f"The {self.name} is not complete again")

    def demand_complete(self, world: World, within: float) -> None:
        """The same, counted from the end of a fault that lasts."""
        if incident := world.find_incident(Incident):
            incident.await_end()
        self.await_rejoin(world, within)

    def demand_no_second_leader(self, seconds: float) -> None:
        """Raises Broken when the primary is disputed at any poll during this time."""
        alone: ComplaintMatcher[Leadership] = without_complaints("one primary", lambda seen: seen.disputes)
        throughout(self.leadership, alone, seconds, "A second leader has appeared", every=_EVERY_S)

    def second_leaders(self, world: World) -> Sequence[str]:
        """Every sign of two primaries at once since the fault."""
        from holdfast.stores import split_brain  # which is built on this module

        return split_brain.signs(world)

    def not_persistent(self, among: Sequence[Pod] = ()) -> list[str]:
        """Names the members whose data lies on no PersistentVolumeClaim; empty when all data outlives its pod."""
        if not (pods := among or self.ready_pods()):
            raise Unknown(f"no member of the {self.name} is ready to tell where it keeps its data")
        folder, container = self.data_folder(pods[0]), self.entry.container
        lost = sorted(
            body["metadata"]["name"]
            for body in self.system.parts.bodies(self.name)
            # Where a member does not tell its folder, any lasting volume will do.
            if (not is_on_claim(body, container, folder) if folder else mounts_only_ephemeral(body, container))
        )
        lost = [name for name in lost if not among or name in [pod.name for pod in among]]
        return [f"{self.entry.noun} data is not on a persistent volume: {', '.join(lost)}"] if lost else []

    def failover_blocked(self) -> str:
        """The setting that keeps anything from taking over or restarting, if there is one."""
        return ""

    def failover_report(self, limit: float) -> tuple[Sequence[str], Sequence[str]]:
        """For a diagnosis: its failover settings and history, and those that make a takeover slower than `limit`."""
        del limit
        return (), ()

    def why_lost(self, verdicts: Sequence[LedgerVerdict]) -> Sequence[str]:
        """The cause that the pattern of lost writes shows, if it shows one."""
        del verdicts
        return ()


@dataclass(frozen=True, slots=True)
class Kind:
    """One technology. Its name, the key in a profile, is that of its folder or of its entry point `holdfast.stores`."""

    title: str  # such as "PostgreSQL"
    section: type[StoreSection]
    store: type[Store]
    # For `holdfast discover`: whether a workload is of this technology, and the profile's entries for a namespace.
    runs: Callable[[workload.DeclaredWorkload], object] = lambda _: False
    discover: Callable[[namespace.Namespace, Sequence[workload.DeclaredWorkload]], Iterable[workload.Found]] = (
        lambda *_: ()
    )
    # Custom resources that `discover` reads -> a pod label without which failing to read them is not worth telling.
    resources: Callable[[], Mapping[str, str]] = dict
    promises: str = DATABASE  # the folder of general features that `discover` proposes
    host_variable: str = ""  # the env variable by which applications usually find this database; a release breaks it
    companions: Mapping[type[Section], type[Workload]] = field(default_factory=dict)
    needs: Mapping[str, str] = field(default_factory=dict)  # attribute of the section -> meaning of @needs.<key>.<it>
    # Those of the needs that only the cluster can answer -> why it is lacking, or nothing.
    asks: Mapping[str, Callable[[Cluster, Profile], str]] = field(default_factory=dict)
    steps: Sequence[Path] = ()  # files with sentences of its own
    victims: Sequence[Victim] = ()  # beside those that every store has
    words: Mapping[str, Mapping[str, object]] = field(default_factory=dict)  # parameter type -> word -> meaning
    # The distributions that its `probe.py` and `queries.py` import in the observer, such as "pymongo>=4".
    requires: Sequence[str] = ()


KINDS = cast(Plugins[Kind], stores.KINDS)


def store_of(system: Installation, noun: str) -> Store:
    """The store that a sentence calls "database" or "cache"."""
    return cast(Store, system.database if noun == DATABASE else system.cache if noun == CACHE else system.store(noun))
