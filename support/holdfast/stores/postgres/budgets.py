"""How long a PostgreSQL may take to recover, by its settings."""

from __future__ import annotations

from holdfast.verdicts.recovery_budget import RecoveryBudget, budget

# Allowances in seconds that are no settings: measured, or fixed in the programs.
_PROMOTION = 3.0  # of which 2 are spent waiting for the silent primary's answer
_RECONNECT = 2.0  # pause of the application's pool between two attempts
_READINESS = 2.0  # one period of the application's readiness probe
_SUPERVISOR_START = 3.0
_POD_BACK = 5.0
_CRASH_RECOVERY = 5.0
_SILENT_ANSWERS = 4.0  # timeouts on members of the lost node, which do not refuse connections
_LEADER_ADDRESS = 2.0  # until every node routes the Service to the new primary

LOST_REPLICA = "lost replica"
BY_LEASE = ("takeover", "restart in place", "frozen supervisor", "node of the leader lost")  # titles


def takeover(ttl: float, loop_wait: float) -> RecoveryBudget:
    """Another member is promoted after the primary has stopped answering."""
    return budget(
        "takeover",
        ("ttl", ttl),
        ("loop_wait", loop_wait),
        ("promotion", _PROMOTION),
        ("reconnect", _RECONNECT),
        ("readiness period", _READINESS),
    )


def restart_in_place(loop_wait: float) -> RecoveryBudget:
    """The killed primary comes back before its lease has run out."""
    return budget(
        "restart in place",
        ("pod back", _POD_BACK),
        ("supervisor start", _SUPERVISOR_START),
        ("crash recovery", _CRASH_RECOVERY),
        ("2 x loop_wait", 2 * loop_wait),
        ("reconnect", _RECONNECT),
        ("readiness period", _READINESS),
    )


def planned_handover(retry: float = 0.0) -> RecoveryBudget:
    """A switchover. `retry`: seconds until a synchronous replica reconnects."""
    back = ("wal_retrieve_retry_interval", retry) if retry > _RECONNECT else ("reconnect", _RECONNECT)
    return budget("planned handover", ("stop", 1), ("promotion", 1), ("loop", 1), back)


def frozen_supervisor(db_deadline: float, pool_wait: float) -> RecoveryBudget:
    """The primary's supervisor stands still while its server runs on."""
    return budget(
        "frozen supervisor",
        ("promotion", _PROMOTION),
        ("deadline of a request", db_deadline),
        ("reconnect", _RECONNECT),
        ("wait for a connection", pool_wait),
    )


def lost_follower(wal_sender_timeout: float, loop_wait: float) -> RecoveryBudget:
    """Commits wait for a lost synchronous replica until another one is named."""
    return budget(LOST_REPLICA, ("wal_sender_timeout", wal_sender_timeout), ("loop_wait", loop_wait), ("decision", 1))


def node_lost(ttl: float, loop_wait: float) -> RecoveryBudget:
    """The primary's node is powered off or partitioned."""
    return budget(
        "node of the leader lost",
        ("ttl", ttl),
        ("loop_wait", loop_wait),
        ("promotion", _PROMOTION),
        ("silent answers", _SILENT_ANSWERS),
        ("reconnect", _RECONNECT),
        ("leader address", _LEADER_ADDRESS),
    )


def operated_takeover(lease: float, retry: float, *waits: tuple[str, float]) -> RecoveryBudget:
    """An operator makes another member the primary; `waits`: for what it waits before, and for how long."""
    return budget(
        "takeover by an operator",
        *(one for one in (*waits, ("lease", lease), ("retry", retry)) if one[1]),
        ("promotion", _PROMOTION),
        ("leader address", _LEADER_ADDRESS),
    )
