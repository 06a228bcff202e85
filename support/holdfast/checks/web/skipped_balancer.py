"""Finds the load balancer of a website that the observer's requests do not pass."""

from __future__ import annotations

from urllib.parse import urlsplit

from holdfast.base.hosts import is_ip_address
from holdfast.kube import Forbidden, Json, NotFound
from holdfast.kube.balancers import bypass_phrase, describe_balancer, describe_bypassed_balancer
from holdfast.kube.lookups import try_list
from holdfast.kube.routes import Route, routes_for_host, routes_in
from holdfast.scenario.platform.installation import Installation

_ROUTE_KINDS = ("ingresses", "httproutes")  # the kinds that reveal their load balancer's address


def skipped_balancer(system: Installation) -> str:
    """Describe the load balancer that the observer's requests bypass, or return "" if there is none.

    The text follows the word "requests", as in "skip the load balancer 192.0.2.1 of the Service site".
    """
    site = system.profile.site
    if not system.platform.is_kubernetes:
        return ""
    if site.service:
        site_services = [
            service for service in _list_if_allowed(system, "services") if service["metadata"]["name"] == site.service
        ]
        return bypass_phrase(
            describe_balancer(site_services, [route for route in _read_routes(system) if route.service == site.service])
        )
    if not (site.address or site.is_address or site.host in system.ingress_by_node):  # at the controller's nodes
        nodes = {address.strip("[]") for address in system.ingress_by_node.values()}
        routes = [route for route in routes_for_host(_read_routes(system), site.hostname) if route.address not in nodes]
        return bypass_phrase(describe_balancer(_list_if_allowed(system, "services", site.entrance), routes))
    host = urlsplit(system.website.base).hostname or ""
    addresses = [host] if is_ip_address(host) else system.observer.ask_dns(host)
    if (services := try_list(system.cluster, "services")) is not None:
        return bypass_phrase(describe_bypassed_balancer(services, addresses))
    known = [*_list_if_allowed(system, "services"), *_list_if_allowed(system, "services", site.entrance)]
    possible_balancer = describe_balancer((), [route for route in _read_routes(system) if route.address in addresses])
    if skipped := bypass_phrase(describe_bypassed_balancer(known, addresses)):
        return skipped
    if possible_balancer:
        return f"may skip {possible_balancer} (the Services of other namespaces, which would tell, cannot be listed)"
    return ""


def _read_routes(system: Installation) -> list[Route]:
    """Return the routes that the namespace's Ingresses and HTTPRoutes define."""

    def gateway(namespace: str, name: str, resource: str) -> Json | None:
        try:
            return system.cluster.get(resource, name, namespace or system.namespace)
        except Forbidden, NotFound:  # it often belongs to another team
            return None

    return routes_in({kind: _list_if_allowed(system, kind) for kind in _ROUTE_KINDS}, gateway)


def _list_if_allowed(system: Installation, kind: str, namespace: str = "") -> list[Json]:
    """List the objects of a kind, by default in the system's namespace. Return [] if RBAC forbids that."""
    return try_list(system.cluster, kind, namespace or system.namespace) or []
