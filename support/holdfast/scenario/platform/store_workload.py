"""What an installation knows of its stores. `holdfast.stores` has the classes, and all the rest."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import ClassVar, Protocol, cast

from holdfast.base.english import the
from holdfast.base.waiting import Unknown
from holdfast.clients.sql import SqlClient
from holdfast.profiles import Profile
from holdfast.profiles.section import Section
from holdfast.profiles.stores import KINDS, StoreSection
from holdfast.scenario.platform.workloads import Pod, Workload


class StoreWorkload(Workload):
    """The workload of a store, as `installation.database` and `installation.cache` give it to a step."""

    entry: StoreSection
    # Pod finalizers that are never removed once the quorum is lost, so that no opt-in allows such a deletion.
    deadlocking_finalizers: ClassVar[Sequence[str]] = ()

    def leading_pod(self) -> Pod:
        """The primary. Raises Unknown when there is none."""
        raise Unknown(f"{the(self.name)} has no primary")

    def demand_evictable(self, pods: Sequence[Pod], /) -> None:
        """Raises Refusal when these members would not end after an eviction or deletion, which cannot be taken back."""

    def demand_restartable(self) -> None:
        """Raise Skipped if it would stay down after losing all members or its quorum. No opt-in overrides this."""

    def why_bootstrap_is_needed(self) -> str:
        """Return why its servers cannot regain a lost quorum by themselves, or an empty string if they can."""
        return ""

    def demand_switchable(self) -> None:
        """Raises Skipped when its servers show that a switchover cannot be asked for. It only reads."""

    @property
    def sql(self) -> SqlClient:
        """Reads any member."""
        raise Unknown(f"{the(self.name)} speaks no SQL")

    @property
    def own_sql(self) -> SqlClient:
        """Writes to the suite's own table, and to nothing else."""
        return self.sql


class _KindClasses(Protocol):
    store: type[Workload]
    outside: type[Workload] | None
    leaderless: type[Workload] | None
    companions: Mapping[type[Section], type[Workload]]


def component_of(profile: Profile, name: str) -> type[Workload]:
    """The class that knows an entry of the profile."""
    if not (key := profile.kind_of(name)):
        return Workload
    kind = cast(_KindClasses, KINDS[key])
    if name in profile.outside and kind.outside:
        return kind.outside
    entry = profile.entry(name)
    if name not in profile.section(key):
        return kind.companions[type(entry)]
    return kind.leaderless if kind.leaderless and cast(StoreSection, entry).has_no_leader else kind.store
