"""Builds RBAC objects from permissions. Their names ensure that applying one team's never changes another's."""

from __future__ import annotations

import hashlib
from collections.abc import Collection, Iterable, Iterator

from holdfast.kube.kinds import Json, kind_of
from holdfast.kube.rbac import Permission
from holdfast.observer.install import NAMESPACE

# Label of roles and bindings: the namespace of the system that they are for.
TESTED_NAMESPACE_LABEL = "holdfast.dev/rights-for"
_PRIVILEGED = {"pod-security.kubernetes.io/enforce": "privileged"}
_API = "rbac.authorization.k8s.io"
_NAME = "holdfast-suite"
_ACCOUNT = "suite"


def shared_manifests(user: str, *, privileged: bool) -> list[Json]:
    """Return the manifests that all teams share: holdfast's namespace and, without a `user`, its ServiceAccount."""
    metadata = _metadata(NAMESPACE, None)
    if privileged:
        metadata["labels"] |= _PRIVILEGED
    manifests: list[Json] = [{"apiVersion": "v1", "kind": "Namespace", "metadata": metadata}]
    if not user:
        manifests.append({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": _metadata(_ACCOUNT, NAMESPACE)})
    return manifests


def is_privileged(namespace: Json) -> bool:
    """Return whether a namespace is labelled with the Pod Security level `privileged`."""
    return bool(_PRIVILEGED.items() <= (namespace["metadata"].get("labels") or {}).items())


def role_name_for(system_namespace: str, role_namespace: str | None, user: str) -> str:
    """Return the name of a role, unique to the tested namespace and the user.

    Dots separate its parts, because a namespace's name cannot contain one.
    """
    if user:
        return f"{_NAME}.{system_namespace}.{hashlib.sha256(user.encode()).hexdigest()[:10]}"
    return _NAME if role_namespace == system_namespace else f"{_NAME}.{system_namespace}"


def roles(system_namespace: str, permissions: Iterable[Permission], user: str) -> Iterator[Json]:
    """Yield a Role and its binding for each namespace of these permissions, or a ClusterRole if they have none."""
    account = {"kind": "ServiceAccount", "name": _ACCOUNT, "namespace": NAMESPACE}
    subject = {"kind": "User", "name": user, "apiGroup": _API} if user else account
    by_namespace: dict[str | None, list[Permission]] = {}
    for permission in dict.fromkeys(permissions):
        by_namespace.setdefault(permission.namespace, []).append(permission)
    for role_namespace, role_permissions in by_namespace.items():
        kind = "Role" if role_namespace else "ClusterRole"
        metadata = _metadata(role_name_for(system_namespace, role_namespace, user), role_namespace)
        metadata["labels"][TESTED_NAMESPACE_LABEL] = system_namespace
        head = {"apiVersion": f"{_API}/v1", "kind": kind, "metadata": metadata}
        yield {**head, "rules": _rules(role_permissions)}
        reference = {"apiGroup": _API, "kind": kind, "name": metadata["name"]}
        yield {**head, "kind": f"{kind}Binding", "roleRef": reference, "subjects": [subject]}


def _rules(permissions: Collection[Permission]) -> list[Json]:
    """Convert permissions into RBAC rules. Resources of one API group with the same verbs share a rule."""
    verbs: dict[tuple[str, str, str], list[str]] = {}
    for permission in permissions:
        kind = kind_of(permission.kind)
        resource = f"{kind.plural}/{permission.subresource}" if permission.subresource else kind.plural
        verbs.setdefault((kind.group, resource, permission.name), []).append(permission.verb)
    resources_by_rule: dict[tuple[str, tuple[str, ...], str], list[str]] = {}
    for (group, resource, name), allowed in verbs.items():
        resources_by_rule.setdefault((group, tuple(sorted(allowed)), name), []).append(resource)
    rules: list[Json] = []
    for (group, rule_verbs, name), resources in sorted(resources_by_rule.items()):
        rule = {"apiGroups": [group], "resources": sorted(resources), "verbs": list(rule_verbs)}
        if name:
            rule["resourceNames"] = [name]
        rules.append(rule)
    return rules


def _metadata(name: str, namespace: str | None) -> Json:
    """Return the metadata of an object that is labelled as managed by holdfast."""
    metadata: Json = {"name": name, "labels": {"app.kubernetes.io/managed-by": "holdfast"}}
    if namespace:
        metadata["namespace"] = namespace
    return metadata
