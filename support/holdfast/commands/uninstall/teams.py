"""Which other teams use holdfast in the cluster. A team is known by the namespace of its profile."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass

from holdfast.faults import janitor
from holdfast.kube import Cluster, Json
from holdfast.kube.errors import Forbidden
from holdfast.kube.lookups import find
from holdfast.migrations.cluster_objects import SHARED_ROLE_NAME, is_role_of_a_team
from holdfast.observer import agents
from holdfast.observer.install import NAMESPACE, has_namespace
from holdfast.observer.instances import installed_versions, users_of
from holdfast.runner.rbac_manifest import TESTED_NAMESPACE_LABEL

MANAGED_BY = "app.kubernetes.io/managed-by=holdfast"
_MAX_NAMES = 3


@dataclass(frozen=True, slots=True)
class OtherTeams:
    """The other teams that use holdfast in this cluster, each identified by its namespace."""

    current: frozenset[str]  # registered with a versioned observer or janitor, or given their own RBAC objects
    unregistered: frozenset[str]  # known only by a RoleBinding, so they may use the unversioned observer and janitor
    vanished: frozenset[str]  # their namespaces are gone
    is_complete: bool  # whether the account may list RoleBindings everywhere

    @classmethod
    def find_except(cls, cluster: Cluster, own_namespaces: Collection[str]) -> OtherTeams:
        """Find the teams that use holdfast, other than those of `own_namespaces`. Raises ApiError."""
        current: set[str] = set()
        for workload in (agents.WORKLOAD, janitor.WORKLOAD):
            for body in installed_versions(cluster, workload.kind, workload.role):
                current.update(users_of(body))
        try:
            bindings, is_complete = cluster.list("rolebindings", None, MANAGED_BY), True
            unregistered = {
                binding["metadata"]["namespace"] for binding in bindings if _is_team_binding(cluster, binding)
            }
        except Forbidden:
            bindings, unregistered, is_complete = [], set(), False
        current |= {binding["metadata"]["labels"].get(TESTED_NAMESPACE_LABEL, "") for binding in bindings} - {""}
        existing = {name for name in (current | unregistered) - {*own_namespaces} if has_namespace(cluster, name)}
        return cls(
            current=frozenset(current & existing),
            unregistered=frozenset((unregistered - current) & existing),
            vanished=frozenset(current - existing),
            is_complete=is_complete,
        )

    def reason_to_keep(self, *, only_unregistered: bool = False) -> str:
        """Return why shared objects must be kept for other teams, or "" if they can be deleted.

        `only_unregistered` considers only the teams that may use the unversioned agents.
        """
        if users := self.unregistered if only_unregistered else self.current | self.unregistered:
            return used_by(users)
        return "" if self.is_complete else "this account cannot see whether other teams use it"


def used_by(namespaces: Collection[str]) -> str:
    """Return a reason for keeping an object, which lists the namespaces that use it."""
    more = f" and {len(namespaces) - _MAX_NAMES} more" if len(namespaces) > _MAX_NAMES else ""
    noun = "namespaces" if len(namespaces) > 1 else "namespace"
    return f"it is used for the {noun} {', '.join(sorted(namespaces)[:_MAX_NAMES])}{more}"


def _is_team_binding(cluster: Cluster, binding: Json) -> bool:
    """Return whether a RoleBinding shows that a team tests its namespace with holdfast."""
    name, namespace = binding["metadata"]["name"], binding["metadata"]["namespace"]
    if name != SHARED_ROLE_NAME or namespace == NAMESPACE:
        return bool(name == janitor.ROLE_NAME)
    return is_role_of_a_team(find(cluster, "roles", name, namespace).get("rules") or [])
