"""Inspects and labels the manifests of a restored copy."""

from __future__ import annotations

import copy
from collections.abc import Iterator
from typing import Any

from holdfast.faults.janitor_agent import removing
from holdfast.kube import Json
from holdfast.kube.kinds import kind_of_object

COPY = {removing.COPY: "true"}
WORKLOADS = ("Deployment", "StatefulSet", "Job")


def resource_type_of(body: Json) -> str:
    """Return the object's resource type as "<group>/<version>/<plural>"."""
    kind = kind_of_object(body)
    return f"{kind.api}/{kind.plural}"


def kind_and_name(body: Json) -> str:
    """Return the object's kind and name for messages, such as "Pod db-0"."""
    return f"{body['kind']} {body['metadata']['name']}"


def is_custom(body: Json) -> bool:
    """Return whether the object is a custom resource."""
    group = str(body["apiVersion"]).rpartition("/")[0]
    return "." in group and not group.endswith(".k8s.io")


def pod_in(body: Json) -> Json:
    """Return the object if it is a Pod, its pod template if it is a workload, or else an empty dictionary."""
    if is_custom(body):
        return {}
    template = (body.get("spec") or {}).get("template") or {}
    if body["kind"] == "Pod":
        return body
    return template if body["kind"] in WORKLOADS else {}


def claims_in(body: Json) -> list[Json]:
    """Return the PVCs that a manifest defines: the object itself, or its volume claim templates."""
    if is_custom(body):
        return []
    if body["kind"] == "PersistentVolumeClaim":
        return [body]
    return [
        *((body.get("spec") or {}).get("volumeClaimTemplates") or []),
        *find_nested_values(body, "volumeClaimTemplate"),
    ]


def find_nested_values(tree: Any, *keys: str) -> Iterator[Any]:
    """Yield the values of these keys at any depth of a JSON structure, such as a custom resource."""
    if isinstance(tree, dict):
        for key, value in tree.items():
            if key in keys:
                yield value
            yield from find_nested_values(value, *keys)
    elif isinstance(tree, list):
        for item in tree:
            yield from find_nested_values(item, *keys)


def with_copy_label(body: Json, namespace: str) -> Json:
    """Return the manifest moved to `namespace`, with the restored copy's label on it and its pod and PVC templates."""
    labelled = copy.deepcopy(body)
    for part in filter(None, (labelled, pod_in(labelled), *claims_in(labelled))):
        metadata = part["metadata"] = part.get("metadata") or {}
        metadata["labels"] = (metadata.get("labels") or {}) | COPY
    labelled["metadata"]["namespace"] = namespace
    return labelled
