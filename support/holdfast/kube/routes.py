"""Reads Ingresses, Gateway API HTTPRoutes, Traefik IngressRoutes and OpenShift Routes into one common form."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from fnmatch import fnmatchcase
from itertools import product

from holdfast.kube.kinds import Json

# Reads a route's parent by its namespace (empty for the route's own), its name and its resource, such as "gateways".
Gateway = Callable[[str, str, str], Json | None]
_LISTENER_SETS = {"ListenerSet": "listenersets", "XListenerSet": "xlistenersets"}


@dataclass(frozen=True, slots=True)
class Route:
    """A routing rule from one host and path to one port of a Service."""

    body: Json  # the object that defines the rule
    kind: str
    host: str  # empty matches any host
    path: str  # the literal prefix, without any pattern
    service: str
    port: int | str  # the Service port's number or name; empty means its first port
    secure: bool = False
    address: str = ""  # of the load balancer
    public_port: int = 0  # 0 means the default, 80 or 443

    @property
    def source(self) -> str:
        """The object that defines this route, for messages, such as "the Ingress blog"."""
        return f"the {self.kind} {self.body['metadata']['name']}"


def routes_for_request(routes: Sequence[Route], host: str, page: str) -> list[Route]:
    """Return the routes that would receive a request for this host and URL path: the longest prefix matches."""
    matching = [
        route for route in routes_for_host(routes, host) if _has_path_prefix(page.partition("?")[0], route.path)
    ]
    longest = max((len(route.path) for route in matching), default=0)
    return [route for route in matching if len(route.path) == longest]


def routes_for_host(routes: Sequence[Route], host: str) -> list[Route]:
    """Return the routes whose host pattern matches this host."""
    return [route for route in routes if fnmatchcase(host, route.host or "*")]


def _has_path_prefix(path: str, prefix: str) -> bool:
    """Return whether a URL path starts with the prefix, comparing whole segments."""
    return f"{path}/".startswith(f"{prefix.rstrip('/')}/")


def routes_in(objects: Mapping[str, Sequence[Json]], gateway: Gateway = lambda *_: None) -> list[Route]:
    """Return all routes that these objects define. They are keyed by plural, such as "ingresses".

    `gateway` looks up the parent of an HTTPRoute.
    """
    routes: list[Route] = []
    for body in objects.get("ingresses", ()):
        routes.extend(_parse_ingress(body))
    for body in objects.get("httproutes", ()):
        routes.extend(_parse_http_route(body, gateway))
    for body in objects.get("ingressroutes", ()):
        routes.extend(_parse_traefik_route(body))
    for body in objects.get("routes", ()):
        routes.extend(_parse_openshift_route(body))
    return routes


def load_balancer_address(body: Json) -> str:
    """Return the load balancer's IP or host name from the status of an Ingress or Service, or "" if it has none."""
    first = (body.get("status", {}).get("loadBalancer", {}).get("ingress") or [{}])[0]
    return str(first.get("ip") or first.get("hostname") or "")


def _literal_prefix(path: str | None) -> str:
    """Return the literal prefix of a path that may be a regular expression or a glob."""
    return "/" + re.split(r"[(\[*?$|\\{]|\.[*+]", (path or "").lstrip("^"))[0].lstrip("/")


def _parse_ingress(body: Json) -> Iterator[Route]:
    """Yield a route for each path of an Ingress, and for its default backend where no path covers "/"."""
    spec = body["spec"]
    annotations = body["metadata"].get("annotations") or {}
    tls_hosts: list[str] = []
    for tls in spec.get("tls") or []:
        tls_hosts.extend(tls.get("hosts") or ["*"])
    # The ingress controllers of cloud providers take their certificate from an annotation.
    has_managed_certificate = any(
        re.search(r"certificate-arn|managed-certificates|pre-shared-cert|router\.tls$", key) for key in annotations
    )
    for rule in spec.get("rules") or [{}]:
        host = rule.get("host", "")
        entries = list((rule.get("http") or {}).get("paths") or [])
        if not any(_literal_prefix(entry.get("path")) == "/" for entry in entries):
            entries.append({"backend": spec.get("defaultBackend")})
        secure = has_managed_certificate or any(fnmatchcase(host, pattern) for pattern in tls_hosts)
        for entry in entries:
            if backend := (entry["backend"] or {}).get("service"):
                port = backend.get("port", {}).get("number") or backend.get("port", {}).get("name", "")
                path = _literal_prefix(entry.get("path"))
                yield Route(body, "Ingress", host, path, backend["name"], port, secure, load_balancer_address(body))


def _parse_http_route(body: Json, gateway: Gateway) -> Iterator[Route]:
    """Yield a route for each host, path and Service of an HTTPRoute, skipping other namespaces and weight 0."""
    spec, namespace = body["spec"], body["metadata"].get("namespace")
    for rule in spec.get("rules") or []:
        paths = [match.get("path", {}).get("value") for match in rule.get("matches") or [{}]]
        backends = []
        for backend in rule.get("backendRefs") or []:
            is_service = backend.get("kind", "Service") == "Service"
            if is_service and backend.get("namespace", namespace) == namespace and backend.get("weight", 1):
                backends.append(backend)
        for host, path, backend in product(spec.get("hostnames") or [""], paths, backends):
            route = Route(body, "HTTPRoute", host, _literal_prefix(path), backend["name"], backend.get("port", ""))
            yield _with_listener_settings(route, spec.get("parentRefs") or [], gateway)


def _with_listener_settings(route: Route, parents: Sequence[Json], gateway: Gateway) -> Route:
    """Return the route with the host, TLS, address and port of its Gateway listener, preferring an HTTPS listener."""
    candidates = []
    for parent in parents:
        listeners, address = _listeners_and_address(parent, gateway)
        for listener in listeners:
            if parent.get("sectionName") not in (None, listener["name"]):
                continue
            if parent.get("port") not in (None, listener["port"]):
                continue
            host, secure = route.host or listener.get("hostname", ""), listener["protocol"] == "HTTPS"
            if listener["protocol"] in ("HTTP", "HTTPS") and fnmatchcase(host, listener.get("hostname", "*")):
                default_port = 443 if secure else 80
                port = 0 if listener["port"] == default_port else listener["port"]
                candidates.append(replace(route, host=host, secure=secure, address=address, public_port=port))
    return max(candidates, key=lambda candidate: candidate.secure, default=route)


def _listeners_and_address(parent: Json, read: Gateway) -> tuple[list[Json], str]:
    """Return the listeners of a route's parent, and the address of the Gateway that serves them."""
    kind, namespace = parent.get("kind", "Gateway"), parent.get("namespace", "")
    if kind != "Gateway" and kind not in _LISTENER_SETS:  # such as a Service, in a service mesh
        return [], ""
    body = read(namespace, parent["name"], _LISTENER_SETS.get(kind, "gateways"))
    if body is None:
        return [], ""
    gateway = body
    if kind in _LISTENER_SETS:
        reference = body["spec"]["parentRef"]
        gateway = read(reference.get("namespace", namespace), reference["name"], "gateways") or {}
    addresses = gateway.get("status", {}).get("addresses")
    return body["spec"].get("listeners") or [], str(addresses[0]["value"]) if addresses else ""


def _parse_traefik_route(body: Json) -> Iterator[Route]:
    """Yield a route for each Service, host and path of a Traefik IngressRoute."""
    spec = body["spec"]
    secure = "tls" in spec or spec.get("entryPoints") == ["websecure"]
    for rule in spec.get("routes") or []:
        hosts = re.findall(r"(?<!!)\bHost\(\s*[`\"]([^`\"]+)", rule.get("match", ""))
        paths = re.findall(r"(?<!!)\bPath\w*\(\s*[`\"]([^`\"]+)", rule.get("match", ""))
        services = [service for service in rule.get("services") or [] if service.get("kind", "Service") == "Service"]
        for service, host, path in product(services, hosts or [""], paths or ["/"]):
            yield Route(
                body, "IngressRoute", host, _literal_prefix(path), service["name"], service.get("port", ""), secure
            )


def _parse_openshift_route(body: Json) -> Iterator[Route]:
    """Yield a route for each backend of an OpenShift Route."""
    spec, admitted = body["spec"], (body.get("status", {}).get("ingress") or [{}])[0]
    host, port = spec.get("host") or admitted.get("host", ""), (spec.get("port") or {}).get("targetPort", "")
    for backend in (spec["to"], *(spec.get("alternateBackends") or [])):
        yield Route(
            body, "Route", host, _literal_prefix(spec.get("path")), backend["name"], port, bool(spec.get("tls"))
        )
