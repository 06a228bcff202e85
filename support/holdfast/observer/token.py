"""The token that an observer demands. Its pods name the object that holds it, so whoever may read that can ask them.

That is a Secret; for an account that may make none, a ConfigMap. Pods on the network can read neither.
"""

from __future__ import annotations

import base64
import contextlib
import secrets

from holdfast.kube import Json
from holdfast.kube.client import Cluster
from holdfast.kube.errors import Conflict, Forbidden, NotFound
from holdfast.observer.agent import TOKEN_HEADER
from holdfast.observer.install import INSTANCE, MANAGED, NAMESPACE

_VARIABLE = "OBSERVER_TOKEN"
_IN_CONFIG_MAP = "-c"  # after the name of such an observer
_KINDS = {"secretKeyRef": "secrets", "configMapKeyRef": "configmaps"}
_BYTES = 32


def usable_name(cluster: Cluster, name: str) -> str:
    """The name of the observer of this version whose token the account can keep. Raises ApiError."""
    try:
        cluster.get("secrets", f"{name}-token", NAMESPACE)
    except Forbidden:
        return name + _IN_CONFIG_MAP
    except NotFound:
        return name if cluster.allowed("create", "secrets", NAMESPACE) else name + _IN_CONFIG_MAP
    return name


def provide(cluster: Cluster, workload: Json) -> None:
    """Makes the token unless it is there, and lets the pods of a workload that is yet to be made have it."""
    name, token = workload["metadata"]["name"], secrets.token_urlsafe(_BYTES)
    metadata = {"name": f"{name}-token", "labels": {**MANAGED, INSTANCE: name}}
    if name.endswith(_IN_CONFIG_MAP):
        reference, body = "configMapKeyRef", {"kind": "ConfigMap", "data": {"token": token}}
    else:
        reference, body = (
            "secretKeyRef",
            {"kind": "Secret", "data": {"token": base64.b64encode(token.encode()).decode()}},
        )
    with contextlib.suppress(Conflict):
        cluster.create(_KINDS[reference], {"apiVersion": "v1", "metadata": metadata, **body}, NAMESPACE)
    variable = {"name": _VARIABLE, "valueFrom": {reference: {"name": metadata["name"], "key": "token"}}}
    workload["spec"]["template"]["spec"]["containers"][0]["env"].append(variable)


def headers_for(cluster: Cluster, pod: Json) -> dict[str, str]:
    """What an agent wants to see; nothing for one of an earlier release. Raises ApiError."""
    variables = (one for container in pod["spec"].get("containers", []) for one in container.get("env", []))
    for reference, where in next((one["valueFrom"] for one in variables if one["name"] == _VARIABLE), {}).items():
        kept = cluster.get(_KINDS[reference], where["name"], NAMESPACE)["data"][where["key"]]
        return {TOKEN_HEADER: base64.b64decode(kept).decode() if _KINDS[reference] == "secrets" else kept}
    return {}
