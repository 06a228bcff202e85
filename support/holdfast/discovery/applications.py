"""Assesses the data in the pods of discovered applications, once for each snapshot of a namespace."""

from __future__ import annotations

from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

from holdfast.base.waiting import Deadline
from holdfast.discovery.namespace import Namespace
from holdfast.discovery.workload import DeclaredWorkload, DiscoveredComponent
from holdfast.profiles import Profile
from holdfast.scenario.guards.pod_data.evidence import Application, PodData, PodDataAssessor

_CACHE_KEY = "pod data"
_PARALLEL_SCANS = 8
_SCAN_BUDGET_S = 10.0  # after this, the remaining workloads are assessed by their manifests alone


def assess_applications(
    namespace: Namespace, entries: Mapping[str, DiscoveredComponent], profile: Profile | None = None
) -> None:
    """Check whether these applications keep data inside their pods, and cache the results for `pod_data_of`.

    `entries` is keyed by the applications' names in the profile.
    """
    if _CACHE_KEY in namespace.discovered:
        return
    applications = {}
    for name, entry in entries.items():
        container = profile.workloads[name].container if profile else entry.entry.get("container", "")
        workload = entry.covers[0]
        spec = workload.pods[0]["spec"] if workload.pods else {}  # what a run sees, with all that was injected
        applications[name] = Application(
            spec if spec.get("containers") else workload.template, container, workload.pods
        )

    def read_data(kind: str, name: str) -> Mapping[str, str]:
        """Return a ConfigMap's data, or a Secret's keys with empty values."""
        if kind == "secrets":  # their keys matter only for the journeys of a profile
            return dict.fromkeys(namespace.secret_keys.get(name, ()), "") if profile else {}
        return namespace.index(kind).by_name.get(name, {}).get("data") or {}

    assessor = PodDataAssessor(namespace.name, applications.get, read_data, namespace.cluster, profile)
    deadline = Deadline(_SCAN_BUDGET_S)

    def assess(name: str) -> tuple[str, PodData]:
        """Return an application's cache key, and what data its pods hold."""
        chosen = replace(assessor, cluster=None) if deadline.over else assessor
        return _kind_and_name(entries[name].covers[0]), chosen.assess(name)

    with ThreadPoolExecutor(_PARALLEL_SCANS) as pool:
        namespace.discovered[_CACHE_KEY] = dict(pool.map(assess, entries))


def pod_data_of(workload: DeclaredWorkload) -> PodData | None:
    """Return what data a workload's pods hold, or None if `assess_applications` has not checked it."""
    return workload.around.discovered.get(_CACHE_KEY, {}).get(_kind_and_name(workload))


def _kind_and_name(workload: DeclaredWorkload) -> str:
    return f"{workload.kind}/{workload.name}"
