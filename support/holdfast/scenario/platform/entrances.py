"""The nodes at whose own address an ingress controller listens."""

from __future__ import annotations

from holdfast.base.hosts import bracketed
from holdfast.base.waiting import Unknown
from holdfast.kube import Cluster, Json
from holdfast.kube.workloads import is_ready
from holdfast.observer.placement import CONTROL_PLANE


def ingresses_by_node(cluster: Cluster, namespace: str) -> dict[str, str]:
    """The address of each node with a ready ingress controller pod. Raises Unknown when there is none."""
    pods = cluster.list("pods", namespace)
    carrying = {body["spec"].get("nodeName") for body in pods if is_ready(body) and is_ingress_pod(body)}
    nodes = [body for body in cluster.list("nodes") if body["metadata"]["name"] in carrying]
    found = {body["metadata"]["name"]: bracketed(_address(body)) for body in sorted(nodes, key=_control_plane_first)}
    if not found:
        raise Unknown(f'no node has a ready ingress controller (namespace "{namespace}")')
    return found


def is_ingress_pod(pod: Json) -> bool:
    """Whether it has hostPort 80 or 443, whichever ingress controller it is."""
    return any(port.get("hostPort") in (80, 443) for one in pod["spec"]["containers"] for port in one.get("ports", ()))


def _control_plane_first(body: Json) -> tuple[bool, str]:
    return CONTROL_PLANE not in body["metadata"].get("labels", {}), body["metadata"]["name"]


def _address(body: Json) -> str:
    return next(str(entry["address"]) for entry in body["status"]["addresses"] if entry["type"] == "InternalIP")
