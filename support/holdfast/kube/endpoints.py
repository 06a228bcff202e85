"""Reads the addresses of a Service, also on a cluster that maintains only EndpointSlices."""

from __future__ import annotations

from holdfast.kube import Cluster, Json, NotFound

_HEADLESS_LABEL = "service.kubernetes.io/headless"  # DNS lists the pods of such a Service, whatever their ports


def read_endpoints(cluster: Cluster, namespace: str, service: str) -> Json | None:
    """Return the Service's Endpoints object, or its EndpointSlices in the same form. Return None if it has neither.

    The Endpoints object comes first, because Patroni records its leader in that object's annotations.
    """
    try:
        return cluster.get("endpoints", service, namespace)
    except NotFound:
        slices = cluster.list("endpointslices", namespace, f"kubernetes.io/service-name={service}")
    if not slices:
        return None
    # A dual-stack Service lists each pod twice. An Endpoints object has only the Service's first address family.
    if len({body.get("addressType") for body in slices}) > 1:
        family = cluster.get("services", service, namespace)["spec"]["ipFamilies"][0]
        slices = [body for body in slices if body["addressType"] == family]
    return {"metadata": {"name": service}, "subsets": [_as_subset(body) for body in slices]}


def routed_slices(cluster: Cluster, namespace: str, service: str) -> list[Json]:
    """Return the EndpointSlices of the pods that a Service sends requests to.

    A selected pod that lacks the Service's named target port gets none, and is listed in a slice without ports. Such
    slices are returned only if there is no other, so that a wrong target port can be reported.
    """
    slices = cluster.list("endpointslices", namespace, f"kubernetes.io/service-name={service}")
    routed = [body for body in slices if body.get("ports") or _HEADLESS_LABEL in body["metadata"].get("labels", {})]
    return routed or slices


def _as_subset(endpoint_slice: Json) -> Json:
    """Convert an EndpointSlice to an Endpoints subset."""
    subset: Json = {"addresses": [], "ports": endpoint_slice.get("ports") or []}
    for endpoint in endpoint_slice.get("endpoints") or []:
        conditions = endpoint.get("conditions", {})
        address = {"ip": endpoint["addresses"][0]}
        if "targetRef" in endpoint:
            address["targetRef"] = endpoint["targetRef"]
        if conditions.get("ready") is not False:
            subset["addresses"].append(address)
        elif not conditions.get("terminating"):
            subset.setdefault("notReadyAddresses", []).append(address)
    return subset
