"""Whoever fails a PostgreSQL over, and what it tells: Patroni, or an operator."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import TYPE_CHECKING, Any, Protocol

from holdfast.faults.base import Fault
from holdfast.kube import Json
from holdfast.scenario.workloads import Pod
from holdfast.stores.postgres.settings import FailoverSettings

if TYPE_CHECKING:
    from holdfast.scenario.installation import Clients


class Manager(Protocol):
    """Each answer is asked anew."""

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
