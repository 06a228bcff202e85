"""The token that authenticates requests to the observer. Whoever can read it from the API can query the observer.

It is stored in a Secret, or in a ConfigMap if the account may not create Secrets. Pods that merely have network access
can read neither.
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
_CONFIG_MAP_SUFFIX = "-c"  # ends the name of an observer whose token is in a ConfigMap
_KINDS = {"secretKeyRef": "secrets", "configMapKeyRef": "configmaps"}
_BYTES = 32


def usable_name(cluster: Cluster, name: str) -> str:
    """Return the name under which this account can install the observer. Raises `ApiError`.

    That is normally `name`. If the account may not read or create the Secret for the observer's token, "-c" is
    appended, which selects a variant that keeps the token in a ConfigMap.
    """
    try:
        cluster.get("secrets", f"{name}-token", NAMESPACE)
    except Forbidden:
        return name + _CONFIG_MAP_SUFFIX
    except NotFound:
        return name if cluster.allowed("create", "secrets", NAMESPACE) else name + _CONFIG_MAP_SUFFIX
    return name


def ensure_token(cluster: Cluster, workload: Json) -> None:
    """Create the observer's token unless it exists, and add it to the environment in the workload's manifest."""
    name, token = workload["metadata"]["name"], secrets.token_urlsafe(_BYTES)
    metadata = {"name": f"{name}-token", "labels": {**MANAGED, INSTANCE: name}}
    if name.endswith(_CONFIG_MAP_SUFFIX):
        reference, body = "configMapKeyRef", {"kind": "ConfigMap", "data": {"token": token}}
    else:
        reference = "secretKeyRef"
        body = {"kind": "Secret", "data": {"token": base64.b64encode(token.encode()).decode()}}
    with contextlib.suppress(Conflict):
        cluster.create(_KINDS[reference], {"apiVersion": "v1", "metadata": metadata, **body}, NAMESPACE)
    variable = {"name": _VARIABLE, "valueFrom": {reference: {"name": metadata["name"], "key": "token"}}}
    workload["spec"]["template"]["spec"]["containers"][0]["env"].append(variable)


def headers_for(cluster: Cluster, pod: Json) -> dict[str, str]:
    """Read an observer pod's token from its Secret or ConfigMap, and return it as an HTTP header.

    Return {} for a pod without a token. Raises `ApiError`.
    """
    for reference, location in _token_source(pod).items():
        stored = cluster.get(_KINDS[reference], location["name"], NAMESPACE)["data"][location["key"]]
        return {TOKEN_HEADER: base64.b64decode(stored).decode() if _KINDS[reference] == "secrets" else stored}
    return {}


def _token_source(pod: Json) -> Json:
    """Return the `valueFrom` of the pod's token variable, or {} if it has none."""
    for container in pod["spec"].get("containers", []):
        for variable in container.get("env", []):
            if variable["name"] == _VARIABLE:
                return dict(variable["valueFrom"])
    return {}
