"""`Store` and `PartitionedStore`: what a store with a primary adds to `BaseStore`."""

from __future__ import annotations

from abc import abstractmethod
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import ClassVar

from holdfast.base.english import the
from holdfast.base.errors import Unknown
from holdfast.base.explanation import Complaint
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Deadline, throughout
from holdfast.faults.base import Fault
from holdfast.scenario.guards.safety import MEMBER_QUERY_TIMEOUT_S
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.store_abilities import EstimatesTakeover, ReportsSynchronousReplicas, SwitchesOver
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.world import World
from holdfast.stores.common.base_store import BaseStore, find_any_store, no_primary_skip
from holdfast.verdicts.checkers import EXACTLY_ONCE
from holdfast.verdicts.history import Checker
from holdfast.verdicts.overlap import OneWriter
from holdfast.verdicts.recovery_budget import NOT_DERIVED, RecoveryBudget

_SECOND_PRIMARY_POLL_S = 1.0


@dataclass(frozen=True, slots=True)
class Leadership:
    """Which member is the primary at one moment, according to all members and their failover manager."""

    summary: str  # for messages
    disputes: Sequence[Complaint]  # why it is not certain that there is exactly one primary
    copies: int  # the number of replicas
    gaps: Sequence[Complaint]  # what keeps a replica from taking over
    leader: Pod | None = None
    term: int = 0  # rises with each election or promotion; 0 if the store has no such number
    partition: str = ""  # the partition that `leader` and `term` refer to, if each has its own leader
    silent: Sequence[str] | None = None  # the members that did not respond; None if the store does not report them

    def __str__(self) -> str:
        return self.summary


class Store(BaseStore):
    """A store with one primary.

    A subclass implements `leadership`, `risks` and `write`, and has the ability `ReadsMembers` or `ReadsPlaces`.
    """

    # Whether pod labels mark the primary. Two programs may set them in turn, so one poll is not enough then.
    has_primary_label: ClassVar[bool] = False
    _settled = "one primary that every replica follows"

    @abstractmethod
    def leadership(self, deadline: Deadline) -> Leadership:
        """Query every member for its role. Raise AccessDenied if access is blocked.

        If a member does not respond, add a message to `disputes` or `gaps` of the result.
        """

    def leading_pod(self) -> Pod:
        """Return the primary. Raise Unknown if there is none."""
        leadership = self.leadership(Deadline(MEMBER_QUERY_TIMEOUT_S))
        if leadership.leader is None:
            raise Unknown(f"{the(self.name)} has no primary: {leadership}")
        return leadership.leader

    def primary_name(self) -> str:
        """Return the name of the primary."""
        return self.leading_pod().name

    def followers(self) -> list[Pod]:
        """Return the ready replicas."""
        primary = self.leading_pod()
        return [pod for pod in self.ready_pods() if pod.uid != primary.uid]

    def has_primary_among(self, pods: Sequence[Pod]) -> bool:
        """Return whether one of these pods is the primary. Raise Unknown if the store has none."""
        return self.primary_name() in [pod.name for pod in pods]

    def unsettled(self, deadline: Deadline) -> Sequence[Complaint]:
        """Describe any disagreement about who is primary, and any replicas that are missing or lagging."""
        leadership = self.leadership(deadline)
        return [*leadership.disputes, *leadership.gaps]

    def try_out(self) -> Sequence[Complaint]:
        """Log in to the members, and return any disagreement about who is primary. Raise AccessDenied if blocked.

        The command `holdfast profile check` calls this.
        """
        return list(self.leadership(Deadline(MEMBER_QUERY_TIMEOUT_S)).disputes)

    def outage_risks(self) -> Sequence[str]:
        """Return why deleting every pod would lose the data. Without failover, only the primary's volume counts."""
        if self.entry.failover or self.entry.min_pods == 1:
            return self.ephemeral_data_risks(())
        return self.ephemeral_data_risks([self.leading_pod()])

    @property
    def checkers(self) -> Sequence[Checker]:
        """The consistency checks to run on the data that is read back: exactly once, and no split brain."""
        return (*EXACTLY_ONCE, OneWriter())

    def caught_up_members(self, world: World) -> list[Pod]:
        """Wait until the replicas have caught up, and return the primary followed by them."""
        primary = self.leading_pod()
        replicas = [pod for pod in self.holders() if pod.uid != primary.uid]
        self.await_caught_up(world, primary, replicas)
        return [primary, *replicas]

    def await_caught_up(self, world: World, primary: Pod, replicas: Sequence[Pod]) -> None:
        """Wait until the replicas have applied all that the primary has. The writers have stopped by now."""
        del primary, replicas
        self.await_return(world)

    def require_no_second_primary(self, seconds: float) -> None:
        """Poll for this long, and raise Broken if the members ever disagree about who is primary."""
        undisputed: ComplaintMatcher[Leadership] = without_complaints("one primary", lambda state: state.disputes)
        throughout(self.leadership, undisputed, seconds, "A second primary has appeared", every=_SECOND_PRIMARY_POLL_S)


class PartitionedStore(Store):
    """A store with a leader for each partition, such as a log or a set of replicated queues.

    Faults hit the leader of the first partition. The `key` of a confirmation names its partition.
    """

    @abstractmethod
    def leaderships(self, deadline: Deadline) -> Mapping[str, Leadership]:
        """Query who leads each partition. The partitions must come in the same order every time."""

    @property
    def checkers(self) -> Sequence[Checker]:
        """The consistency checks to run on the data that is read back: exactly once, and one leader per partition."""
        return (*EXACTLY_ONCE, OneWriter(per_key=True))

    def leadership(self, deadline: Deadline) -> Leadership:
        """Return the first partition's leader, with the leadership and replication problems of all partitions."""
        partitions = self.leaderships(deadline)
        if not partitions:
            return Leadership("no partition", [f"{the(self.name)} reports no partition"], 0, [])
        summaries: list[str] = []
        disputes: list[str] = []
        gaps: list[str] = []
        silent: set[str] = set()
        for partition, state in partitions.items():
            summaries.append(f"{partition}: {state}")
            disputes.extend(f"{partition}: {dispute}" for dispute in state.disputes)
            gaps.extend(f"{partition}: {gap}" for gap in state.gaps)
            silent.update(state.silent or ())
        all_report_silence = all(state.silent is not None for state in partitions.values())
        first = next(iter(partitions))
        return replace(
            partitions[first],
            summary="; ".join(summaries),
            disputes=disputes,
            gaps=gaps,
            partition=first,
            silent=sorted(silent) if all_report_silence else None,
        )

    def has_primary_among(self, pods: Sequence[Pod]) -> bool:
        """Return whether one of the pods leads a partition. If a leader is unknown, assume that one does."""
        primaries = [state.leader for state in self.leaderships(Deadline(MEMBER_QUERY_TIMEOUT_S)).values()]
        names = {pod.name for pod in pods}
        return not primaries or any(primary is None or primary.name in names for primary in primaries)


def store_of(system: Installation, noun: str) -> Store:
    """Return the store that a word such as "database" refers to. Raise Skipped if its kind has no primary."""
    store = find_any_store(system, noun)
    if isinstance(store, BaseStore) and not isinstance(store, Store):
        raise no_primary_skip(noun)
    return store


def takeover_budget(store: Store) -> RecoveryBudget:
    """Return how long replacing a hung primary can take, given the store's timeouts, or `NOT_DERIVED` if unknown."""
    return store.takeover() if isinstance(store, EstimatesTakeover) else NOT_DERIVED


def synchronous_replicas(store: Store) -> list[str]:
    """Return the names of the synchronous replicas, which alone may be promoted. [] means that any replica may be."""
    return store.synchronous() if isinstance(store, ReportsSynchronousReplicas) else []


def switchover_fault(store: Store, primary: Pod, candidate: str, *, awaited: bool) -> Fault:
    """Return a fault that asks `primary` to hand over to the member named `candidate`.

    With `awaited`, injecting it waits for the handover. Raise Unknown if the store does not support switchovers.
    """
    if not isinstance(store, SwitchesOver):
        raise Unknown(f"holdfast cannot ask {the(store.name)} for a switchover")
    return store.switchover(primary, candidate, awaited=awaited)
