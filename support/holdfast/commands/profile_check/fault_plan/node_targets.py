"""Describes the nodes and zones that a fault may hit, and the pods that run there."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import cached_property
from itertools import islice

from holdfast.base.errors import Skipped, Unknown
from holdfast.checks import failure_domains, rolling_drain
from holdfast.commands.profile_check.fault_plan import neighbours, node_guards
from holdfast.commands.profile_check.fault_plan.targets import Targets, alternatives_suffix
from holdfast.faults import means
from holdfast.faults.drain import pods_to_evict, why_no_drain
from holdfast.kube import Forbidden, Json
from holdfast.kube.references import resolve
from holdfast.kube.workloads import is_finished
from holdfast.observer.placement import CONTROL_PLANE
from holdfast.scenario.injection import disturbances
from holdfast.scenario.injection.hits import NODE_TARGETS, Hit, Whom
from holdfast.scenario.world import World

_MAX_LOCATIONS = 8  # nodes or zones whose pods are listed without --full
_ALL_PODS, _PROFILE_PODS, _EVICTABLE_PODS = "all pods", "the profile's pods", "any team's evictable pods"


class NodeTargets:
    """Describes the nodes and zones that the faults of one store or website may hit, with their pods."""

    def __init__(self, world: World, targets: Targets) -> None:
        self._world, self._system, self._targets = world, world.installation, targets

    def describe(self, hit: Hit) -> str:
        """Describe the node or zone that a planned fault would hit now, and the alternatives."""
        names, join_names = list(self._candidates(hit)), self._targets.join_for_row
        if hit.whom is Whom.ALL_NODES:
            return f"all pods on all nodes, the control plane too: {join_names(names)}"
        preposition = "in" if hit.whom is Whom.ZONE_OF_WEBSITE else "on"
        description = f"{self._pod_scope(hit)} {preposition} {hit.whom.value}"
        if hit.whom is Whom.WORKER_NODES:
            return f"{description}: {join_names(names) or 'there is none'}"
        if (current := self._current_target(hit)) in names:
            alternatives = join_names([name for name in names if name != current])
            return f"{description}, now {current}{alternatives_suffix(alternatives)}"
        return f"{description}: {join_names(names, ' or ') or 'there is none'}"

    def rejections(self, hit: Hit) -> tuple[node_guards.Rejections, bool]:
        """Return why a run would reject the fault, by node or zone, and whether that leaves it no target."""
        candidates = self._candidates(hit)
        primary = self._targets.primary(hit.entries[0]) if hit.whom is Whom.NODE_OF_PRIMARY else None
        if reason := node_guards.why_primary_cannot_move(self._world, hit, primary, candidates):
            return {"": Skipped(reason)}, True
        checked = dict(islice(candidates.items(), None if self._targets.full else _MAX_LOCATIONS))
        rejections = node_guards.find_rejections(self._world, hit, checked)
        return rejections, rejections.keys() == checked.keys()

    def pod_lines(self, hits: Sequence[Hit]) -> list[str]:
        """Return a line for each node or zone that these faults may hit, listing the affected pods."""
        locations_by_scope: dict[str, dict[str, Sequence[str]]] = {}
        for hit in hits:
            if hit.whom not in NODE_TARGETS:
                continue
            for place, nodes in self._candidates(hit).items():
                location = (
                    f"in the zone {place} ({self._targets.join_for_row(nodes)})" if nodes != [place] else f"on {place}"
                )
                locations_by_scope.setdefault(self._pod_scope(hit), {})[location] = nodes
        lines = []
        for scope, locations in locations_by_scope.items():
            listed = sorted(locations)[: None if self._targets.full else _MAX_LOCATIONS]
            lines += [f"{scope} {location}: {self._describe_pods(scope, locations[location])}" for location in listed]
            if len(listed) < len(locations):
                lines.append(f"{scope} in {len(locations) - len(listed)} more nodes or zones (--full names them)")
        return lines

    def cordon_warnings(self, hits: Sequence[Hit]) -> list[str]:
        """Return warnings about other teams' database primaries on the nodes that these faults may cordon."""
        drained: set[str] = set()
        for hit in hits:
            if hit.means is means.DRAIN:
                drained.update(self._candidates(hit))
        nodes = sorted(drained)
        cluster, namespace = self._system.cluster, self._system.namespace
        if not nodes or why_no_drain(self._system.profile):
            return []
        checked_nodes, lines = nodes[: None if self._targets.full else _MAX_LOCATIONS], [neighbours.CORDON_WARNING]
        try:
            for node in checked_nodes:
                profile_pods = [pod.name_from(namespace) for pod in disturbances.system_pods_on(self._world, [node])]
                if primaries := neighbours.foreign_primaries(cluster, node, namespace, profile_pods):
                    lines.append(f"other teams' primaries on {node}: {self._targets.join_for_list(primaries)}")
        except Forbidden:
            return [*lines, "other teams' primaries: unknown, because this account may not list their pods"]
        rest = len(nodes) - len(checked_nodes)
        return [*lines, f"{rest} more nodes were not checked (use --full)"] if rest else lines

    def _pod_scope(self, hit: Hit) -> str:
        """Return a label for the pods that a node fault affects: all, the evictable ones, or only the profile's."""
        if hit.means in means.BY_PLATFORM:
            return _ALL_PODS
        return _EVICTABLE_PODS if hit.means is means.DRAIN and self._system.profile.allow.drain else _PROFILE_PODS

    def _candidates(self, hit: Hit) -> Mapping[str, list[str]]:
        """Return each node or zone that the fault may hit, mapped to its nodes.

        This reflects where the pods run now. Replaced pods may later move elsewhere.
        """
        if hit.whom is Whom.WORKER_NODES:
            return {name: [name] for name in rolling_drain.nodes_to_drain(self._system)}
        hosting: set[str] = set()
        for name in hit.entries:
            hosting.update(pod.node for pod in self._targets.pods(name))
        if hit.whom is Whom.ZONE_OF_WEBSITE:
            zones = failure_domains.nodes_by_zone(list(self._nodes.values()))
            return {zone: nodes for zone, nodes in sorted(zones.items()) if hosting & {*nodes} or not hosting}
        names = list(self._nodes)
        if hit.means in means.BY_PLATFORM and hit.whom is not Whom.ALL_NODES:
            names = [name for name in names if CONTROL_PLANE not in self._nodes[name]["metadata"].get("labels", {})]
        anywhere = hit.whom in (Whom.NODE, Whom.ALL_NODES) or not hosting
        return {name: [name] for name in names if anywhere or name in hosting}

    def _current_target(self, hit: Hit) -> str:
        """Return the node or zone that a run would choose now, or "" if that cannot be predicted.

        That includes the case that a store's primary is unknown.
        """
        if hit.whom is Whom.NODE_OF_PRIMARY:
            primary = self._targets.primary(hit.entries[0])
            return primary.node if primary else ""
        stores = self._system.profile.stores
        primaries = {name: pod.node for name in stores if (pod := self._targets.primary(name))}
        if hit.whom in (Whom.NODE, Whom.NODE_OF_MEMBER) or len(primaries) < len(stores):
            return ""
        try:
            return failure_domains.choose_avoiding_primaries(self._system, self._candidates(hit), primaries)[0]
        except Unknown:  # no pod is ready
            return ""

    def _describe_pods(self, scope: str, nodes: Sequence[str]) -> str:
        """List the affected pods on these nodes: first the profile's, then the others with their namespaces."""
        namespace = self._system.namespace
        profile_pods = [pod.name_from(namespace) for pod in disturbances.system_pods_on(self._world, nodes)]
        affected: list[Json] = []
        try:
            for node in nodes:
                affected.extend(body["metadata"] for body in self._list_affected_pods(scope, node, profile_pods))
        except Forbidden:
            known_pods = self._targets.join_for_list(profile_pods) or "none of the profile"
            return f"{known_pods}; this account may not list the others"
        identities = {(metadata.get("namespace", namespace), metadata["name"]) for metadata in affected}
        affected_profile_pods = (
            profile_pods
            if scope != _EVICTABLE_PODS
            else [name for name in profile_pods if resolve(name, namespace) in identities]
        )
        others = sorted("/".join(pod) for pod in identities - {resolve(name, namespace) for name in profile_pods})
        return self._targets.join_for_list([*affected_profile_pods, *others]) or "none"

    def _list_affected_pods(self, scope: str, node: str, profile_pods: Sequence[str]) -> list[Json]:
        """Return the pods on a node that are in `scope`. The list is empty if only the profile's pods are affected."""
        cluster = self._system.cluster
        if scope == _EVICTABLE_PODS:
            return pods_to_evict(cluster, node, self._system.namespace, profile_pods, all_teams=True)
        pods = cluster.list("pods", fields=f"spec.nodeName={node}") if scope == _ALL_PODS else []
        return [pod for pod in pods if not is_finished(pod)]

    @cached_property
    def _nodes(self) -> Mapping[str, Json]:
        """The cluster's Node objects, keyed and sorted by name."""
        nodes = {body["metadata"]["name"]: body for body in self._system.cluster.list("nodes")}
        return {name: nodes[name] for name in sorted(nodes)}
