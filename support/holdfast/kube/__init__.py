"""Kubernetes as the suite sees it: objects, commands inside containers, logs, watches, ways to a pod."""

from holdfast.kube.client import Cluster
from holdfast.kube.errors import ApiError, Conflict, Forbidden, NotFound, Unreachable, WatchExpired
from holdfast.kube.execution import ExecResult
from holdfast.kube.kinds import Json

__all__ = [
    "ApiError",
    "Cluster",
    "Conflict",
    "ExecResult",
    "Forbidden",
    "Json",
    "NotFound",
    "Unreachable",
    "WatchExpired",
]
