"""RBAC permissions, and which of them the current account lacks."""

from __future__ import annotations

from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

from holdfast.kube.client import Cluster

ANYTHING = "*"  # every verb or every kind, as in an RBAC rule
_CONCURRENT_REVIEWS = 8  # a run needs about eighty, at 0.1 s each on a remote cluster


@dataclass(frozen=True, slots=True)
class Permission:
    """One RBAC permission; cluster-wide if it has no namespace."""

    verb: str
    kind: str
    namespace: str | None = None
    subresource: str = ""
    name: str = ""  # restricts the permission to one object

    def __str__(self) -> str:
        scope = f" in {self.namespace}" if self.namespace else ""
        kind = f"{self.kind}/{self.subresource}" if self.subresource else self.kind
        name = f" {self.name}" if self.name else ""
        return f"{self.verb} {kind}{name}{scope}"


def find_missing_permissions(cluster: Cluster, permissions: Iterable[Permission]) -> list[Permission]:
    """Return the permissions that the current account lacks, using one SelfSubjectAccessReview for each."""

    def is_granted(permission: Permission) -> bool:
        return cluster.allowed(
            permission.verb, permission.kind, permission.namespace, permission.subresource, permission.name
        )

    unique = list(dict.fromkeys(permissions))
    with ThreadPoolExecutor(_CONCURRENT_REVIEWS) as pool:
        results = pool.map(is_granted, unique)
        return [permission for permission, granted in zip(unique, results, strict=True) if not granted]


def is_cluster_admin(cluster: Cluster) -> bool:
    """Return whether the account is a cluster administrator, which makes other permission checks unnecessary."""
    return cluster.allowed(ANYTHING, ANYTHING)
