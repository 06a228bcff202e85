"""The seam for what fails a PostgreSQL over: a program beside each member, or an operator."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, Protocol

from holdfast.discovery.namespace import Namespace
from holdfast.discovery.workload import Found, Workload
from holdfast.faults.base import Fault
from holdfast.faults.scripts import Processes
from holdfast.kube import Json
from holdfast.scenario.workloads import Pod
from holdfast.stores.postgres.section import ManagerSection
from holdfast.stores.postgres.settings import FailoverSettings

if TYPE_CHECKING:
    from holdfast.scenario.installation import Clients
    from holdfast.stores.postgres.cluster import Postgres


class Manager(Protocol):
    """Each answer is asked anew."""

    repoints_replicas: bool  # whether it tells replicas of a new primary; else they find it by reconnecting

    def leader(self, address: Json) -> str:
        """Whom its record names, empty when nobody. `address`: the Endpoints of the Service for writes, just read."""

    def synchronous(self) -> str | None:
        """Whom its record names as the copies that have each write, with commas; None: it keeps no such record."""

    def named_by(self, pod: Pod, within: float) -> tuple[Sequence[str] | None, str]:
        """Whom a member takes for the leader, and why it does not say; None: members are not told who leads."""

    def stopped(self) -> Collection[str]:
        """The members whose PostgreSQL it knows not to be running."""

    def demand_access(self, pods: Sequence[Pod], errors: Mapping[str, str]) -> None:
        """AccessDenied: if these errors of `named_by` mean that the suite is kept out. `pods` have answered SQL."""

    def settings(self) -> Mapping[str, Any]:
        """The live settings of the failover: `synchronous_mode`, `pause` and its own; empty when unreadable."""

    def timing(self, settings: Mapping[str, Any], clients: Clients) -> FailoverSettings:
        """What these settings allow."""

    def history(self) -> list[list[Any]]:
        """The recorded changes of leadership: timeline that ended, position, reason, time, new leader."""

    def handover(self, leader: Pod, candidate: str, *, awaited: bool) -> Fault:
        """A planned change of the leader, to `candidate` or to whom it chooses; `awaited`: it must come about."""


@dataclass(frozen=True, slots=True)
class ManagerKind:
    """One manager. Its key in a profile is the name of its folder or entry point `holdfast.postgres_managers`."""

    section: type[ManagerSection]
    open: Callable[[Postgres, Any], Manager]  # gets its section
    # The entries that it manages, each with the workload that it accounts for, if any.
    discover: Callable[[Namespace, Mapping[Workload, Json]], Iterable[tuple[Workload | None, Found]]] = lambda *_: ()
    resources: Mapping[str, str] = field(default_factory=dict)  # see Kind
    processes: Sequence[Processes] = ()  # of its own in the container of each member
