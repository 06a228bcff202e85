"""Applies and deletes Kubernetes objects with fixed names, under the rule of `holdfast.base.ownership`."""

from __future__ import annotations

import contextlib

from holdfast.base.ownership import NotOwned, owns_object
from holdfast.kube.client import Cluster
from holdfast.kube.errors import Forbidden, NotFound
from holdfast.kube.kinds import Json, kind_of, kind_of_object


def read_metadata(cluster: Cluster, kind: str, name: str, namespace: str | None) -> Json | None:
    """Return an object's metadata, or None if it does not exist. Raises ApiError.

    Some accounts may patch the janitor's Roles but not get them. The dry run of an empty patch returns the object.
    """
    with contextlib.suppress(NotFound):
        try:
            return dict(cluster.get(kind, name, namespace)["metadata"])
        except Forbidden:
            return dict(cluster.dry().patch(kind, name, {}, namespace)["metadata"])
    return None


def is_foreign(cluster: Cluster, kind: str, name: str, namespace: str | None) -> bool:
    """Return whether the object exists and nothing shows that holdfast created it. Raises ApiError."""
    metadata = read_metadata(cluster, kind, name, namespace)
    return metadata is not None and not owns_object(kind, metadata)


def require_not_foreign(cluster: Cluster, kind: str, name: str, namespace: str | None) -> None:
    """Raise NotOwned if somebody else's object has this name. Raises ApiError."""
    if is_foreign(cluster, kind, name, namespace):
        raise NotOwned(f"The {title(kind, name, namespace)}")


def apply_owned(cluster: Cluster, body: Json, namespace: str | None = None) -> Json:
    """Create or update an object of holdfast's. Raises NotOwned and ApiError."""
    metadata = body["metadata"]
    require_not_foreign(cluster, kind_of_object(body).plural, metadata["name"], metadata.get("namespace") or namespace)
    return cluster.apply(body, namespace)


def delete_owned(cluster: Cluster, kind: str, name: str, namespace: str | None) -> None:
    """Delete an object unless it is somebody else's. Raises ApiError."""
    if not is_foreign(cluster, kind, name, namespace):
        cluster.delete(kind, name, namespace)


def title(kind: str, name: str, namespace: str | None) -> str:
    """Return an object's name for messages, such as `Role blog/holdfast-janitor`."""
    path = f"{namespace}/{name}" if namespace else name
    return f"{kind_of(kind).name} {path}"
