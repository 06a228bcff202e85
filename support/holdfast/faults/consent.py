"""Faults that reach other teams need the profile's consent. They are known by the permissions that they use."""

from __future__ import annotations

from collections.abc import Iterable

from holdfast.kube.rbac import Permission
from holdfast.profiles.differences import Allow

_CHANGING = ("patch", "update")
_NO_CORDON = (
    "it cordons a node, which the profile does not allow (`allow: {cordon: ...}`): "
    "operators answer a cordon by failing over the databases of every team on that node"
)
_NO_DRAIN = "it evicts the pods of other teams, which the profile does not allow (`allow: {drain: ...}`)"


def why_not_allowed(rights: Iterable[Permission], allow: Allow) -> str:
    """Which consent a fault with these permissions lacks; empty when it has all."""
    for right in rights:
        if right.kind == "nodes" and right.verb in _CHANGING and not allow.cordons:
            return _NO_CORDON
        if right.subresource == "eviction" and not right.namespace and not allow.drain:
            return _NO_DRAIN
    return ""
