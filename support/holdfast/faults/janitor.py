"""The suite's side of the janitor: brings it into the cluster and lets it mend in one system's namespace."""

from __future__ import annotations

import contextlib
from pathlib import Path
from typing import Any

from holdfast.kube.client import Cluster
from holdfast.kube.errors import ApiError
from holdfast.observer.install import NAMESPACE, NotInstalled, Workload
from holdfast.profiles.observer import Source

_HERE = Path(__file__).parent
_NAME = "holdfast-janitor"
_BLIND = "could not look: "  # as the agent logs it
_PACKAGES = ("websocket-client",)  # runs commands in containers
WORKLOAD = Workload(
    "deployments", "janitor", _HERE / "manifests/janitor.yaml", _HERE / "janitor_agent.py", "janitor-agent", _PACKAGES
)


def ensure(cluster: Cluster, source: Source, system_namespace: str, within: float, *, machines: bool = False) -> None:
    """Installs or updates the janitor, gives it its narrow role in the system's namespace, waits until it is ready.

    `machines`: the platform can make machines fail, so it may also look whether they are back.
    Raises NotInstalled when it does not become ready, ApiError when the cluster refuses.
    """
    try:
        WORKLOAD.ensure(cluster, source, within)
    except NotInstalled as error:
        if blind := _why_blind(cluster):
            raise NotInstalled(
                f"The suite's janitor cannot read from the API server, so it could mend nothing ({blind}). "
                f"Let the pods of the namespace {NAMESPACE} reach the API server: look at its NetworkPolicies and RBAC."
            ) from error
        raise
    for body in [*_role(system_namespace), *(_looking_at_machines() if machines else [])]:
        if not _there(cluster, body):
            cluster.apply(body)


def _why_blind(cluster: Cluster) -> str:
    """The janitor's last line, if it tells of a look that has failed."""
    with contextlib.suppress(ApiError):
        for pod in cluster.list("pods", NAMESPACE, "holdfast.dev/role=janitor"):
            last = cluster.logs(NAMESPACE, pod["metadata"]["name"], "janitor", tail=1).strip()
            if last.startswith(_BLIND):
                return last.removeprefix(_BLIND)
    return ""


def _there(cluster: Cluster, body: dict[str, Any]) -> bool:
    kind = f"{body['kind'].lower()}s"
    found = cluster.list(kind, body["metadata"].get("namespace", ""), fields=f"metadata.name={_NAME}")
    return any(one.get("rules") == body.get("rules") and one.get("subjects") == body.get("subjects") for one in found)


def _role(namespace: str) -> list[dict[str, Any]]:
    """Look at pods, run commands in them, put workloads and policies back; only where the suite was pointed to."""
    metadata = {"name": _NAME, "namespace": namespace, "labels": {"app.kubernetes.io/managed-by": "holdfast"}}
    api = "rbac.authorization.k8s.io"
    role = {
        "apiVersion": f"{api}/v1",
        "kind": "Role",
        "metadata": metadata,
        "rules": [
            {"apiGroups": [""], "resources": ["pods"], "verbs": ["get", "list"]},
            # A command over a websocket is a GET for older API servers and needs "create" in newer ones.
            {"apiGroups": [""], "resources": ["pods/exec"], "verbs": ["get", "create"]},
            # A release is taken back by putting the description of the pods back as it was, and what was stopped gets
            # its size back.
            {"apiGroups": ["apps"], "resources": ["deployments", "statefulsets"], "verbs": ["get", "patch"]},
            # Parts that were cut off from each other by a policy are let in again.
            {"apiGroups": ["networking.k8s.io"], "resources": ["networkpolicies"], "verbs": ["get", "patch"]},
        ],
    }
    binding = {
        "apiVersion": f"{api}/v1",
        "kind": "RoleBinding",
        "metadata": metadata,
        "roleRef": {"apiGroup": api, "kind": "Role", "name": _NAME},
        "subjects": [{"kind": "ServiceAccount", "name": "janitor", "namespace": NAMESPACE}],
    }
    return [role, binding]


def _looking_at_machines() -> list[dict[str, Any]]:
    """Read one machine's state: a record of a machine fault is struck out when the machine is back."""
    metadata = {"name": _NAME, "labels": {"app.kubernetes.io/managed-by": "holdfast"}}
    api = "rbac.authorization.k8s.io"
    role = {
        "apiVersion": f"{api}/v1",
        "kind": "ClusterRole",
        "metadata": metadata,
        "rules": [{"apiGroups": [""], "resources": ["nodes"], "verbs": ["get"]}],
    }
    binding = {
        "apiVersion": f"{api}/v1",
        "kind": "ClusterRoleBinding",
        "metadata": metadata,
        "roleRef": {"apiGroup": api, "kind": "ClusterRole", "name": _NAME},
        "subjects": [{"kind": "ServiceAccount", "name": "janitor", "namespace": NAMESPACE}],
    }
    return [role, binding]
