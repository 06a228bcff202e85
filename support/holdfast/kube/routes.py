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
# Local clusters publish these for clients on the host. A pod that connects to one reaches only itself.
_LOOPBACK = re.compile(r"(.*\.)?localhost\.?|127\.0\.0\.1|0\.0\.0\.0|::1?", re.IGNORECASE)
# The annotations, as "key=value", with which an ingress controller serves HTTPS although the Ingress has no `tls`.
_HTTPS_ANNOTATION = re.compile(
    r".*(certificate-arn|managed-certificates|pre-shared-cert|appgw-ssl-certificate|certificate-ids?)=.+"
    r"|.*(router\.tls|force-ssl-redirect)=true|.*/ingress\.allow-http=false|.*router\.entrypoints=.*websecure.*",
    re.IGNORECASE,
)
_ALB_LISTEN_PORTS = "alb.ingress.kubernetes.io/listen-ports"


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
    published: Sequence[str] = ()  # the addresses in the status of the Ingress or Gateway
    public_port: int = 0  # 0 means the default, 80 or 443
    is_exact: bool = False  # whether paths below `path` do not match
    replacement: str = ""  # what the controller puts in place of `path`, if anything

    @property
    def address(self) -> str:
        """The address at which a pod reaches the route's load balancer, or "" if there is none."""
        return _first_reachable(self.published)

    @property
    def source(self) -> str:
        """The object that defines this route, for messages, such as "the Ingress blog"."""
        return f"the {self.kind} {self.body['metadata']['name']}"


def routes_for_request(routes: Sequence[Route], host: str, page: str) -> list[Route]:
    """Return the routes that would receive a request for this host and URL path: the longest prefix matches."""
    path = page.partition("?")[0]
    matching = [
        route
        for route in routes_for_host(routes, host)
        if (path == route.path if route.is_exact else has_path_prefix(path, route.path))
    ]
    longest = max((len(route.path) for route in matching), default=0)
    return [route for route in matching if len(route.path) == longest]


def routes_for_host(routes: Sequence[Route], host: str) -> list[Route]:
    """Return the routes whose host pattern matches this host."""
    return [route for route in routes if fnmatchcase(host, route.host or "*")]


def has_path_prefix(path: str, prefix: str) -> bool:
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


def published_addresses(body: Json) -> list[str]:
    """Return the load balancer's IP addresses or host names from the status of an Ingress or Service."""
    entries = body.get("status", {}).get("loadBalancer", {}).get("ingress") or []
    return [str(address) for entry in entries if (address := entry.get("ip") or entry.get("hostname"))]


def load_balancer_address(body: Json) -> str:
    """Return the address at which a pod reaches the load balancer of an Ingress or Service, or "" if there is none."""
    return _first_reachable(published_addresses(body))


def _first_reachable(addresses: Sequence[str]) -> str:
    return next((address for address in addresses if not _LOOPBACK.fullmatch(address)), "")


def literal_prefix(path: str | None) -> str:
    """Return the literal prefix of a path that may be a regular expression or a glob."""
    return "/" + re.split(r"[(\[*?$|\\{]|\.[*+]", (path or "").lstrip("^"))[0].lstrip("/")


def _parse_ingress(body: Json) -> Iterator[Route]:
    """Yield a route for each path of an Ingress, and for its default backend where no path covers "/"."""
    spec = body["spec"]
    annotations = body["metadata"].get("annotations") or {}
    tls_hosts: list[str] = []
    for tls in spec.get("tls") or []:
        tls_hosts.extend(tls.get("hosts") or ["*"])
    is_always_secure, public_port = _annotated_listener(annotations)
    rewrite = annotations.get("nginx.ingress.kubernetes.io/rewrite-target", "")
    for rule in spec.get("rules") or [{}]:
        host = rule.get("host", "")
        entries = list((rule.get("http") or {}).get("paths") or [])
        if not any(literal_prefix(entry.get("path")) == "/" for entry in entries):
            entries.append({"backend": spec.get("defaultBackend")})
        secure = is_always_secure or any(fnmatchcase(host, pattern) for pattern in tls_hosts)
        for entry in entries:
            if backend := (entry["backend"] or {}).get("service"):
                port = backend.get("port", {}).get("number") or backend.get("port", {}).get("name", "")
                yield Route(
                    body,
                    "Ingress",
                    host,
                    literal_prefix(entry.get("path")),
                    backend["name"],
                    port,
                    secure=secure,
                    published=published_addresses(body),
                    public_port=public_port,
                    is_exact=entry.get("pathType") == "Exact",
                    replacement=literal_prefix(rewrite) if "$" in rewrite else "",
                )


def _annotated_listener(annotations: Mapping[str, str]) -> tuple[bool, int]:
    """Return whether an Ingress's annotations make its controller serve HTTPS, and on which port (0: the default)."""
    listeners = re.findall(r'"(HTTPS?)"\s*:\s*(\d+)', annotations.get(_ALB_LISTEN_PORTS, ""))
    if not listeners:
        return any(_HTTPS_ANNOTATION.fullmatch(f"{key}={value}") for key, value in annotations.items()), 0
    secure = any(protocol == "HTTPS" for protocol, _ in listeners)
    ports = [int(port) for protocol, port in listeners if (protocol == "HTTPS") == secure]
    return secure, 0 if (443 if secure else 80) in ports else ports[0]


def _parse_http_route(body: Json, gateway: Gateway) -> Iterator[Route]:
    """Yield a route for each host, path and Service of an HTTPRoute, skipping other namespaces and weight 0."""
    spec, namespace = body["spec"], body["metadata"].get("namespace")
    for rule in spec.get("rules") or []:
        paths = [match.get("path", {}) for match in rule.get("matches") or [{}]]
        backends = []
        for backend in rule.get("backendRefs") or []:
            is_service = backend.get("kind", "Service") == "Service"
            if is_service and backend.get("namespace", namespace) == namespace and backend.get("weight", 1):
                backends.append(backend)
        for host, path, backend in product(spec.get("hostnames") or [""], paths, backends):
            prefix, is_exact = literal_prefix(path.get("value")), path.get("type") == "Exact"
            route = Route(body, "HTTPRoute", host, prefix, backend["name"], backend.get("port", ""), is_exact=is_exact)
            yield _with_listener_settings(
                replace(route, replacement=_prefix_replacement(rule)), spec.get("parentRefs") or [], gateway
            )


def _prefix_replacement(rule: Json) -> str:
    """Return what a rule of an HTTPRoute puts in place of the prefix that it matches, or "" if it keeps that."""
    for entry in rule.get("filters") or []:
        path = entry.get("urlRewrite", {}).get("path", {})
        if "replacePrefixMatch" in path:
            return str(path["replacePrefixMatch"] or "/")
    return ""


def _with_listener_settings(route: Route, parents: Sequence[Json], gateway: Gateway) -> Route:
    """Return the route with the host, TLS, address and port of its Gateway listener, preferring an HTTPS listener."""
    candidates = []
    for parent in parents:
        listeners, addresses = _listeners_and_addresses(parent, gateway)
        for listener in listeners:
            if parent.get("sectionName") not in (None, listener["name"]):
                continue
            if parent.get("port") not in (None, listener["port"]):
                continue
            host, secure = route.host or listener.get("hostname", ""), listener["protocol"] == "HTTPS"
            if listener["protocol"] in ("HTTP", "HTTPS") and fnmatchcase(host, listener.get("hostname", "*")):
                default_port = 443 if secure else 80
                port = 0 if listener["port"] == default_port else listener["port"]
                candidates.append(replace(route, host=host, secure=secure, published=addresses, public_port=port))
    return max(candidates, key=lambda candidate: candidate.secure, default=route)


def _listeners_and_addresses(parent: Json, read: Gateway) -> tuple[list[Json], list[str]]:
    """Return the listeners of a route's parent, and the addresses of the Gateway that serves them."""
    kind, namespace = parent.get("kind", "Gateway"), parent.get("namespace", "")
    if kind != "Gateway" and kind not in _LISTENER_SETS:  # such as a Service, in a service mesh
        return [], []
    body = read(namespace, parent["name"], _LISTENER_SETS.get(kind, "gateways"))
    if body is None:
        return [], []
    gateway = body
    if kind in _LISTENER_SETS:
        reference = body["spec"]["parentRef"]
        gateway = read(reference.get("namespace", namespace), reference["name"], "gateways") or {}
    addresses = gateway.get("status", {}).get("addresses") or []
    return body["spec"].get("listeners") or [], [str(address["value"]) for address in addresses]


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
                body, "IngressRoute", host, literal_prefix(path), service["name"], service.get("port", ""), secure
            )


def _parse_openshift_route(body: Json) -> Iterator[Route]:
    """Yield a route for each backend of an OpenShift Route."""
    spec, admitted = body["spec"], (body.get("status", {}).get("ingress") or [{}])[0]
    host, port = spec.get("host") or admitted.get("host", ""), (spec.get("port") or {}).get("targetPort", "")
    for backend in (spec["to"], *(spec.get("alternateBackends") or [])):
        yield Route(body, "Route", host, literal_prefix(spec.get("path")), backend["name"], port, bool(spec.get("tls")))
