"""Permissions as RBAC objects, named so that applying one team's never changes another's."""

from __future__ import annotations

import hashlib
from collections.abc import Collection, Iterable, Iterator

from holdfast.kube.kinds import Json, kind_of
from holdfast.kube.rbac import Permission
from holdfast.observer.install import NAMESPACE

RIGHTS_FOR = "holdfast.dev/rights-for"  # label of roles and bindings: the namespace of the system that they are for
_PRIVILEGED = {"pod-security.kubernetes.io/enforce": "privileged"}
_API = "rbac.authorization.k8s.io"
_NAME = "holdfast-suite"
_ACCOUNT = "suite"


def shared(user: str, *, privileged: bool) -> list[Json]:
    """holdfast's namespace, and the ServiceAccount unless a user is bound."""
    namespace = _metadata(NAMESPACE, None)
    namespace["labels"] |= _PRIVILEGED if privileged else {}
    account = {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": _metadata(_ACCOUNT, NAMESPACE)}
    return [{"apiVersion": "v1", "kind": "Namespace", "metadata": namespace}, *([] if user else [account])]


def is_privileged(namespace: Json) -> bool:
    return bool(_PRIVILEGED.items() <= (namespace["metadata"].get("labels") or {}).items())


def name_of(home: str, place: str | None, user: str) -> str:
    """Of the role in `place` for the system in the namespace `home`. A namespace's name has no dot."""
    if user:
        return f"{_NAME}.{home}.{hashlib.sha256(user.encode()).hexdigest()[:10]}"
    return _NAME if place == home else f"{_NAME}.{home}"


def roles(home: str, rights: Iterable[Permission], user: str) -> Iterator[Json]:
    """A role and its binding for each namespace of these permissions, and for the cluster."""
    account = {"kind": "ServiceAccount", "name": _ACCOUNT, "namespace": NAMESPACE}
    subject = {"kind": "User", "name": user, "apiGroup": _API} if user else account
    by_place: dict[str | None, list[Permission]] = {}
    for right in dict.fromkeys(rights):
        by_place.setdefault(right.namespace, []).append(right)
    for place, some in by_place.items():
        kind, metadata = "Role" if place else "ClusterRole", _metadata(name_of(home, place, user), place)
        metadata["labels"][RIGHTS_FOR] = home
        head = {"apiVersion": f"{_API}/v1", "kind": kind, "metadata": metadata}
        yield {**head, "rules": _rules(some)}
        reference = {"apiGroup": _API, "kind": kind, "name": metadata["name"]}
        yield {**head, "kind": f"{kind}Binding", "roleRef": reference, "subjects": [subject]}


def _rules(rights: Collection[Permission]) -> list[Json]:
    """Rules of RBAC: kinds of one group with the same verbs share one."""
    verbs: dict[tuple[str, str, str], list[str]] = {}
    for right in rights:
        known = kind_of(right.kind)
        resource = f"{known.plural}/{right.subresource}" if right.subresource else known.plural
        verbs.setdefault((known.group, resource, right.name), []).append(right.verb)
    shared: dict[tuple[str, tuple[str, ...], str], list[str]] = {}
    for (group, resource, name), allowed in verbs.items():
        shared.setdefault((group, tuple(sorted(allowed)), name), []).append(resource)
    return [
        {"apiGroups": [group], "resources": sorted(resources), "verbs": list(allowed)}
        | ({"resourceNames": [name]} if name else {})
        for (group, allowed, name), resources in sorted(shared.items())
    ]


def _metadata(name: str, namespace: str | None) -> Json:
    own = {"name": name, "labels": {"app.kubernetes.io/managed-by": "holdfast"}}
    return own | ({"namespace": namespace} if namespace else {})
