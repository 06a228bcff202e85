"""Checks the profile's opt-ins for faults that affect other teams, recognised by the permissions they need."""

from __future__ import annotations

from collections.abc import Iterable

from holdfast.kube.rbac import Permission
from holdfast.profiles.overrides import Allow

_WRITE_VERBS = ("patch", "update")
_NO_CORDON = (
    "it cordons a node, which the profile does not allow (`allow: {cordon: ...}`): "
    "operators react to a cordon by failing over the databases of every team on that node"
)
_NO_DRAIN = "it evicts the pods of other teams, which the profile does not allow (`allow: {drain: ...}`)"


def why_not_allowed(permissions: Iterable[Permission], allow: Allow) -> str:
    """Return a message naming the opt-in that a fault with these RBAC permissions lacks, or "" if none is missing."""
    for permission in permissions:
        if permission.kind == "nodes" and permission.verb in _WRITE_VERBS and not allow.cordons:
            return _NO_CORDON
        if permission.subresource == "eviction" and not permission.namespace and not allow.drain:
            return _NO_DRAIN
    return ""
