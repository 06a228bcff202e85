"""Finds the data that a fault would erase from the pods that it hits."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from functools import cache

from holdfast.base.errors import Unknown
from holdfast.facts.caveats import attach_caveat
from holdfast.faults.base import Fault
from holdfast.faults.means import effects_of
from holdfast.faults.releases import RolloutFault
from holdfast.faults.sizes import ReplicasSet
from holdfast.findings.finding import Finding
from holdfast.kube import Json, NotFound
from holdfast.kube.workloads import mounts_only_ephemeral
from holdfast.scenario.guards.decisions import blocking_categories_for_application, may_restart
from holdfast.scenario.guards.pod_data.evidence import POD_VOLUMES, Application, PodDataAssessor, Storage, storage_of
from holdfast.scenario.platform.workloads import Workload, WorkloadReader, read_pod
from holdfast.scenario.world import World


@dataclass(slots=True)
class _FindingsCache:
    """The findings of each application that this scenario has assessed."""

    findings: dict[str, list[Finding]] = field(default_factory=dict)


def _findings_cache(world: World) -> _FindingsCache:
    """Return the scenario's cache of findings about data in pods, creating it on first use."""
    assessed = world.things.find(_FindingsCache) or _FindingsCache()
    world.things.put(assessed)
    return assessed


def data_at_risk(world: World, name: str) -> list[Finding]:
    """Return findings about data that exists only in an application's pods, unless `allow.data_loss` names it.

    The result is kept for the scenario, so a step that times its fault can call this before it starts the clock.
    """
    profile = world.suite.profile
    if name not in profile.workloads or profile.may_lose_data(name):
        return []
    assessed = _findings_cache(world)
    if name not in assessed.findings:
        data = _create_assessor(world, profile.namespace_of(name)).assess(name)
        assessed.findings[name] = data.at_risk
        for pod in sorted(data.unfinished_pods):
            attach_caveat(f"The search for data in {pod} did not finish, so it may have missed some.")
    return assessed.findings[name]


def erased_from_application(
    world: World, fault: Fault, name: str, pods: Collection[str], nodes: Collection[str]
) -> list[Finding]:
    """Return the findings about an application's data that a fault on these pods and nodes would erase."""
    profile = world.suite.profile
    entry = profile.workloads[name]
    if _resizes_or_releases(world, fault, name):
        return data_at_risk(world, name)
    effects = effects_of(fault)
    if not effects.harms_pod or profile.may_lose_data(name):
        return []
    # A pod's name begins with that of its workload, which Kubernetes may shorten. This saves a query per workload.
    prefixes = tuple(workload[:40] for workload in entry.names)
    if not (nodes or entry.owner or any(pod.startswith(prefixes) for pod in pods)):
        return []
    bodies = WorkloadReader(world.installation.cluster, profile).pod_objects(name)
    hit = [pod for pod in bodies if pod["metadata"]["name"] in pods or pod["spec"].get("nodeName") in nodes]
    if not hit:
        return []
    stops = blocking_categories_for_application(
        effects, entry, restarts_container=any(restarts_container(fault, pod) for pod in hit)
    )
    return [finding for finding in data_at_risk(world, name) if finding.rule.stops in stops] if stops else []


def restarts_container(fault: Fault, pod: Json, name: str | None = None) -> bool:
    """Return whether a fault may restart the pod's container of this name, or without a name any of its containers."""
    blocks_kubelet = not getattr(fault, "probed", True)
    return may_restart(effects_of(fault), pod, fault.seconds, name, blocks_kubelet=blocks_kubelet)


def restart_erases_store(fault: Fault, store: Workload, pod: Json) -> bool:
    """Return whether a fault may erase a store's data by restarting its container.

    That happens if the data is in the container's own file system. An emptyDir would survive the restart.
    """
    name = store.entry.container
    if not (restarts_container(fault, pod, name) and mounts_only_ephemeral(pod, name)):
        return False
    server = Application(pod["spec"], name, [pod])
    if not server.mounts(server.main_container, *POD_VOLUMES):
        return True
    try:
        folders = store.data_folders(read_pod(pod))
    except Unknown:
        return not server.data_mounts(server.main_container)
    return any(storage_of(server.spec, server.main_container, folder) is Storage.CONTAINER for folder in folders)


def _resizes_or_releases(world: World, fault: Fault, name: str) -> bool:
    """Return whether the fault replaces or removes the named workload's pods by a rollout, scaling or autoscaling."""
    entry = world.suite.profile.workloads[name]
    if isinstance(fault, RolloutFault | ReplicasSet):
        is_beside = fault.namespace == world.suite.profile.namespace_of(name)
        return is_beside and any(workload in entry.names for workload in fault.aimed_at)
    effects = effects_of(fault)
    if not effects.harms_pod and blocking_categories_for_application(
        effects, entry, restarts_container=False
    ):  # load on a website
        return any(name in site.workloads for site in world.installation.profile.web.values())
    return False


def _create_assessor(world: World, namespace: str) -> PodDataAssessor:
    """Create the object that searches the pods of a namespace for data on ephemeral storage."""
    cluster = world.installation.cluster
    profile = world.suite.profile
    reader = WorkloadReader(cluster, profile)

    @cache
    def application(name: str) -> Application | None:
        pods = reader.pod_objects(name)
        if not pods or not pods[0]["spec"].get("containers"):
            return None
        return Application(pods[0]["spec"], profile.entry(name).container, pods)

    @cache
    def read_data(kind: str, name: str) -> Mapping[str, str]:
        try:
            return cluster.get(kind, name, namespace).get("data") or {}
        except NotFound:  # the reference may be optional
            return {}

    return PodDataAssessor(namespace, application, read_data, cluster, profile)
