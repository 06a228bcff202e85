"""Finds the Ingresses of a website's host, and whether a controller serves them."""

from __future__ import annotations

from collections.abc import Iterable
from fnmatch import fnmatchcase

from holdfast.clients.http import HttpResponse
from holdfast.kube import Json
from holdfast.kube.ingresses import class_of, without_controller
from holdfast.kube.lookups import try_list
from holdfast.kube.routes import of_host, routes_in, serving
from holdfast.profiles.website import Web
from holdfast.scenario.platform.installation import Installation

_ROUTES = ("ingresses", "httproutes", "ingressroutes", "routes")


def ingresses_of(system: Installation, site: Web) -> list[Json]:
    """Ingresses with a rule that matches the site's host; none for a Service URL."""
    found = [] if site.service else system.cluster.list("ingresses", system.namespace)
    hosts = [[rule.get("host") or "*" for rule in one["spec"].get("rules") or [{}]] for one in found]
    return [one for one, its in zip(found, hosts, strict=True) if any(fnmatchcase(site.hostname, host) for host in its)]


def unserved_ingresses(system: Installation, site: Web, *, guessing: bool = False) -> list[str]:
    """The site's Ingresses that no controller serves.

    `guessing`: also those without a class, and where the IngressClasses may not be listed.
    """
    ingresses = [one for one in ingresses_of(system, site) if guessing or class_of(one)]
    classes = try_list(system.cluster, "ingressclasses") if ingresses else None
    if not ingresses or (classes is None and not guessing):
        return []
    pods = try_list(system.cluster, "pods", site.entrance) or []
    return [told for one in ingresses if (told := without_controller(one, classes, pods))]


def unserved_host(system: Installation, pages: Iterable[HttpResponse]) -> list[str]:
    """The unserved Ingresses, if a response is what a controller gives for an unknown host (404 or none)."""
    unknown = any(page.status in (0, 404) for page in pages)
    return unserved_ingresses(system, system.profile.site, guessing=True) if unknown else []


def unasked_paths(system: Installation, site: Web) -> dict[str, str]:
    """Workload -> its own path, for those of the site's workloads to which the site's page is not routed."""
    if site.service or len(site.workloads) < 2:
        return {}
    routes = routes_in({kind: try_list(system.cluster, kind, system.namespace) or [] for kind in _ROUTES})
    asked, found = {one.service for one in serving(routes, site.hostname, site.page)}, {}
    for part in site.workloads:
        services = set(system.addresses.in_front_of(part))
        paths = [one.path for one in of_host(routes, site.hostname) if one.service in services]
        if paths and asked.isdisjoint(services):
            found[part] = paths[0]
    return found
