"""A small Kubernetes client: objects, exec, logs, watches and the pod proxy."""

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
