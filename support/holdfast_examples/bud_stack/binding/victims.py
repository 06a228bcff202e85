"""What can be hit on purpose on this platform alone."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from holdfast import ScenarioFaults, Workload, World, inject
from holdfast.plugin.faults import Hit, Means, Victim, Whom, means, run, store
from holdfast_examples.bud_stack.binding.flush import CacheFlushed
from holdfast_examples.bud_stack.binding.lock import LockHeld
from holdfast_examples.bud_stack.binding.platform import OF_APPLICATION, OF_USAGE, Platform, platform_of
from holdfast_examples.bud_stack.binding.work import progress, troubles
from holdfast_examples.common.binding import shared_faults


def _locked(name: str, database: str, locking: Callable[[Platform], str]) -> Victim:
    hit = Hit(Means("SQL (holds a lock)", ("lock-held",)), Whom.PRIMARY, store("database"))
    return Victim(name, troubles={"is locked": run(_lock, name, database, locking).hitting(hit)})


def _lock(world: World, name: str, database: str, locking: Callable[[Platform], str], seconds: float) -> None:
    system = platform_of(world)
    sql, host = system.meddler(database), system.database.leader_address
    inject(world, LockHeld(system.namespace, name, sql, host, locking(system), seconds))


def _row_of_work(system: Platform) -> str:
    return f"PERFORM FROM workflow WHERE id = '{progress.the_work(system)[0].id}' FOR UPDATE"


def _empty(world: World) -> None:
    cache = platform_of(world).cache
    (pod,) = cache.ready_pods()
    flush = CacheFlushed(cache.system.namespace, pod.name, partial(cache.ask_server, pod))
    ScenarioFaults(world).end(inject(world, flush))


def _restart_all(world: World) -> None:
    """Whatever a service had only in mind is gone afterwards."""
    services = [world.the(Workload, name) for name in world.installation.profile.workloads]
    shared_faults.kill_all_pods(world, services)


def _in_own_namespace(mechanism: str, target: str) -> Hit:
    return Hit(Means(mechanism), Whom.OTHER, target=f"{target}, in a namespace that the scenario has made")


_FLUSHED = Hit(Means("store command (FLUSHALL)", ("cache-emptied",)), Whom.ONE, store("cache"))
_RESTARTED = Hit(means.KILL, Whom.IN_TURN, lambda system: list(system.profile.workloads))
_KILL = run(troubles.kill_instance).hitting(_in_own_namespace(means.KILL.mechanism, "one pod of the model"))
_DELETE = run(troubles.delete_workload).hitting(_in_own_namespace("API (delete)", "the Deployment of the model"))
_LOCK_OUT = run(troubles.lock_out).hitting(_in_own_namespace("API (delete)", "the platform's RoleBinding"))

OWN = [
    _locked("the record of the work", OF_APPLICATION, _row_of_work),
    _locked("the table of usage", OF_USAGE, lambda _: "LOCK TABLE inference_fact"),
    Victim("the whole cache", {"is emptied": run(_empty).hitting(_FLUSHED)}),
    Victim("every service", {"is restarted": run(_restart_all).hitting(_RESTARTED)}),
    Victim("an instance of the model", {"is killed without warning": _KILL}),
    Victim("the model", {"is deleted from its cluster": _DELETE}),
    Victim(
        "the cluster",
        {"locks the platform out": _LOCK_OUT, "lets the platform in again": run(troubles.let_in).hitting()},
    ),
]
