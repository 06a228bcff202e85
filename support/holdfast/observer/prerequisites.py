"""Checks that the objects which holdfast's pods read at start-up still exist: their code and their token."""

from __future__ import annotations

from holdfast.kube import Json
from holdfast.kube.client import Cluster
from holdfast.kube.errors import NotFound
from holdfast.observer import token
from holdfast.observer.install import NAMESPACE


def code_and_token_exist(cluster: Cluster, workload: Json) -> bool:
    """Return whether the workload's code ConfigMap and token still exist. Raises `ApiError`.

    Running pods stay Ready without them, but can be neither queried nor replaced.
    """
    try:
        cluster.get("configmaps", workload["metadata"]["name"], NAMESPACE)
        token.headers_for(cluster, workload["spec"]["template"])
    except NotFound:
        return False
    return True
