"""The plugin interface for PostgreSQL failover managers, which run in each member's pod or as an operator."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Protocol, cast

from holdfast.plugin.discovery import DeclaredWorkload, DiscoveredComponent, Json, Namespace
from holdfast.plugin.faults import Fault, Processes
from holdfast.plugin.store import ClientTimeouts, Plugins, Pod, Store
from holdfast.stores.postgres import section as sections
from holdfast.stores.postgres.section import ManagerSection
from holdfast.stores.postgres.settings import FailoverSettings


class Manager(Protocol):
    """A client for a PostgreSQL failover manager, such as Patroni. It must not cache any result.

    These members are optional:

    - `renewal()` returns a string that changes whenever the leader lease is renewed.
    - `api_outage_risks()` returns findings for the settings that stop writes while the Kubernetes API is down.
    - `drops_slot(name)` returns whether the manager drops that replication slot when its member stays down.
    - `keeps_record = False` declares that the manager does not record which member is the primary.
    - `mode_name` is the name of its synchronous replication setting, for messages.
    """

    repoints_replicas: bool  # whether it points replicas at a new primary; else they find it by reconnecting

    def recorded_primary(self, address: Json) -> str:
        """Return the name of the primary that the manager has recorded, or an empty string.

        `address` is the current Endpoints object of the write Service.
        """

    def synchronous(self) -> str | None:
        """Return the comma-separated synchronous replicas, or None if the manager does not record them."""

    def named_by(self, pod: Pod, within: float) -> tuple[Sequence[str] | None, str]:
        """Return the names of the primaries that a member reports, and an error message if the request failed.

        The names are None if members do not know the name of the primary.
        """

    def stopped(self) -> Collection[str]:
        """Return the names of the members whose PostgreSQL server the manager reports as not running."""

    def require_access(self, pods: Sequence[Pod], errors: Mapping[str, str]) -> None:
        """Raise AccessDenied if the errors mean that holdfast is blocked from the manager's API.

        `errors` maps pod names to errors from `named_by`. `pods` are the members that have responded to SQL.
        """

    def settings(self) -> Mapping[str, Any]:
        """Return the live settings, including `synchronous_mode` and `pause`, or an empty mapping if unreadable."""

    def timing(self, settings: Mapping[str, Any], clients: ClientTimeouts) -> FailoverSettings:
        """Return the timeouts from which the expected failover times are computed."""

    def history(self) -> list[list[Any]]:
        """Return the recorded changes of primary, each as [old timeline, WAL position, reason, time, new primary]."""

    def handover(self, primary: Pod, candidate: str, *, awaited: bool) -> Fault:
        """Return a fault that requests a switchover to `candidate`, or to any replica if that is empty.

        With `awaited`, the fault fails unless the switchover happens.
        """


@dataclass(frozen=True, slots=True)
class ManagerKind:
    """Registers a failover manager.

    Its key in a profile is the name of its folder, or of its entry point in `holdfast.postgres_managers`.
    """

    section: type[ManagerSection]
    open: Callable[[Store, Any], Manager]  # creates the client from the database and the manager's profile section
    # Drafts profile entries for the databases that it manages, given each PostgreSQL workload and its container.
    discover: Callable[[Namespace, Mapping[DeclaredWorkload, Json]], Iterable[DiscoveredComponent]] = lambda *_: ()
    resources: Mapping[str, str] = field(default_factory=dict)  # see Kind
    processes: Sequence[Processes] = ()  # the manager's processes in each member's container


MANAGERS = cast(Plugins[ManagerKind], sections.MANAGERS)
