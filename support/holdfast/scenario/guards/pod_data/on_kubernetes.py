"""Works out from Pod objects what a fault does to the data in them."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass
from functools import cache

from holdfast.base.errors import Unknown
from holdfast.faults.base import Fault
from holdfast.faults.crashes.sigkill import PodsCrashed
from holdfast.faults.means import effects_of
from holdfast.findings.finding import Finding, Stops
from holdfast.kube import Cluster, Json, NotFound
from holdfast.kube.workloads import mounts_only_ephemeral
from holdfast.profiles import Profile
from holdfast.scenario.guards.decisions import blocking_categories_for_application, may_restart
from holdfast.scenario.guards.pod_data.evidence import (
    POD_VOLUMES,
    Application,
    PodData,
    PodDataAssessor,
    Storage,
    storage_of,
)
from holdfast.scenario.platform.workloads import Workload, WorkloadReader, read_pod


@dataclass(frozen=True, slots=True)
class PodDataLocator:
    """The `DataLocator` of a cluster."""

    cluster: Cluster
    profile: Profile

    def assess(self, name: str) -> PodData:
        namespace = self.profile.namespace_of(name)

        @cache
        def application(name: str) -> Application | None:
            pods = self._pods(name)
            if not pods or not pods[0]["spec"].get("containers"):
                return None
            return Application(pods[0]["spec"], self.profile.entry(name).container, pods)

        @cache
        def read_data(kind: str, name: str) -> Mapping[str, str]:
            try:
                return self.cluster.get(kind, name, namespace).get("data") or {}
            except NotFound:  # the reference may be optional
                return {}

        return PodDataAssessor(namespace, application, read_data, self.cluster, self.profile).assess(name)

    def application_stops(
        self, fault: Fault, name: str, pods: Collection[str], nodes: Collection[str]
    ) -> Collection[Stops]:
        entry = self.profile.workloads[name]
        # A pod's name begins with that of its workload, which Kubernetes may shorten. This saves a query per workload.
        prefixes = tuple(workload[:40] for workload in entry.names)
        if not (nodes or entry.owner or any(pod.startswith(prefixes) for pod in pods)):
            return ()
        bodies = self._pods(name)
        hit = [pod for pod in bodies if pod["metadata"]["name"] in pods or pod["spec"].get("nodeName") in nodes]
        if not hit:
            return ()
        restarts = any(restarts_container(fault, pod) for pod in hit)
        return blocking_categories_for_application(effects_of(fault), entry, restarts_container=restarts)

    def may_restart_store(self, fault: Fault, name: str) -> bool:
        return any(restarts_container(fault, pod, self.profile.entry(name).container) for pod in self._pods(name))

    def restart_erases_store(self, fault: Fault, name: str, store: Workload) -> bool:
        empties_all_memory = bool(self.profile.stores[name].failover) and isinstance(fault, PodsCrashed)
        return empties_all_memory or any(restart_erases_store(fault, store, pod) for pod in self._pods(name))

    def volatile_store_data(self, store: Workload) -> list[Finding]:
        """Return nothing, because each store's own rules read its volumes."""
        del store
        return []

    def _pods(self, name: str) -> list[Json]:
        return WorkloadReader(self.cluster, self.profile).pod_objects(name)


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
