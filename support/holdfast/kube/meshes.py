"""Recognises the sidecars and waypoints that a service mesh adds to pods and Services."""

from __future__ import annotations

from collections.abc import Collection, Sequence

from holdfast.kube import Cluster, Json

# The sidecar container names of Istio, Linkerd, Consul and Kuma.
SIDECARS = ("istio-proxy", "linkerd-proxy", "consul-dataplane", "kuma-sidecar")
# Istio's ambient mode gives the kubelet's probes these source addresses.
AMBIENT_KUBELET = ("169.254.7.127", "fd16:9254:7127:1337:ffff:ffff:ffff:ffff")
USE_WAYPOINT = "istio.io/use-waypoint"
_AMBIENT = "ambient.istio.io/redirection"


def containers_without_sidecars(spec: Json) -> Sequence[Json]:
    """Return a pod spec's containers without mesh sidecars, or all of them if it has no others, as in a gateway."""
    containers: Sequence[Json] = spec.get("containers") or []
    return [container for container in containers if container.get("name") not in SIDECARS] or containers


def services_behind_waypoint(cluster: Cluster, namespace: str, pod: Json, addresses: Collection[str]) -> list[str]:
    """Return the names of the Services behind an Istio waypoint that either select this pod or have one of these IPs.

    Headless Services are skipped. The result is empty unless the pod is in Istio's ambient mode.
    """
    if (pod["metadata"].get("annotations") or {}).get(_AMBIENT) != "enabled":
        return []
    default_waypoint = _labels(cluster.get("namespaces", namespace)).get(USE_WAYPOINT, "none")
    names = []
    for service in cluster.list("services", namespace):
        spec = service["spec"]
        cluster_ips = spec.get("clusterIPs") or [spec.get("clusterIP")]
        if cluster_ips == ["None"]:  # headless
            continue
        selects_pod = bool(spec.get("selector")) and spec["selector"].items() <= _labels(pod).items()
        has_address = any(ip in addresses for ip in cluster_ips)
        if (selects_pod or has_address) and _labels(service).get(USE_WAYPOINT, default_waypoint) != "none":
            names.append(service["metadata"]["name"])
    return sorted(names)


def services_at(cluster: Cluster, namespace: str, addresses: Collection[str]) -> list[tuple[str, int]]:
    """Return the cluster IP and first port of each Service that has one of these addresses."""
    if not addresses:
        return []
    endpoints = []
    for service in cluster.list("services", namespace):
        spec = service["spec"]
        if spec.get("clusterIP") in addresses and spec.get("ports"):
            endpoints.append((spec["clusterIP"], spec["ports"][0]["port"]))
    return endpoints


def _labels(body: Json) -> Json:
    return body["metadata"].get("labels") or {}
