"""Which node or zone a fault takes from a website, and the loss of a zone."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass

from holdfast.base.errors import Skipped, Unknown
from holdfast.checks.web.reach.proof import has_website_traffic, nodes_with_traffic
from holdfast.failover.store import Store
from holdfast.faults.base import reach_of
from holdfast.findings import rules
from holdfast.kube import Json
from holdfast.kube.workloads import ZONE, is_schedulable
from holdfast.scenario.incident import WorkloadIncident
from holdfast.scenario.injection import disturbances, lost_nodes
from holdfast.scenario.injection.injector import warm_up
from holdfast.scenario.judging.blame import blamed
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import all_pods
from holdfast.scenario.world import World
from holdfast.verdicts.verdict import Measurement


@dataclass(slots=True)
class LostPlace(WorkloadIncident):
    """A website without a node or a zone. It has shown all when customers are served again."""

    def explain(self, seen: Measurement, limit: float) -> Sequence[str]:
        """First what is down although the fault has not hit it, and is no replacement that is still starting."""
        hit = reach_of(self.injection.fault).pods
        before = {pod.uid for pods in self.instances.values() for pod in pods}
        new = {pod.uid for name in self.instances for pod in self.system.parts.pods(name)} - before
        pods = (pod for pod in all_pods(self.system) if (self.system.namespace, pod.name) not in hit)
        down = [
            f"{pod.name} on {pod.node} is not ready, although it was not hit"
            for pod in pods
            if pod.node and not pod.ready and pod.uid not in new
        ]
        return blamed(self.world, [*down, *self.causes]) or WorkloadIncident.explain(self, seen, limit)

    def await_effect(self, within: float) -> bool:
        self.traffic.settle(self.in_effect, within)
        return True


def zones_of(nodes: Sequence[Json]) -> dict[str, list[str]]:
    """Zone -> its schedulable nodes."""
    found: dict[str, list[str]] = {}
    for node in filter(is_schedulable, nodes):
        if zone := node["metadata"].get("labels", {}).get(ZONE):
            found.setdefault(zone, []).append(node["metadata"]["name"])
    return found


def why_no_zones(nodes: Sequence[Json]) -> str:
    """Empty when there are several."""
    count = len(zones_of(nodes))
    return "" if count > 1 else f"needs nodes in two zones, and the label {ZONE} names {'one' if count else 'none'}"


def choose(system: Installation, places: Mapping[str, Collection[str]]) -> tuple[str, list[str]]:
    """The place with most pods of the website, if possible without a store's primary; and what only it has.

    `places`: name -> nodes. Raises Unknown when the website runs in none.
    """
    primaries = {one.name: one.leading_pod().node for one in system.workloads if isinstance(one, Store)}
    return choose_beside(system, places, primaries)


def choose_beside(
    system: Installation, places: Mapping[str, Collection[str]], primaries: Mapping[str, str]
) -> tuple[str, list[str]]:
    """The same without asking the stores. `primaries`: store -> the node of its primary."""
    pods = {name: system.parts.ready_pods(name) for name in system.serving}
    counts = {
        place: sum(pod.node in nodes for some in pods.values() for pod in some) for place, nodes in places.items()
    }
    if not any(counts.values()):
        raise Unknown(f"no ready pod of the website runs in {', '.join(sorted(places))}")
    held = {place: [name for name, node in primaries.items() if node in nodes] for place, nodes in places.items()}
    chosen = min(filter(counts.__getitem__, places), key=lambda place: (len(held[place]), -counts[place], place))
    alone = [name for name, some in pods.items() if all(pod.node in places[chosen] for pod in some)]
    return chosen, [*alone, *(f"the primary of {name}" for name in held[chosen])]


def node_with_website(system: Installation) -> tuple[str, list[str]]:
    """As `choose`."""
    return choose(system, {pod.node: [pod.node] for name in system.serving for pod in system.parts.ready_pods(name)})


def node_with_traffic(world: World) -> tuple[str, list[str]]:
    """Choose a node as `choose` does, among those on which the website receives the scenario's requests."""
    if not has_website_traffic(world):
        return node_with_website(world.installation)
    return choose(world.installation, {node: [node] for node in nodes_with_traffic(world)})


def _with_traffic(world: World, zones: Mapping[str, Collection[str]]) -> Mapping[str, Collection[str]]:
    """Return the zones in which the website receives the scenario's requests."""
    if not has_website_traffic(world):
        return zones
    reached = nodes_with_traffic(world)
    return {zone: nodes for zone, nodes in zones.items() if not reached.isdisjoint(nodes)}


def lose_zone(world: World, seconds: float) -> LostPlace:
    """Every pod of the system in one zone is cut off. Raises Skipped where there is only one zone."""
    system, traffic = world.installation, world.traffic
    if why := why_no_zones(nodes := system.cluster.list("nodes")):
        raise Skipped(why)
    disturbances.job_settings(system)
    warm_up(world)
    zones = zones_of(nodes)
    zone, only_there = choose(system, _with_traffic(world, zones))
    fault = lost_nodes.pods_lost(world, zones[zone], seconds, f"in the zone {zone}")
    crowded = (name for name in only_there if name in system.serving)
    causes: list[str] = [
        rules.ONE_NODE.found(f"every pod was in the lost zone {zone}: {one}").of(one, over="zone") for one in crowded
    ]
    causes += [f"{name} was in the lost zone {zone}" for name in only_there if name not in system.serving]
    incident = LostPlace(world, traffic, None, causes=causes, missing="missing after the loss of a zone")
    return incident.strike(fault, hit=disturbances.system_pods_on(world, zones[zone]))
