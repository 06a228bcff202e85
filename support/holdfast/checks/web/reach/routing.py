"""Infers from Services, EndpointSlices and routes which pods can receive the observer's requests."""

from __future__ import annotations

import json
import re
from collections.abc import Collection, Sequence
from dataclasses import dataclass, field

from holdfast.kube import Json
from holdfast.kube.endpoints import routed_slices
from holdfast.kube.lookups import find, try_list
from holdfast.kube.routes import Route, routes_for_host, routes_for_request, routes_in
from holdfast.kube.workloads import ZONE
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod

_ROUTE_KINDS = ("ingresses", "httproutes", "ingressroutes", "routes")
# These match the text that _routing_settings_text returns.
_TRUE = r"(true|t|1)\b"  # as Go parses a boolean
_HASHING = re.compile(
    r"(balance|balance-algorithm|lb-method)=(source|uri|url_param|ip_hash|hash|hdr|first)"
    r'|upstream-hash-by=.|strategy(=|": ")hrw'
)
_COOKIES = re.compile(
    rf"affinity=(cookie|{_TRUE})|sticky\.cookie(=true|\.)|sticky-cookie|cookie-persist|stickiness.enabled=true"
    r'|"(sticky|sessionpersistence)":'
)
_VIA_CLUSTER_IP = re.compile(rf'(service-upstream|nativelb|use-cluster-ip)(=|": ){_TRUE}')
_MAY_HASH = re.compile(r"upstream-hash-by=.|konghq\.com/upstream-policy=.")


@dataclass(slots=True)
class Routing:
    """Where the configuration sends the observer's requests for one workload."""

    candidates: list[Pod] = field(default_factory=list)
    # A setting that keeps a client on one of the candidates, without showing on which.
    pinned_by: str = ""
    # Why the candidates may include pods that receive nothing, although a client is not kept on one pod.
    unclear: str = ""
    # Whether some setting favours certain pods, so that the inference is worth checking by a measurement.
    is_uneven: bool = False


def infer_routing(system: Installation, workload: str, observer_node: str, *, sends_cookies: bool) -> Routing:
    """Return which ready pods of a workload can receive requests that come from the observer's node."""
    system = system.at(workload)
    site, pods = system.profile.site, system.parts.ready_pods(workload)
    names = system.service_reader.services_of(workload)
    if not system.platform.is_kubernetes:  # the observer spreads its connections; what a proxy does is not known
        is_direct = (site.address.partition(":")[0] or site.hostname) in names
        return Routing(pods) if is_direct else Routing(pods, unclear="a proxy chooses among them", is_uneven=True)
    all_routes = _routes_to(system, names)
    routes = routes_for_request(all_routes, site.hostname, site.page) or routes_for_host(all_routes, site.hostname)
    addressed = {site.service, *(route.service for route in routes)}
    names = [name for name in names if name in addressed] or names
    services = list(filter(None, (find(system.cluster, "services", name, system.namespace) for name in names)))
    if not services:
        return Routing(pods, unclear="no Service leads to them", is_uneven=True)
    routing = Routing()
    for service in [service for service in services if not _is_headless(service)] or services:
        endpoints = _ready_endpoints(system, service)
        favours_near_pods = _has_local_traffic_policy(service) or any(endpoint.get("hints") for endpoint in endpoints)
        if favours_near_pods:
            sources = _source_nodes(system, workload, observer_node, behind_ingress=bool(routes))
            endpoints = _endpoints_used_from(system, service, endpoints, sources) or endpoints
            if not sources:
                routing.unclear = "their Service favours nearby pods, and the ingress controller's node is not known"
        addresses = set[str]().union(*(endpoint["addresses"] for endpoint in endpoints))
        routing.candidates += [pod for pod in pods if pod.ip in addresses and pod not in routing.candidates]
        routing.pinned_by = routing.pinned_by or _sticky_setting(service, routes, sends_cookies=sends_cookies)
        if favours_near_pods or routing.pinned_by or _has_affinity(service) or _is_headless(service):
            routing.is_uneven = True
        # ingress-nginx shares one upstream among all Ingresses of a Service. Kong's algorithm is in another object.
        if any(_MAY_HASH.search(_routing_settings_text(service, route)) for route in all_routes):
            routing.is_uneven = True
    return routing


def _proxies_before(system: Installation, workload: str) -> list[Pod]:
    """Return the pods of the workload that the profile lists in front of this one."""
    position = system.website_workloads.index(workload)
    return system.parts.ready_pods(system.website_workloads[position - 1]) if position else []


def _routes_to(system: Installation, services: Collection[str]) -> list[Route]:
    """Return the Ingress and Gateway routes to these Services. A website with a Service URL uses none."""
    if system.profile.site.service:
        return []
    routes = routes_in({kind: try_list(system.cluster, kind, system.namespace) or [] for kind in _ROUTE_KINDS})
    return [route for route in routes if route.service in services]


def _ready_endpoints(system: Installation, service: Json) -> list[Json]:
    endpoints: list[Json] = []
    for body in routed_slices(system.cluster, system.namespace, service["metadata"]["name"]):
        endpoints += body.get("endpoints") or []
    return [endpoint for endpoint in endpoints if endpoint.get("conditions", {}).get("ready") is not False]


def _source_nodes(system: Installation, workload: str, observer_node: str, *, behind_ingress: bool) -> set[str]:
    """Return the nodes from which requests enter the workload's Service, or an empty set if they are not known."""
    site = system.profile.site
    if not behind_ingress:
        if site.service in system.service_reader.services_of(workload):
            return {observer_node}
        return {pod.node for pod in _proxies_before(system, workload)}
    nodes = {node["metadata"]["name"] for node in system.cluster.list("nodes")}
    return nodes.intersection(list(system.ingress_by_node)[:1])


def _endpoints_used_from(
    system: Installation, service: Json, endpoints: list[Json], sources: Collection[str]
) -> list[Json]:
    """Return the endpoints that kube-proxy uses on these nodes."""
    if _has_local_traffic_policy(service):
        return [endpoint for endpoint in endpoints if endpoint.get("nodeName") in sources]
    used: list[Json] = []
    for node in system.cluster.list("nodes"):
        name, zone = node["metadata"]["name"], node["metadata"].get("labels", {}).get(ZONE, "")
        if name in sources:
            used += (
                _endpoints_with_hint(endpoints, "forNodes", name)
                or _endpoints_with_hint(endpoints, "forZones", zone)
                or endpoints
            )
    return used


def _endpoints_with_hint(endpoints: Sequence[Json], kind: str, place: str) -> list[Json]:
    """Return the endpoints with a topology hint ("forNodes" or "forZones") for this node or zone.

    kube-proxy ignores hints unless every endpoint has one.
    """
    if not all((endpoint.get("hints") or {}).get(kind) for endpoint in endpoints):
        return []
    return [endpoint for endpoint in endpoints if {"name": place} in endpoint["hints"][kind]]


def _sticky_setting(service: Json, routes: Sequence[Route], *, sends_cookies: bool) -> str:
    """Return the setting that keeps the observer on one pod, or an empty string."""
    name = service["metadata"]["name"]
    # Ingress controllers connect to the pods directly, unless they are configured to use the cluster IP.
    uses_cluster_ip = not routes
    for route in routes:
        settings = _routing_settings_text(service, route)
        # OpenShift's router cannot set a cookie in TLS that it passes through, and hashes the client's address.
        passes_through = '"termination": "passthrough"' in settings
        if _HASHING.search(settings) or (passes_through and "openshift.io/balance=" not in settings):
            return f"{route.source} balances by a hash"
        sticky_by_default = route.kind == "Route" and not passes_through and "disable_cookies=true" not in settings
        if sends_cookies and (_COOKIES.search(settings) or sticky_by_default):
            return f"{route.source} has sticky cookies"
        uses_cluster_ip |= bool(_VIA_CLUSTER_IP.search(settings))
    if uses_cluster_ip and _has_affinity(service):
        return f"the Service {name} has `sessionAffinity: ClientIP`"
    return ""


def _routing_settings_text(service: Json, route: Route) -> str:
    """Return the annotations of both as lines of "key=value", and the route's spec as JSON, all in lower case."""
    annotations = (service["metadata"].get("annotations") or {}) | (route.body["metadata"].get("annotations") or {})
    lines = [f"{key}={value}" for key, value in annotations.items() if "last-applied" not in key]
    return "\n".join([*lines, json.dumps(route.body["spec"])]).lower()


def _has_affinity(service: Json) -> bool:
    return bool(service["spec"].get("sessionAffinity") == "ClientIP")


def _has_local_traffic_policy(service: Json) -> bool:
    return bool(service["spec"].get("internalTrafficPolicy") == "Local")


def _is_headless(service: Json) -> bool:
    return bool(service["spec"].get("clusterIP") == "None")
