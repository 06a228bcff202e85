"""Reads the settings of a system's Kubernetes objects, to compare them later."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

from holdfast.kube import Cluster, NotFound
from holdfast.platforms.base import ConfigSnapshot
from holdfast.profiles import Profile

# Kinds that hold a system's settings. Not Secrets: their contents are not read here, and need their own permission.
_KINDS = ("deployments", "statefulsets", "services", "horizontalpodautoscalers", "networkpolicies", "configmaps")
_CONTENTS = ("spec", "data")  # what people set; Kubernetes writes to `status` and to annotations


def snapshot_namespace(cluster: Cluster, namespace: str, owns: Callable[[str], bool]) -> ConfigSnapshot:
    """Read the labels and settings of the objects in a namespace whose name `owns` accepts."""
    objects_by_kind = {kind: cluster.list(kind, namespace) for kind in _KINDS}
    autoscalers = objects_by_kind["horizontalpodautoscalers"]
    autoscaled = {autoscaler["spec"]["scaleTargetRef"]["name"] for autoscaler in autoscalers}
    settings_by_object = {}
    for kind, objects in objects_by_kind.items():
        for body in objects:
            name = body["metadata"]["name"]
            if not owns(name):
                continue
            if kind == "configmaps" and not (body.get("data") or body.get("binaryData")):
                continue  # a failover manager creates empty ConfigMaps for its locks
            settings = dict(_flatten("labels", body["metadata"].get("labels", {})))
            for section in _CONTENTS:
                if section in body:
                    settings.update(_flatten(section, body[section]))
            if name in autoscaled:
                settings.pop("spec.replicas", None)
            settings_by_object[f"{kind} {name}"] = settings
    return settings_by_object


def snapshot_related_objects(cluster: Cluster, profile: Profile) -> list[object]:
    """Snapshot the PodDisruptionBudgets, claims, Secrets and similar objects, to detect that someone has fixed them.

    The result has no Secret's contents, and covers only the kinds that the profile's RBAC permissions allow.
    """
    kinds = ["poddisruptionbudgets", "persistentvolumeclaims", "secrets"]
    if profile.web:
        kinds.append("ingresses")
    if profile.quota:
        kinds.extend(["resourcequotas", "limitranges"])
    bodies: list[Mapping[str, Any]] = []
    for kind in kinds:
        bodies.extend(cluster.list(kind, profile.cluster.namespace))
    for name, entry in profile.entries.items():
        resource = entry.operated
        if resource:
            with contextlib.suppress(NotFound):
                bodies.append(cluster.get(f"{resource.kind.lower()}s", resource.name, profile.namespace_of(name)))
    # A Secret has no `spec`, but its resourceVersion shows a change.
    return [(body["metadata"]["name"], body.get("spec") or body["metadata"].get("resourceVersion")) for body in bodies]


def _flatten(path: str, value: Any) -> Iterator[tuple[str, Any]]:
    """Yield each leaf of a nested value with its path, such as `spec.ports[0].port`."""
    if isinstance(value, Mapping) and value:
        for key, child in value.items():
            yield from _flatten(f"{path}.{key}", child)
    elif isinstance(value, Sequence) and not isinstance(value, str) and value:
        for index, child in enumerate(value):
            yield from _flatten(f"{path}[{index}]", child)
    else:
        yield path, value
