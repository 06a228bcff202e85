"""Finds the load balancer of a website that the observer's requests do not pass."""

from __future__ import annotations

from urllib.parse import urlsplit

from holdfast.base.hosts import is_address
from holdfast.kube import ApiError, Json
from holdfast.kube.balancers import in_front, short_cut, skip
from holdfast.kube.lookups import try_list
from holdfast.kube.routes import Route, of_host, routes_in
from holdfast.scenario.platform.installation import Installation

_ROUTES = ("ingresses", "httproutes")  # those that tell the address of their balancer


def skipped_balancer(system: Installation) -> str:
    """Completes "its requests ...", such as "skip the load balancer 192.0.2.1 of the Service site"; else empty."""
    site = system.profile.site
    if site.service:
        own = [one for one in _listed(system, "services") if one["metadata"]["name"] == site.service]
        return skip(in_front(own, [one for one in _routes(system) if one.service == site.service]))
    if not (site.address or site.is_address or site.host in system.entrances):  # at the controller's nodes
        nodes = {one.strip("[]") for one in system.entrances.values()}
        routes = [one for one in of_host(_routes(system), site.hostname) if one.address not in nodes]
        return skip(in_front(_listed(system, "services", site.entrance), routes))
    host = urlsplit(system.website.base).hostname or ""
    addresses = [host] if is_address(host) else system.observer.ask_dns(host)
    if (services := try_list(system.cluster, "services")) is not None:
        return skip(short_cut(services, addresses))
    known = [*_listed(system, "services"), *_listed(system, "services", site.entrance)]
    perhaps = in_front((), [one for one in _routes(system) if one.address in addresses])
    return skip(short_cut(known, addresses)) or (
        perhaps and f"may skip {perhaps} (the Services of other namespaces, which would tell, cannot be listed)"
    )


def _routes(system: Installation) -> list[Route]:
    def gateway(namespace: str, name: str, resource: str) -> Json | None:
        try:
            return system.cluster.get(resource, name, namespace or system.namespace)
        except ApiError:  # it often belongs to another team
            return None

    return routes_in({kind: _listed(system, kind) for kind in _ROUTES}, gateway)


def _listed(system: Installation, kind: str, namespace: str = "") -> list[Json]:
    """Lists a kind in the system's namespace or another; nothing when RBAC forbids it."""
    return try_list(system.cluster, kind, namespace or system.namespace) or []
