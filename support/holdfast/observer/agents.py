"""Brings the observer's agents to the nodes on which a run needs them."""

from __future__ import annotations

import contextlib
from collections.abc import Collection
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

from holdfast.kube import Json
from holdfast.kube.client import Cluster
from holdfast.observer import token
from holdfast.observer.agent import bootstrap
from holdfast.observer.bundle import bundle_for
from holdfast.observer.install import NAMESPACE, OLD_OBSERVER, CannotRun, NotInstalled
from holdfast.observer.instances import DAEMONSETS, Instance, nodes_of
from holdfast.observer.placement import Placement
from holdfast.observer.rollout import NoRoom, await_ready
from holdfast.observer.workload import OwnWorkload
from holdfast.profiles import Profile
from holdfast.profiles.observer import Source

_HERE = Path(__file__).parent
_ROUNDS = 3  # of choosing other nodes, while all that were chosen are full
_BOOTSTRAP = [_HERE / "agent" / name for name in bootstrap.FILES]
WORKLOAD = OwnWorkload(DAEMONSETS, "observer", _HERE / "manifests/observer.yaml", _BOOTSTRAP, in_mesh=True)


@dataclass(slots=True)
class Agents:
    """The agents that one run uses."""

    instance: Instance
    placement: Placement
    nodes: set[str]  # those on which it has asked for one
    without: list[str]  # nodes on which it has none
    within: float
    new: Collection[str] = ()  # nodes whose agent has begun for this run, and has only its bootstrap

    def extend_to(self, node: str) -> None:
        """For a node to which a pod has moved. Raises NotInstalled, ApiError."""
        if node not in Placement.of(self.instance.cluster, ()).fit:
            raise NotInstalled("it is no Linux node that runs DaemonSets")
        found = self.instance.read()
        self.instance.join({}, shrink=False, also=[node])
        try:
            await_ready(self.instance, WORKLOAD.role, self.within, [node])
        except NotInstalled:
            if found and node not in nodes_of(found):  # else it is another run's, and holds what that has recorded
                self.instance.join({}, shrink=False, without=[node])
            raise
        self.nodes.add(node)

    def replace_lost(self, pods: Collection[Json]) -> bool:
        """Whether all its nodes had been removed, as by an autoscaler, and others have got agents. Raises ApiError."""
        if any(pod["spec"].get("nodeName") in self.nodes for pod in pods):
            return False
        placement = Placement.of(self.instance.cluster, ())
        if not self.nodes.isdisjoint(placement.fit):
            return False
        for node in sorted(placement.others(())):
            with contextlib.suppress(NotInstalled):
                self.extend_to(node)
        return not self.nodes.isdisjoint(placement.fit)


def workload_for(profiles: Collection[Profile]) -> OwnWorkload:
    """The observer whose pods take the bundle of these profiles. Raises Refusal if a package is missing."""
    return replace(WORKLOAD, variables={bootstrap.DIGEST_VARIABLE: bundle_for(profiles).digest})


def demand_node(placement: Placement) -> None:
    """Raises CannotRun if the cluster has nodes, but none for an agent."""
    if placement.nodes and not placement.fit:
        raise CannotRun(
            "the suite's observer is a DaemonSet, and no node is a Linux node that runs one (Fargate and virtual nodes "
            "do not): add one that does"
        )


def install(
    cluster: Cluster, source: Source, profiles: Collection[Profile], within: float, *, hasty: bool = False
) -> Agents:
    """Waits until an agent is Ready wherever one is needed and can be. Raises NotInstalled, ApiError."""
    placement, workload = Placement.of(cluster, profiles), workload_for(profiles)
    name = token.usable_name(cluster, workload.name_for(source))
    demand_node(placement)
    with workload.installing(cluster, name, source, placement.hosting, prepare=partial(token.provide, cluster)) as made:

        def join(others: Collection[str], without: Collection[str], *, first: bool = False) -> set[str]:
            """After a wait, another run may have begun."""
            users = {home: {*nodes, *others} & placement.fit for home, nodes in placement.hosting.items()}
            made.instance.join(users, shrink=first and made.alone and bool(users), also=others, without=without)
            return ({*others, *placement.busy} & placement.fit) - {*without}

        full: set[str] = set()
        for attempt in range(1, _ROUNDS + 1):
            nodes = join(others := placement.others(nodes_of(made.found), full), full, first=attempt == 1)
            try:
                rollout = await_ready(made.instance, WORKLOAD.role, within, nodes, hasty=hasty)
                break
            except NoRoom:
                full |= nodes
                if attempt == _ROUNDS or not placement.others((), full):
                    raise
        if rollout.hopeless:  # no pod stays behind that cannot run
            nodes = join(others, {*full, *rollout.hopeless})
    without = sorted({*placement.busy, *others} - {*rollout.ready})
    return Agents(made.instance, placement, nodes, without, within, nodes - nodes_of(made.found))


def forecast(cluster: Cluster, source: Source, profiles: Collection[Profile]) -> str:
    """On how many nodes the observer runs, and how many of them will pull its image. Raises ApiError."""
    placement = Placement.of(cluster, profiles)
    name = token.usable_name(cluster, workload_for(profiles).name_for(source))
    found = Instance(cluster, DAEMONSETS, name).read()
    current = nodes_of(found) if found else set()
    nodes = (placement.busy & placement.fit) | placement.others(current)
    lacking = [one for one in placement.nodes if one["metadata"]["name"] in nodes - current]
    pulling = sum(not _has_image(one, source.image) for one in lacking)
    return (
        f"The observer runs on {len(nodes)} of {len(placement.nodes)} nodes; "
        f"{pulling or 'none'} of them will pull {source.image}."
    )


def open_observer(cluster: Cluster) -> list[str]:
    """A warning if the observer of an earlier release is installed. Raises ApiError."""
    if not Instance(cluster, DAEMONSETS, OLD_OBSERVER).read():
        return []
    return [
        f"The DaemonSet {NAMESPACE}/{OLD_OBSERVER} of an earlier release relays requests for any pod, without a token. "
        "This release does not use it; `holdfast uninstall` removes it when no other team does."
    ]


def _has_image(node: Json, image: str) -> bool:
    names = (name for one in node.get("status", {}).get("images") or [] for name in one.get("names") or [])
    return any(name == image or name.endswith(f"/{image}") for name in names)
