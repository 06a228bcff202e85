"""Functions that read Kubernetes objects, which are plain dictionaries as `Cluster` returns them."""

from holdfast.kube.control_plane import not_ready_after
from holdfast.kube.kinds import ResourceKind
from holdfast.kube.lookups import find, stored_text
from holdfast.kube.quantities import container_limit
from holdfast.kube.workloads import claims_of, is_ready, list_owned_pods, mount_containing, outlives_pod
from holdfast.scenario.platform.mounts import mount_point

__all__ = [
    "ResourceKind",
    "claims_of",
    "container_limit",
    "find",
    "is_ready",
    "list_owned_pods",
    "mount_containing",
    "mount_point",
    "not_ready_after",
    "outlives_pod",
    "stored_text",
]
