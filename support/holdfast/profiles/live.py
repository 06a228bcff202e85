"""Fills in what a profile leaves out from the cluster: pod selectors and main containers."""

from __future__ import annotations

from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any, TypeVar

from holdfast.kube import Cluster, Json, NotFound
from holdfast.kube.meshes import own_containers
from holdfast.kube.selectors import as_text, of_all
from holdfast.kube.workloads import objects_of
from holdfast.profiles.model import Profile
from holdfast.profiles.stores import KINDS, StoreSection
from holdfast.profiles.workload import WorkloadSection

Entry = TypeVar("Entry", bound=WorkloadSection)

_DEFAULT_CONTAINER = "kubectl.kubernetes.io/default-container"
# Selects nothing: an empty selector would mean every pod of the namespace.
_NOBODY = "holdfast.dev/no-such-workload"
_AT_ONCE = 8  # questions to the API server


def completed(profile: Profile, cluster: Cluster) -> Profile:
    """The profile with selector and container of every entry; one whose workload is not there has no pods."""
    place = profile.cluster.namespace
    with ThreadPoolExecutor(_AT_ONCE) as pool:
        asked = {
            key: {name: pool.submit(_complete, entry, cluster, place) for name, entry in getattr(profile, key).items()}
            for key in ("workloads", *KINDS)
        }
    groups = {key: {name: one.result() for name, one in entries.items()} for key, entries in asked.items()}
    return profile.model_copy(update=groups)


def _complete(entry: Entry, cluster: Cluster, namespace: str) -> Entry:
    if not entry.has_pods:
        return entry.model_copy(update={"selector": _NOBODY})
    nested = {key: getattr(entry, key) for key in entry.companion_keys} if isinstance(entry, StoreSection) else {}
    changes: dict[str, Any] = {key: _complete(one, cluster, namespace) for key, one in nested.items() if one}
    if made := entry.operated:
        changes |= {"selector": entry.selector or made.selector, "container": entry.container or made.container}
    elif not (entry.selector and entry.container):
        try:
            specs = [body["spec"] for body in objects_of(cluster, namespace, entry)]
        except NotFound:
            specs = []
        changes["selector"] = entry.selector or _selector(entry, specs)
        changes["container"] = entry.container or _container(next(iter(specs), {}), entry.port)
    return entry.model_copy(update=changes)


def _selector(entry: WorkloadSection, specs: Sequence[Json]) -> str:
    """It may match more than the entry's pods, which are known by their owners."""
    if not specs:
        return _NOBODY
    selectors = [spec.get("selector", {}) for spec in specs]
    if entry.owner:  # the next ReplicaSet has another hash
        labels = [one.get("matchLabels") or {} for one in selectors]
        selectors = [{"matchLabels": {key: value for key, value in one.items() if "hash" not in key}} for one in labels]
    return as_text(of_all(selectors)) or ("" if entry.owner or len(specs) > 1 else _NOBODY)


def _container(spec: Json, port: int) -> str:
    """The one that kubectl would take; without a default the one with this port, else the first. Never a mesh's."""
    template = spec.get("template", {})
    named = template.get("metadata", {}).get("annotations", {}).get(_DEFAULT_CONTAINER)
    containers = own_containers(template.get("spec", {})) or [{"name": ""}]
    ports = {own["containerPort"]: one["name"] for one in reversed(containers) for own in one.get("ports") or []}
    names = [one["name"] for one in containers]
    return str(named if named in names else ports.get(port, names[0]))
