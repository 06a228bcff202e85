"""How fast a PostgreSQL may be failed over: the settings that decide it, and what they allow."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from holdfast.scenario.platform.installation import Clients
from holdfast.stores.postgres import budgets
from holdfast.verdicts.recovery_budget import NOT_DERIVED, RecoveryBudget

Figure = tuple[str, str]  # name and value
MODE = "synchronous_mode"  # whether replication is synchronous; every manager's settings have it, and `pause`
MODE_CALLED = "mode_called"  # what the manager's users know that setting as, if it has another name there
_SMALLEST_TTL = 20.0  # seconds; Patroni silently raises anything smaller

PAUSED = "no member may take over: the failover is paused"


@dataclass(frozen=True, slots=True)
class FailoverSettings:
    """Settings of the database's failover as they are now, and what they allow."""

    ttl: float
    loop_wait: float
    deadline: float  # longest time that one request may spend on the database
    pool_wait: float
    synchronous_mode: bool
    paused: bool = False

    @property
    def lease(self) -> float:
        """Seconds for which a silent primary keeps its role."""
        return max(_SMALLEST_TTL, self.ttl)

    def takeover(self) -> RecoveryBudget:
        """Another member is promoted and the application writes to it."""
        return budgets.takeover(self.lease, self.loop_wait)

    def restart(self) -> RecoveryBudget:
        return budgets.restart_in_place(self.loop_wait)

    def frozen_supervisor(self) -> RecoveryBudget:
        """The supervisor is frozen, its database is not."""
        return budgets.frozen_supervisor(self.deadline, self.pool_wait)

    def lost_node(self) -> RecoveryBudget:
        """The primary's node is gone."""
        return budgets.node_lost(self.lease, self.loop_wait)

    def blame(self, limit: float) -> list[str]:
        """The setting that makes takeover slower than promised, or impossible, if there is one."""
        if self.paused:
            return [PAUSED]
        if self.takeover().seconds <= limit:
            return []
        return [f"lease of {self.lease:g} s makes takeover slower than {limit:g} s"]

    def lines(self) -> list[Figure]:
        """Name and value of each setting, for the report."""
        clients = {"deadline of a request": self.deadline, "wait for a connection": self.pool_wait}
        return [
            ("ttl", f"{self.ttl:g} s"),
            ("loop_wait", f"{self.loop_wait:g} s"),
            (MODE, "on" if self.synchronous_mode else "off"),
            *((name, f"{seconds:g} s") for name, seconds in clients.items() if seconds),
        ]


@dataclass(frozen=True, slots=True)
class UnknownTiming(FailoverSettings):
    """The settings of a manager where none that can be read says how long a failover takes."""

    def takeover(self) -> RecoveryBudget:
        return NOT_DERIVED

    restart = lost_node = takeover

    def blame(self, limit: float) -> list[str]:
        del limit
        return []

    def lines(self) -> list[Figure]:
        return [("synchronous replication", "on" if self.synchronous_mode else "off")]


def failover_settings(database: Mapping[str, Any], clients: Clients) -> FailoverSettings:
    """From Patroni's live configuration and its clients'; what is not set is as the products have it."""
    kind = FailoverSettings if database else UnknownTiming  # empty: it could not be read
    return kind(
        ttl=float(database.get("ttl", 30)),
        loop_wait=float(database.get("loop_wait", 10)),
        deadline=clients.deadline,
        pool_wait=clients.pool_wait,
        synchronous_mode=is_synchronous(database),
        paused=bool(database.get("pause")),
    )


def is_synchronous(settings: Mapping[str, Any]) -> bool:
    """Whether the manager's settings demand synchronous replication."""
    return str(settings.get(MODE, False)).lower() not in ("false", "off", "0", "none")
