"""The faults that are specific to PostgreSQL."""

from __future__ import annotations

import secrets
from collections.abc import Sequence
from typing import cast

from holdfast.plugin.faults import (
    Hit,
    Means,
    ProcessesFrozen,
    ScenarioFaults,
    Victim,
    Whom,
    cut_off_application,
    cut_off_from_api,
    incident_action,
    means,
    prepare_failover,
    store,
    stored_action,
    why_cannot_freeze,
)
from holdfast.plugin.store import Failover, Pod, Skipped, Unknown, World
from holdfast.stores.postgres.cluster import postgres_of
from holdfast.stores.postgres.divergence import DatabaseDiverged
lazy from holdfast.stores.postgres.failover import PostgresFailover
lazy from holdfast.stores.postgres.rejoin import Divergence

_NOUN = "database"
_DIVERGING_ROWS = 10  # rows written only to a former primary; more than one, to rule out a coincidence


def freeze_failover_manager(world: World, seconds: float) -> Failover:
    """Freeze the primary's failover manager but not PostgreSQL. Clients notice only after its lease has expired."""
    if not world.installation.database.entry.manager_port:
        raise Unknown("no failover manager runs in the pods of the database")
    database = world.installation.database
    # With the node agent allowed, @needs.freezing lets the scenario run even where no signal can stop a process.
    if database.system.profile.allow.node_agent:
        reason = why_cannot_freeze(
            database.system.cluster, database.place(database.leading_pod()), database.processes[:1]
        )
        if reason:
            raise Skipped(f"the node agent can freeze only whole containers, and {reason}")
    incident = cast(PostgresFailover, prepare_failover(world, _NOUN))
    incident.shows_late = True
    incident.missing = "lost after the supervisor froze"
    place = world.installation.database.place(incident.primary)
    fault = ProcessesFrozen([place], incident.store.processes[:1], seconds)
    return incident.inject(fault, incident.settings.frozen_supervisor())


def partition_application(world: World, seconds: float) -> Failover:
    """Partition every application pod from every database member."""
    return cut_off_application(world, _NOUN, seconds, _disconnect_command, "sql")


def _disconnect_command(pods: Sequence[Pod]) -> list[str]:
    addresses = ", ".join(f"'{pod.ip}'" for pod in pods)
    query = f"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE host(client_addr) IN ({addresses})"  # noqa: S608 (addresses from the cluster)
    return ["psql", "--no-psqlrc", "--host=/run/postgresql", "--username=postgres", f"--command={query}"]


def cut_members_off_from_api(world: World, seconds: float) -> Failover:
    """Cut every member off from the Kubernetes API, in which its failover manager may keep the leader lease."""
    database = postgres_of(world.installation)
    manager = database.manager if database.entry.failover else None
    read_renewal = getattr(manager, "renewal", str)
    find_risks = getattr(manager, "api_outage_risks", list)
    return cut_off_from_api(world, _NOUN, seconds, read_renewal, find_risks)


def write_to_former_primary(world: World) -> Divergence:
    """Wait for a new primary, and then write rows to the former one. Raise Broken if no replica is promoted."""
    incident, database = Failover.of(world), postgres_of(world.installation)
    incident.await_successor()
    ledger = f"hf:{world.installation.run}:own-way-{secrets.token_hex(3)}"  # the suffix keeps scenarios apart
    fault = DatabaseDiverged(
        database.place(incident.primary), database.account.database, database.table, ledger, _DIVERGING_ROWS
    )
    ScenarioFaults(world).inject_once(fault, [incident.primary], alongside=True, markers=[incident.traffic.run])
    return Divergence(incident.primary.name, ledger, _DIVERGING_ROWS)


_MANAGER_FROZEN = incident_action(freeze_failover_manager).hitting(
    Hit(means.FREEZE_MANAGER, Whom.PRIMARY, store(_NOUN))
)
_DIVERGED = stored_action(write_to_former_primary).hitting(
    Hit(Means.of(DatabaseDiverged.spec), Whom.FORMER, store(_NOUN))
)
_PARTITIONED = incident_action(partition_application).hitting(
    Hit(means.PARTITION, Whom.ALL, lambda system: [system.application])
)
_WITHOUT_API = incident_action(cut_members_off_from_api).hitting(Hit(means.DROP, Whom.ALL, store(_NOUN)))
VICTIMS = [
    Victim("Patroni on the primary database", timed_faults={"hangs": _MANAGER_FROZEN}),
    Victim("the former primary", {"stores unconfirmed writes": _DIVERGED}),
    Victim("the application", timed_faults={"is cut off from the database": _PARTITIONED}),
    Victim("every database", timed_faults={"loses access to the Kubernetes API": _WITHOUT_API}),
]
