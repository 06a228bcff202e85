"""The settings that determine how long a PostgreSQL failover takes."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from holdfast.plugin.store import NOT_DERIVED, ClientTimeouts, Complaint, RecoveryBudget
from holdfast.stores.postgres import budgets

Figure = tuple[str, str]  # name and value
SYNCHRONOUS_MODE = "synchronous_mode"  # every manager's settings have this key, and `pause`
SYNCHRONOUS_MODE_NAME = "mode_called"  # the manager's own name for that setting, if it differs
_SMALLEST_TTL = 20.0  # seconds; Patroni silently raises anything smaller

PAUSED = "no member may take over: the failover is paused"


@dataclass(frozen=True, slots=True)
class FailoverSettings:
    """A database's live failover settings, from which the expected recovery times are computed."""

    ttl: float
    loop_wait: float
    deadline: float  # longest time that one request may spend on the database
    pool_wait: float
    synchronous_mode: bool
    paused: bool = False

    @property
    def lease(self) -> float:
        """The seconds for which an unresponsive primary keeps its role."""
        return max(_SMALLEST_TTL, self.ttl)

    def takeover(self) -> RecoveryBudget:
        """Return the expected time until a replica is promoted and the application writes to it."""
        return budgets.takeover(self.lease, self.loop_wait)

    def restart(self) -> RecoveryBudget:
        """Return the expected recovery time when the primary is killed and restarts."""
        return budgets.restart_in_place(self.loop_wait)

    def frozen_supervisor(self) -> RecoveryBudget:
        """Return the expected recovery time when the failover manager freezes while PostgreSQL keeps running."""
        return budgets.frozen_supervisor(self.deadline, self.pool_wait)

    def lost_node(self) -> RecoveryBudget:
        """Return the expected recovery time when the primary's node is lost."""
        return budgets.node_lost(self.lease, self.loop_wait)

    def blame(self, limit: float) -> Sequence[Complaint]:
        """Return a message if failover is paused, or if the lease makes it take more than `limit` seconds."""
        if self.paused:
            return [PAUSED]
        if self.takeover().seconds <= limit:
            return []
        return [f"lease of {self.lease:g} s makes takeover slower than {limit:g} s"]

    def lines(self) -> list[Figure]:
        """Return the name and value of each setting, for the report."""
        clients = {"deadline of a request": self.deadline, "wait for a connection": self.pool_wait}
        return [
            ("ttl", f"{self.ttl:g} s"),
            ("loop_wait", f"{self.loop_wait:g} s"),
            (SYNCHRONOUS_MODE, "on" if self.synchronous_mode else "off"),
            *((name, f"{seconds:g} s") for name, seconds in clients.items() if seconds),
        ]


@dataclass(frozen=True, slots=True)
class UnknownTiming(FailoverSettings):
    """Failover settings for a manager whose timeouts holdfast cannot read."""

    def takeover(self) -> RecoveryBudget:
        """Return a placeholder, because the failover time cannot be computed."""
        return NOT_DERIVED

    restart = lost_node = takeover

    def blame(self, limit: float) -> list[str]:
        """Return an empty list, because no known setting can explain a slow failover."""
        del limit
        return []

    def lines(self) -> list[Figure]:
        """Return the report's row on whether replication is synchronous."""
        return [("synchronous replication", "on" if self.synchronous_mode else "off")]


def failover_settings(config: Mapping[str, Any], clients: ClientTimeouts) -> FailoverSettings:
    """Build the settings from Patroni's configuration and the clients' timeouts, using Patroni's defaults."""
    settings_class = FailoverSettings if config else UnknownTiming  # empty: it could not be read
    return settings_class(
        ttl=float(config.get("ttl", 30)),
        loop_wait=float(config.get("loop_wait", 10)),
        deadline=clients.deadline,
        pool_wait=clients.pool_wait,
        synchronous_mode=is_synchronous(config),
        paused=bool(config.get("pause")),
    )


def is_synchronous(settings: Mapping[str, Any]) -> bool:
    """Return whether the failover manager's settings require synchronous replication."""
    return str(settings.get(SYNCHRONOUS_MODE, False)).lower() not in ("false", "off", "0", "none")
