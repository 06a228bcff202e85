"""What a cordon may do to other teams, for `holdfast profile check`."""

from __future__ import annotations

from collections.abc import Collection

from holdfast.kube import Cluster, Json
from holdfast.kube.workloads import is_finished

IN_ANSWER = (
    "Others may answer a cordon, in any namespace: CloudNativePG switches over every Cluster whose primary is on the "
    "node, and Zalando's operator moves every master from it, a lone one with downtime."
)
_LEADING = ("primary", "master", "leader")


def foreign_primaries(cluster: Cluster, node: str, namespace: str, own: Collection[str]) -> list[str]:
    """The pods on a node that are labelled as a primary, but for the `own` of this namespace. Raises ApiError."""
    pods = cluster.list("pods", fields=f"spec.nodeName={node}")
    leading = [pod["metadata"] for pod in pods if pod["spec"].get("nodeName") == node and _leads(pod)]
    named = ((one.get("namespace", namespace), one["name"]) for one in leading)
    return sorted(f"{home}/{name}" for home, name in named if home != namespace or name not in own)


def _leads(pod: Json) -> bool:
    """Operators differ in the label, but all end it so: cnpg.io/instanceRole, spilo-role, role."""
    labels = pod["metadata"].get("labels") or {}
    return not is_finished(pod) and any(key.lower().endswith("role") and labels[key] in _LEADING for key in labels)
