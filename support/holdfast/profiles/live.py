"""Fills in what a profile leaves out from the cluster: pod selectors and main containers."""

from __future__ import annotations

from collections.abc import Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any

from holdfast.kube import Cluster, Json, NotFound
from holdfast.kube.meshes import containers_without_sidecars
from holdfast.kube.selectors import covering_selector, format_selector
from holdfast.kube.workloads import objects_of
from holdfast.profiles.model import Profile
from holdfast.profiles.stores import KINDS, StoreSection
from holdfast.profiles.workload import WorkloadSection

_DEFAULT_CONTAINER = "kubectl.kubernetes.io/default-container"
# Selects nothing: an empty selector would mean every pod of the namespace.
_MATCH_NOTHING = "holdfast.dev/no-such-workload"
_MAX_CONCURRENT_REQUESTS = 8


def complete_from_cluster(profile: Profile, cluster: Cluster) -> Profile:
    """Return the profile with each entry's pod selector and main container filled in from the cluster.

    An entry whose workload does not exist gets a selector that matches no pod.
    """
    futures: dict[str, dict[str, Future[Any]]] = {}
    with ThreadPoolExecutor(_MAX_CONCURRENT_REQUESTS) as pool:
        for key in ("workloads", *KINDS):
            entries = getattr(profile, key)
            futures[key] = {
                name: pool.submit(_complete_entry, entry, cluster, profile.namespace_of(name))
                for name, entry in entries.items()
            }
    groups: dict[str, Any] = {}
    for key, by_name in futures.items():
        groups[key] = {name: future.result() for name, future in by_name.items()}
    return profile.model_copy(update=groups)


def _complete_entry[Entry: WorkloadSection](entry: Entry, cluster: Cluster, namespace: str) -> Entry:
    """Return an entry with its selector and container filled in, and those of its companions, such as Sentinels."""
    if not entry.has_pods:
        return entry.model_copy(update={"selector": _MATCH_NOTHING})
    nested = {key: getattr(entry, key) for key in entry.companion_keys} if isinstance(entry, StoreSection) else {}
    changes: dict[str, Any] = {
        key: _complete_entry(companion, cluster, namespace) for key, companion in nested.items() if companion
    }
    if resource := entry.operated:
        changes |= {"selector": entry.selector or resource.selector, "container": entry.container or resource.container}
    elif not (entry.selector and entry.container):
        try:
            specs = [body["spec"] for body in objects_of(cluster, namespace, entry)]
        except NotFound:
            specs = []
        changes["selector"] = entry.selector or _selector(entry, specs)
        changes["container"] = entry.container or _main_container(next(iter(specs), {}), entry.port)
    return entry.model_copy(update=changes)


def _selector(entry: WorkloadSection, specs: Sequence[Json]) -> str:
    """Return a label selector that covers all these workload specs.

    It may match other pods too, so the entry's pods are finally identified by their owners.
    """
    if not specs:
        return _MATCH_NOTHING
    selectors = [spec.get("selector", {}) for spec in specs]
    if entry.owner:  # the next ReplicaSet has another hash
        for index, selector in enumerate(selectors):
            labels = selector.get("matchLabels") or {}
            selectors[index] = {"matchLabels": {key: value for key, value in labels.items() if "hash" not in key}}
    if text := format_selector(covering_selector(selectors)):
        return text
    return "" if entry.owner or len(specs) > 1 else _MATCH_NOTHING


def _main_container(spec: Json, port: int) -> str:
    """Return the name of kubectl's default container, or else of the one with this port, or else of the first.

    A service mesh's sidecar is never chosen.
    """
    template = spec.get("template", {})
    default = template.get("metadata", {}).get("annotations", {}).get(_DEFAULT_CONTAINER)
    containers = containers_without_sidecars(template.get("spec", {})) or [{"name": ""}]
    if any(container["name"] == default for container in containers):
        return str(default)
    for container in containers:
        if any(declared["containerPort"] == port for declared in container.get("ports") or []):
            return str(container["name"])
    return str(containers[0]["name"])
