"""Installs the janitor, and grants it the RBAC permissions to revert faults in one namespace."""

from __future__ import annotations

import contextlib
from collections.abc import Collection
from pathlib import Path
from typing import Any

from holdfast.kube.client import Cluster
from holdfast.kube.errors import ApiError
from holdfast.observer.install import NAMESPACE, NotInstalled, Workload
from holdfast.profiles.observer import Source

_HERE = Path(__file__).parent
_NAME = "holdfast-janitor"
_POLL_FAILED = "could not look: "  # as the agent logs it
_PACKAGES = ("websocket-client",)  # runs commands in containers
WORKLOAD = Workload(
    "deployments", "janitor", _HERE / "manifests/janitor.yaml", _HERE / "janitor_agent", "janitor-agent", _PACKAGES
)


def ensure(
    cluster: Cluster,
    source: Source,
    system_namespace: str,
    within: float,
    *,
    machines: bool = False,
    released: Collection[str] = (),
) -> str:
    """Installs or updates the janitor, gives it its narrow role in the system's namespace, waits until it is ready.

    `machines`: node faults are possible, so it may also read nodes. `released`: the kinds that may be rolled out.
    Returns its name. Raises NotInstalled when it does not become ready, ApiError when the cluster refuses.
    """
    try:
        WORKLOAD.ensure(cluster, source, within)
    except NotInstalled as error:
        if blind := _poll_error(cluster):
            raise NotInstalled(
                f"The suite's janitor cannot read from the API server, so it could revert nothing ({blind}). "
                f"Let the pods of the namespace {NAMESPACE} reach the API server: look at its NetworkPolicies and RBAC."
            ) from error
        raise
    for body in [*_role(system_namespace, released), *(_node_reader() if machines else [])]:
        if not _there(cluster, body):
            cluster.apply(body)
    return WORKLOAD.name


def _poll_error(cluster: Cluster) -> str:
    """The error in the janitor's last log line, if its last poll failed."""
    with contextlib.suppress(ApiError):
        for pod in cluster.list("pods", NAMESPACE, "holdfast.dev/role=janitor"):
            last = cluster.logs(NAMESPACE, pod["metadata"]["name"], "janitor", tail=1).strip()
            if last.startswith(_POLL_FAILED):
                return last.removeprefix(_POLL_FAILED)
    return ""


def _there(cluster: Cluster, body: dict[str, Any]) -> bool:
    kind = f"{body['kind'].lower()}s"
    found = cluster.list(kind, body["metadata"].get("namespace", ""), fields=f"metadata.name={_NAME}")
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
    metadata = {"name": _NAME, **where, "labels": {"app.kubernetes.io/managed-by": "holdfast"}}
    api = "rbac.authorization.k8s.io"
    binding = {
        "apiVersion": f"{api}/v1",
        "kind": f"{kind}Binding",
        "metadata": metadata,
        "roleRef": {"apiGroup": api, "kind": kind, "name": _NAME},
        "subjects": [{"kind": "ServiceAccount", "name": "janitor", "namespace": NAMESPACE}],
    }
    return [{"apiVersion": f"{api}/v1", "kind": kind, "metadata": metadata, "rules": rules}, binding]
