"""Detects configuration drift: a system's objects must be unchanged when a fault is over."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.kube import NotFound
from holdfast.scenario.platform.installation import Installation

# Kinds that hold a system's settings. Not Secrets: their contents are not read here, and need their own permission.
_KINDS = ("deployments", "statefulsets", "services", "horizontalpodautoscalers", "networkpolicies", "configmaps")
_CONTENTS = ("spec", "data")  # what people set; Kubernetes writes to `status` and to annotations

ConfigSnapshot = Mapping[str, Mapping[str, Any]]  # "deployments orders" -> dotted name of a setting -> value


def snapshot_config(system: Installation) -> ConfigSnapshot:
    """Read the labels and settings of the system's objects, without the replica counts that an autoscaler sets."""
    snapshot = dict(_snapshot_namespace(system))
    for namespace in system.profile.namespaces[1:]:
        if namespace in system.profile.fault_namespaces:  # a change elsewhere cannot be due to a fault
            for name, settings in _snapshot_namespace(system.seen_from(namespace)).items():
                snapshot[f"{name} in {namespace}"] = settings
    return snapshot


def _snapshot_namespace(system: Installation) -> ConfigSnapshot:
    """Read the labels and settings of the system's objects in `system.namespace`."""
    objects_by_kind = {kind: system.cluster.list(kind, system.namespace) for kind in _KINDS}
    autoscalers = objects_by_kind["horizontalpodautoscalers"]
    autoscaled = {autoscaler["spec"]["scaleTargetRef"]["name"] for autoscaler in autoscalers}
    settings_by_object = {}
    for kind, objects in objects_by_kind.items():
        for body in objects:
            name = body["metadata"]["name"]
            if not system.owns(name):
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


def snapshot_related_objects(system: Installation) -> list[object]:
    """Snapshot the PodDisruptionBudgets, claims, Secrets and similar objects, to detect that someone has fixed them.

    The result has no Secret's contents, and covers only the kinds that the profile's RBAC permissions allow.
    """
    kinds = ["poddisruptionbudgets", "persistentvolumeclaims", "secrets"]
    if system.profile.web:
        kinds.append("ingresses")
    if system.profile.quota:
        kinds.extend(["resourcequotas", "limitranges"])
    bodies: list[Mapping[str, Any]] = []
    for kind in kinds:
        bodies.extend(system.cluster.list(kind, system.namespace))
    for name, entry in system.profile.entries.items():
        resource = entry.operated
        if resource:
            with contextlib.suppress(NotFound):
                bodies.append(
                    system.cluster.get(f"{resource.kind.lower()}s", resource.name, system.profile.namespace_of(name))
                )
    # A Secret has no `spec`, but its resourceVersion shows a change.
    return [(body["metadata"]["name"], body.get("spec") or body["metadata"].get("resourceVersion")) for body in bodies]


def has_no_drift_from(before: ConfigSnapshot) -> ComplaintMatcher[ConfigSnapshot]:
    """Match a configuration snapshot that equals `before`.

    A mismatch names each changed setting, but not its value.
    """

    def complaints(now: ConfigSnapshot) -> list[str]:
        differences = [f"{name} was deleted" for name in before.keys() - now.keys()]
        differences.extend(f"{name} was added" for name in now.keys() - before.keys())
        for name in before.keys() & now.keys():
            for setting in before[name].keys() | now[name].keys():
                if before[name].get(setting) != now[name].get(setting):
                    differences.append(f"{name}: {setting} has changed")
        return sorted(differences)

    return without_complaints("labels, settings and replica counts as before the first fault", complaints)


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
