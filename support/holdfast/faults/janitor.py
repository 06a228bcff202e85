"""Installs the janitor, and grants it the RBAC permissions to revert faults in one namespace."""

from __future__ import annotations

import contextlib
from collections.abc import Collection
from functools import partial
from pathlib import Path
from typing import Any

from holdfast.faults import intents, janitor_tolerations
from holdfast.faults.janitor_agent import removing
from holdfast.kube.admission import skip_if_denied
from holdfast.kube.client import Cluster
from holdfast.kube.errors import ApiError, Forbidden
from holdfast.kube.kinds import kind_of
from holdfast.kube.owned import apply_owned
from holdfast.kube.rbac import Permission
from holdfast.migrations import cluster_objects
from holdfast.observer.install import MANAGED, NAMESPACE, NotInstalled
from holdfast.observer.instances import SharedWorkload
from holdfast.observer.placement import CONTROL_PLANE, Placement
from holdfast.observer.rollout import PodsUnschedulable, await_ready
from holdfast.observer.workload import OwnWorkload
from holdfast.profiles.observer import ObserverSection

_HERE = Path(__file__).parent
ROLE_NAME = "holdfast-janitor"
_POLL_FAILED = "could not poll the API server: "  # must match what the janitor logs
_PACKAGES = ("websocket-client",)  # runs commands in containers
_CODE = sorted((_HERE / "janitor_agent").glob("*.py"))
WORKLOAD = OwnWorkload("deployments", "janitor", _HERE / "manifests/janitor.yaml", _CODE, _PACKAGES)


def ensure(
    cluster: Cluster,
    source: ObserverSection,
    system_namespace: str,
    within: float,
    *,
    node_faults: bool = False,
    rollout_kinds: Collection[str] = (),
) -> str:
    """Install the janitor if necessary, wait until it is ready, and grant it a Role in the system's namespace.

    With `node_faults`, it may also read nodes. `rollout_kinds` lists the workload kinds that may be rolled out.

    Return the name of its Deployment. Raise NotInstalled if it does not become ready, Skipped if admission control
    denies it, Refusal if an incompatible janitor is installed, and ApiError if another request fails.
    """
    if SharedWorkload(cluster, WORKLOAD.kind, cluster_objects.UNVERSIONED_JANITOR).read():
        raise cluster_objects.unversioned_janitor_refusal(NAMESPACE)
    name = WORKLOAD.name_for(source)

    def has_active_faults() -> bool:  # an unready janitor may recover, and must then revert them
        return bool(intents.read_all(cluster))

    set_affinity = partial(prefer_control_plane, cluster)
    with WORKLOAD.installing(
        cluster, name, source, [system_namespace], prepare=set_affinity, needed=has_active_faults
    ) as installation:
        installation.instance.add_users({system_namespace: ()}, shrink=False)
        try:
            _wait_until_ready(installation.instance, within)
        except PodsUnschedulable:
            if not janitor_tolerations.extend(installation.instance, system_namespace):
                raise
            _wait_until_ready(installation.instance, within)
    with skip_if_denied("the janitor's Role"):
        _apply_rbac(cluster, _role(system_namespace, rollout_kinds, patches_pods=_may_patch(cluster, system_namespace)))
    with contextlib.suppress(Forbidden):  # a run with node faults has already checked this permission
        _apply_rbac(cluster, _node_reader_role() if node_faults else [])
    return name


def guest_role_name(system_namespace: str) -> str:
    """Return the name of the janitor's Role in a profile's other namespaces, whose own teams may have one too."""
    return f"{ROLE_NAME}.{system_namespace}"


def grant_guest_role(cluster: Cluster, system_namespace: str, namespace: str, rollout_kinds: Collection[str]) -> None:
    """Let the janitor revert faults in another namespace of the profile. Raise Skipped or ApiError."""
    with skip_if_denied("the janitor's Role"):
        name = guest_role_name(system_namespace)
        _apply_rbac(cluster, _role(namespace, rollout_kinds, name, patches_pods=_may_patch(cluster, namespace)))


def grant_removal_role(cluster: Cluster, removal: intents.ByRemoval) -> None:
    """Grant the janitor a temporary Role to delete one restored backup, and then the Role itself.

    The Role owns its RoleBinding, so both are deleted together.
    """
    rules: list[dict[str, list[str]]] = []
    for permission in _removal_permissions(removal):
        kind = kind_of(permission.kind)
        rule = {"apiGroups": [kind.group], "resources": [kind.plural], "verbs": [permission.verb]}
        if permission.name:
            rule["resourceNames"] = [permission.name]
        rules.append(rule)
    role, binding = _role_with_binding("Role", rules, namespace=removal.namespace, name=removing.ROLE)
    uid = apply_owned(cluster, role)["metadata"]["uid"]
    owner = {"apiVersion": role["apiVersion"], "kind": "Role", "name": removing.ROLE, "uid": uid}
    apply_owned(cluster, binding | {"metadata": binding["metadata"] | {"ownerReferences": [owner]}})


def permissions_to_grant_removal(removal: intents.ByRemoval) -> list[Permission]:
    """Return the RBAC permissions that an account needs to let the janitor delete a restored backup.

    They include the granted permissions, because RBAC lets an account grant only what it has.
    """
    permissions = _removal_permissions(removal)
    for verb in ("create", "patch"):
        permissions.extend(Permission(verb, kind, removal.namespace) for kind in ("roles", "rolebindings"))
    return permissions


def _removal_permissions(removal: intents.ByRemoval) -> list[Permission]:
    """Return the RBAC permissions to delete a restored backup's objects and the janitor's temporary Role."""
    namespace = removal.namespace
    permissions: list[Permission] = []
    for kind, name in removal.objects:
        permissions.extend(Permission(verb, kind, namespace, name=name) for verb in ("get", "delete"))
    if removal.derived:
        for kind in (removing.PODS, removing.CLAIMS):
            permissions.extend(Permission(verb, kind, namespace) for verb in ("list", "delete"))
    permissions.append(Permission("delete", "roles", namespace, name=removing.ROLE))
    return permissions


def prefer_control_plane(cluster: Cluster, workload: dict[str, Any]) -> None:
    """Give the workload an affinity for control plane nodes, which node faults do not target.

    Do so only if the cluster has such nodes, because GKE Autopilot denies an affinity with that key.
    """
    if Placement.from_cluster(cluster, ()).control_plane:
        term = {"weight": 100, "preference": {"matchExpressions": [{"key": CONTROL_PLANE, "operator": "Exists"}]}}
        affinity = {"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [term]}}
        workload["spec"]["template"]["spec"]["affinity"] = affinity


def _apply_rbac(cluster: Cluster, manifests: list[dict[str, Any]]) -> None:
    """Apply the RBAC manifests that the cluster does not already have."""
    for manifest in manifests:
        if not _is_up_to_date(cluster, manifest):
            apply_owned(cluster, manifest)


def _wait_until_ready(instance: SharedWorkload, within: float) -> None:
    """Wait until the janitor is ready. Otherwise raise NotInstalled, with the error from its log if there is one."""
    try:
        await_ready(instance, WORKLOAD.role, within)
    except NotInstalled as error:
        if poll_error := _poll_error(instance):
            raise NotInstalled(
                f"holdfast's janitor cannot read from the API server, so it could not revert faults ({poll_error}). "
                f"Check that NetworkPolicies and RBAC let the pods of the namespace {NAMESPACE} reach the API server."
            ) from error
        raise


def _poll_error(instance: SharedWorkload) -> str:
    """Return the error that the janitor logged if its latest poll of the API server failed, or else ""."""
    with contextlib.suppress(ApiError):
        for pod in instance.pods():
            last_line = instance.cluster.logs(NAMESPACE, pod["metadata"]["name"], "janitor", tail=1).strip()
            if last_line.startswith(_POLL_FAILED):
                return last_line.removeprefix(_POLL_FAILED)
    return ""


def _is_up_to_date(cluster: Cluster, manifest: dict[str, Any]) -> bool:
    """Return whether the janitor's role or binding already exists with the same rules and subjects."""
    kind = f"{manifest['kind'].lower()}s"
    metadata = manifest["metadata"]
    matches = cluster.list(kind, metadata.get("namespace", ""), fields=f"metadata.name={metadata['name']}")
    return any(
        existing.get("rules") == manifest.get("rules") and existing.get("subjects") == manifest.get("subjects")
        for existing in matches
    )


def _may_patch(cluster: Cluster, namespace: str) -> bool:
    """Return whether this account may patch pods. It can grant the janitor only what it has itself."""
    return cluster.allowed("patch", "pods", namespace)


def _role(
    namespace: str, rollout_kinds: Collection[str] = (), name: str = ROLE_NAME, *, patches_pods: bool = False
) -> list[dict[str, Any]]:
    """Return the Role and RoleBinding that let the janitor exec into pods, and patch workloads and NetworkPolicies."""
    rules = [
        {"apiGroups": [""], "resources": ["pods"], "verbs": ["get", "list"]},
        # A command over a websocket is a GET for older API servers and needs "create" in newer ones.
        {"apiGroups": [""], "resources": ["pods/exec"], "verbs": ["get", "create"]},
        # To restore pod templates and replica counts.
        {"apiGroups": ["apps"], "resources": ["deployments", "statefulsets"], "verbs": ["get", "patch"]},
        # To end network partitions.
        {"apiGroups": ["networking.k8s.io"], "resources": ["networkpolicies"], "verbs": ["get", "patch"]},
    ]
    if "StatefulSet" in rollout_kinds:  # which never replaces a pod that cannot start
        rules.append({"apiGroups": [""], "resources": ["pods"], "verbs": ["delete"]})
    if patches_pods:  # to restore the image of a pod that is held down
        rules.append({"apiGroups": [""], "resources": ["pods"], "verbs": ["patch"]})
    if "DaemonSet" in rollout_kinds:
        rules.append({"apiGroups": ["apps"], "resources": ["daemonsets"], "verbs": ["get", "patch"]})
    return _role_with_binding("Role", rules, namespace=namespace, name=name)


def _node_reader_role() -> list[dict[str, Any]]:
    """Return the ClusterRole and binding that let the janitor see whether a failed node is Ready again."""
    return _role_with_binding("ClusterRole", [{"apiGroups": [""], "resources": ["nodes"], "verbs": ["get"]}])


def _role_with_binding(kind: str, rules: list[dict[str, list[str]]], **extra_metadata: str) -> list[dict[str, Any]]:
    """Return a Role or ClusterRole with these rules, and its binding to the janitor's ServiceAccount."""
    metadata = {"name": ROLE_NAME, **extra_metadata, "labels": MANAGED}
    api = "rbac.authorization.k8s.io"
    binding = {
        "apiVersion": f"{api}/v1",
        "kind": f"{kind}Binding",
        "metadata": metadata,
        "roleRef": {"apiGroup": api, "kind": kind, "name": metadata["name"]},
        "subjects": [{"kind": "ServiceAccount", "name": "janitor", "namespace": NAMESPACE}],
    }
    return [{"apiVersion": f"{api}/v1", "kind": kind, "metadata": metadata, "rules": rules}, binding]
