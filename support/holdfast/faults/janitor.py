"""Installs the janitor, and grants it the RBAC permissions to revert faults in one namespace."""

from __future__ import annotations

import contextlib
from collections.abc import Collection
from functools import partial
from pathlib import Path
from typing import Any

from holdfast.faults import intents, janitor_tolerations
from holdfast.faults.janitor_agent import removing
from holdfast.kube.admission import admitting
from holdfast.kube.client import Cluster
from holdfast.kube.errors import ApiError, Forbidden
from holdfast.kube.kinds import kind_of
from holdfast.kube.owned import apply_owned
from holdfast.kube.rbac import Permission
from holdfast.observer.install import MANAGED, NAMESPACE, NotInstalled
from holdfast.observer.instances import Instance
from holdfast.observer.placement import CONTROL_PLANE, Placement
from holdfast.observer.rollout import NoRoom, await_ready
from holdfast.observer.workload import OwnWorkload
from holdfast.profiles.observer import Source

_HERE = Path(__file__).parent
ROLE_NAME = "holdfast-janitor"
_POLL_FAILED = "could not look: "  # as the agent logs it
_PACKAGES = ("websocket-client",)  # runs commands in containers
_CODE = sorted((_HERE / "janitor_agent").glob("*.py"))
WORKLOAD = OwnWorkload("deployments", "janitor", _HERE / "manifests/janitor.yaml", _CODE, _PACKAGES)


def ensure(
    cluster: Cluster,
    source: Source,
    system_namespace: str,
    within: float,
    *,
    machines: bool = False,
    released: Collection[str] = (),
) -> str:
    """Installs the janitor if need be, gives it its narrow role in the system's namespace, waits until it is ready.

    `machines`: node faults are possible, so it may also read nodes. `released`: the kinds that may be rolled out.
    Returns its name. Raises NotInstalled when it does not become ready, Skipped when it is not admitted,
    ApiError when the cluster refuses.
    """
    name = WORKLOAD.name_for(source)

    def has_work() -> bool:  # one that is not ready may recover, and must then revert
        return bool(intents.read_all(cluster))

    placed = partial(prefer_control_plane, cluster)
    with WORKLOAD.installing(cluster, name, source, [system_namespace], prepare=placed, needed=has_work) as made:
        made.instance.join({system_namespace: ()}, shrink=False)
        try:
            _await(made.instance, within)
        except NoRoom:
            if not janitor_tolerations.extend(made.instance, system_namespace):
                raise
            _await(made.instance, within)
    with admitting("the janitor's Role"):
        _grant(cluster, _role(system_namespace, released))
    with contextlib.suppress(Forbidden):  # a run that makes nodes fail has demanded this permission
        _grant(cluster, _node_reader() if machines else [])
    return name


def lend(cluster: Cluster, removal: intents.ByRemoval) -> None:
    """Lets the janitor remove one copy, and then this Role, which takes its binding with it."""
    rules = [
        {"apiGroups": [kind.group], "resources": [kind.plural], "verbs": [right.verb]}
        | ({"resourceNames": [right.name]} if right.name else {})
        for right in _to_remove(removal)
        for kind in [kind_of(right.kind)]
    ]
    role, binding = _granted("Role", rules, namespace=removal.namespace, name=removing.ROLE)
    uid = apply_owned(cluster, role)["metadata"]["uid"]
    owner = {"apiVersion": role["apiVersion"], "kind": "Role", "name": removing.ROLE, "uid": uid}
    apply_owned(cluster, binding | {"metadata": binding["metadata"] | {"ownerReferences": [owner]}})


def rights_to_lend(removal: intents.ByRemoval) -> list[Permission]:
    """Nobody can give away what he has not."""
    granting = [(verb, kind) for verb in ("create", "patch") for kind in ("roles", "rolebindings")]
    return [*_to_remove(removal), *(Permission(verb, kind, removal.namespace) for verb, kind in granting)]


def _to_remove(removal: intents.ByRemoval) -> list[Permission]:
    home, derived = removal.namespace, (removing.PODS, removing.CLAIMS) if removal.derived else ()
    return [
        *(Permission(verb, kind, home, name=name) for kind, name in removal.objects for verb in ("get", "delete")),
        *(Permission(verb, kind, home) for kind in derived for verb in ("list", "delete")),
        Permission("delete", "roles", home, name=removing.ROLE),
    ]


def prefer_control_plane(cluster: Cluster, workload: dict[str, Any]) -> None:
    """No fault hits those nodes. Only where there are any: GKE Autopilot denies an affinity with that key."""
    if Placement.of(cluster, ()).control_plane:
        term = {"weight": 100, "preference": {"matchExpressions": [{"key": CONTROL_PLANE, "operator": "Exists"}]}}
        affinity = {"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [term]}}
        workload["spec"]["template"]["spec"]["affinity"] = affinity


def _grant(cluster: Cluster, bodies: list[dict[str, Any]]) -> None:
    for body in bodies:
        if not _there(cluster, body):
            apply_owned(cluster, body)


def _await(instance: Instance, within: float) -> None:
    try:
        await_ready(instance, WORKLOAD.role, within)
    except NotInstalled as error:
        if blind := _poll_error(instance):
            raise NotInstalled(
                f"The suite's janitor cannot read from the API server, so it could revert nothing ({blind}). "
                f"Let the pods of the namespace {NAMESPACE} reach the API server: look at its NetworkPolicies and RBAC."
            ) from error
        raise


def _poll_error(instance: Instance) -> str:
    """The error in the janitor's last log line, if its last poll failed."""
    with contextlib.suppress(ApiError):
        for pod in instance.pods():
            last = instance.cluster.logs(NAMESPACE, pod["metadata"]["name"], "janitor", tail=1).strip()
            if last.startswith(_POLL_FAILED):
                return last.removeprefix(_POLL_FAILED)
    return ""


def _there(cluster: Cluster, body: dict[str, Any]) -> bool:
    kind = f"{body['kind'].lower()}s"
    found = cluster.list(kind, body["metadata"].get("namespace", ""), fields=f"metadata.name={ROLE_NAME}")
    return any(one.get("rules") == body.get("rules") and one.get("subjects") == body.get("subjects") for one in found)


def _role(namespace: str, released: Collection[str] = ()) -> list[dict[str, Any]]:
    """Role and RoleBinding to read and exec into pods and to patch workloads and NetworkPolicies."""
    rules = [
        {"apiGroups": [""], "resources": ["pods"], "verbs": ["get", "list"]},
        # A command over a websocket is a GET for older API servers and needs "create" in newer ones.
        {"apiGroups": [""], "resources": ["pods/exec"], "verbs": ["get", "create"]},
        # To restore pod templates and replica counts.
        {"apiGroups": ["apps"], "resources": ["deployments", "statefulsets"], "verbs": ["get", "patch"]},
        # To end network partitions.
        {"apiGroups": ["networking.k8s.io"], "resources": ["networkpolicies"], "verbs": ["get", "patch"]},
    ]
    if "StatefulSet" in released:  # which never replaces a pod that cannot start
        rules.append({"apiGroups": [""], "resources": ["pods"], "verbs": ["delete"]})
    if "DaemonSet" in released:
        rules.append({"apiGroups": ["apps"], "resources": ["daemonsets"], "verbs": ["get", "patch"]})
    return _granted("Role", rules, namespace=namespace)


def _node_reader() -> list[dict[str, Any]]:
    """ClusterRole and binding to read nodes: a node fault's intent is deleted when the node is Ready again."""
    return _granted("ClusterRole", [{"apiGroups": [""], "resources": ["nodes"], "verbs": ["get"]}])


def _granted(kind: str, rules: list[dict[str, list[str]]], **where: str) -> list[dict[str, Any]]:
    """A Role or ClusterRole, and its binding to the janitor's service account."""
    metadata = {"name": ROLE_NAME, **where, "labels": MANAGED}
    api = "rbac.authorization.k8s.io"
    binding = {
        "apiVersion": f"{api}/v1",
        "kind": f"{kind}Binding",
        "metadata": metadata,
        "roleRef": {"apiGroup": api, "kind": kind, "name": metadata["name"]},
        "subjects": [{"kind": "ServiceAccount", "name": "janitor", "namespace": NAMESPACE}],
    }
    return [{"apiVersion": f"{api}/v1", "kind": kind, "metadata": metadata, "rules": rules}, binding]
