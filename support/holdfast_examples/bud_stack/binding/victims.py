"""What can be hit on purpose on this platform alone."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from holdfast.checks.workloads import replacement
from holdfast.faults import means
from holdfast.faults.means import Means
from holdfast.profiles.stores import CACHE, DATABASE
from holdfast.scenario.incident import let_happen
from holdfast.scenario.injection.hits import Hit, Whom, store
from holdfast.scenario.injection.injector import injector
from holdfast.scenario.injection.victim import REMOVED, Victim, VictimAction, run
from holdfast.scenario.platform.workloads import Workload
from holdfast.scenario.world import World
from holdfast.stores.redis.cluster import redis_of
from holdfast_examples.bud_stack.binding.flush import CacheFlushed
from holdfast_examples.bud_stack.binding.lock import LockHeld
from holdfast_examples.bud_stack.binding.platform import OF_APPLICATION, OF_USAGE, Platform, platform_of
from holdfast_examples.bud_stack.binding.work import progress, troubles


def _locked(name: str, database: str, locking: Callable[[Platform], str]) -> Victim:
    hit = Hit(Means("SQL (holds a lock)", ("lock-held",)), Whom.PRIMARY, store(DATABASE))
    return Victim(name, troubles={"is locked": run(_lock, name, database, locking).hitting(hit)})


def _lock(world: World, name: str, database: str, locking: Callable[[Platform], str], seconds: float) -> None:
    system = platform_of(world)
    sql, host = system.meddler(database), system.database.leader_address
    let_happen(world, LockHeld(system.namespace, name, sql, host, locking(system), seconds))


def _row_of_work(system: Platform) -> str:
    return f"PERFORM FROM workflow WHERE id = '{progress.the_work(system)[0].id}' FOR UPDATE"


def _empty(world: World) -> None:
    cache = redis_of(world.installation)
    (pod,) = cache.ready_pods()
    injector(world).end(
        let_happen(world, CacheFlushed(cache.system.namespace, pod.name, partial(cache.ask_server, pod)))
    )


def _restart_all(world: World) -> None:
    """Whatever a service had only in mind is gone afterwards."""
    services = [world.the(Workload, name) for name in world.installation.profile.workloads]
    for service, pod in [(one, its) for one in services for its in one.ready_pods()]:
        injector(world).once(service.lost(pod, "deleted"), [pod], alongside=True)
    for service in services:
        replacement.await_full_number(world, service.name)


def _in_own_namespace(function: Callable[[World], None], mechanism: str, target: str) -> VictimAction:
    hit = Hit(Means(mechanism), Whom.OTHER, target=f"{target}, in a namespace that the scenario has made")
    return run(function).hitting(hit)


_FLUSHED = Hit(Means("store command (FLUSHALL)", ("cache-emptied",)), Whom.ONE, store(CACHE))
_RESTARTED = Hit(means.KILL, Whom.IN_TURN, lambda system: list(system.profile.workloads))
_KILL = _in_own_namespace(troubles.kill_instance, means.KILL.mechanism, "one pod of the model")
_DELETE = _in_own_namespace(troubles.delete_workload, "API (delete)", "the Deployment of the model")
_LOCK_OUT = _in_own_namespace(troubles.lock_out, "API (delete)", "the platform's RoleBinding")

OWN = [
    _locked("the record of the work", OF_APPLICATION, _row_of_work),
    _locked("the table of usage", OF_USAGE, lambda _: "LOCK TABLE inference_fact"),
    Victim("the whole cache", {"is emptied": run(_empty).hitting(_FLUSHED)}),
    Victim("every service", {"is restarted": run(_restart_all).hitting(_RESTARTED)}),
    Victim("an instance of the model", {REMOVED: _KILL}),
    Victim("the model", {"is deleted from its cluster": _DELETE}),
    Victim(
        "the cluster",
        {"locks the platform out": _LOCK_OUT, "lets the platform in again": run(troubles.let_in).hitting()},
    ),
]
