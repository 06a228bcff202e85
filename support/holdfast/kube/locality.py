"""Decides whether a connection from a pod to a host stays inside the cluster."""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Callable, Iterator, Sequence

from holdfast.kube.client import Cluster
from holdfast.kube.errors import Forbidden
from holdfast.kube.kinds import Json
from holdfast.kube.lookups import find, try_list

_SERVICE_NAME = re.compile(r"(?:[^.]+\.)?(?P<name>[^.]+)\.(?P<namespace>[^.]+)\.svc(?:\.cluster\.local\.?)?")
_SHORT_SERVICE_NAME = re.compile(r"(?P<name>[^.]+)\.(?P<namespace>[^.]+)")

Resolve = Callable[[str], Sequence[str]]  # looks a name up in the cluster's DNS


def is_in_cluster(cluster: Cluster, host: str, namespaces: Sequence[str], resolve: Resolve) -> bool:
    """Return whether a host is loopback, a Service in front of pods, or the IP address of a node or such a Service.

    `namespaces` are searched for an IP address if the account may not list all Services. Raises ApiError.
    """
    try:
        address = ipaddress.ip_address(host)
    except ValueError:
        return host == "localhost" or _is_service_name(cluster, host, resolve)
    if address.is_loopback or str(address) in _node_addresses(cluster):
        return True
    for service in _readable_services(cluster, namespaces):
        if str(address) in _service_addresses(service):
            return _leads_to_pods(cluster, service)
    return False


def _is_service_name(cluster: Cluster, host: str, resolve: Resolve) -> bool:
    name, separator, _ = host.partition(".svc.")
    if separator and not _SERVICE_NAME.fullmatch(host):  # the cluster may have a domain of its own
        addresses = set(resolve(host))
        if addresses and addresses == set(resolve(f"{name}.svc")):
            host = f"{name}.svc"
    match = _SERVICE_NAME.fullmatch(host) or _SHORT_SERVICE_NAME.fullmatch(host)
    if not match:
        return False
    try:
        service = find(cluster, "services", match["name"], match["namespace"])
    except Forbidden:  # such as the Service of another team's gateway, or example.org
        services = try_list(cluster, "services", match["namespace"])
        if services is None:  # it may be an ExternalName
            return False
        service = next((body for body in services if body["metadata"]["name"] == match["name"]), {})
    if not service:
        return match.re is _SERVICE_NAME  # it leads nowhere, whereas a short name may be a public domain
    return _leads_to_pods(cluster, service)


def _leads_to_pods(cluster: Cluster, service: Json) -> bool:
    """Return False for a Service that only gives a name to an outside host, by DNS or by its own endpoints."""
    spec, metadata = service.get("spec", {}), service["metadata"]
    if spec.get("type") == "ExternalName":
        return bool(_SERVICE_NAME.fullmatch(spec["externalName"]))
    if spec.get("selector"):
        return True
    endpoints: list[Json] = []
    for endpoint_slice in try_list(cluster, "endpointslices", metadata["namespace"]) or ():
        if endpoint_slice["metadata"].get("labels", {}).get("kubernetes.io/service-name") == metadata["name"]:
            endpoints += endpoint_slice.get("endpoints") or ()
    return bool(endpoints) and all(endpoint.get("targetRef", {}).get("kind") == "Pod" for endpoint in endpoints)


def _node_addresses(cluster: Cluster) -> Iterator[str]:
    for node in try_list(cluster, "nodes") or ():
        for entry in node.get("status", {}).get("addresses", ()):
            yield entry["address"]


def _readable_services(cluster: Cluster, namespaces: Sequence[str]) -> Iterator[Json]:
    if (services := try_list(cluster, "services")) is not None:
        yield from services
        return
    for namespace in namespaces:
        yield from try_list(cluster, "services", namespace) or ()


def _service_addresses(service: Json) -> list[str]:
    """Return the IP addresses that kube-proxy routes straight to a Service's endpoints."""
    spec = service.get("spec", {})
    balancers = service.get("status", {}).get("loadBalancer", {}).get("ingress") or ()
    direct = [balancer.get("ip", "") for balancer in balancers if balancer.get("ipMode") != "Proxy"]
    return [spec.get("clusterIP", ""), *spec.get("clusterIPs", ()), *spec.get("externalIPs", ()), *direct]
