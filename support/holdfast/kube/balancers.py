"""Detects when requests from inside the cluster bypass the load balancer that customers use.

kube-proxy sends a request for the `ip` of a LoadBalancer Service straight to its pods, unless the cloud has set
`ipMode: Proxy` (KEP-1860). A load balancer that has a host name, or belongs to no Service, is not bypassed.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable

from holdfast.kube.kinds import Json
from holdfast.kube.routes import Route, load_balancer_address


def describe_bypassed_balancer(services: Iterable[Json], addresses: Collection[str]) -> str:
    """Describe the load balancer that in-cluster requests to these IP addresses bypass, or return "" if none."""
    for service in services:
        for ingress in service.get("status", {}).get("loadBalancer", {}).get("ingress") or []:
            if ingress.get("ip") in addresses and ingress.get("ipMode") != "Proxy":
                return _describe_service_balancer(service, ingress["ip"])
    return ""


def describe_balancer(services: Iterable[Json], routes: Iterable[Route]) -> str:
    """Describe the first load balancer of these Services or routes, or return "" if they have none."""
    for service in services:
        if address := load_balancer_address(service):
            return _describe_service_balancer(service, address)
    for route in routes:
        if route.address:
            return f"the load balancer {route.address} of {route.source}"
    return ""


def bypass_phrase(balancer: str) -> str:
    """Return "skip <balancer>" to complete "requests from inside the cluster ...", or "" without a balancer."""
    return f"skip {balancer}" if balancer else ""


def _describe_service_balancer(service: Json, address: str) -> str:
    return f"the load balancer {address} of the Service {service['metadata']['name']}"
