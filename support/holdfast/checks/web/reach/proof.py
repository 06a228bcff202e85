"""Limits a website's faults to pods that receive the test traffic. A fault in any other pod would prove nothing."""

from __future__ import annotations

import contextlib
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor

from holdfast.base.errors import Unknown
from holdfast.base.explanation import Explanation
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.checks.web.reach.counters import COMMAND, TcpState, parse_tcp_state, proven_receivers
from holdfast.checks.web.reach.routing import Routing, infer_routing
from holdfast.checks.web.visitors import PageTraffic
from holdfast.facts.attach import attach_text
from holdfast.facts.inferences import attach_inference
from holdfast.journeys.repeated import JourneyTraffic
from holdfast.kube import ApiError, Json
from holdfast.scenario.guards.pod_data.scan import exec_output
from holdfast.scenario.injection.disturbances import observers_on
from holdfast.scenario.injection.injector import warm_up
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod, Workload
from holdfast.scenario.world import World

_SAMPLE_REQUESTS = 50  # requests between the two readings of the counters
_PARALLEL_READS = 8


def pods_with_traffic(world: World, workload: Workload) -> list[Pod]:
    """Return the ready pods that receive the scenario's requests, and report how that is known.

    If the scenario sends no requests to a website that this workload serves, return all ready pods.
    Raise Unknown if no pod can be shown to receive them.
    """
    system, name = _website_under_traffic(world), workload.name
    if system is None or name not in system.profile.site.workloads:
        return workload.ready_pods()
    if not world.traffic.fault_watch.fault_began:
        warm_up(world)
    if not (pods := workload.ready_pods()):
        return []
    routing = infer_routing(system, name, world.traffic.run.node, sends_cookies=_sends_cookies(world))
    if not routing.candidates:
        headline = f'no ready pod of "{name}" is an endpoint of its Service, so a fault in one would prove nothing'
        remedy = "Check the Service's selector, and the website's `workloads` in the profile."
        raise Unknown(Explanation(headline, remedies=[remedy]))
    candidates = routing.candidates
    if routing.is_uneven and len(pods) > 1:
        activity, requests = _measure_tcp_activity(world, system, name, pods)
        observers = observers_on(system, [world.traffic.run.node]) if system.platform.is_kubernetes else []
        if receivers := proven_receivers(activity, requests, observers):
            attach_text("Pods that receive the test traffic", "\n".join(receivers.values()))
            return [pod for pod in pods if pod.name in receivers]
        candidates = _inferred_receivers(name, routing, activity, requests)
    evidence = "its readiness and EndpointSlices" if system.platform.is_kubernetes else "its readiness"
    attach_inference(f'The chosen pod of "{name}" received test requests', evidence)
    return candidates


def nodes_with_traffic(world: World) -> set[str]:
    """Return the nodes on which a pod of the website receives the scenario's requests."""
    nodes: set[str] = set()
    for name in world.installation.website_workloads:
        nodes.update(pod.node for pod in pods_with_traffic(world, world.the(Workload, name)))
    return nodes


def has_website_traffic(world: World) -> bool:
    """Return whether the scenario's traffic is the pages or journeys of a website of the profile."""
    system = _website_under_traffic(world)
    return bool(system and system.profile.site.workloads)


def _inferred_receivers(name: str, routing: Routing, activity: dict[str, TcpState], requests: int) -> list[Pod]:
    """Return the pods that probably receive the requests, judging by the routing and their TCP activity.

    Raise Unknown if there is none.
    """
    candidates = routing.candidates
    if len(candidates) > 1 and (routing.pinned_by or (routing.unclear and not activity)):
        candidates = []
    if activity and candidates:
        busiest = max(activity[pod.name].segments for pod in candidates)
        enough = max(busiest / 2, requests / len(activity))
        candidates = [pod for pod in candidates if activity[pod.name].segments >= enough]
    if candidates:
        return candidates
    reason = routing.pinned_by or routing.unclear or "the expected pods received too little traffic"
    if activity:
        remedy = "Run it while the website has no other traffic, or set its `url` in the profile to its Service."
    else:
        remedy = "Make sure that holdfast may run `cat` in the pods, or test without this routing setting."
    headline = f'holdfast cannot show which pod of "{name}" receives its requests, so no pod was disrupted: {reason}'
    raise Unknown(Explanation(headline, remedies=[remedy]))


def _measure_tcp_activity(
    world: World, system: Installation, name: str, pods: Sequence[Pod]
) -> tuple[dict[str, TcpState], int]:
    """Return each pod's TCP activity, and the requests confirmed meanwhile. It is empty unless all pods can be read."""
    if system.profile.lacks.exec:
        return {}, 0
    before = _read_tcp_states(system, name)
    if any(pod.name not in before for pod in pods):
        return {}, 0
    traffic = world.traffic
    start = SYSTEM_CLOCK.now() + traffic.run.clock.offset + traffic.run.clock.uncertainty
    try:
        requests = traffic.run.wait_confirmed(_SAMPLE_REQUESTS, traffic.leading, world.suite.limits.warm_up, start)
    except Unknown:  # slow traffic: the comparison holds for any number of requests
        requests = traffic.run.confirmed(traffic.leading, start)
    after = _read_tcp_states(system, name)
    if not requests or any(pod.name not in after for pod in pods):
        return {}, 0
    return {pod.name: after[pod.name].since(before[pod.name]) for pod in pods}, requests


def _read_tcp_states(system: Installation, name: str) -> dict[str, TcpState]:
    """Return the TCP counters of each pod of the named workload. Pods that cannot be read are left out."""
    if not system.platform.is_kubernetes:
        outputs = {}
        for instance in system.parts.ready_pods(name):
            with contextlib.suppress(ApiError):
                outputs[instance.name] = parse_tcp_state(
                    system.platform.exec(system.namespace, instance.name, COMMAND).stdout
                )
        return {instance: state for instance, state in outputs.items() if state}

    def read(pod: Json) -> TcpState | None:
        for container in pod["spec"]["containers"]:  # they share one network, so any with `cat` will do
            output = exec_output(system.cluster, system.profile.namespace_of(name), pod, container["name"], COMMAND)
            if state := parse_tcp_state(output or ""):
                return state
        return None

    pods = system.parts.pod_objects(name)
    with ThreadPoolExecutor(_PARALLEL_READS) as pool:
        states = list(pool.map(read, pods))
    return {pod["metadata"]["name"]: state for pod, state in zip(pods, states, strict=True) if state}


def _website_under_traffic(world: World) -> Installation | None:
    """Return the website that the scenario's traffic goes to, or None if it goes to none."""
    traffic = world.find_traffic()
    if isinstance(traffic, JourneyTraffic) and traffic.customer:
        return traffic.customer.system
    return traffic.system if isinstance(traffic, PageTraffic) else None


def _sends_cookies(world: World) -> bool:
    """Return whether every attempt starts with the same cookies. Requests for pages send none."""
    traffic = world.traffic
    return bool(isinstance(traffic, JourneyTraffic) and traffic.probe and traffic.probe.journey["session"]["cookies"])
