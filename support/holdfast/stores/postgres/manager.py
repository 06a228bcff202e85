"""The seam for what fails a PostgreSQL over: a program beside each member, or an operator."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Protocol, cast

from holdfast.base.plugins import Plugins
from holdfast.discovery.namespace import Namespace
from holdfast.discovery.workload import DeclaredWorkload, Found
from holdfast.failover.store import Store
from holdfast.faults.base import Fault
from holdfast.faults.scripts import Processes
from holdfast.kube import Json
from holdfast.scenario.platform.installation import Clients
from holdfast.scenario.platform.workloads import Pod
from holdfast.stores.postgres import section as sections
from holdfast.stores.postgres.section import ManagerSection
from holdfast.stores.postgres.settings import FailoverSettings


class Manager(Protocol):
    """What holdfast asks of the program that fails a PostgreSQL over. No answer may be cached.

    It may also have `renewal()`, a text that changes when the lease is renewed; `drops_slot(name)`, whether it drops
    that replication slot when its member stays away; and `keeps_record = False`, if it has no leader record.
    With `mode_name`, messages use that name for its switch for synchronous replication.
    """

    repoints_replicas: bool  # whether it points replicas at a new primary; else they find it by reconnecting

    def leader(self, address: Json) -> str:
        """The member in its leader record, or empty. `address`: the Endpoints of the write Service, just read."""

    def synchronous(self) -> str | None:
        """The synchronous replicas in its record, comma-separated; None: it keeps no such record."""

    def named_by(self, pod: Pod, within: float) -> tuple[Sequence[str] | None, str]:
        """The primaries that a member reports, and its error if any; None: members do not know the primary by name."""

    def stopped(self) -> Collection[str]:
        """The members whose PostgreSQL it knows not to be running."""

    def demand_access(self, pods: Sequence[Pod], errors: Mapping[str, str]) -> None:
        """AccessDenied: if these errors of `named_by` mean that the suite is kept out. `pods` have answered SQL."""

    def settings(self) -> Mapping[str, Any]:
        """The live settings of the failover: `synchronous_mode`, `pause` and its own; empty when unreadable."""

    def timing(self, settings: Mapping[str, Any], clients: Clients) -> FailoverSettings:
        """What these settings allow."""

    def history(self) -> list[list[Any]]:
        """The recorded changes of leadership: timeline that ended, position, reason, time, new primary."""

    def handover(self, leader: Pod, candidate: str, *, awaited: bool) -> Fault:
        """A switchover to `candidate`, or to a member of its choice; `awaited`: the fault fails unless it happens."""


@dataclass(frozen=True, slots=True)
class ManagerKind:
    """One manager. Its key in a profile is the name of its folder or entry point `holdfast.postgres_managers`."""

    section: type[ManagerSection]
    open: Callable[[Store, Any], Manager]  # gets its section
    # The entries that it manages, from the workloads that are a PostgreSQL, each with its server's container.
    discover: Callable[[Namespace, Mapping[DeclaredWorkload, Json]], Iterable[Found]] = lambda *_: ()
    resources: Mapping[str, str] = field(default_factory=dict)  # see Kind
    processes: Sequence[Processes] = ()  # of its own in the container of each member


MANAGERS = cast(Plugins[ManagerKind], sections.MANAGERS)
