"""Deletes a restored copy of a backup. The run, `holdfast halt` and the janitor share this code."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Protocol

from .api import Json

COPY = "holdfast.dev/copy"  # only objects with this label are ever deleted
ROLE = "holdfast-janitor-copy"  # owns its RoleBinding
PODS, CLAIMS, POLICIES = "v1/pods", "v1/persistentvolumeclaims", "networking.k8s.io/v1/networkpolicies"
GRACE_S = 1  # a copy needs no clean shutdown, but with 0 the pod object would vanish before its processes


class NamespacedApi(Protocol):
    """An API client for one namespace. A kind is written as "<group>/<version>/<plural>"."""

    def get(self, kind: str, name: str) -> Json | None:
        """Return the object, or None if it does not exist."""

    def list(self, kind: str) -> list[Json]:
        """Return all objects of this kind in the namespace."""

    def delete(self, kind: str, name: str) -> None:
        """Delete the object and its dependents. A pod gets a grace period of `GRACE_S`."""


def has_copy_label(body: Json | None) -> bool:
    """Return whether the object has the label of a restored copy."""
    return COPY in ((body or {}).get("metadata", {}).get("labels") or {})


def sweep(record: Mapping[str, Any], objects: NamespacedApi) -> list[str]:
    """Request the deletion of a restored copy's remaining objects, and return them as "<plural>/<name>".

    Call this until the result is empty. NetworkPolicies are deleted last, once the pods that they isolate are gone.
    An object without the copy's label is never deleted.
    """
    recorded: list[tuple[str, Json]] = []
    for kind, name in record["objects"]:
        body = objects.get(kind, name)
        if body and has_copy_label(body):
            recorded.append((kind, body))
    derived: list[tuple[str, Json]] = []  # created by controllers and operators
    if record["derived"]:
        for kind in (PODS, CLAIMS):
            derived.extend((kind, body) for body in objects.list(kind))

    to_delete = [(kind, body) for kind, body in [*recorded, *derived] if kind != POLICIES and has_copy_label(body)]
    terminating = [body for kind, body in derived if kind == PODS and _will_terminate(body["metadata"], record)]
    if not to_delete and not terminating:
        to_delete = recorded  # only the NetworkPolicies are left
    metadata_by_object = {(kind, body["metadata"]["name"]): body["metadata"] for kind, body in to_delete}
    for (kind, name), metadata in metadata_by_object.items():
        if "deletionTimestamp" not in metadata or metadata.get("deletionGracePeriodSeconds", 0) > GRACE_S:
            objects.delete(kind, name)
    remaining = list(metadata_by_object) + [(PODS, pod["metadata"]["name"]) for pod in terminating]
    return [f"{kind.rpartition('/')[2]}/{name}" for kind, name in dict.fromkeys(remaining)]


def _will_terminate(pod_metadata: Json, record: Mapping[str, Any]) -> bool:
    """Return whether a pod, labelled or not, is terminating or will be garbage-collected with the copy's objects."""
    owners = {(f"{owner['kind'].lower()}s", owner["name"]) for owner in pod_metadata.get("ownerReferences") or []}
    copy_objects = {(kind.rpartition("/")[2], name) for kind, name in record["objects"]}
    return "deletionTimestamp" in pod_metadata or not owners.isdisjoint(copy_objects)
