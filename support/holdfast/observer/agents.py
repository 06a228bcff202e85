"""Installs the observer's agents on the nodes where a run needs them."""

from __future__ import annotations

import contextlib
from collections.abc import Collection
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

from holdfast.kube import Json
from holdfast.kube.client import Cluster
from holdfast.migrations.cluster_objects import ORIGIN, UNVERSIONED_OBSERVER
from holdfast.observer import token
from holdfast.observer.agent import bootstrap
from holdfast.observer.bundle import bundle_for
from holdfast.observer.install import NAMESPACE, CannotRun, NotInstalled
from holdfast.observer.instances import DAEMONSETS, SharedWorkload, nodes_of
from holdfast.observer.placement import Placement
from holdfast.observer.rollout import PodsUnschedulable, await_ready
from holdfast.observer.workload import OwnWorkload
from holdfast.profiles import Profile
from holdfast.profiles.observer import ObserverSection

_HERE = Path(__file__).parent
_PLACEMENT_TRIES = 3  # how often to choose nodes, if all chosen ones turn out to be full
_BOOTSTRAP = [_HERE / "agent" / name for name in bootstrap.FILES]
WORKLOAD = OwnWorkload(DAEMONSETS, "observer", _HERE / "manifests/observer.yaml", _BOOTSTRAP, in_mesh=True)


@dataclass(slots=True)
class Agents:
    """The agents that one run uses."""

    instance: SharedWorkload
    placement: Placement
    nodes: set[str]  # where the run has requested an agent
    nodes_without_agent: list[str]  # where it wanted one, but none became ready
    within: float  # seconds to wait for an agent
    new_nodes: Collection[str] = ()  # nodes whose agent was started for this run, and has no code bundle yet

    def extend_to(self, node: str) -> None:
        """Start an observer pod on one more node, and wait until it is Ready. Raises `NotInstalled` or `ApiError`.

        This is needed when a pod under test has moved to a node without an observer.
        """
        if node not in Placement.from_cluster(self.instance.cluster, ()).eligible_nodes:
            raise NotInstalled("the node is not a Linux node that can run DaemonSets")
        daemon_set = self.instance.read()
        self.instance.add_users({}, shrink=False, also=[node])
        try:
            await_ready(self.instance, WORKLOAD.role, self.within, [node])
        except NotInstalled:
            if daemon_set and node not in nodes_of(daemon_set):  # otherwise its pod holds another run's journals
                self.instance.add_users({}, shrink=False, without=[node])
            raise
        self.nodes.add(node)

    def replace_lost(self, pods: Collection[Json]) -> bool:
        """Start agents on other nodes if all of the run's nodes were removed, for example by an autoscaler.

        `pods` are the observer's current pods. Return whether a replacement was started. Raises `ApiError`.
        """
        if any(pod["spec"].get("nodeName") in self.nodes for pod in pods):
            return False
        placement = Placement.from_cluster(self.instance.cluster, ())
        if not self.nodes.isdisjoint(placement.eligible_nodes):
            return False
        for node in sorted(placement.choose_spare_nodes(())):
            with contextlib.suppress(NotInstalled):
                self.extend_to(node)
        return not self.nodes.isdisjoint(placement.eligible_nodes)


def workload_for(profiles: Collection[Profile]) -> OwnWorkload:
    """Return the definition of the observer's DaemonSet for these profiles.

    It includes a hash of the code and client libraries that will be uploaded to its pods. Raises `Refusal` if one of
    those Python packages is not installed locally.
    """
    return replace(WORKLOAD, variables={bootstrap.DIGEST_VARIABLE: bundle_for(profiles).digest})


def require_eligible_node(placement: Placement) -> None:
    """Raise `CannotRun` if the cluster has nodes, but none that can run the observer's DaemonSet."""
    if placement.nodes and not placement.eligible_nodes:
        raise CannotRun(
            "holdfast's observer is a DaemonSet, but no node can run it (Fargate and virtual nodes cannot): "
            "add a regular Linux node"
        )


def install(
    cluster: Cluster, source: ObserverSection, profiles: Collection[Profile], within: float, *, fail_fast: bool = False
) -> Agents:
    """Install the observer's DaemonSet on the nodes of the pods under test, and on up to two other nodes.

    Wait up to `within` seconds for its pods, and return where they run. `source` has the image settings. With
    `fail_fast`, give up early if no kubelet starts a pod. Raises `NotInstalled` if none gets Ready, or `ApiError`.
    """
    placement, workload = Placement.from_cluster(cluster, profiles), workload_for(profiles)
    name = token.usable_name(cluster, workload.name_for(source))
    require_eligible_node(placement)
    with workload.installing(
        cluster, name, source, placement.nodes_by_namespace, prepare=partial(token.ensure_token, cluster)
    ) as installation:

        def request_nodes(others: Collection[str], without: Collection[str], *, first: bool = False) -> set[str]:
            """Schedule agents on the profiles' nodes and on `others`, except for `without`, and return those nodes.

            Only the first call may remove unused agents, because another run may have started during a wait.
            """
            users = {
                namespace: {*nodes, *others} & placement.eligible_nodes
                for namespace, nodes in placement.nodes_by_namespace.items()
            }
            installation.instance.add_users(
                users, shrink=first and installation.is_only_user and bool(users), also=others, without=without
            )
            return ({*others, *placement.profile_nodes} & placement.eligible_nodes) - {*without}

        full_nodes: set[str] = set()
        for attempt in range(1, _PLACEMENT_TRIES + 1):
            others = placement.choose_spare_nodes(nodes_of(installation.workload_object), full_nodes)
            nodes = request_nodes(others, full_nodes, first=attempt == 1)
            try:
                rollout = await_ready(installation.instance, WORKLOAD.role, within, nodes, fail_fast=fail_fast)
                break
            except PodsUnschedulable:
                full_nodes |= nodes
                if attempt == _PLACEMENT_TRIES or not placement.choose_spare_nodes((), full_nodes):
                    raise
        if rollout.cannot_start:  # remove the pods that cannot run
            nodes = request_nodes(others, {*full_nodes, *rollout.cannot_start})
    without = sorted({*placement.profile_nodes, *others} - {*rollout.ready})
    return Agents(
        installation.instance, placement, nodes, without, within, nodes - nodes_of(installation.workload_object)
    )


def describe_footprint(cluster: Cluster, source: ObserverSection, profiles: Collection[Profile]) -> str:
    """Return a sentence on how many nodes will run the observer, and how many must pull its image.

    Raises `ApiError`.
    """
    placement = Placement.from_cluster(cluster, profiles)
    name = token.usable_name(cluster, workload_for(profiles).name_for(source))
    daemon_set = SharedWorkload(cluster, DAEMONSETS, name).read()
    current = nodes_of(daemon_set) if daemon_set else set()
    nodes = (placement.profile_nodes & placement.eligible_nodes) | placement.choose_spare_nodes(current)
    new_nodes = [node for node in placement.nodes if node["metadata"]["name"] in nodes - current]
    pulling = sum(not _has_image(node, source.image) for node in new_nodes)
    return (
        f"The observer runs on {len(nodes)} of {len(placement.nodes)} nodes; "
        f"{pulling or 'none'} of them will pull {source.image}."
    )


def unversioned_observer_warnings(cluster: Cluster) -> list[str]:
    """Return a warning if the unversioned observer, which has no token, is installed. Raises `ApiError`."""
    if not SharedWorkload(cluster, DAEMONSETS, UNVERSIONED_OBSERVER).read():
        return []
    return [
        f"The DaemonSet {NAMESPACE}/{UNVERSIONED_OBSERVER} {ORIGIN} relays requests for any pod, without a token. "
        "This release does not use it; `holdfast uninstall` removes it once no other team uses it."
    ]


def _has_image(node: Json, image: str) -> bool:
    """Return whether the node has already pulled this container image."""
    for pulled in node.get("status", {}).get("images") or []:
        if any(name == image or name.endswith(f"/{image}") for name in pulled.get("names") or []):
            return True
    return False
