"""Finds the addresses and ports to which a website's pods send their calls to a dependency.

A Service's backends are needed beside its own address, because a mesh or a CNI may choose one inside the calling pod.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from itertools import product

from holdfast.base.english import the
from holdfast.base.errors import Unknown
from holdfast.faults.node_agent.dependency import Destination
from holdfast.faults.node_agent.effects import addresses_of
from holdfast.kube import Cluster, Forbidden, Json, NotFound
from holdfast.platforms.kubernetes.workloads import WorkloadReader
from holdfast.profiles import Profile
from holdfast.profiles.addresses import parse_address

_Endpoint = tuple[str, int]
_SERVICE_HOST = re.compile(r"(?P<service>[a-z0-9-]+)(\.(?P<namespace>[a-z0-9-]+)(\.svc(\..*)?)?)?")
_MESH_TUNNEL_PORTS = (4143, 15008)  # Linkerd and Istio's ambient mode carry all calls to a pod through one port


def destination_of(cluster: Cluster, profile: Profile, name: str) -> Destination:
    """Return where the calls go to an entry of `uses` that is a workload or an address."""
    if name in profile.workloads:
        return Destination(name, sorted(_workload_endpoints(cluster, profile, name)))
    address = parse_address(name)
    backends: set[_Endpoint] = set()
    remedy = ""
    if match := _SERVICE_HOST.fullmatch(address.host):
        namespace = match["namespace"] or profile.cluster.namespace
        try:
            service = cluster.get("services", match["service"], namespace)
            for port in service["spec"].get("ports") or []:
                if port["port"] == address.port:
                    backends |= _backends(_list_slices(cluster, namespace), service, port)
        except NotFound:
            pass  # an outside host such as example.org
        except Forbidden:  # under kube-proxy, the address from DNS is enough
            remedy = (
                "If it is a Service, and a mesh or Cilium's socket load balancer chooses its pod, "
                f"let this account get services and list endpointslices in the namespace {namespace}."
            )
    return Destination(name, sorted(backends), address.host, address.port, remedy)


def _workload_endpoints(cluster: Cluster, profile: Profile, name: str) -> set[_Endpoint]:
    """Return the ports of a workload's pods, and of the Services that lead to them. Raise Unknown without a pod."""
    entry, namespace = profile.entry(name), profile.namespace_of(name)
    pods = WorkloadReader(cluster, profile).pod_objects(name)
    endpoints: set[_Endpoint] = set()
    for pod in pods:
        ports = {entry.port, entry.grpc, *_MESH_TUNNEL_PORTS} - {0}
        for container in pod["spec"]["containers"]:
            ports.update(port["containerPort"] for port in container.get("ports", []))
        endpoints.update(product(addresses_of(pod), ports))
    if not endpoints:
        raise Unknown(f"{the(name)} has no running pod, so it is down before any fault")

    pod_names = {pod["metadata"]["name"] for pod in pods}
    slices = _list_slices(cluster, namespace)
    for service in cluster.list("services", namespace):
        if not _leads_to(slices, service, pod_names):
            continue
        cluster_ips = [address for address in service["spec"].get("clusterIPs", []) if address != "None"]
        for port in service["spec"].get("ports") or []:
            endpoints.update((address, port["port"]) for address in cluster_ips)
            endpoints |= _backends(slices, service, port)
    return endpoints


def _list_slices(cluster: Cluster, namespace: str) -> list[Json]:
    """Return the namespace's EndpointSlices that hold IP addresses."""
    return [body for body in cluster.list("endpointslices", namespace) if body.get("addressType") != "FQDN"]


def _slices_of(slices: Sequence[Json], service: Json) -> list[Json]:
    name = service["metadata"]["name"]
    return [body for body in slices if body["metadata"].get("labels", {}).get("kubernetes.io/service-name") == name]


def _leads_to(slices: Sequence[Json], service: Json, pod_names: set[str]) -> bool:
    """Return whether one of these pods is behind the Service. Addresses would not tell: hostNetwork pods share them."""
    for body in _slices_of(slices, service):
        if any(endpoint.get("targetRef", {}).get("name") in pod_names for endpoint in body.get("endpoints") or []):
            return True
    return False


def _backends(slices: Sequence[Json], service: Json, service_port: Json) -> set[_Endpoint]:
    """Return the addresses and ports behind one port of a Service, ready or not."""
    backends: set[_Endpoint] = set()
    for body in _slices_of(slices, service):
        for port, endpoint in product(body.get("ports") or [], body.get("endpoints") or []):
            if port.get("port") and port.get("name", "") == service_port.get("name", ""):
                backends.update((address, port["port"]) for address in endpoint["addresses"])
    return backends
