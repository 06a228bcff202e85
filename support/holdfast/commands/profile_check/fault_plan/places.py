"""The nodes and zones that a hit may take, and the pods that it takes with them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import cached_property

from holdfast.base.errors import Unknown
from holdfast.checks import places
from holdfast.commands.profile_check.fault_plan import neighbours
from holdfast.commands.profile_check.fault_plan.targets import Targets, otherwise
from holdfast.faults import means
from holdfast.faults.drain import to_evict, why_no_drain
from holdfast.kube import ApiError, Json
from holdfast.kube.workloads import is_finished
from holdfast.observer.placement import CONTROL_PLANE
from holdfast.scenario.injection import disturbances
from holdfast.scenario.injection.hits import PLACES, Hit, Whom
from holdfast.scenario.world import World

_MOST = 8  # places whose pods are named, unless all are asked for
_ALL, _OWN, _EVICTABLE = "all pods", "the profile's pods", "any team's evictable pods"


class NodeTargets:
    """Names the nodes and zones that the hits of one store or website may take, with their pods."""

    def __init__(self, world: World, targets: Targets) -> None:
        self._world, self._system, self._targets = world, world.installation, targets

    def of(self, hit: Hit) -> str:
        """The place that would be chosen now, and the others that may be."""
        names, some = list(self._candidates(hit)), self._targets.some
        if hit.whom is Whom.ALL_NODES:
            return f"all pods on all nodes, the control plane too: {some(names)}"
        whom = f"{self._share(hit)} {'in' if hit.whom is Whom.ZONE_OF_WEBSITE else 'on'} {hit.whom.value}"
        if (now := self._chosen(hit)) in names:
            return f"{whom}, now {now}{otherwise(some([one for one in names if one != now]))}"
        return f"{whom}: {some(names, ' or ') or 'there is none'}"

    def with_pods(self, hits: Sequence[Hit]) -> list[str]:
        """A line for each place that one of these hits may take, with the pods that it would take there."""
        found: dict[str, dict[str, Sequence[str]]] = {}
        for hit in (one for one in hits if one.whom in PLACES):
            for place, nodes in self._candidates(hit).items():
                where = f"in the zone {place} ({self._targets.some(nodes)})" if nodes != [place] else f"on {place}"
                found.setdefault(self._share(hit), {})[where] = nodes
        lines = []
        for share, there in found.items():
            listed = sorted(there)[: None if self._targets.full else _MOST]
            lines += [f"{share} {where}: {self._pods(share, there[where])}" for where in listed]
            if len(listed) < len(there):
                lines.append(f"{share} in {len(there) - len(listed)} more places (--full names them)")
        return lines

    def in_answer(self, hits: Sequence[Hit]) -> list[str]:
        """What others may do if one of these hits cordons a node, and whose primaries are on those nodes now."""
        nodes = sorted({node for hit in hits if hit.means is means.DRAIN for node in self._candidates(hit)})
        cluster, home = self._system.cluster, self._system.namespace
        if not nodes or why_no_drain(cluster, self._system.profile):
            return []
        asked, lines = nodes[: None if self._targets.full else _MOST], [neighbours.IN_ANSWER]
        try:
            for node in asked:
                own = [pod.name for pod in disturbances.system_pods_on(self._world, [node])]
                if found := neighbours.foreign_primaries(cluster, node, home, own):
                    lines.append(f"primaries of others on {node}: {self._targets.many(found)}")
        except ApiError:
            return [*lines, "primaries of others: not known, since this account may not list their pods"]
        rest = len(nodes) - len(asked)
        return [*lines, f"{rest} more nodes were not looked at (--full does)"] if rest else lines

    def _share(self, hit: Hit) -> str:
        if hit.means in means.BY_PLATFORM:
            return _ALL
        return _EVICTABLE if hit.means is means.DRAIN and self._system.profile.allow.drain else _OWN

    def _candidates(self, hit: Hit) -> Mapping[str, list[str]]:
        """Place -> its nodes. A pod that is replaced may come to another one."""
        carrying = {pod.node for name in hit.entries for pod in self._targets.pods(name)}
        if hit.whom is Whom.ZONE_OF_WEBSITE:
            zones = places.zones_of(list(self._nodes.values()))
            return {zone: nodes for zone, nodes in sorted(zones.items()) if carrying & {*nodes} or not carrying}
        names = list(self._nodes)
        if hit.means in means.BY_PLATFORM and hit.whom is not Whom.ALL_NODES:
            names = [name for name in names if CONTROL_PLANE not in self._nodes[name]["metadata"].get("labels", {})]
        anywhere = hit.whom in (Whom.NODE, Whom.ALL_NODES) or not carrying
        return {name: [name] for name in names if anywhere or name in carrying}

    def _chosen(self, hit: Hit) -> str:
        """Empty when only the run can tell, or a store was not asked for its primary."""
        if hit.whom is Whom.NODE_OF_PRIMARY:
            primary = self._targets.primary(hit.entries[0])
            return primary.node if primary else ""
        stores = self._system.profile.stores
        primaries = {name: pod.node for name in stores if (pod := self._targets.primary(name))}
        if hit.whom in (Whom.NODE, Whom.NODE_OF_MEMBER) or len(primaries) < len(stores):
            return ""
        try:
            return places.choose_beside(self._system, self._candidates(hit), primaries)[0]
        except Unknown:  # no pod is ready
            return ""

    def _pods(self, share: str, nodes: Sequence[str]) -> str:
        """The profile's pods first, then the others with their namespaces."""
        home, own = self._system.namespace, [pod.name for pod in disturbances.system_pods_on(self._world, nodes)]
        try:
            found = [one["metadata"] for node in nodes for one in self._taken(share, node, own)]
        except ApiError:
            return f"{self._targets.many(own) or 'none of the profile'}; this account may not list the others"
        named = {(one.get("namespace", home), one["name"]) for one in found}
        mine = own if share != _EVICTABLE else [name for name in own if (home, name) in named]
        others = sorted("/".join(pod) for pod in named - {(home, name) for name in own})
        return self._targets.many([*mine, *others]) or "none"

    def _taken(self, share: str, node: str, own: Sequence[str]) -> list[Json]:
        cluster = self._system.cluster
        if share == _EVICTABLE:
            return to_evict(cluster, node, self._system.namespace, own, everybody=True)
        there = cluster.list("pods", fields=f"spec.nodeName={node}") if share == _ALL else []
        return [one for one in there if not is_finished(one)]

    @cached_property
    def _nodes(self) -> Mapping[str, Json]:
        found = {body["metadata"]["name"]: body for body in self._system.cluster.list("nodes")}
        return {name: found[name] for name in sorted(found)}
