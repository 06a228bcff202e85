"""A store with one leader for each partition, such as a log or a set of replicated queues."""

from __future__ import annotations

from abc import abstractmethod
from collections.abc import Mapping, Sequence
from dataclasses import replace

from holdfast.base.english import the
from holdfast.base.waiting import Deadline
from holdfast.failover.led import Leadership
from holdfast.failover.store import Store
from holdfast.scenario.guards.safety import LOOK_S
from holdfast.scenario.platform.workloads import Pod
from holdfast.verdicts.checkers import EXACTLY_ONCE
from holdfast.verdicts.history import Checker
from holdfast.verdicts.overlap import OneWriter


class PartitionedStore(Store):
    """A store with a leader per partition. Faults aim at the first one's; a confirmation's `key` is its partition."""

    @abstractmethod
    def leaderships(self, deadline: Deadline) -> Mapping[str, Leadership]:
        """Asks who leads each partition. The partitions come in the same order every time."""

    @property
    def checkers(self) -> Sequence[Checker]:
        return (*EXACTLY_ONCE, OneWriter(per_key=True))

    def leadership(self, deadline: Deadline) -> Leadership:
        """The leadership of the first partition, with the disputes and gaps of all."""
        each = self.leaderships(deadline)
        if not each:
            return Leadership("no partition", [f"{the(self.name)} reports no partition"], 0, [])
        first, silences = next(iter(each)), [state.silent for state in each.values() if state.silent is not None]
        return replace(
            each[first],
            seen="; ".join(f"{partition}: {state}" for partition, state in each.items()),
            disputes=[f"{partition}: {text}" for partition, state in each.items() for text in state.disputes],
            gaps=[f"{partition}: {text}" for partition, state in each.items() for text in state.gaps],
            partition=first,
            silent=sorted({name for names in silences for name in names}) if len(silences) == len(each) else None,
        )

    def has_primary_among(self, pods: Sequence[Pod]) -> bool:
        """Whether one of them leads any partition, or may: where a partition has no leader, that is not known."""
        leaders, names = [state.leader for state in self.leaderships(Deadline(LOOK_S)).values()], {p.name for p in pods}
        return not leaders or any(leader is None or leader.name in names for leader in leaders)
