"""Checks "is healthy again": that the system, a website, a store or a workload has all its replicas back."""

from __future__ import annotations

from dataclasses import replace
from functools import partial

from holdfast.base.english import the
from holdfast.base.errors import Broken
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.checks import cold_start
from holdfast.checks.workloads import hung_pod, liveness, replacement
from holdfast.failover.base_store import BaseStore
from holdfast.report.inferences import attach_inference
from holdfast.scenario.incident import Incident
from holdfast.scenario.injection import injector as fault_injection
from holdfast.scenario.platform.workloads import Workload, have_all_pods_ready
from holdfast.scenario.world import World

WHOLE_SYSTEM, WEBSITE = "whole system", "website"
_LAST_CHECK_S = 2.0  # how long a store is still polled if its limit has already passed


class PodsLostAtOnce:
    """Marks a scenario in which a workload's pod has crashed, or all its pods were lost. No `Deletion` times those."""


def assert_fully_recovered(world: World, name: str, limit: float) -> None:
    """Raise Broken unless the named target is healthy, with all its replicas, within `limit` seconds.

    `name` is a workload, a store, `WEBSITE` or `WHOLE_SYSTEM`. The time counts from the fault, or from its end if it
    has a duration.
    """
    with fault_injection.recovery_tracker_of(world).recording_timeout(limit):
        _assert_target_recovered(world, name, limit)


def _assert_target_recovered(world: World, name: str, limit: float) -> None:
    """Run the recovery check that suits the target: the whole system, a website, a store or another workload."""
    if name == WHOLE_SYSTEM:
        _assert_system_recovered(world, limit)
        return
    if name == WEBSITE:
        hung = world.things.find(hung_pod.HungPod)
        workloads = [world.installation.application] if hung else world.installation.website_workloads
        for workload in workloads:
            _assert_pods_recovered(world, workload, limit)
        return
    if isinstance(store := world.the(Workload, name), BaseStore):
        _assert_store_recovered(world, store, limit)
    else:
        _assert_pods_recovered(world, name, limit)


def _assert_store_recovered(world: World, store: BaseStore, limit: float) -> None:
    """Raise Broken unless all members of the store have rejoined within `limit` seconds.

    In the generic features, its pods must also be ready by then, because no Service routes to them before that.
    """
    system = world.installation
    incident = world.find_incident(Incident)
    if incident and system.subject:
        incident.await_end()
    recovery_tracker = fault_injection.recovery_tracker_of(world)
    elapsed = _seconds_since_last_fault(world) if incident else 0.0
    deadline = Deadline(min(recovery_tracker.remaining_wait(limit), max(_LAST_CHECK_S, limit - elapsed)))
    if elapsed:
        _await_rejoin(world, store, deadline, elapsed)
    elif system.subject:
        recovery_tracker.wait_if_overdue(partial(store.await_rejoin, world), limit)
    store.require_all_rejoined(world, limit)
    if system.subject:
        reason = f"{the(store.name, 'The')} is not healthy again within {limit:g} s"
        world.eventually(lambda _: [system.parts.state(store.name)], have_all_pods_ready(), deadline.left(), reason)
    if elapsed > limit:
        statement = f"{the(store.name, 'The')} was healthy again within {limit:g} s"
        attach_inference(statement, f"its state at the first check, {elapsed:.0f} s after the fault")


def _seconds_since_last_fault(world: World) -> float:
    """Return the time since the last kill, or since the end of a lasting fault; 0 while a fault lasts."""
    injector = fault_injection.find_injector(world)
    ends = [fault.ended_at for fault in injector.injected] if injector else []
    return max(0.0, SYSTEM_CLOCK.now() - max(ends)) if ends else 0.0


def _await_rejoin(world: World, store: BaseStore, deadline: Deadline, elapsed: float) -> None:
    """Wait for all members in what is left of the limit, of which earlier steps have used `elapsed` seconds."""
    try:
        store.await_rejoin(world, deadline.left())
    except Broken as late:
        headline = f"{late.explanation.headline} The wait began {elapsed:.0f} s after the fault."
        raise Broken(replace(late.explanation, headline=headline), late.timeline) from late


def _assert_system_recovered(world: World, limit: float) -> None:
    """Raise Broken unless every workload recovers in time. After a total outage, also check writes and restarts."""
    if world.things.find(cold_start.ColdStart):
        cold_start.assert_cold_start_recovery(world, limit)
    else:
        fault_injection.require_fault_injected(world).require_full_recovery(limit)


def _assert_pods_recovered(world: World, name: str, limit: float) -> None:
    """Raise Broken unless a workload recovers in time: a deleted pod is replaced, and a hung one is restarted."""
    frozen_pod, deletion = world.things.find(hung_pod.HungPod), world.things.find(replacement.Deletion)
    frozen_process = world.things.find(liveness.HungProcess)
    if frozen_pod:
        hung_pod.assert_back_in_service(world, limit)
    elif frozen_process and frozen_process.part == name:
        liveness.assert_liveness_restart(world, frozen_process, limit)
    elif deletion and deletion.part == name:
        replacement.assert_replaced(world, name, limit)
        replacement.assert_all_replicas(world, name)
    elif world.things.find(PodsLostAtOnce):
        replacement.await_all_replicas(world, name, max(0.0, limit - _seconds_since_last_fault(world)))
    else:
        replacement.await_all_replicas(world, name, limit)
