"""Chooses the nodes on which the Job that uncordons a drained node may run."""

from __future__ import annotations

from holdfast.faults.janitor_tolerations import TRANSIENT_TAINT_PREFIX, toleration_for
from holdfast.kube import Cluster, Json
from holdfast.kube.workloads import has_blocking_taint, is_ready
from holdfast.observer.install import NAMESPACE, ROLE
from holdfast.observer.placement import Placement, is_staying


def uncordon_placement(cluster: Cluster, drained: str, image: str) -> Json:
    """Return the node affinity and the tolerations of the Job's pod. Raises `ApiError`.

    Without an affinity, the scheduler prefers the node with the fewest pods. That node may have failed unnoticed, be
    about to be removed, or lack the image. The pod tolerates only the permanent taints of the chosen nodes, so
    Kubernetes replaces it if its node fails.
    """
    placement = Placement.from_cluster(cluster, ())
    observers = cluster.list("pods", NAMESPACE, f"{ROLE}=observer")
    nodes_with_image = {pod["spec"].get("nodeName") for pod in observers if is_ready(pod) and image in _images(pod)}

    def rank(node: Json) -> tuple[bool, bool, bool]:
        """Return a sort key that puts the best nodes first."""
        return _name(node) == drained, _name(node) not in nodes_with_image, has_blocking_taint(node)

    eligible = placement.eligible_nodes
    healthy = [node for node in placement.nodes if _name(node) in eligible and _is_healthy(node)]
    best_rank = min(map(rank, healthy), default=None)
    chosen = [node for node in healthy if rank(node) == best_rank]
    tolerations: list[Json] = []
    for node in chosen:
        for toleration in map(toleration_for, _taints(node)):
            if toleration not in tolerations:
                tolerations.append(toleration)
    names = [_name(node) for node in chosen] or [drained]
    # matchFields allows only one value, so use one term per node.
    terms = [{"matchFields": [{"key": "metadata.name", "operator": "In", "values": [name]}]} for name in names]
    affinity = {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": terms}}}
    return {"affinity": affinity, "tolerations": tolerations}


def _is_healthy(node: Json) -> bool:
    """Return whether a node is Ready, is not about to be removed, and has no taint such as disk pressure."""
    return is_staying(node) and not any(taint["key"].startswith(TRANSIENT_TAINT_PREFIX) for taint in _taints(node))


def _images(pod: Json) -> list[str]:
    return [container["image"] for container in pod["spec"].get("containers", [])]


def _taints(node: Json) -> list[Json]:
    return node.get("spec", {}).get("taints") or []


def _name(node: Json) -> str:
    return str(node["metadata"]["name"])
