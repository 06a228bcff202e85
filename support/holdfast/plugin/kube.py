"""Functions that read Kubernetes objects, which are plain dictionaries as `Cluster` returns them."""

from holdfast.kube.quantities import container_limit
from holdfast.kube.workloads import is_ready, list_owned_pods, outlives_pod

__all__ = ["container_limit", "is_ready", "list_owned_pods", "outlives_pod"]
