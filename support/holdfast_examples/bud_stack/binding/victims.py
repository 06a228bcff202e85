"""What can be hit on purpose on this platform alone."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from holdfast.checks.workloads import replacement
from holdfast.scenario.fault_injection import injector
from holdfast.scenario.incident import let_happen
from holdfast.scenario.victim import REMOVED, Trouble, Victim
from holdfast.scenario.workloads import Workload
from holdfast.scenario.world import World
from holdfast.stores.redis.cluster import redis_of
from holdfast_examples.bud_stack.binding.flush import CacheFlushed
from holdfast_examples.bud_stack.binding.lock import LockHeld
from holdfast_examples.bud_stack.binding.platform import OF_APPLICATION, OF_USAGE, BudStack, platform_of
from holdfast_examples.bud_stack.binding.work import progress, troubles


def _locked(name: str, database: str, locking: Callable[[BudStack], str]) -> Victim:
    def lock(world: World, seconds: float) -> None:
        system = platform_of(world)
        sql, host = system.meddler(database), system.database.leader_address
        let_happen(world, LockHeld(system.namespace, name, sql, host, locking(system), seconds))

    trouble: Trouble = lock
    return Victim(name, troubles={"is locked": trouble})


def _row_of_work(system: BudStack) -> str:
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


OWN = [
    _locked("the record of the work", OF_APPLICATION, _row_of_work),
    _locked("the table of usage", OF_USAGE, lambda _: "LOCK TABLE inference_fact"),
    Victim("the whole cache", {"is emptied": _empty}),
    Victim("every service", {"is restarted": _restart_all}),
    Victim("an instance of the model", {REMOVED: troubles.kill_instance}),
    Victim("the model", {"is deleted from its cluster": troubles.delete_workload}),
    Victim("the cluster", {"locks the platform out": troubles.lock_out, "lets the platform in again": troubles.let_in}),
]
