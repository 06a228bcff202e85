"""Finds the Ingresses of a website's host, and whether a controller serves them."""

from __future__ import annotations

from collections.abc import Iterable
from fnmatch import fnmatchcase

from holdfast.clients.http import Answer
from holdfast.kube import ApiError, Cluster, Json
from holdfast.kube.ingresses import class_of, without_controller
from holdfast.profiles.model import Web
from holdfast.scenario.installation import Installation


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
    classes = _listed(system.cluster, "ingressclasses") if ingresses else None
    if not ingresses or (classes is None and not guessing):
        return []
    pods = _listed(system.cluster, "pods", site.entrance) or []
    return [told for one in ingresses if (told := without_controller(one, classes, pods))]


def unserved_host(system: Installation, pages: Iterable[Answer]) -> list[str]:
    """The unserved Ingresses, if a response is what a controller gives for an unknown host (404 or none)."""
    unknown = any(page.status in (0, 404) for page in pages)
    return unserved_ingresses(system, system.profile.site, guessing=True) if unknown else []


def _listed(cluster: Cluster, kind: str, namespace: str | None = None) -> list[Json] | None:
    """None when RBAC forbids the list; the permission is optional."""
    try:
        return cluster.list(kind, namespace)
    except ApiError:
        return None
