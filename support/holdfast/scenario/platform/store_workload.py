"""The part of a store that an installation and the guards see. The store classes are in `holdfast.stores.common`."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import cached_property
from typing import ClassVar, Protocol, cast

from holdfast.base.english import the
from holdfast.base.errors import Unknown
from holdfast.observer.clients.sql import SqlClient
from holdfast.profiles import Profile
from holdfast.profiles.section import Section
from holdfast.profiles.stores import KINDS, StoreSection
from holdfast.scenario.platform.workloads import Pod, Workload


class StoreWorkload(Workload):
    """The workload of a store, as `installation.database` and `installation.cache` give it to a step."""

    entry: StoreSection
    # Pod finalizers that are never removed once the quorum is lost, so that no opt-in allows such a deletion.
    deadlocking_finalizers: ClassVar[Sequence[str]] = ()

    def forget_credentials(self) -> None:
        """Drop the cached properties that hold credentials, so that the next login reads the Secrets again."""
        for name in ("password", "login", "connection_settings", "sql", "writer_sql", "_tls"):
            if isinstance(getattr(type(self), name, None), cached_property):
                vars(self).pop(name, None)

    def leading_pod(self) -> Pod:
        """Return the primary. Raise Unknown if there is none."""
        raise Unknown(f"{the(self.name)} has no primary")

    @property
    def sql(self) -> SqlClient:
        """A client that reads from any member. Raises Unknown if the store has no SQL."""
        raise Unknown(f"{the(self.name)} does not support SQL")

    @property
    def writer_sql(self) -> SqlClient:
        """A client that writes only to holdfast's own table."""
        return self.sql


class _KindClasses(Protocol):
    """The fields of a `Kind` that name its classes."""

    store: type[Workload]
    outside: type[Workload] | None
    leaderless: type[Workload] | None
    companions: Mapping[type[Section], type[Workload]]


def workload_class_for(profile: Profile, name: str) -> type[Workload]:
    """Return the `Workload` class or subclass to use for the named workload or store of the profile."""
    key = profile.kind_of(name)
    if not key:
        return Workload
    kind = cast(_KindClasses, KINDS[key])
    if name in profile.external_stores and kind.outside:
        return kind.outside
    entry = profile.entry(name)
    if name not in profile.section(key):
        return kind.companions[type(entry)]
    if kind.leaderless and cast(StoreSection, entry).has_no_leader:
        return kind.leaderless
    return kind.store
