"""Chooses the node or zone that a website will lose, and simulates the loss of a zone."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from itertools import chain

from holdfast.base.errors import Skipped, Unknown
from holdfast.base.explanation import Complaint
from holdfast.faults.base import blast_radius_of
from holdfast.kube import Json
from holdfast.kube.workloads import ZONE, is_schedulable
from holdfast.scenario.incident import WorkloadIncident
from holdfast.scenario.injection import disturbances, lost_nodes
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import all_pods
from holdfast.scenario.world import World
from holdfast.verdicts.verdict import Measurement
lazy from holdfast.checks.web.reach.proof import has_website_traffic, nodes_with_traffic
lazy from holdfast.findings import rules
lazy from holdfast.scenario.injection.injector import warm_up
lazy from holdfast.scenario.judging.blame import record_causes
lazy from holdfast.stores.common.store import Store


@dataclass(slots=True)
class LostFailureDomain(WorkloadIncident):
    """A website's loss of a node or a zone. The fault can end as soon as requests succeed again."""

    def explain(self, measurement: Measurement, limit: float) -> Sequence[Complaint]:
        """Return the likely causes of the downtime, starting with unready pods that the fault did not hit.

        Replacement pods that are still starting are left out.
        """
        hit = blast_radius_of(self.injection.fault).pods
        new: set[str] = set()
        for name in self.ready_pods_before:
            new.update(pod.uid for pod in self.system.parts.pods(name))
        for old_pods in self.ready_pods_before.values():
            new.difference_update(pod.uid for pod in old_pods)
        pods = (pod for pod in all_pods(self.system) if (pod.namespace or self.system.namespace, pod.name) not in hit)
        down = [
            f"{pod.name} on {pod.node} is not ready, although it was not hit"
            for pod in pods
            if pod.node and not pod.ready and pod.uid not in new
        ]
        return record_causes(self.world, [*down, *self.causes]) or WorkloadIncident.explain(self, measurement, limit)

    def await_effect(self, within: float) -> bool:
        """Wait up to `within` seconds for requests to succeed steadily again. Always return True."""
        self.traffic.settle(self.injected_at, within)
        return True


def nodes_by_zone(nodes: Sequence[Json]) -> dict[str, list[str]]:
    """Return the names of the schedulable nodes in each zone."""
    zones: dict[str, list[str]] = {}
    for node in filter(is_schedulable, nodes):
        if zone := node["metadata"].get("labels", {}).get(ZONE):
            zones.setdefault(zone, []).append(node["metadata"]["name"])
    return zones


def why_no_zones(nodes: Sequence[Json]) -> str:
    """Return why the loss of a zone cannot be tested, or "" if the nodes span several zones."""
    count = len(nodes_by_zone(nodes))
    if count > 1:
        return ""
    zones = "one" if count else "none"
    return f"needs nodes in two zones, and the label {ZONE} names {zones}"


def choose_domain(system: Installation, domains: Mapping[str, Collection[str]]) -> tuple[str, list[str]]:
    """Choose the node or zone with the most pods of the website, preferring those without a store's primary.

    `domains` maps each candidate to its nodes. Return the chosen name, and the workloads and primaries that run only
    there. Raise Unknown if the website runs in none of them.
    """
    primaries = {
        store.name: store.leading_pod().node
        for store in system.workloads
        if isinstance(store, Store) and store.entry.has_pods
    }
    return choose_avoiding_primaries(system, domains, primaries)


def choose_avoiding_primaries(
    system: Installation, domains: Mapping[str, Collection[str]], primaries: Mapping[str, str]
) -> tuple[str, list[str]]:
    """Choose a node or zone as `choose_domain` does, but take the node of each store's primary from `primaries`."""
    pods_by_workload = {name: system.parts.ready_pods(name) for name in system.website_workloads}
    pod_counts = {}
    primaries_in = {}
    for domain, nodes in domains.items():
        pod_counts[domain] = sum(pod.node in nodes for pod in chain.from_iterable(pods_by_workload.values()))
        primaries_in[domain] = [name for name, node in primaries.items() if node in nodes]
    candidates = [domain for domain in domains if pod_counts[domain]]
    if not candidates:
        raise Unknown(f"no ready pod of the website runs in {', '.join(sorted(domains))}")
    chosen = min(candidates, key=lambda domain: (len(primaries_in[domain]), -pod_counts[domain], domain))
    only_there = [name for name, pods in pods_by_workload.items() if all(pod.node in domains[chosen] for pod in pods)]
    only_there.extend(f"the primary of {name}" for name in primaries_in[chosen])
    return chosen, only_there


def node_with_website(system: Installation) -> tuple[str, list[str]]:
    """Choose a node that runs the website. Return its name, and the workloads and primaries that run only there."""
    nodes = {}
    for name in system.website_workloads:
        for pod in system.parts.ready_pods(name):
            nodes[pod.node] = [pod.node]
    return choose_domain(system, nodes)


def node_with_traffic(world: World) -> tuple[str, list[str]]:
    """Choose a node whose pods receive the test requests. Return its name, and what runs only there."""
    if not has_website_traffic(world):
        return node_with_website(world.installation)
    return choose_domain(world.installation, {node: [node] for node in nodes_with_traffic(world)})


def _zones_with_traffic(world: World, zones: Mapping[str, Collection[str]]) -> Mapping[str, Collection[str]]:
    """Return the zones in which the website receives the scenario's requests."""
    if not has_website_traffic(world):
        return zones
    reached = nodes_with_traffic(world)
    return {zone: nodes for zone, nodes in zones.items() if not reached.isdisjoint(nodes)}


def lose_zone(world: World, seconds: float) -> LostFailureDomain:
    """Cut all of the system's pods in one zone off from the network. Raise Skipped unless there are several zones."""
    system, traffic = world.installation, world.traffic
    nodes = system.cluster.list("nodes")
    if reason := why_no_zones(nodes):
        raise Skipped(reason)
    disturbances.job_settings(system)
    warm_up(world)
    zones = nodes_by_zone(nodes)
    zone, only_there = choose_domain(system, _zones_with_traffic(world, zones))
    fault = lost_nodes.simulated_node_loss_fault(world, zones[zone], seconds, f"in the zone {zone}")
    crowded = (name for name in only_there if name in system.website_workloads)
    causes: list[Complaint] = [
        rules.ONE_NODE.found(f"every pod was in the lost zone {zone}: {name}").of(name, over="zone") for name in crowded
    ]
    causes += [f"{name} was in the lost zone {zone}" for name in only_there if name not in system.website_workloads]
    incident = LostFailureDomain(world, traffic, None, causes=causes, missing="missing after the loss of a zone")
    return incident.inject(fault, hit=disturbances.system_pods_on(world, zones[zone]))
