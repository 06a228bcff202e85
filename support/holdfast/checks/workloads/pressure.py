"""Starves one pod of CPU, or makes it run out of memory."""

from __future__ import annotations

from dataclasses import dataclass, replace

from holdfast.base.english import the
from holdfast.base.errors import Skipped, Unknown
from holdfast.checks.full_recovery import PodsLostAtOnce
from holdfast.checks.workloads.replacement import start_counting_requests
from holdfast.facts.caveats import attach_caveat
from holdfast.faults import means
from holdfast.faults.node_agent.pressure import CPU, MEMORY, CpuStarved, MemoryExhausted, require_limit
from holdfast.scenario.incident import Incident, inject
from holdfast.scenario.injection.disturbances import job_settings
from holdfast.scenario.injection.hits import Hit
from holdfast.scenario.platform.workloads import Pod, Workload
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.world import World
lazy from holdfast.checks.web.reach.proof import pods_with_traffic
lazy from holdfast.scenario.guards.pod_data.guard import data_at_risk
lazy from holdfast.scenario.injection.injector import injector

MAX_FILLING_S = 60.0  # the time in which the memory must run out
RESOURCE_BY_MEANS = {means.STARVE: CPU, means.EXHAUST: MEMORY}
_MAX_HELD_RATE = 10.0  # requests per second of one probe; heavier traffic still backs off


@dataclass(frozen=True, slots=True)
class StarvedPod:
    """The pod that is starved of CPU, and how many pods shared the test requests with it, itself included."""

    workload: str
    name: str
    receiver_count: int


def require_limits(workload: Workload, resource: str) -> None:
    """Raise Skipped unless the workload's container has a limit for this resource."""
    for pod in workload.system.parts.pod_objects(workload.name):
        if "deletionTimestamp" not in pod["metadata"] and pod.get("status", {}).get("phase") == "Running":
            require_limit(pod, workload.entry.container, resource)


def starve_pod(world: World, hit: Hit, seconds: float) -> None:
    """Starve one pod that receives traffic of CPU, for `seconds`."""
    workload, receivers = _find_targets(world, hit)
    system, pod = workload.system, receivers[0]
    if len(receivers) == 1 < len(workload.ready_pods()):
        raise Skipped(
            f"the routing sends all test requests to {pod.name}, so they cannot show how the other pods' customers fare"
        )
    fault = CpuStarved(job_settings(system), system.namespace, [pod.name], seconds, workload.entry.container)
    if traffic := world.find_traffic():
        # Extra requests would only pile up in the starved pod.
        traffic.specification = replace(traffic.specification, dense_during_fault=False)
        fault.timing = lambda: _hold_light_rate(traffic)
    inject(world, fault, [pod])
    _tolerate_scale_up(world, workload)
    world.things.put(StarvedPod(workload.name, pod.name, len(receivers)))


def exhaust_memory(world: World, hit: Hit) -> None:
    """Fill the memory of one pod that receives traffic, and wait until the OOM killer has ended its container."""
    workload, receivers = _find_targets(world, hit)
    system, pod = workload.system, receivers[0]
    fault = MemoryExhausted(job_settings(system), system.namespace, [pod.name], hit.seconds, workload.entry.container)
    start_counting_requests(world)
    injection = inject(world, fault, [pod])
    incident = world.find_incident(Incident)
    if incident and incident.injection is injection:
        incident.ended_early_at = incident.injected_at
    injector(world).end(injection, [incident.traffic.run] if incident else [])
    _tolerate_scale_up(world, workload)
    world.things.put(PodsLostAtOnce())


def _find_targets(world: World, hit: Hit) -> tuple[Workload, list[Pod]]:
    """Return the workload and its pods that receive traffic. Raise Skipped before the warm-up if none can be hit.

    The pod with the fewest restarts comes first, because the kubelet delays each further restart for longer.
    """
    (name,) = hit.workloads(world.installation)
    workload = world.the(Workload, name)
    job_settings(workload.system)
    require_limits(workload, RESOURCE_BY_MEANS[hit.means])
    data_at_risk(world, name)  # assess now, so that the guard takes none of the measured time
    pods = sorted(pods_with_traffic(world, workload), key=lambda pod: (pod.restarts, pod.name))
    if not pods:
        raise Unknown(f"{the(name)} has no ready pod")
    return workload, pods


def _hold_light_rate(traffic: Traffic) -> None:
    """Turn backoff off for light traffic that the target has been serving well, since it would hide a slowdown."""
    journal = traffic.run.read()
    if journal.rates == journal.planned_rates and max(journal.rates.values()) <= _MAX_HELD_RATE:
        traffic.run.keep_rate()


def _tolerate_scale_up(world: World, workload: Workload) -> None:
    """Let the workload count as recovered although its autoscaler has answered the pressure with more pods."""
    if autoscaler := workload.entry.autoscaler:
        fault_injector = injector(world)
        fault_injector.replicas_before = {**fault_injector.replicas_before, workload.name: autoscaler.max}
        attach_caveat(f"The autoscaler {autoscaler.name} may have added pods. holdfast did not wait for their removal.")
