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
_CONTENTS = ("spec", "data")  # what people set; what the platform notes stands in `status` and in annotations

Arrangement = Mapping[str, Mapping[str, Any]]  # "deployments orders" -> dotted name of a setting -> value


def arrangement(system: Installation) -> Arrangement:
    """Labels and settings of all objects of the system; replica counts only where no autoscaler sets them."""
    bodies = {kind: system.cluster.list(kind, system.namespace) for kind in _KINDS}
    scaled = {one["spec"]["scaleTargetRef"]["name"] for one in bodies["horizontalpodautoscalers"]}
    found = {}
    for kind, objects in bodies.items():
        for body in (one for one in objects if system.owns(one["metadata"]["name"])):
            name = body["metadata"]["name"]
            if kind == "configmaps" and not (body.get("data") or body.get("binaryData")):
                continue  # no settings: a failover manager makes such ones for its locks
            settings = {"labels": body["metadata"].get("labels", {})}
            settings |= {part: body[part] for part in _CONTENTS if part in body}
            flat = dict(_flat("", settings))
            if name in scaled:
                flat.pop("spec.replicas", None)
            found[f"{kind} {name}"] = flat
    return found


def surroundings(system: Installation) -> list[object]:
    """Other objects that an operator may change to repair a system, as far as the profile's RBAC allows; no secret."""
    profile, place = system.profile, system.namespace
    kinds = ["poddisruptionbudgets", "persistentvolumeclaims", "secrets"]
    kinds += [*(["ingresses"] if profile.web else []), *(["resourcequotas", "limitranges"] if profile.quota else [])]
    bodies = [body for kind in kinds for body in system.cluster.list(kind, place)]
    for made in (one.operated for one in profile.entries.values() if one.operated):
        with contextlib.suppress(NotFound):
            bodies.append(system.cluster.get(f"{made.kind.lower()}s", made.name, place))
    # A Secret has no `spec`: its resourceVersion shows a change.
    return [(one["metadata"]["name"], one.get("spec") or one["metadata"].get("resourceVersion")) for one in bodies]


def is_as_before(before: Arrangement) -> ComplaintMatcher[Arrangement]:
    """Matches when nothing was added, removed, or set differently; says what was, and never the values."""

    def complaints(now: Arrangement) -> list[str]:
        gone = [f"{name} is gone" for name in before.keys() - now.keys()]
        new = [f"{name} was not there before" for name in now.keys() - before.keys()]
        changed = [
            f"{name} has another {setting}"
            for name in before.keys() & now.keys()
            for setting in sorted(before[name].keys() | now[name].keys())
            if before[name].get(setting) != now[name].get(setting)
        ]
        return sorted(gone + new + changed)

    return without_complaints("labels, settings and sizes as before the first fault", complaints)


def _flat(path: str, value: Any) -> Iterator[tuple[str, Any]]:
    if isinstance(value, Mapping) and value:
        for key, inner in value.items():
            yield from _flat(f"{path}.{key}" if path else str(key), inner)
    elif isinstance(value, Sequence) and not isinstance(value, str) and value:
        for number, inner in enumerate(value):
            yield from _flat(f"{path}[{number}]", inner)
    else:
        yield path, value
