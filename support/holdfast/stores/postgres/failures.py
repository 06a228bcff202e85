"""The faults that only a PostgreSQL has."""

from __future__ import annotations

import secrets
from typing import cast

from holdfast.base.errors import Skipped, Unknown
from holdfast.clients.reachability import ConnectionTarget
from holdfast.failover.failover import Failover, begin
from holdfast.failover.failures import await_successor
from holdfast.faults import means
from holdfast.faults.node_agent.fault import why_no_agent
from holdfast.faults.policies import ConnectionKill, PolicyPartition
from holdfast.faults.processes import ProcessesFrozen, unstoppable
from holdfast.profiles.stores import DATABASE
from holdfast.scenario.injection import disturbances, hits
from holdfast.scenario.injection.hits import Hit, Whom, store
from holdfast.scenario.injection.injector import injector
from holdfast.scenario.injection.victim import Victim, remember, strike
from holdfast.scenario.platform.workloads import Workload
from holdfast.scenario.world import World
from holdfast.stores.postgres.cluster import postgres_of
from holdfast.stores.postgres.divergence import DatabaseDiverged
from holdfast.stores.postgres.failover import PostgresFailover
from holdfast.stores.postgres.rejoin import Divergence

_OWN_ROWS = 10  # that only a former primary has: more than one, so that none can be taken for a chance


def freeze_supervisor(world: World, seconds: float) -> Failover:
    """Freezes only the primary's manager: clients notice when its lease has expired, or later."""
    if not world.installation.database.entry.manager_port:
        raise Unknown("no failover manager runs in the pods of the database")
    database = world.installation.database
    # With the node agent allowed, @needs.freezing lets the scenario run even where no signal can stop a process.
    if database.system.profile.allow.node_agent and (
        why := unstoppable(database.system.cluster, database.place(database.leading_pod()), database.processes[:1])
    ):
        raise Skipped(f"the node agent freezes whole containers only, and {why}")
    incident = cast(PostgresFailover, begin(world, DATABASE))
    incident.shows_late, incident.missing = True, "lost after the supervisor froze"
    place = world.installation.database.place(incident.leader)
    fault = ProcessesFrozen([place], incident.store.processes[:1], seconds)
    return incident.strike(fault, incident.settings.frozen_supervisor())


def cut_application_off(world: World, seconds: float) -> Failover:
    """Partitions every application pod from every database member; the members still reach each other.

    Without the node agent: by the NetworkPolicies that admit it, and its connections are ended.
    """
    incident, system = begin(world, DATABASE), world.installation
    application, database = system.the(Workload, system.application), system.database
    pods, members = application.ready_pods(), database.ready_pods()
    if not why_no_agent(system.cluster, system.profile):
        dropped = disturbances.cut_off(database.name, seconds)(application, pods)
        return incident.strike(dropped, incident.budget("takeover"))
    addresses = ", ".join(f"'{pod.ip}'" for pod in pods)
    query = f"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE host(client_addr) IN ({addresses})"  # noqa: S608 (addresses from the cluster)
    psql = ["psql", "--no-psqlrc", "--host=/run/postgresql", "--username=postgres", f"--command={query}"]
    fault = PolicyPartition(
        places=[application.place(pod) for pod in pods],
        who=_labels(application),
        ways=[ConnectionTarget(pod.name, pod.ip, database.entry.port, "sql") for pod in members],
        to_whom=_labels(database),
        severing=[ConnectionKill(database.place(pod), psql) for pod in members],
        seconds=seconds,
    )
    return incident.strike(fault, incident.budget("takeover"))  # it explains no restart of the application


def _labels(workload: Workload) -> dict[str, str]:
    """The workload's selector as plain labels, for a NetworkPolicy."""
    system, entry = workload.system, workload.entry
    selector = system.cluster.get(f"{entry.kind.lower()}s", entry.name, system.namespace)["spec"]["selector"]
    if selector.get("matchExpressions"):
        raise Unknown(f"{entry.name} selects its pods by matchExpressions: no policy can cut off just them")
    return dict(selector["matchLabels"])


def diverge(world: World) -> Divergence:
    """Once another member is primary, writes rows to the former one. Raises Broken when no member takes over."""
    incident, database = Failover.of(world), postgres_of(world.installation)
    await_successor(incident)
    ledger = f"hf:{world.installation.run}:own-way-{secrets.token_hex(3)}"  # six digits: no two scenarios meet
    where = (database.place(incident.leader), database.account.database, database.table)
    fault = DatabaseDiverged(*where, ledger, _OWN_ROWS)
    injector(world).once(fault, [incident.leader], [incident.traffic.run], alongside=True)
    return Divergence(incident.leader.name, ledger, _OWN_ROWS)


_MANAGER_FROZEN = strike(freeze_supervisor).hitting(Hit(means.FREEZE_MANAGER, Whom.PRIMARY, store(DATABASE)))
_DIVERGED = remember(diverge).hitting(Hit(means.WRITE, Whom.FORMER, store(DATABASE)))
_PARTITIONED = strike(cut_application_off).hitting(Hit(means.PARTITION, Whom.ALL, hits.application))
VICTIMS = [
    Victim("the watchdog of the leading database", troubles={"freezes": _MANAGER_FROZEN}),
    Victim("the former leader", {"stores something that no customer is told about": _DIVERGED}),
    Victim("the application", troubles={"is cut off from the database": _PARTITIONED}),
]
