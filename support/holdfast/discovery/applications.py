"""Assesses the data in the pods of discovered applications, once for each snapshot of a namespace."""

from __future__ import annotations

from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

from holdfast.base.waiting import Deadline
from holdfast.discovery.namespace import Namespace
from holdfast.discovery.workload import DeclaredWorkload, Found
from holdfast.profiles import Profile
from holdfast.scenario.guards.pod_data.evidence import Application, Assessor, PodData

_CACHE_KEY = "pod data"
_PARALLEL_SCANS = 8
_SCAN_BUDGET_S = 10.0  # after this, the remaining workloads are assessed by their manifests alone


def assess_applications(around: Namespace, found: Mapping[str, Found], profile: Profile | None = None) -> None:
    """Assess these workloads, given by their names in the profile, and keep the results for `pod_data_of`."""
    if _CACHE_KEY in around.discovered:
        return
    applications = {}
    for name, entry in found.items():
        container = profile.workloads[name].container if profile else entry.entry.get("container", "")
        applications[name] = Application(entry.covers[0].template, container, entry.covers[0].pods)

    def read_data(kind: str, name: str) -> Mapping[str, str]:
        if kind == "secrets":  # their keys matter only for the journeys of a profile
            return dict.fromkeys(around.secret_keys.get(name, ()), "") if profile else {}
        return around.index(kind).by_name.get(name, {}).get("data") or {}

    assessor = Assessor(around.name, applications.get, read_data, around.cluster, profile)
    deadline = Deadline(_SCAN_BUDGET_S)

    def assess(name: str) -> tuple[str, PodData]:
        chosen = replace(assessor, cluster=None) if deadline.over else assessor
        return _key(found[name].covers[0]), chosen.assess(name)

    with ThreadPoolExecutor(_PARALLEL_SCANS) as pool:
        around.discovered[_CACHE_KEY] = dict(pool.map(assess, found))


def pod_data_of(workload: DeclaredWorkload) -> PodData | None:
    """Return the assessment of a workload, or None if it was not assessed as an application."""
    return workload.around.discovered.get(_CACHE_KEY, {}).get(_key(workload))


def _key(workload: DeclaredWorkload) -> str:
    return f"{workload.kind}/{workload.name}"
