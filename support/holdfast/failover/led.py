"""What a store with a leader adds: who leads, who follows, and how the role changes hands."""

from __future__ import annotations

from abc import abstractmethod
from collections.abc import Sequence
from dataclasses import dataclass
from typing import ClassVar

from holdfast.base.english import the
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Deadline, Unknown, throughout
from holdfast.failover.base import BaseStore, any_store_of, no_leader
from holdfast.faults.base import Fault
from holdfast.scenario.guards.safety import LOOK_S
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.world import World
from holdfast.verdicts.checkers import EXACTLY_ONCE
from holdfast.verdicts.history import Checker
from holdfast.verdicts.overlap import OneWriter
from holdfast.verdicts.recovery_budget import NOT_DERIVED, RecoveryBudget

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
    partition: str = ""  # the one that `leader` and `term` are about, where each has its own
    silent: Sequence[str] | None = None  # the members that did not answer; None where the store does not tell

    def __str__(self) -> str:
        return self.seen


class LedStore(BaseStore):
    """What a failover needs of a store with a leader. A kind derives from `Store`, which adds the failover itself."""

    # Whether pod labels mark the primary: where two programs set them in turn, one poll is not enough.
    labelled: ClassVar[bool] = False
    _settled = "one primary that every replica follows"

    @abstractmethod
    def leadership(self, deadline: Deadline) -> Leadership:
        """Asks every member. A silent one is a dispute or a gap; raises AccessDenied if holdfast is kept out."""

    @abstractmethod
    def second_leaders(self, world: World) -> Sequence[str]:
        """Every sign of two primaries at once since the fault."""

    @property
    def checkers(self) -> Sequence[Checker]:
        return (*EXACTLY_ONCE, OneWriter())

    def caught_up_members(self, world: World) -> list[Pod]:
        """The primary, then the replicas, once they have applied what it has."""
        leader = self.leading_pod()
        followers = [pod for pod in self.holders() if pod.uid != leader.uid]
        self.await_caught_up(world, leader, followers)
        return [leader, *followers]

    def outage_risks(self) -> Sequence[str]:
        """What loses the data when every pod is deleted; without failover, when the primary's is."""
        return self.not_persistent(() if self.entry.failover or self.entry.least == 1 else [self.leading_pod()])

    def leading(self) -> str:
        return self.leading_pod().name

    def has_primary_among(self, pods: Sequence[Pod]) -> bool:
        return self.leading() in [pod.name for pod in pods]

    def await_caught_up(self, world: World, leader: Pod, replicas: Sequence[Pod]) -> None:
        """Waits until the replicas have applied what the primary has now. The writers have stopped."""
        del leader, replicas
        self.await_return(world)

    def takeover(self) -> RecoveryBudget:
        """How long its live settings allow for replacing a silent primary."""
        return NOT_DERIVED

    def await_worst_moment(self) -> None:
        """Waits for the moment at which a silent primary is replaced latest, so that no verdict depends on luck."""

    def switchover(self, leader: Pod, candidate: str, *, awaited: bool) -> Fault:
        """A planned change of the primary, to `candidate` if one is named. `awaited`: its proof is the new primary."""
        del leader, candidate, awaited
        raise Unknown(f"holdfast cannot ask {the(self.name)} for a switchover")

    def synchronous(self) -> list[str]:
        """The replicas that the primary waits for by name; only they may take over. Empty: any may."""
        return []

    def leading_pod(self) -> Pod:
        """The primary. Raises Unknown when there is none."""
        seen = self.leadership(Deadline(LOOK_S))
        if seen.leader is None:
            raise Unknown(f"{the(self.name)} has no primary: {seen}")
        return seen.leader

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

    def demand_no_second_leader(self, seconds: float) -> None:
        """Raises Broken when the primary is disputed at any poll during this time."""
        alone: ComplaintMatcher[Leadership] = without_complaints("one primary", lambda seen: seen.disputes)
        throughout(self.leadership, alone, seconds, "A second leader has appeared", every=_EVERY_S)


def store_of(system: Installation, noun: str) -> LedStore:
    """The store that a sentence about a leader calls by this noun. Raises Skipped when it has no leader."""
    store = any_store_of(system, noun)
    if isinstance(store, BaseStore) and not isinstance(store, LedStore):
        raise no_leader(noun)
    return store
