"""The loss of a node or a zone on a cluster whose machines are not holdfast's: the system's pods there are cut off."""

from __future__ import annotations

from collections.abc import Collection
from math import inf

from holdfast.base.errors import Skipped
from holdfast.faults.base import Fault
from holdfast.faults.node_agent.effects import addresses_of, probed_ports
from holdfast.faults.nodes import NodeFault, Way
from holdfast.kube import Json
from holdfast.report.caveats import attach_caveat
from holdfast.scenario.injection import disturbances
from holdfast.scenario.traffic import MINORITY
from holdfast.scenario.world import World

_NOT_READY_S = 50.0  # after which Kubernetes takes the pods of a silent node out of their Services, by default


def node_lost(world: World, node: str, seconds: float, way: Way) -> Fault:
    """By the platform where it can, else by the node agent. Raises Skipped where that may not run."""
    if faults := world.suite.platform.node_faults:
        return NodeFault(faults, node, seconds, way)
    if told := world.installation.profile.lacking("destructive"):
        raise Skipped(told)
    return pods_lost(world, [node], seconds, f"on the machine {node}", beside=way == "cut-off")


def pods_lost(world: World, nodes: Collection[str], seconds: float, where: str, *, beside: bool = False) -> Fault:
    """`beside`: they still reach each other, and a writer on their node, as on a node that runs on."""
    system, pods, traffic = world.installation, disturbances.system_on(world, nodes), world.find_traffic()
    bodies = {pod.name: system.cluster.get("pods", pod.name, system.namespace) for pod in pods}
    serving = {
        pod.name for site in system.profile.web.values() for one in site.workloads for pod in system.parts.pods(one)
    }
    for name in sorted(serving & bodies.keys()):
        if _unready_after(bodies[name]) > _NOT_READY_S:
            raise Skipped(
                f"cutting {name} off would not stand for the loss of its node: no readiness probe over the network "
                f"takes it out of its Service within {_NOT_READY_S:g} s, as the node controller would"
            )
    spared = [address for body in bodies.values() for address in addresses_of(body)] if beside else []
    if beside and traffic and MINORITY in traffic.must_write:
        spared += disturbances.observers_on(system, nodes)
    fault = disturbances.isolated(system, pods, seconds, spared)
    attach_caveat(f"The system's pods {where} were cut off from the network. No machine lost its power.")
    disturbances.tell_spared(system, nodes, pods)
    return fault


def _unready_after(pod: Json) -> float:
    """Seconds until a readiness probe has noticed that no packet arrives."""
    found = [
        probe.get("periodSeconds", 10) * probe.get("failureThreshold", 3) + probe.get("timeoutSeconds", 1)
        for one in pod["spec"]["containers"]
        if (probe := one.get("readinessProbe")) and probed_ports({"spec": {"containers": [one]}}, ["readinessProbe"])
    ]
    return float(min(found, default=inf))
