"""Builds the loss of a node or zone. Where holdfast cannot make nodes fail, it cuts off the system's pods on them."""

from __future__ import annotations

from collections.abc import Collection
from math import inf

from holdfast.base.errors import Skipped
from holdfast.facts.caveats import attach_caveat
from holdfast.faults.base import Fault
from holdfast.faults.node_agent.effects import addresses_of, probed_ports
from holdfast.faults.nodes import NodeFailure, NodeFault
from holdfast.kube import Json
from holdfast.scenario.injection import disturbances
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.traffic import MINORITY
from holdfast.scenario.world import World

_NODE_NOT_READY_S = 50.0  # by default, Kubernetes then takes an unreachable node's pods out of their Services


def node_loss_fault(world: World, node: str, seconds: float, failure: NodeFailure) -> Fault:
    """Return a fault that takes a node down for `seconds`, without injecting it.

    If the cluster's provider cannot make nodes fail, the node agent simulates that by cutting off the node's pods.
    Raise Skipped if that is not allowed.
    """
    if provider := world.suite.platform.node_faults:
        if failure == NodeFailure.CUT_OFF and (reason := provider.why_cannot_cut_off(node)):
            raise Skipped(reason)
        return NodeFault(provider, node, seconds, failure)
    if reason := world.installation.profile.unmet_need("destructive"):
        raise Skipped(reason)
    return simulated_node_loss_fault(
        world, [node], seconds, f"on the node {node}", keep_local_traffic=failure == NodeFailure.CUT_OFF
    )


def simulated_node_loss_fault(
    world: World, nodes: Collection[str], seconds: float, where: str, *, keep_local_traffic: bool = False
) -> Fault:
    """Return a fault that simulates the loss of these nodes by cutting the platform's pods on them off the network.

    `where` names the nodes in the report. With `keep_local_traffic`, the pods still reach each other and a test writer
    on their node, as they would on a partitioned node.
    """
    system = world.installation
    pods = disturbances.system_pods_on(world, nodes)
    require_readiness_probes(world, nodes)

    reachable: list[str] = []
    if keep_local_traffic:
        for pod in pods:
            reachable.extend(addresses_of(_read_pod(system, pod)))
        traffic = world.find_traffic()
        if traffic and MINORITY in traffic.running_probes.required_writers:
            reachable.extend(disturbances.observers_on(system, nodes))

    fault = disturbances.isolation_fault(system, pods, seconds, reachable)
    attach_caveat(f"The system's pods {where} were cut off from the network. No node was powered off.")
    disturbances.report_spared_pods(system, nodes, pods)
    return fault


def require_readiness_probes(world: World, nodes: Collection[str]) -> None:
    """Raise Skipped if a website pod's readiness probe is missing or too slow to simulate the loss of these nodes.

    Once cut off, such a pod would stay in its Service for longer than after a real node failure.
    """
    system = world.installation
    pods = {pod.name_from(system.namespace): pod for pod in disturbances.system_pods_on(world, nodes)}
    website_pods: set[str] = set()
    for site in system.profile.web.values():
        for workload in site.workloads:
            website_pods.update(pod.name_from(system.namespace) for pod in system.parts.pods(workload))
    for name in sorted(website_pods & pods.keys()):
        if _seconds_until_unready(_read_pod(system, pods[name])) > _NODE_NOT_READY_S:
            raise Skipped(
                f"cutting {name} off would not simulate the loss of its node: no readiness probe over the network "
                f"takes it out of its Service within {_NODE_NOT_READY_S:g} s, as the node controller would"
            )


def _read_pod(system: Installation, pod: Pod) -> Json:
    return system.cluster.get("pods", pod.name, pod.namespace or system.namespace)


def _seconds_until_unready(pod: Json) -> float:
    """Return how long the pod's readiness probes take to notice that no packet arrives."""
    fastest = inf
    for container in pod["spec"]["containers"]:
        probe = container.get("readinessProbe")
        if probe and probed_ports({"spec": {"containers": [container]}}, ["readinessProbe"]):
            failing_s = probe.get("periodSeconds", 10) * probe.get("failureThreshold", 3)
            fastest = min(fastest, failing_s + probe.get("timeoutSeconds", 1))
    return fastest
