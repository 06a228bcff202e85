"""A small Kubernetes client: objects, exec, logs and the pod proxy."""

from holdfast.kube.client import Cluster
from holdfast.kube.errors import ApiError, Conflict, Forbidden, NotFound, Unreachable
from holdfast.kube.execution import ExecResult
from holdfast.kube.kinds import Json

__all__ = ["ApiError", "Cluster", "Conflict", "ExecResult", "Forbidden", "Json", "NotFound", "Unreachable"]
