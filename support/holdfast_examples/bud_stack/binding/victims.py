"""The fault targets that only bud-stack has."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from holdfast import ScenarioFaults, Workload, World, inject
from holdfast.plugin.faults import Hit, Means, Victim, Whom, means, run, store
from holdfast_examples.bud_stack.binding.flush import CacheFlushed
from holdfast_examples.bud_stack.binding.lock import LockHeld
from holdfast_examples.bud_stack.binding.platform import APPLICATION_DB, USAGE_DB, Platform, platform_of
from holdfast_examples.bud_stack.binding.work import disruptions, progress
from holdfast_examples.common.binding import shared_faults


def _lockable_victim(name: str, database: str, build_statement: Callable[[Platform], str]) -> Victim:
    """Define a fault target that a step can lock in the database. `build_statement` returns the locking SQL."""
    hit = Hit(Means.of(LockHeld.spec), Whom.PRIMARY, store("database"))
    return Victim(name, timed_faults={"is locked": run(_hold_lock, name, database, build_statement).hitting(hit)})


def _hold_lock(
    world: World, name: str, database: str, build_statement: Callable[[Platform], str], seconds: float
) -> None:
    """Inject a fault that holds a database lock for this many seconds."""
    system = platform_of(world)
    sql, host = system.fault_sql_client(database), system.database.primary_address
    inject(world, LockHeld(system.namespace, name, sql, host, build_statement(system), seconds))


def _lock_workflow_sql(system: Platform) -> str:
    """Return the PL/pgSQL statement that locks the current workflow's row."""
    return f"PERFORM FROM workflow WHERE id = '{progress.current_workflows(system)[0].id}' FOR UPDATE"


def _empty_cache(world: World) -> None:
    """Inject a fault that deletes every key in Redis."""
    cache = platform_of(world).cache
    (pod,) = cache.ready_pods()
    flush = CacheFlushed(cache.system.namespace, pod.name, partial(cache.send_to_server, pod))
    ScenarioFaults(world).end(inject(world, flush))


def _restart_all_services(world: World) -> None:
    """Kill the pods of every service, so that all state that was only in memory is lost."""
    services = [world.the(Workload, name) for name in world.installation.profile.workloads]
    shared_faults.kill_all_pods(world, services)


def _hit_in_test_namespace(mechanism: str, target: str) -> Hit:
    """Declare that a fault affects only `target`, in a namespace that the scenario has created."""
    return Hit(Means(mechanism), Whom.OTHER, target=f"{target}, in a namespace that the scenario has made")


_FLUSHED = Hit(Means.of(CacheFlushed.spec), Whom.ONE, store("cache"))
_RESTARTED = Hit(means.KILL, Whom.IN_TURN, lambda system: list(system.profile.workloads))
_KILL = run(disruptions.kill_model_pod).hitting(_hit_in_test_namespace(means.KILL.mechanism, "one pod of the model"))
_DELETE = run(disruptions.delete_workload).hitting(
    _hit_in_test_namespace("API (delete)", "the Deployment of the model")
)
_LOCK_OUT = run(disruptions.lock_out).hitting(_hit_in_test_namespace("API (delete)", "the platform's RoleBinding"))

OWN = [
    _lockable_victim("the record of the workflow", APPLICATION_DB, _lock_workflow_sql),
    _lockable_victim("the usage table", USAGE_DB, lambda _: "LOCK TABLE inference_fact"),
    Victim("the whole cache", {"is emptied": run(_empty_cache).hitting(_FLUSHED)}),
    Victim("every service", {"is restarted": run(_restart_all_services).hitting(_RESTARTED)}),
    Victim("a pod of the model", {"is killed without warning": _KILL}),
    Victim("the model", {"is deleted from its cluster": _DELETE}),
    Victim(
        "the cluster",
        {"locks the platform out": _LOCK_OUT, "lets the platform in again": run(disruptions.restore_access).hitting()},
    ),
]
