"""Checks "is healthy again": that the system, a website, a store or a workload has all its replicas back."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime
from functools import partial

from holdfast.base.english import the
from holdfast.base.errors import Broken, Unknown
from holdfast.base.explanation import Complaint
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.checks import cold_start
from holdfast.scenario.incident import Incident
from holdfast.scenario.platform.workloads import Pod, Workload, have_all_pods_ready
from holdfast.scenario.world import World
lazy from holdfast.base.matchers import ComplaintMatcher, without_complaints
lazy from holdfast.checks import write_recovery
lazy from holdfast.checks.lost_pods import lost_pods
lazy from holdfast.checks.workloads import hung_pod, liveness, replacement
lazy from holdfast.facts.inferences import attach_inference
lazy from holdfast.scenario.injection import injector as fault_injection
lazy from holdfast.stores.common.base_store import BaseStore

WHOLE_SYSTEM, WEBSITE = "whole system", "website"
_LAST_CHECK_S = 2.0  # how long a store is still polled if its limit has already passed
_TIMESTAMP_PRECISION_S = 1.0  # Kubernetes records whole seconds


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
    """Raise Broken unless all members of the store have rejoined within `limit` seconds, and test writes succeed.

    In the generic features and under test writes, its pods must also be ready by then, because no Service routes to
    them before that.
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
    reason = f"{the(store.name, 'The')} is not healthy again within {limit:g} s"
    writers = write_recovery.find_writers(world, store.name)
    if writers and not system.subject:  # the fault may have ended only during the wait for the members
        deadline = Deadline(max(_LAST_CHECK_S, limit - _seconds_since_last_fault(world)))
    if writers or system.subject:
        world.eventually(lambda _: [system.parts.state(store.name)], have_all_pods_ready(), deadline.left(), reason)
    if writers:
        write_recovery.assert_writes_succeed(world, writers, deadline, reason)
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
        _assert_deleted_pod_is_replaced(world, deletion, limit)
    elif world.things.find(PodsLostAtOnce):
        _assert_lost_pods_are_back(world, name, limit)
    else:
        replacement.await_all_replicas(world, name, limit)


def _assert_deleted_pod_is_replaced(world: World, deletion: replacement.Deletion, limit: float) -> None:
    """Raise Broken unless a new pod is ready within `limit` seconds of the deletion, and no replica is missing."""
    name = deletion.part
    limit_had_passed = SYSTEM_CLOCK.now() - deletion.at > limit
    replacement.assert_replaced(world, name, limit)
    replacement.assert_all_replicas(world, name)
    if not limit_had_passed:
        return
    elapsed = SYSTEM_CLOCK.now() - deletion.at
    ready_pods = world.installation.parts.ready_pods(name)
    new_pods = [pod for pod in ready_pods if pod.life not in deletion.uids_before and pod.ready_since]
    if new_pods:
        first_ready = min(new_pods, key=lambda pod: pod.ready_since)  # an autoscaler may have added others
        assert_were_ready_in_time(world, name, [first_ready], limit, elapsed=elapsed)
    else:
        statement = f"The pod of {the(name)} was replaced within {limit:g} s"
        attach_inference(statement, f"its state at the first check, {elapsed:.0f} s after the fault")


def _assert_lost_pods_are_back(world: World, name: str, limit: float) -> None:
    """Raise Broken unless all replicas are ready within `limit` seconds of a crash, or of the loss of every pod."""
    parts = world.installation.parts

    def find_problems(_: Deadline) -> list[Complaint]:
        state = parts.state(name)
        return [*state.complaints(), *(f"{pod.name} has not come back" for pod in lost_pods(world, state.ready))]

    are_ready: ComplaintMatcher[list[Complaint]] = without_complaints("all replicas ready", list)
    remaining = max(0.0, limit - _seconds_since_last_fault(world))
    world.eventually(find_problems, are_ready, remaining, f"{the(name, 'The')} is not healthy again within {limit:g} s")
    if not remaining:
        assert_were_ready_in_time(world, name, parts.ready_pods(name), limit, elapsed=_seconds_since_last_fault(world))


def assert_were_ready_in_time(world: World, name: str, pods: Sequence[Pod], limit: float, *, elapsed: float) -> None:
    """Judge a limit that earlier steps have used up, by the times at which these pods became ready.

    `elapsed` is the time since the fault. Raise Broken if a pod was late, and Unknown if that cannot be decided.
    """
    remedy = "Put this step directly after the fault."
    if not pods or not all(pod.ready_since for pod in pods):
        raise Unknown(f"The limit of {limit:g} s had passed before {the(name)} was checked. {remedy}")
    last = max(pods, key=lambda pod: pod.ready_since)
    ready_for = world.installation.platform.now() - datetime.fromisoformat(last.ready_since)
    took = elapsed - ready_for.total_seconds()
    message = f"The pod {last.name} of {the(name)} became ready {took:.0f} s after the fault. The limit is {limit:g} s."
    if took > limit + _TIMESTAMP_PRECISION_S:
        raise Broken(message)
    if took > limit - _TIMESTAMP_PRECISION_S:
        raise Unknown(f"{message} That is too close to decide afterwards. {remedy}")
    statement = f"The pods of {the(name)} were ready within {limit:g} s"
    attach_inference(statement, f"the times of their Ready conditions, read {elapsed:.0f} s after the fault")
