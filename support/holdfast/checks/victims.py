"""The fault targets that steps can name in any system, each with the faults that it supports."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from itertools import chain

from holdfast.base.english import the
from holdfast.base.errors import Unknown
from holdfast.checks import cold_start, dependencies, failure_domains, maintenance, nodes, rolling_drain, silence
from holdfast.checks.autoscaler import manual_scaling
from holdfast.checks.autoscaler.autoscaler import autoscaled_workload
from holdfast.checks.autoscaler.manual_scaling import WrongSize
from holdfast.checks.full_recovery import WEBSITE, PodsLostAtOnce
from holdfast.checks.workloads import hung_pod, pressure, replacement, rollout
from holdfast.faults import means
from holdfast.faults.means import Means
from holdfast.profiles.stores import CACHE, DATABASE
from holdfast.scenario.incident import inject
from holdfast.scenario.injection import disturbances
from holdfast.scenario.injection.disturbances import FaultFactory
from holdfast.scenario.injection.hits import Hit, Whom, WorkloadSelector, all_workloads, application, website
from holdfast.scenario.injection.victim import (
    CRASHES,
    HANGS,
    KILLED_WITHOUT_WARNING,
    POD_LOSSES,
    RESTARTED,
    SHUT_DOWN,
    STOPPED,
    Victim,
    VictimAction,
    incident_action,
    run,
    stored_action,
)
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod, PodLoss, Workload, simultaneous_loss
from holdfast.scenario.world import World
lazy from holdfast.checks.web.reach.proof import pods_with_traffic
lazy from holdfast.scenario.guards.pod_data.guard import data_at_risk
lazy from holdfast.scenario.injection.injector import injector


def generic_victims(workloads: Iterable[str], nouns: Sequence[str] = (DATABASE, CACHE)) -> list[Victim]:
    """Return the fault targets for a system with these workloads and kinds of store (`nouns`)."""
    names = list(workloads)
    victims = [*_APPLICATION, *_NODES]
    for name in names:
        victims.append(
            _one_pod_victim(name, name, name, {STOPPED: _fault_action(stop_pods, means.STOP_ONE, Whom.ONE, name)})
        )
    victims.extend(_all_pods_victim(name, name, name) for name in names)
    victims.extend(_disk_victim(name) for name in names)
    victims.extend(maintenance.victims(nouns))
    victims.append(rolling_drain.VICTIM)
    if CACHE in nouns:
        victims.append(
            Victim("a Sentinel", timed_faults={STOPPED: _fault_action(stop_pods, means.STOP_ONE, Whom.ONE, _sentinels)})
        )
    victims.extend(_WEBSITE)  # last, so that it overrides a workload that is also called "website"
    return victims


def _sentinels(system: Installation) -> Sequence[str]:
    cache = system.store(CACHE)
    if names := list(cache.entry.companions(cache.name)):
        return names
    raise Unknown(f'the profile names no Sentinel for "{cache.name}": add `sentinel` to it')


def _one_pod_victim(
    name: str,
    workloads: str | WorkloadSelector,
    backend: str | WorkloadSelector,
    extra_timed_faults: Mapping[str, VictimAction],
) -> Victim:
    """Define the fault target that steps call "a pod of the <name>".

    A kill or a restart hits one pod of each of the `workloads`. Any other fault hits one pod of the `backend`.
    """
    hang = Hit(means.FREEZE, Whom.ONE, backend, hung_pod.FREEZE_S)
    out_of_memory = Hit(means.EXHAUST, Whom.ONE, backend, pressure.MAX_FILLING_S)
    one_off_faults = {
        KILLED_WITHOUT_WARNING: _fault_action(lose_pod, means.KILL, Whom.ONE, workloads),
        SHUT_DOWN: _fault_action(lose_pod, means.DELETE, Whom.ONE, workloads),
        RESTARTED: _fault_action(lose_pod, means.DELETE, Whom.ONE, workloads),
        CRASHES: _fault_action(crash_pod, means.CRASH, Whom.ONE, backend),
        HANGS: stored_action(hang_pod, hang).hitting(hang),
        "runs out of memory": run(pressure.exhaust_memory, out_of_memory).hitting(out_of_memory),
    }
    timed_faults = {
        **extra_timed_faults,
        HANGS: _fault_action(freeze_pods, means.FREEZE, Whom.ONE, backend),
        "is starved of CPU": _fault_action(pressure.starve_pod, means.STARVE, Whom.ONE, backend),
    }
    network_fault = _fault_action(disturb_pods, means.DROP, Whom.ONE, backend)
    return Victim(
        f"a pod of the {name}",
        one_off_faults,
        timed_faults,
        network_fault,
    )


def _all_pods_victim(name: str, workloads: str | WorkloadSelector, backend: str | WorkloadSelector) -> Victim:
    """Define the fault target that steps call "every pod of the <name>".

    A network fault hits the pods of the `backend`. Any other fault hits all pods of the `workloads`.
    """
    one_off_faults = {
        text: _fault_action(lose_all_pods, loss.means, Whom.ALL, workloads) for text, loss in POD_LOSSES.items()
    }
    timed_faults = {
        HANGS: _fault_action(freeze_pods, means.FREEZE, Whom.ALL, workloads),
        STOPPED: _fault_action(stop_pods, means.SCALE_DOWN, Whom.ALL, workloads),
    }
    network_fault = _fault_action(disturb_pods, means.DROP, Whom.ALL, backend)
    return Victim(f"every pod of the {name}", one_off_faults, timed_faults, network_fault)


def _disk_victim(workload: str) -> Victim:
    """Define the fault target "the disk of a pod of the <workload>", which can be filled up."""
    return Victim(
        f"the disk of a pod of the {workload}",
        timed_faults={"is full": _fault_action(fill_volume, means.FILL, Whom.ONE, workload)},
    )


def _fault_action(
    action: Callable[..., None], mechanism: Means, whom: Whom, workloads: str | WorkloadSelector
) -> VictimAction:
    """Return a table entry that declares a `Hit`, and passes the same one to `action`."""
    hit = Hit(mechanism, whom, workloads)
    return run(action, hit).hitting(hit)


def lose_pod(world: World, hit: Hit) -> None:
    """Take down one pod of each workload in turn, by the means that the hit declares."""
    loss = PodLoss(hit.means)
    for name in hit.workloads(world.installation):
        world.things.put(replacement.take_down_pod(world, name, loss))


def crash_pod(world: World, hit: Hit) -> None:
    """Crash one pod that receives traffic. Its container restarts in the same pod."""
    (name,) = hit.workloads(world.installation)
    workload = world.the(Workload, name)
    data_at_risk(world, name)  # assess now, so that the guard takes none of the measured time
    _lose_at_once(world, {workload: pods_with_traffic(world, workload)[:1]}, PodLoss.CRASH)


def lose_all_pods(world: World, hit: Hit) -> None:
    """Take down all pods of the workloads at the same moment, by the means that the hit declares."""
    injector(world)  # waits until the platform is healthy, so that no pod is missed
    pods_by_workload = {}
    for name in hit.workloads(world.installation):
        data_at_risk(world, name)
        workload = world.the(Workload, name)
        pods_by_workload[workload] = workload.ready_pods()
    _lose_at_once(world, pods_by_workload, PodLoss(hit.means))


def _lose_at_once(world: World, pods_by_workload: Mapping[Workload, Sequence[Pod]], loss: PodLoss) -> None:
    fault = simultaneous_loss(pods_by_workload, loss)
    replacement.start_counting_requests(world)
    inject(world, fault, list(chain.from_iterable(pods_by_workload.values())))
    world.things.put(PodsLostAtOnce())


def hang_pod(world: World, hit: Hit) -> hung_pod.HungPod:
    """Freeze one pod until Kubernetes restarts it."""
    return hung_pod.freeze_one_pod(world, *hit.workloads(world.installation))


def stop_pods(world: World, hit: Hit, seconds: float) -> None:
    """Stop one pod or all pods of each targeted workload for `seconds`."""
    stop = replacement.stop_all if hit.whom is Whom.ALL else replacement.stop_one
    for name in hit.workloads(world.installation):
        stop(world, name, seconds)


def freeze_pods(world: World, hit: Hit, seconds: float) -> None:
    """Suspend the processes of the targeted pods for `seconds`."""
    disturb_pods(world, hit, lambda workload, pods: workload.freeze_fault(pods, seconds))


def fill_volume(world: World, hit: Hit, seconds: float) -> None:
    """Fill up a pod's volume for `seconds`."""
    disturb_pods(world, hit, disturbances.full_volume(seconds))


def disturb_pods(world: World, hit: Hit, make: FaultFactory) -> None:
    """Inject the fault that `make` builds into all ready pods of each workload, or into one that receives traffic."""
    for name in hit.workloads(world.installation):
        workload = world.the(Workload, name)
        pods = workload.ready_pods() if hit.whom is Whom.ALL else pods_with_traffic(world, workload)
        pods = sorted(pods, key=lambda pod: pod.name)
        if hit.whom is not Whom.ALL:
            pods = pods[:1]
        if not pods:
            raise Unknown(f"{the(workload.name)} has no ready pod")
        inject(world, make(workload, pods), pods)


def restore_power(world: World) -> None:
    """End the power cut, and every other fault of the scenario."""
    injector(world).end_all()


_RESIZED = Hit(means.RESIZE, Whom.WORKLOAD, lambda system: [autoscaled_workload(system.profile)])
_SCALE_TOO_LOW = stored_action(manual_scaling.scale_out_of_bounds, WrongSize.TOO_FEW).hitting(_RESIZED)
_SCALE_TOO_HIGH = stored_action(manual_scaling.scale_out_of_bounds, WrongSize.TOO_MANY).hitting(_RESIZED)
_APPLICATION = [
    Victim(
        "the application",
        {"is set to one pod too few": _SCALE_TOO_LOW, "is set to one pod too many": _SCALE_TOO_HIGH},
        aim=_fault_action(disturb_pods, means.DROP, Whom.ALL, application),
    ),
    Victim("the release", {"is withdrawn": run(rollout.roll_back_release).hitting()}),
]
_ZONE_LOST = incident_action(failure_domains.lose_zone).hitting(Hit(means.DROP, Whom.ZONE_OF_WEBSITE, website))
_WEBSITE = [
    Victim(
        "the database or cache that it uses",
        {CRASHES: run(dependencies.crash).hitting(dependencies.declare_crash())},
        {"does not respond": run(silence.cut_off_from_store).hitting(silence.SILENCE)},
    ),
    Victim("DNS", timed_faults={"does not respond": run(silence.cut_off_from_dns).hitting(silence.SILENCE)}),
    Victim("a zone with a pod of the website", timed_faults={"is cut off from the network": _ZONE_LOST}),
    _one_pod_victim(WEBSITE, website, application, {}),
    _all_pods_victim(WEBSITE, website, application),
]
_BLACKOUT = incident_action(cold_start.cut_all_power).hitting(
    Hit(means.POWER, Whom.ALL_NODES, all_workloads, cold_start.POWER_BACK_S)
)
_POWER_CUT = replace(incident_action(nodes.cut_power), hits=nodes.hits_of_power_cut)
_KILL_ALL_PODS = incident_action(cold_start.delete_everything).hitting(Hit(means.KILL, Whom.ALL, all_workloads))
_NODES = [
    Victim("this node", {"loses its power": _POWER_CUT, "gets its power back": run(restore_power).hitting()}),
    Victim("every node", timed_faults={"is without power": _BLACKOUT}),
    Victim("every part of the system", {KILLED_WITHOUT_WARNING: _KILL_ALL_PODS}),
]
