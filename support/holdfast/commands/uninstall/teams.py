"""Which other teams use holdfast in the cluster. A team is known by the namespace of its profile."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass

from holdfast.commands.uninstall.own import OLD_RIGHTS
from holdfast.faults import janitor
from holdfast.kube import Cluster, Json
from holdfast.kube.errors import Forbidden
from holdfast.kube.lookups import find
from holdfast.observer import agents
from holdfast.observer.install import NAMESPACE, has_namespace
from holdfast.observer.instances import installed, users_of
from holdfast.runner.rbac_manifest import RIGHTS_FOR

MANAGED_BY = "app.kubernetes.io/managed-by=holdfast"
_SHOWN = 3


@dataclass(frozen=True, slots=True)
class Teams:
    """The others."""

    current: frozenset[str]  # they use an observer or janitor of their own version, or have rights of their own
    earlier: frozenset[str]  # known only by what every release leaves: they may use the earlier ones
    vanished: frozenset[str]  # their namespaces are gone
    all_seen: bool  # whether the account may list RoleBindings everywhere

    @classmethod
    def beside(cls, cluster: Cluster, homes: Collection[str]) -> Teams:
        """Raises ApiError."""
        workloads = [
            one for own in (agents.WORKLOAD, janitor.WORKLOAD) for one in installed(cluster, own.kind, own.role)
        ]
        current = {name for one in workloads for name in users_of(one)}
        try:
            bindings, all_seen = cluster.list("rolebindings", None, MANAGED_BY), True
            earlier = {one["metadata"]["namespace"] for one in bindings if _is_a_teams(cluster, one)}
        except Forbidden:
            bindings, earlier, all_seen = [], set(), False
        current |= {one["metadata"]["labels"].get(RIGHTS_FOR, "") for one in bindings} - {""}
        there = {name for name in (current | earlier) - {*homes} if has_namespace(cluster, name)}
        return cls(
            frozenset(current & there), frozenset((earlier - current) & there), frozenset(current - there), all_seen
        )

    def use(self, *, only_earlier: bool = False) -> str:
        """Why something that all share stays; empty if it need not."""
        if users := self.earlier if only_earlier else self.current | self.earlier:
            return used_by(users)
        return "" if self.all_seen else "this account cannot see whether other teams use it"


def used_by(namespaces: Collection[str]) -> str:
    more = f" and {len(namespaces) - _SHOWN} more" if len(namespaces) > _SHOWN else ""
    return f"it is used for the namespace{'s' * (len(namespaces) > 1)} {', '.join(sorted(namespaces)[:_SHOWN])}{more}"


def _is_a_teams(cluster: Cluster, binding: Json) -> bool:
    """The rights of earlier releases have the same name in an ingress controller's namespace, but only list pods."""
    name, namespace = binding["metadata"]["name"], binding["metadata"]["namespace"]
    if name != OLD_RIGHTS or namespace == NAMESPACE:
        return bool(name == janitor.ROLE_NAME)
    rules = find(cluster, "roles", name, namespace).get("rules") or []
    return any(rule.get("resources") != ["pods"] for rule in rules)
