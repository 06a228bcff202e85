"""The findings of a PostgreSQL: each rule, the functions that detect it, and its fix.

discovery.py and the managers pass in the manifests; cluster.py, durability.py and slots.py pass in what they read from
the servers. What only one failover manager detects or fixes is in managers/<name>/rules.py. The findings of a restore
drill are in restore/rules.py.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from holdfast.plugin.discovery import Change, DeclaredWorkload, Finding, Json, PromisesAtRisk, Rule, Stops, amount
from holdfast.plugin.discovery import rules as general
from holdfast.plugin.store import BaseStore, Pod
from holdfast.stores.postgres.changes import FixesByRule, ParameterSetter, alter_system, psql

# --- The general findings, with PostgreSQL's promises ---

WITH_FAILOVER = PromisesAtRisk(
    spare=("PG-103", "PG-108"), readiness=("PG-102",), budget=("PG-102",), machines=("PG-108",), volume=("PG-109",)
)
WITHOUT_FAILOVER = PromisesAtRisk(spare=(), readiness=("PG-111",), budget=(), machines=(), volume=("PG-109", "PG-111"))
PROXY_PROMISES = ("PG-102", "PG-108")
TAKEOVER_S = 30.0  # what PG-103 promises
NO_FAILOVER_FINDING = general.NO_FAILOVER.found(
    "there is no automatic failover: writes stop until the primary is back", ("PG-102", "PG-103")
)
PAUSED_FINDING = general.PAUSED.found(
    "automatic failover is paused: no member takes over", ("PG-102", "PG-103", "PG-106")
)


# --- Asynchronous replicas ---

ASYNCHRONOUS = Rule(
    "postgres-async-replicas",
    summary="no replica is synchronous",
    fix="Turn on synchronous replication in the failover manager, or set `synchronous_standby_names` if the manager "
    "has no such setting. Run at least two replicas: with one, writes may stop whenever it is down.",
    promises=("PG-104",),
    explains=("PG-104", "PG-108", "PG-113"),
    stops=Stops.PRIMARY,
    chart_values={
        "bitnami-postgresql": {"replication": {"synchronousCommit": "on", "numSynchronousReplicas": 1}},
    },
)
ASYNCHRONOUS_FINDING = ASYNCHRONOUS.found("replicas are asynchronous: confirmed writes can be lost in a failover")


def detect_weak_replication(postgresql: Mapping[str, Any], *, synchronous: bool) -> Iterator[Finding]:
    """Yield a finding if replication is asynchronous, or if commits do not wait for the replica.

    `postgresql` is the section of the failover manager's configuration that has the server's `parameters`.
    """
    if not synchronous:
        yield ASYNCHRONOUS_FINDING
    elif confirms_early(postgresql):
        yield EARLY_COMMIT_FINDING


# --- Commits that are confirmed too early ---

EARLY_COMMIT = Rule(
    "postgres-early-commit",
    summary="`fsync` is off, or `synchronous_commit` too low for the server, a database or a login role",
    fix="Set `fsync = on` and `synchronous_commit = on`, for the server and every database and role.",
    stops=Stops.PRIMARY,
)
UNSAFE_AT_START = Rule(
    "postgres-unsafe-at-start",
    summary="a configuration file or an argument turns `fsync` or `synchronous_commit` off at the next restart",
    fix="Correct the server's configuration files, which it reads again at every restart.",
    stops=Stops.PRIMARY,
)
EARLY_COMMIT_FINDING = EARLY_COMMIT.found(
    "writes are confirmed before a second member has them on disk (synchronous_commit, fsync)", ("PG-104",)
)
_OFF = ("off", "false", "no", "0")
_ON = ("on", "true", "yes", "1", "t", "y", "remote_apply")
_ONLY_ON_OWN_DISK = ("local", "remote_write")  # enough where no replica takes over
_DURABILITY_SETTING = r"(fsync|synchronous[_-]commit)[ \t=]+['\"]?(\w+)"


@dataclass(frozen=True, slots=True)
class Setting:
    """The value of `fsync` or `synchronous_commit` for a server, a database or a role."""

    name: str
    value: str | None  # None if a setting of holdfast's own account or database hides it
    scope: str
    alter_target: str = field(default="", compare=False)  # what follows ALTER to change it; empty for the server's

    def risk(self, *, replicated: bool = True) -> str:
        """Describe how the value can lose a write. Return an empty string if it is safe or hidden."""
        if self.value is None or self.value in _ON or (self.value in _ONLY_ON_OWN_DISK and not replicated):
            return ""
        stored = "a second member has it" if replicated and self.name == "synchronous_commit" else "it is"
        return f"a write is confirmed before {stored} on disk: {self.name} is {self.value} for {self.scope}"


def detect_early_commits(
    settings: Iterable[Setting], primary: str, promises: Sequence[str], *, replicated: bool
) -> Iterator[Finding]:
    """Yield a finding for each live setting that confirms a commit before it is safely on disk."""
    for setting in settings:
        if risk := setting.risk(replicated=replicated):
            statement = f"ALTER {setting.alter_target} SET synchronous_commit = on" if setting.alter_target else ""
            yield EARLY_COMMIT.found(risk, promises).of(pod=primary, sql=statement)


def detect_unsafe_files(settings: Iterable[Setting], promises: Sequence[str], *, replicated: bool) -> Iterator[Finding]:
    """Yield a finding for each value in the configuration files that could lose writes after the next restart."""
    for setting in settings:
        if risk := setting.risk(replicated=replicated):
            yield UNSAFE_AT_START.found(f"after a restart {risk}", promises)


def detect_unsafe_manifests(workload: DeclaredWorkload, server: Json, promises: Sequence[str]) -> Iterator[Finding]:
    """Yield a finding if the container's mounted files or arguments turn off `fsync` or `synchronous_commit`."""
    sources = workload.sources(server)
    in_files = re.findall(rf"(?mi)^\s*{_DURABILITY_SETTING}", sources.files())
    in_arguments = re.findall(rf"(?:-c\s*|--){_DURABILITY_SETTING}", sources.command)
    settings = {name.lower().replace("-", "_"): value.lower() for name, value in in_files + in_arguments}
    for name, value in settings.items():
        if value in _OFF:
            yield UNSAFE_AT_START.found(f"the server starts with {name} {value}: a crash loses writes", promises)


def confirms_early(server: Mapping[str, Any]) -> bool:
    """Return whether the `parameters` confirm a commit before a synchronous replica has it on disk."""
    parameters = {name: str(value).lower() for name, value in (server.get("parameters") or {}).items()}
    return parameters.get("synchronous_commit") in (*_OFF, *_ONLY_ON_OWN_DISK) or parameters.get("fsync") in _OFF


def _fix_early_commit(
    workload: DeclaredWorkload, server: Json, set_parameters: ParameterSetter, finding: Finding
) -> list[Change]:
    """Return the fix that makes commits wait for the disk, for a role, a database or the whole server."""
    if statement := finding.facts.get("sql"):
        text = "Turn `synchronous_commit` on, so that these sessions wait for the disk. It applies to new connections."
        return [Change(text, psql(workload, server, finding.facts["pod"], statement), recipe="session-commit")]
    text = "Set `fsync = on` and `synchronous_commit = on`: commits then wait for the disk."
    return [set_parameters(finding.rule, text, {"fsync": "on", "synchronous_commit": "on"})]


# --- Data that a crash or a new pod loses ---

NO_VOLUME = Rule(
    "postgres-not-on-volume",
    summary="without failover, `PGDATA` is on no PersistentVolumeClaim; in a website's scenario, only if it is on no "
    "volume at all",
    fix=f"{general.COPY_FIRST} Put `PGDATA` on a persistent volume.",
    promises=("PG-111",),
    stops=Stops.PRIMARY,
    chart_values={
        "bitnami-postgresql": {"primary": {"persistence": {"enabled": True}}},
    },
)
UNLOGGED = Rule(
    "postgres-unlogged-tables",
    summary="tables that a crash empties",
    fix="Run `ALTER TABLE ... SET LOGGED` for each; it locks and rewrites the table.",
    stops=Stops.PRIMARY,
)
_LISTED_TABLES = 3


def detect_missing_volume(store: BaseStore, primary: Pod) -> list[Finding]:
    """Return a finding if the primary of a database without failover has no PersistentVolumeClaim for its data."""
    return [NO_VOLUME.found(problem) for problem in store.ephemeral_data_risks([primary])]


def detect_unlogged_tables(database: str, tables: Sequence[str], promises: Sequence[str]) -> Iterator[Finding]:
    """Report the unlogged tables of one database, which no replica has."""
    if not tables:
        return
    listed = ", ".join(tables[:_LISTED_TABLES])
    if len(tables) > _LISTED_TABLES:
        listed += f" and {len(tables) - _LISTED_TABLES} more"
    yield UNLOGGED.found(f"a crash empties the unlogged tables of the database {database}: {listed}", promises)


# --- The Service for writes ---

WRITES_REACH_REPLICAS = Rule(
    "postgres-writes-reach-replicas",
    summary="the Service for writes selects replicas, too",
    fix="Name a Service that selects only the primary as the first `service`. If clients list several hosts "
    "instead, put that list into `writes_to`.",
    promises=("PG-101",),
)


def writes_reach_replicas(entry: Mapping[str, Any]) -> Finding:
    """Return the finding for a drafted profile entry, when no Service selects only the primary."""
    text = f"the address for writes ({entry.get('service', 'there is none')}) leads to replicas, too"
    service = str(entry.get("service", "")).partition(":")[0]
    return WRITES_REACH_REPLICAS.found(text).of(service=service)


# --- Replication slots ---

UNBOUNDED_SLOT = Rule(
    "postgres-unbounded-slot",
    summary="a replication slot may keep WAL without limit",
    fix="Set `max_slot_wal_keep_size` well below the size of the volume.",
    promises=("PG-112",),
)


def detect_unbounded_slots(slot_count: int, wal_limit: float) -> Iterator[Finding]:
    """Yield a finding if there are replication slots and `max_slot_wal_keep_size` is unlimited (negative)."""
    if slot_count and wal_limit < 0:
        yield UNBOUNDED_SLOT.found("a replication slot may keep WAL without limit")


def _limit_slots(volume_size: str, set_parameters: ParameterSetter, finding: Finding) -> list[Change]:
    """Return the fix that limits the WAL of replication slots to half of the volume, if its size is known."""
    if not volume_size:
        return []
    volume_mib = int(amount(volume_size)) // 2**20
    limit = f"{volume_mib // 2}MB"
    text = (
        f"Let a slot keep {limit} of WAL at most (`max_slot_wal_keep_size`), half of the volume. "
        "A replica or subscriber that lags further must be reinitialised."
    )
    return [set_parameters(finding.rule, text, {"max_slot_wal_keep_size": limit})]


# --- A synchronous replica that hangs ---

SLOW_REPLICA_DROP = Rule(
    "postgres-slow-replica-drop",
    summary="commits wait 10 s or more for an unresponsive synchronous replica",
    fix="Set `wal_sender_timeout` to 5 s.",
    promises=("PG-107",),
)
_DROPPED_WITHIN_S = 10  # what PG-107 promises


def detect_slow_replica_drop(timeout_s: float) -> Iterator[Finding]:
    """Yield a finding if `wal_sender_timeout` is off (0) or lets commits wait too long for a hung replica."""
    if not 0 < timeout_s < _DROPPED_WITHIN_S:
        text = f"commits wait for an unresponsive synchronous replica (wal_sender_timeout {timeout_s:g} s)"
        yield SLOW_REPLICA_DROP.found(text)


def _drop_replica_sooner(set_parameters: ParameterSetter, finding: Finding) -> list[Change]:
    """Return the fix that lowers `wal_sender_timeout` to 5 s."""
    text = (
        "Let the primary drop an unresponsive replica after 5 s (`wal_sender_timeout`): "
        "commits wait for a synchronous one until then."
    )
    return [set_parameters(finding.rule, text, {"wal_sender_timeout": "5s"})]


# --- The fixes, by rule ---


def fixes_for(
    workload: DeclaredWorkload, server: Json, setter: ParameterSetter | None = None, volume: str = ""
) -> FixesByRule:
    """Map each rule to the function that builds its fix, for the PostgreSQL in the container `server`.

    A failover manager that owns the server's parameters passes its `setter`. `volume` is the size of the volume, if
    the workload's template does not give it.
    """
    setter = setter or partial(alter_system, workload, server)
    volume = volume or workload.volume(server).get("volume", {}).get("size", "")
    return {
        EARLY_COMMIT: partial(_fix_early_commit, workload, server, setter),
        UNBOUNDED_SLOT: partial(_limit_slots, volume, setter),
        SLOW_REPLICA_DROP: partial(_drop_replica_sooner, setter),
    }
