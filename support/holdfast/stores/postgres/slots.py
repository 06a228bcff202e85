"""Checks whether replication slots can retain so much WAL that the primary's volume fills up."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace

from holdfast.plugin.discovery import amount
from holdfast.plugin.kube import claims_of, mount_containing, mount_point
from holdfast.plugin.store import (
    ComplaintMatcher,
    Finding,
    Pod,
    SqlClient,
    SqlError,
    Unknown,
    attach_caveat,
    without_complaints,
)
from holdfast.stores.postgres import rules
from holdfast.stores.postgres.accounts import PostgresBase
from holdfast.stores.postgres.cluster import Postgres

_SLOTS = "SELECT slot_name AS name, active FROM pg_replication_slots WHERE NOT temporary ORDER BY 1"
_SETTINGS = """
SELECT name, setting::bigint AS value FROM pg_settings
WHERE name IN ('max_slot_wal_keep_size', 'wal_keep_size', 'idle_replication_slot_timeout')
"""
_BY_QUORUM = "SELECT current_setting('synchronous_standby_names') ~* '^ *any '"  # then any other replica will do
_MEGABYTE = 1024 * 1024  # the unit of both sizes


@dataclass(frozen=True, slots=True)
class WalRetention:
    """How much WAL the primary would retain for a replica or subscriber that stays down. Sizes are in MB."""

    slots: Sequence[tuple[str, bool]]  # (name, is active) for each slot that is never dropped automatically
    limit: int  # max_slot_wal_keep_size; negative for no limit
    wal_keep_size: int
    volume: int  # 0 if the WAL is not on a PersistentVolumeClaim

    def __str__(self) -> str:
        volume = f"a volume of {self.volume} MB" if self.volume else "a disk of unknown size"
        return f"{len(self.slots)} permanent slots, max_slot_wal_keep_size {self.limit}, on {volume}"


def read_wal_retention(database: Postgres) -> WalRetention:
    """Read the primary's slots, WAL retention and volume size. Raises SqlError, or Unknown without a primary."""
    database.require_access()
    if not database.entry.has_pods:
        retention = _read_external_retention(database)
        if needed_mb := max(retention.wal_keep_size, retention.limit if retention.slots else 0):
            attach_caveat(
                f"holdfast cannot read the disk size of {database.entry.name}: check that it has {needed_mb} MB free."
            )
        return retention
    primary = database.leading_pod()
    return replace(_read_pod_retention(database, primary), volume=_wal_volume_mb(database, primary))


def risks(database: Postgres) -> list[Finding]:
    """Check whether a replica or subscriber that stays down would fill the volume or delay every commit.

    Return nothing while the primary cannot be queried: other findings say why.
    """
    findings = []
    with contextlib.suppress(SqlError, Unknown):
        findings += _check_slot_limit(_read_pod_retention(database, database.leading_pod()))
        has_synchronous_replica = database.entry.min_pods > 2 and bool(database.synchronous_replicas_csv())
        if has_synchronous_replica and not database.sql.value(database.primary_address, _BY_QUORUM):
            findings += rules.detect_slow_replica_drop(database.read_setting_seconds("wal_sender_timeout"))
    return findings


def find_external_unbounded_slots(database: PostgresBase) -> list[Finding]:
    """Return a finding if an external server has a replication slot that can retain unlimited WAL."""
    with contextlib.suppress(SqlError):
        return _check_slot_limit(_read_external_retention(database))
    return []


def _check_slot_limit(retention: WalRetention) -> list[Finding]:
    """Return a finding if a replication slot can retain unlimited WAL."""
    return list(rules.detect_unbounded_slots(len(retention.slots), retention.limit))


def _read_pod_retention(database: Postgres, primary: Pod) -> WalRetention:
    """Read the WAL retention of a primary's pod, ignoring the slots that its failover manager would drop."""
    return _read_retention(database.sql, primary.ip, getattr(database.manager, "drops_slot", lambda _: False))


def _read_external_retention(database: PostgresBase) -> WalRetention:
    """Read the WAL retention of a server outside the cluster."""
    return _read_retention(database.sql, database.primary_address, lambda _: False)


def _read_retention(sql: SqlClient, host: str, is_dropped_by_manager: Callable[[str], bool]) -> WalRetention:
    """Read a server's permanent replication slots and its WAL retention settings. The volume size is left at 0."""
    settings = {row["name"]: int(row["value"]) for row in sql.ask(host, _SETTINGS)}
    rows = [] if settings.get("idle_replication_slot_timeout") else sql.ask(host, _SLOTS)
    slots = [(str(row["name"]), bool(row["active"])) for row in rows if not is_dropped_by_manager(row["name"])]
    limit = settings.get("max_slot_wal_keep_size", -1)  # from PostgreSQL 13 on
    return WalRetention(slots, limit, settings.get("wal_keep_size", 0), 0)


def _wal_volume_mb(database: Postgres, primary: Pod) -> int:
    """Return the size in MB of the PersistentVolumeClaim that holds the primary's WAL, or 0 if there is none."""
    system = database.system
    if not system.platform.is_kubernetes:  # a Docker volume has no size of its own
        return 0
    body = system.cluster.get("pods", primary.name, system.namespace)
    mount_path = mount_point(database, primary, database.data_folders(primary)[-1])
    mount = mount_containing(body, database.entry.container, mount_path)
    if not (claim := claims_of(body).get(mount["name"] if mount else "")):
        return 0
    size = system.cluster.get("persistentvolumeclaims", claim, system.namespace)["status"].get("capacity", {})
    if "storage" not in size:
        raise Unknown(f"the PersistentVolumeClaim {claim} reports no capacity")
    return int(amount(size["storage"])) // _MEGABYTE


def cannot_fill_the_volume() -> ComplaintMatcher[WalRetention]:
    """Return a matcher that requires the retained WAL to be limited to less than the volume's size."""

    def complaints(retention: WalRetention) -> list[str]:
        volume_clause = f"and the volume has {retention.volume} MB"
        problems = []
        if 0 < retention.volume <= retention.wal_keep_size:
            problems.append(f"wal_keep_size is {retention.wal_keep_size} MB, {volume_clause}")
        names = ", ".join(name if active else f"{name} (inactive)" for name, active in retention.slots)
        if names and retention.limit < 0:
            problems.append(f"the slot keeps WAL without limit: {names}; max_slot_wal_keep_size is -1")
        elif names and 0 < retention.volume <= retention.limit:
            problems.append(f"the slot may keep {retention.limit} MB of WAL, {volume_clause}: {names}")
        return problems

    return without_complaints("less WAL kept than the volume holds", complaints)
