"""Whether replication slots can keep so much WAL that the primary's volume fills up."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace

from holdfast.base.errors import Unknown
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.clients.sql import SqlClient, SqlError
from holdfast.findings.finding import Finding
from holdfast.kube.quantities import amount
from holdfast.kube.workloads import claims_of, mount_under
from holdfast.report.caveats import attach_caveat
from holdfast.scenario.platform.mounts import mount_point
from holdfast.scenario.platform.workloads import Pod
from holdfast.stores.postgres import rules
from holdfast.stores.postgres.accounts import AnyPostgres
from holdfast.stores.postgres.cluster import Postgres

_SLOTS = "SELECT slot_name AS name, active FROM pg_replication_slots WHERE NOT temporary ORDER BY 1"
_SETTINGS = """
SELECT name, setting::bigint AS value FROM pg_settings
WHERE name IN ('max_slot_wal_keep_size', 'wal_keep_size', 'idle_replication_slot_timeout')
"""
_BY_QUORUM = "SELECT current_setting('synchronous_standby_names') ~* '^ *any '"  # then any other replica will do
_MEGABYTE = 1024 * 1024  # the unit of both sizes


@dataclass(frozen=True, slots=True)
class KeptWal:
    """What the primary would keep for a replica or a subscriber that stays away. Sizes are in MB."""

    slots: Sequence[tuple[str, bool]]  # name and whether it is in use, of those that nothing would drop or expire
    limit: int  # max_slot_wal_keep_size; negative: none
    always: int  # wal_keep_size
    volume: int  # 0: the WAL is on no claim

    def __str__(self) -> str:
        volume = f"a volume of {self.volume} MB" if self.volume else "no claim that is known"
        return f"{len(self.slots)} lasting slots, max_slot_wal_keep_size {self.limit}, on {volume}"


def read(database: Postgres) -> KeptWal:
    """Raises SqlError, and Unknown when there is no primary."""
    database.demand_access()
    if not database.entry.has_pods:
        kept = _outside(database)
        if most := max(kept.always, kept.limit if kept.slots else 0):
            attach_caveat(f"SQL does not tell the size of the disk of {database.entry.name}: it needs {most} MB free.")
        return kept
    primary = database.leading_pod()
    return replace(_of_server(database, primary), volume=_volume(database, primary))


def risks(database: Postgres) -> list[Finding]:
    """Check whether a replica or subscriber that stays down would fill the volume or delay every commit.

    Return nothing while the primary cannot be queried: other findings say why.
    """
    findings = []
    with contextlib.suppress(SqlError, Unknown):
        findings += _unbounded(_of_server(database, database.leading_pod()))
        has_synchronous_replica = database.entry.least > 2 and bool(database.sync_follower())
        if has_synchronous_replica and not database.sql.value(database.leader_address, _BY_QUORUM):
            findings += rules.detect_slow_replica_drop(database.seconds_of("wal_sender_timeout"))
    return findings


def unbounded(database: AnyPostgres) -> list[Finding]:
    """The same of a server outside the cluster."""
    with contextlib.suppress(SqlError):
        return _unbounded(_outside(database))
    return []


def _unbounded(kept: KeptWal) -> list[Finding]:
    return list(rules.detect_unbounded_slots(len(kept.slots), kept.limit))


def _of_server(database: Postgres, primary: Pod) -> KeptWal:
    return _kept(database.sql, primary.ip, getattr(database.manager, "drops_slot", lambda _: False))


def _outside(database: AnyPostgres) -> KeptWal:
    return _kept(database.sql, database.leader_address, lambda _: False)


def _kept(sql: SqlClient, host: str, dropped: Callable[[str], bool]) -> KeptWal:
    settings = {row["name"]: int(row["value"]) for row in sql.ask(host, _SETTINGS)}
    rows = [] if settings.get("idle_replication_slot_timeout") else sql.ask(host, _SLOTS)
    slots = [(str(row["name"]), bool(row["active"])) for row in rows if not dropped(row["name"])]
    limit = settings.get("max_slot_wal_keep_size", -1)  # from PostgreSQL 13 on
    return KeptWal(slots, limit, settings.get("wal_keep_size", 0), 0)


def _volume(database: Postgres, primary: Pod) -> int:
    system = database.system
    body = system.cluster.get("pods", primary.name, system.namespace)
    point = mount_point(database, primary, database.data_folders(primary)[-1])
    mount = mount_under(body, database.entry.container, point)
    if not (claim := claims_of(body).get(mount["name"] if mount else "")):
        return 0
    size = system.cluster.get("persistentvolumeclaims", claim, system.namespace)["status"].get("capacity", {})
    if "storage" not in size:
        raise Unknown(f"the claim {claim} does not tell its size")
    return int(amount(size["storage"])) // _MEGABYTE


def cannot_fill_the_volume() -> ComplaintMatcher[KeptWal]:
    def complaints(seen: KeptWal) -> list[str]:
        too_large = f"and the volume has {seen.volume} MB"
        found = [f"wal_keep_size is {seen.always} MB, {too_large}"] if 0 < seen.volume <= seen.always else []
        names = ", ".join(name if active else f"{name} (inactive)" for name, active in seen.slots)
        if names and seen.limit < 0:
            found.append(f"the slot keeps WAL without limit: {names}; max_slot_wal_keep_size is -1")
        elif names and 0 < seen.volume <= seen.limit:
            found.append(f"the slot may keep {seen.limit} MB of WAL, {too_large}: {names}")
        return found

    return without_complaints("less WAL kept than the volume holds", complaints)
