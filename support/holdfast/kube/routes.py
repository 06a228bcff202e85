"""The public paths to Services: of Ingresses, HTTPRoutes, IngressRoutes and Routes alike."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from fnmatch import fnmatchcase

from holdfast.kube.kinds import Json

# Reads a route's parent by its namespace (empty for the route's own), its name and its resource, such as "gateways".
Gateway = Callable[[str, str, str], Json | None]
_LISTENER_SETS = {"ListenerSet": "listenersets", "XListenerSet": "xlistenersets"}


@dataclass(frozen=True, slots=True)
class Route:
    """One path of one host to one port of one Service."""

    body: Json  # the object that says so
    kind: str
    host: str  # empty: any
    path: str  # its beginning, without any pattern
    service: str
    port: int | str  # of the Service, by number or name; empty: its first
    secure: bool = False
    address: str = ""  # of the load balancer
    public_port: int = 0  # 0: the usual one

    @property
    def source(self) -> str:
        return f"the {self.kind} {self.body['metadata']['name']}"


def serving(routes: Sequence[Route], host: str, page: str) -> list[Route]:
    """Those that get a request for this page: the ones with the longest path that fits."""
    fitting = [one for one in of_host(routes, host) if _is_below(page.partition("?")[0], one.path)]
    return [one for one in fitting if len(one.path) == max(len(other.path) for other in fitting)]


def of_host(routes: Sequence[Route], host: str) -> list[Route]:
    return [one for one in routes if fnmatchcase(host, one.host or "*")]


def _is_below(page: str, path: str) -> bool:
    return f"{page}/".startswith(f"{path.rstrip('/')}/")


def routes_in(objects: Mapping[str, Sequence[Json]], gateway: Gateway = lambda *_: None) -> list[Route]:
    """`objects`: by their plural."""
    return [
        *(route for body in objects.get("ingresses", ()) for route in _of_ingress(body)),
        *(route for body in objects.get("httproutes", ()) for route in _of_http_route(body, gateway)),
        *(route for body in objects.get("ingressroutes", ()) for route in _of_ingress_route(body)),
        *(route for body in objects.get("routes", ()) for route in _of_route(body)),
    ]


def balancer_of(body: Json) -> str:
    """The address in the status of an Ingress or a Service."""
    first = (body.get("status", {}).get("loadBalancer", {}).get("ingress") or [{}])[0]
    return str(first.get("ip") or first.get("hostname") or "")


def _plain(path: str | None) -> str:
    """The beginning of a path that may be a regular expression or a glob."""
    return "/" + re.split(r"[(\[*?$|\\{]|\.[*+]", (path or "").lstrip("^"))[0].lstrip("/")


def _of_ingress(body: Json) -> Iterator[Route]:
    spec, notes = body["spec"], body["metadata"].get("annotations") or {}
    secured = [host for one in spec.get("tls") or [] for host in one.get("hosts") or ["*"]]
    # Controllers of clouds take their certificate from an annotation.
    managed = any(re.search(r"certificate-arn|managed-certificates|pre-shared-cert|router\.tls$", key) for key in notes)
    for rule in spec.get("rules") or [{}]:
        host, paths = rule.get("host", ""), (rule.get("http") or {}).get("paths") or []
        rest = [] if any(_plain(one.get("path")) == "/" for one in paths) else [{"backend": spec.get("defaultBackend")}]
        secure = managed or any(fnmatchcase(host, one) for one in secured)
        for one in (*paths, *rest):
            if backend := (one["backend"] or {}).get("service"):
                port = backend.get("port", {}).get("number") or backend.get("port", {}).get("name", "")
                path = _plain(one.get("path"))
                yield Route(body, "Ingress", host, path, backend["name"], port, secure, balancer_of(body))


def _of_http_route(body: Json, gateway: Gateway) -> Iterator[Route]:
    spec, home = body["spec"], body["metadata"].get("namespace")
    for rule in spec.get("rules") or []:
        paths = [one.get("path", {}).get("value") for one in rule.get("matches") or [{}]]
        backends = [one for one in rule.get("backendRefs") or [] if one.get("kind", "Service") == "Service"]
        backends = [one for one in backends if one.get("namespace", home) == home]
        for host in spec.get("hostnames") or [""]:
            for path, backend in ((path, one) for path in paths for one in backends if one.get("weight", 1)):
                route = Route(body, "HTTPRoute", host, _plain(path), backend["name"], backend.get("port", ""))
                yield _through_gateway(route, spec.get("parentRefs") or [], gateway)


def _through_gateway(route: Route, parents: Sequence[Json], gateway: Gateway) -> Route:
    """With what the listener says; one for HTTPS is preferred."""
    found = []
    for parent in parents:
        listeners, address = _listeners_and_address(parent, gateway)
        for listener in listeners:
            if parent.get("sectionName") not in (None, listener["name"]):
                continue
            if parent.get("port") not in (None, listener["port"]):
                continue
            host, secure = route.host or listener.get("hostname", ""), listener["protocol"] == "HTTPS"
            if listener["protocol"] in ("HTTP", "HTTPS") and fnmatchcase(host, listener.get("hostname", "*")):
                port = 0 if listener["port"] == (443 if secure else 80) else listener["port"]
                found.append(replace(route, host=host, secure=secure, address=address, public_port=port))
    return max(found, key=lambda one: one.secure, default=route)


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


def _of_ingress_route(body: Json) -> Iterator[Route]:
    spec = body["spec"]
    secure = "tls" in spec or spec.get("entryPoints") == ["websecure"]
    for rule in spec.get("routes") or []:
        hosts = re.findall(r"(?<!!)\bHost\(\s*[`\"]([^`\"]+)", rule.get("match", ""))
        paths = re.findall(r"(?<!!)\bPath\w*\(\s*[`\"]([^`\"]+)", rule.get("match", ""))
        for one in (one for one in rule.get("services") or [] if one.get("kind", "Service") == "Service"):
            for host, path in ((host, path) for host in hosts or [""] for path in paths or ["/"]):
                yield Route(body, "IngressRoute", host, _plain(path), one["name"], one.get("port", ""), secure)


def _of_route(body: Json) -> Iterator[Route]:
    spec, admitted = body["spec"], (body.get("status", {}).get("ingress") or [{}])[0]
    host, port = spec.get("host") or admitted.get("host", ""), (spec.get("port") or {}).get("targetPort", "")
    for one in (spec["to"], *(spec.get("alternateBackends") or [])):
        yield Route(body, "Route", host, _plain(spec.get("path")), one["name"], port, bool(spec.get("tls")))
