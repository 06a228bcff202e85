"""Recovery budgets: how long PostgreSQL is expected to take to recover, given its settings."""

from __future__ import annotations

from holdfast.plugin.store import RecoveryBudget, budget

# Fixed allowances in seconds. They are not settings: they were measured, or are hard-coded in the programs.
_PROMOTION = 3.0  # 2 s of this are spent waiting for the unresponsive primary
_RECONNECT = 2.0  # pause of the application's pool between two attempts
_READINESS = 2.0  # one period of the application's readiness probe
_MANAGER_START = 3.0
_POD_RESTART = 5.0
_CRASH_RECOVERY = 5.0
_LOST_MEMBER_TIMEOUTS = 4.0  # timeouts on members of the lost node, which do not refuse connections
_SERVICE_UPDATE = 2.0  # until every node routes the Service to the new primary

LOST_REPLICA = "lost replica"
# The titles of the budgets that depend on the leader lease.
LEASE_DEPENDENT_TITLES = ("takeover", "restart in place", "frozen failover manager", "loss of the primary's node")


def takeover(ttl: float, loop_wait: float) -> RecoveryBudget:
    """Return the expected recovery time when the primary stops responding and a replica is promoted."""
    return budget(
        "takeover",
        ("ttl", ttl),
        ("loop_wait", loop_wait),
        ("promotion", _PROMOTION),
        ("reconnect", _RECONNECT),
        ("readiness period", _READINESS),
    )


def restart_in_place(loop_wait: float) -> RecoveryBudget:
    """Return the expected recovery time when a killed primary restarts before its lease expires."""
    return budget(
        "restart in place",
        ("pod restart", _POD_RESTART),
        ("failover manager start", _MANAGER_START),
        ("crash recovery", _CRASH_RECOVERY),
        ("2 x loop_wait", 2 * loop_wait),
        ("reconnect", _RECONNECT),
        ("readiness period", _READINESS),
    )


def planned_switchover(retry: float = 0.0) -> RecoveryBudget:
    """Return the expected duration of a switchover. `retry` is the seconds until a synchronous replica reconnects."""
    reconnect = ("wal_retrieve_retry_interval", retry) if retry > _RECONNECT else ("reconnect", _RECONNECT)
    return budget("switchover", ("stop", 1), ("promotion", 1), ("loop", 1), reconnect)


def frozen_supervisor(db_deadline: float, pool_wait: float) -> RecoveryBudget:
    """Return the expected recovery time when the primary's failover manager freezes while PostgreSQL keeps running."""
    return budget(
        "frozen failover manager",
        ("promotion", _PROMOTION),
        ("deadline of a request", db_deadline),
        ("reconnect", _RECONNECT),
        ("wait for a connection", pool_wait),
    )


def lost_replica(wal_sender_timeout: float, loop_wait: float) -> RecoveryBudget:
    """Return how long commits are expected to wait for a lost synchronous replica until another is chosen."""
    return budget(LOST_REPLICA, ("wal_sender_timeout", wal_sender_timeout), ("loop_wait", loop_wait), ("decision", 1))


def node_lost(ttl: float, loop_wait: float) -> RecoveryBudget:
    """Return the expected recovery time when the primary's node is powered off or partitioned."""
    return budget(
        "loss of the primary's node",
        ("ttl", ttl),
        ("loop_wait", loop_wait),
        ("promotion", _PROMOTION),
        ("timeouts on lost members", _LOST_MEMBER_TIMEOUTS),
        ("reconnect", _RECONNECT),
        ("Service update", _SERVICE_UPDATE),
    )


def operator_takeover(lease: float, retry: float, *waits: tuple[str, float]) -> RecoveryBudget:
    """Return the expected recovery time when an operator promotes a replica.

    `waits` has the name and the seconds of each delay before the operator acts. Terms of 0 s are left out.
    """
    return budget(
        "takeover by an operator",
        *((name, seconds) for name, seconds in (*waits, ("lease", lease), ("retry", retry)) if seconds),
        ("promotion", _PROMOTION),
        ("Service update", _SERVICE_UPDATE),
    )
