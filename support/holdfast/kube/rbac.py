"""RBAC permissions, and which of them the current account lacks."""

from __future__ import annotations

from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

from holdfast.kube.client import Cluster

ANYTHING = "*"  # every verb or every kind, as a rule of RBAC writes it
_AT_ONCE = 8  # concurrent reviews: a run needs some eighty, at 0.1 s each on a remote cluster


@dataclass(frozen=True, slots=True)
class Permission:
    """One RBAC permission; cluster-wide if it has no namespace."""

    verb: str
    kind: str
    namespace: str | None = None
    subresource: str = ""
    name: str = ""  # of the only object that it is about

    def __str__(self) -> str:
        place = f" in {self.namespace}" if self.namespace else ""
        kind = f"{self.kind}/{self.subresource}" if self.subresource else self.kind
        return f"{self.verb} {kind}{' ' + self.name if self.name else ''}{place}"


def lacking(cluster: Cluster, rights: Iterable[Permission]) -> list[Permission]:
    """Those that the API server would not grant, each asked once by a SelfSubjectAccessReview; nothing is changed."""

    def granted(right: Permission) -> bool:
        return cluster.allowed(right.verb, right.kind, right.namespace, right.subresource, right.name)

    asked = list(dict.fromkeys(rights))
    with ThreadPoolExecutor(_AT_ONCE) as pool:
        return [right for right, yes in zip(asked, pool.map(granted, asked), strict=True) if not yes]


def may_do_anything(cluster: Cluster) -> bool:
    """Whether the account is an administrator: then one question answers all others."""
    return cluster.allowed(ANYTHING, ANYTHING)
