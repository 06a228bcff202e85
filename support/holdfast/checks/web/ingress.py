"""Finds the Ingresses of a website's host, and whether a controller serves them."""

from __future__ import annotations

from collections.abc import Iterable
from fnmatch import fnmatchcase

from holdfast.kube import Json
from holdfast.kube.ingresses import class_of, why_no_controller
from holdfast.kube.lookups import try_list
from holdfast.kube.routes import routes_for_host, routes_for_request, routes_in
from holdfast.observer.clients.http import HttpResponse
from holdfast.profiles.website import Web
from holdfast.scenario.platform.installation import Installation

_ROUTE_KINDS = ("ingresses", "httproutes", "ingressroutes", "routes")


def ingresses_of(system: Installation, site: Web) -> list[Json]:
    """Return the Ingresses with a rule that matches the site's host. A site with a Service URL has none."""
    if site.service or not system.platform.is_kubernetes:
        return []
    matching = []
    for ingress in system.cluster.list("ingresses", system.namespace):
        hosts = [rule.get("host") or "*" for rule in ingress["spec"].get("rules") or [{}]]
        if any(fnmatchcase(site.hostname, host) for host in hosts):
            matching.append(ingress)
    return matching


def ingresses_without_controller(system: Installation, site: Web, *, guessing: bool = False) -> list[str]:
    """Return a message for each of the site's Ingresses that no ingress controller serves.

    With `guessing`, include the uncertain cases: an Ingress has no class, or the IngressClasses cannot be listed.
    """
    ingresses = [ingress for ingress in ingresses_of(system, site) if guessing or class_of(ingress)]
    classes = try_list(system.cluster, "ingressclasses") if ingresses else None
    if not ingresses or (classes is None and not guessing):
        return []
    pods = try_list(system.cluster, "pods", site.entrance) or []
    return [problem for ingress in ingresses if (problem := why_no_controller(ingress, classes, pods))]


def explain_unknown_host(system: Installation, pages: Iterable[HttpResponse]) -> list[str]:
    """If a request got a 404 or no response, return a message for each Ingress that may have no controller."""
    unknown = any(page.status in (0, 404) for page in pages)
    return ingresses_without_controller(system, system.profile.site, guessing=True) if unknown else []


def paths_of_other_backends(system: Installation, site: Web) -> dict[str, str]:
    """Map each of the site's workloads that its main page does not reach to a path that is routed to that workload."""
    if site.service or len(site.workloads) < 2 or not system.platform.is_kubernetes:
        return {}
    routes = routes_in({kind: try_list(system.cluster, kind, system.namespace) or [] for kind in _ROUTE_KINDS})
    page_services = {route.service for route in routes_for_request(routes, site.hostname, site.page)}
    path_by_workload = {}
    for workload in site.workloads:
        if system.profile.shared_name(workload):  # these routes lead to the Services of their own namespace
            continue
        services = set(system.service_reader.services_of(workload))
        paths = [route.path for route in routes_for_host(routes, site.hostname) if route.service in services]
        if paths and page_services.isdisjoint(services):
            path_by_workload[workload] = paths[0]
    return path_by_workload
