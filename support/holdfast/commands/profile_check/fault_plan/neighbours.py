"""What a cordon may do to other teams, for `holdfast profile check`."""

from __future__ import annotations

from collections.abc import Collection

from holdfast.kube import Cluster, Json
from holdfast.kube.references import reference_to
from holdfast.kube.workloads import is_finished

CORDON_WARNING = (
    "Operators in any namespace may react to a cordon: CloudNativePG switches over every Cluster whose primary is on "
    "the node. Zalando's operator moves every primary off it, with downtime if there is no replica."
)
_PRIMARY_ROLES = ("primary", "master", "leader")


def foreign_primaries(cluster: Cluster, node: str, namespace: str, profile_pods: Collection[str]) -> list[str]:
    """Return `namespace/name` of each pod on the node that is labelled as a primary. Raises ApiError.

    The `profile_pods`, as named from `namespace`, are left out.
    """
    pods = cluster.list("pods", fields=f"spec.nodeName={node}")
    primaries = [pod["metadata"] for pod in pods if pod["spec"].get("nodeName") == node and _is_primary(pod)]
    identities = ((metadata.get("namespace", namespace), metadata["name"]) for metadata in primaries)
    return sorted(
        f"{pod_namespace}/{name}"
        for pod_namespace, name in identities
        if reference_to(pod_namespace, name, namespace) not in profile_pods
    )


def _is_primary(pod: Json) -> bool:
    """Return whether a running pod is labelled as a primary.

    Operators use different labels, but all end in "role": cnpg.io/instanceRole, spilo-role, role.
    """
    labels = pod["metadata"].get("labels") or {}
    return not is_finished(pod) and any(
        key.lower().endswith("role") and labels[key] in _PRIMARY_ROLES for key in labels
    )
