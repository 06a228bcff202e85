"""Whether what the pods of a workload read when they start is still there: their code and their token."""

from __future__ import annotations

from holdfast.kube import Json
from holdfast.kube.client import Cluster
from holdfast.kube.errors import NotFound
from holdfast.observer import token
from holdfast.observer.install import NAMESPACE


def are_there(cluster: Cluster, workload: Json) -> bool:
    """Running pods stay Ready without them, but cannot be asked or replaced. Raises ApiError."""
    try:
        cluster.get("configmaps", workload["metadata"]["name"], NAMESPACE)
        token.headers_for(cluster, workload["spec"]["template"])
    except NotFound:
        return False
    return True
