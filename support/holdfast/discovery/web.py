"""Discovers websites in a namespace: what routes and load balancers expose, or else each HTTP Service."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from pydantic import ValidationError

from holdfast.base.hosts import bracket_ipv6, is_ip_address
from holdfast.discovery.hints import hint, pattern
from holdfast.discovery.namespace import Namespace
from holdfast.discovery.workload import DeclaredWorkload, DiscoveredComponent, merge_workloads
from holdfast.findings import rules
from holdfast.findings.finding import Finding
from holdfast.kube import Json
from holdfast.kube.balancers import bypass_phrase, describe_balancer, describe_bypassed_balancer
from holdfast.kube.routes import Route, load_balancer_address
from holdfast.profiles.workload import Autoscaler

_URL_COMMENT = "add `contains` with some text from the page; otherwise an error page with status 200 may pass"
_PAGE_COMMENT = "only this path is routed here; if it is not a page, use a page below it, or set `status`"
_BYPASS_NOTE = "requests from inside the cluster {}; set `from_outside` in the profile to test the public route too"

Port = tuple[Json, Json]  # a Service, and one of its ports


@dataclass(frozen=True, slots=True)
class _Site:
    """A discovered website: the page to request, and the Services that receive the request."""

    name: str
    entry: Mapping[str, Any]
    backends: Sequence[Port]
    comment: str = ""
    risks: Sequence[str] = ()
    bypass: str = ""  # completes "requests from inside the cluster ...", where they do not pass a load balancer


def websites(namespace: Namespace, programs: Sequence[DeclaredWorkload]) -> Iterator[DiscoveredComponent]:
    """Yield the websites that these workloads serve, followed by their workloads and any gRPC servers."""
    by_service: dict[str, list[DeclaredWorkload]] = {}
    for workload in programs:
        for service in workload.services:
            by_service.setdefault(service["metadata"]["name"], []).append(workload)
    public = [*_routed_sites(namespace, by_service), *_load_balancer_sites(namespace, by_service)]
    described: dict[str, DiscoveredComponent] = {}
    for site in public or _internal_sites(namespace, by_service):
        remaining: list[DeclaredWorkload] = []
        for service, _ in site.backends:
            remaining += by_service[service["metadata"]["name"]]
        remaining = list(dict.fromkeys(remaining))
        names = []
        while remaining:  # workloads of the same kind share one entry
            group = merge_workloads(remaining)
            remaining = [workload for workload in remaining[1:] if workload not in group.others]
            name = site.backends[0][0]["metadata"]["name"] if group.others else group.name
            names.append(name)
            ports = [(service, port) for service, port in site.backends if service in group.services]
            described.setdefault(name, replace(_describe_web_workload(group, ports), name=name))
        yield _describe_website(site, names, described[names[0]].entry)
    yield from described.values()
    covered: set[str] = set()
    for component in described.values():
        for workload in component.covers:
            covered.update(workload.names)
    yield from filter(
        None, (_describe_grpc_workload(workload) for workload in programs if workload.name not in covered)
    )


def unresolved_route_notes(namespace: Namespace, components: Sequence[DiscoveredComponent]) -> list[str]:
    """Return a note for each route whose Service leads to none of the discovered components."""
    known: set[str] = set()
    for component in components:
        for workload in component.covers:
            known.update(service["metadata"]["name"] for service in workload.services)
    unresolved = (route for route in namespace.routes if route.service not in known)
    notes = (f"which workload is behind the Service {route.service} of {route.source}" for route in unresolved)
    return list(dict.fromkeys(notes))


def _describe_website(site: _Site, names: Sequence[str], server: Mapping[str, Any]) -> DiscoveredComponent:
    """Build a website's profile entry. `names` are its workloads, and `server` is the entry of the first."""
    entry, comments = dict(site.entry), {"url": site.comment or _URL_COMMENT}
    if page := entry.get("page"):
        health_path = server.get("health", "") if "health_port" not in server else ""
        if page.endswith("/") and health_path.startswith(page):
            entry["page"] = health_path
        comments["page"] = _PAGE_COMMENT
    summary = f"a website at {entry['url']}{entry.get('page', '')}, served by {', '.join(names)}"
    notes = [_BYPASS_NOTE.format(site.bypass)] if site.bypass else []
    return DiscoveredComponent(
        "web", site.name, summary, {**entry, "workloads": list(names)}, site.risks, notes, comments
    )


def _routed_sites(namespace: Namespace, by_service: Mapping[str, Sequence[DeclaredWorkload]]) -> Iterator[_Site]:
    """Yield a website for each backend of each routed host, because a page tests only the workload that serves it."""
    services, paths = namespace.index("services").by_name, dict[tuple[str, str], list[Route]]()

    def rank(route: Route) -> tuple[bool, bool, int, bool]:
        """Return a sort key that prefers the root, then a path that contains the health page, then the shortest."""
        workload = by_service[route.service][0]
        health = _http_probe(workload, workload.target(_route_port(services[route.service], route)))[0]
        return route.path != "/", not health.startswith(route.path), len(route.path), not route.secure

    for route in sorted((route for route in namespace.routes if route.service in by_service), key=rank):
        if not _is_grpc(by_service[route.service][0], _route_port(services[route.service], route)):
            paths.setdefault((route.host, route.path), []).append(route)
    covered: dict[str, list[set[str]]] = {}
    for (host, path), routes in paths.items():
        first, names = routes[0], {route.service: route for route in routes}
        if any(names.keys() <= known for known in covered.setdefault(host, [])):
            continue
        covered[host].append(set(names))
        backends = [(services[name], _route_port(services[name], route)) for name, route in names.items()]
        risks: list[Finding] = []
        if first.kind == "Ingress":
            risks.extend(rules.detect_unserved_ingress(first.body, namespace.classes, namespace.controllers))
        suffix = ""
        if len(covered[host]) > 1:
            suffix = " " + (path.strip("/").replace("/", " ") or first.service)
        reachable = first.address or namespace.entrance or first.kind != "Ingress"
        public = host or first.address
        if public and "*" not in public and reachable:
            entry = _public_url_entry(first)
            if path != "/":
                entry["page"] = path
            yield _Site(public + suffix, entry, backends, "", risks, _describe_bypass(namespace, first))
        else:  # the route's address is unknown, so requests go to the Service
            comment = f"customers come through {first.source}: set `url` and `address` to match it"
            name = f"{first.body['metadata']['name']}{suffix} site"
            bypass = bypass_phrase(describe_balancer((), [first]))
            yield _Site(name, _service_url_entry(*backends[0]), backends, comment, risks, bypass)


def _describe_bypass(namespace: Namespace, route: Route) -> str:
    """Return a phrase that says which load balancer in-cluster requests to a route bypass, or "" if none.

    This is often uncertain, because the ingress controller's Service is usually in another namespace, which is not
    read.
    """
    balancers = [service for service in namespace.all("services") if load_balancer_address(service) == route.address]
    if balancers or not is_ip_address(route.address):
        return bypass_phrase(describe_bypassed_balancer(balancers, [route.address]))
    return f"may skip {describe_balancer((), [route])}"


def _public_url_entry(route: Route) -> dict[str, str]:
    """Return the profile's `url` for a route, and its `address` if the route has both a host name and an address."""
    port = f":{route.public_port}" if route.public_port else ""
    scheme = "https" if route.secure else "http"
    entry = {"url": f"{scheme}://{route.host or bracket_ipv6(route.address)}{port}"}
    if route.host and route.address:
        entry["address"] = bracket_ipv6(route.address) + port
    return entry


def _load_balancer_sites(namespace: Namespace, by_service: Mapping[str, Sequence[DeclaredWorkload]]) -> Iterator[_Site]:
    """Yield a website for each HTTP Service with a load balancer, unless a route already covers it."""
    taken = {route.address for route in namespace.routes} | {route.service for route in namespace.routes}
    for service, port in _http_ports(namespace, by_service):
        name, address = service["metadata"]["name"], load_balancer_address(service)
        if address and taken.isdisjoint((name, address)):
            yield _Site(
                f"{name} site",
                _service_url_entry(service, port, bracket_ipv6(address)),
                [(service, port)],
                bypass=bypass_phrase(describe_bypassed_balancer([service], [address])),
            )


def _internal_sites(namespace: Namespace, by_service: Mapping[str, Sequence[DeclaredWorkload]]) -> Iterator[_Site]:
    """Yield one website for each workload that only a cluster-internal HTTP Service exposes."""
    covered: set[DeclaredWorkload] = set()
    for service, port in _http_ports(namespace, by_service):
        name = service["metadata"]["name"]
        workloads = by_service[name]
        if not covered.issuperset(workloads):
            covered.update(workloads)
            site_name = name if len(workloads) > 1 else workloads[0].name
            yield _Site(f"{site_name} site", _service_url_entry(service, port), [(service, port)])


def _http_ports(namespace: Namespace, by_service: Mapping[str, Sequence[DeclaredWorkload]]) -> Iterator[Port]:
    """Yield each Service with its first HTTP port, those with the most workloads first and headless ones last."""
    services = [body for body in namespace.all("services") if body["metadata"]["name"] in by_service]
    for service in sorted(services, key=lambda body: (_is_headless(body), -len(by_service[body["metadata"]["name"]]))):
        workload, ports = by_service[service["metadata"]["name"]][0], service["spec"].get("ports", [])
        pages = [port for port in ports if _serves_pages(workload, port)]
        # A workload with volumes and another protocol is a store, whose HTTP port is for administrators.
        others = [
            port
            for port in ports
            if port not in pages and not pattern("web.no_pages").search(_port_names(workload, port))
        ]
        if pages and not (workload.is_stateful and others):
            yield service, pages[0]


def _is_headless(service: Json) -> bool:
    return bool(service["spec"].get("clusterIP") == "None")


def _service_url_entry(service: Json, port: Json, host: str = "") -> Mapping[str, str]:
    """Return the profile's `url` for a Service port. `host` replaces the Service's name."""
    secure = port["port"] == 443 or "https" in f"{port.get('name')} {port.get('appProtocol')}"
    number = "" if port["port"] == (443 if secure else 80) else f":{port['port']}"
    scheme = "https" if secure else "http"
    return {"url": f"{scheme}://{host or service['metadata']['name']}{number}"}


def _route_port(service: Json, route: Route) -> Json:
    """Return the Service port that a route refers to, or else the Service's first port."""
    ports: Sequence[Json] = service["spec"].get("ports") or [{"port": 80}]
    for key in ("port", "name", "targetPort"):
        for port in ports:
            if port.get(key) == route.port:
                return port
    return ports[0]


def _port_names(workload: DeclaredWorkload, port: Json) -> str:
    """Return a Service port's appProtocol and name, and the name of its container port, joined by spaces."""
    names = [port.get("appProtocol"), port.get("name")]
    for container in workload.containers:
        for container_port in container.get("ports", []):
            if container_port["containerPort"] == workload.target(port):
                names.append(container_port.get("name"))
    return " ".join(filter(None, names))


def _serves_pages(workload: DeclaredWorkload, port: Json) -> bool:
    """Return whether a Service port appears to serve web pages, by its name, its number or an HTTP probe on it."""
    port_names = _port_names(workload, port)
    if pattern("web.no_pages").search(port_names) or _is_grpc(workload, port):
        return False
    if port["port"] in hint("web.usual_ports"):
        return True
    target = workload.target(port)
    _, probe_port = _http_probe(workload, target)
    return probe_port == target or any(map(pattern("web.pages").search, port_names.split()))


def _is_grpc(workload: DeclaredWorkload, port: Json) -> bool:
    """Return whether a Service port serves gRPC, by its name or a gRPC probe on it."""
    return "grpc" in _port_names(workload, port) or workload.target(port) == _grpc_probe_port(workload)


def _grpc_probe_port(workload: DeclaredWorkload) -> int:
    """Return the port of the workload's first gRPC probe, or 0 if it has none."""
    for container in workload.containers:
        for kind in ("readinessProbe", "livenessProbe"):
            if "grpc" in container.get(kind, {}):
                return int(container[kind]["grpc"]["port"])
    return 0


def _http_probe(workload: DeclaredWorkload, port: int) -> tuple[str, int]:
    """Return the path and port of a plain HTTP probe of the container that has this port, or ("", 0).

    A probe on that same port is preferred.
    """
    probes = [
        _container_with_port(workload, port).get(kind, {}).get("httpGet")
        for kind in ("readinessProbe", "livenessProbe")
    ]
    plain = [probe for probe in probes if probe and probe.get("scheme", "HTTP") == "HTTP"]
    candidates = [
        (str(probe.get("path", "/")), workload.target({"port": 0, "targetPort": probe["port"]})) for probe in plain
    ]
    return min(candidates, key=lambda probe: probe[1] != port, default=("", 0))


def _container_with_port(workload: DeclaredWorkload, port: int) -> Json:
    """Return the container that declares this port, or else the first container."""
    for container in workload.containers:
        if any(declared["containerPort"] == port for declared in container.get("ports", [])):
            return container
    return workload.containers[0]


def _describe_web_workload(workload: DeclaredWorkload, ports: Sequence[Port]) -> DiscoveredComponent:
    """Build the profile entry and the findings of a workload that serves a website through these Service ports."""
    port = workload.target(ports[0][1])
    container = _container_with_port(workload, port)
    services = list({service["metadata"]["name"]: service for service, _ in ports}.values())
    entry = workload.entry(container) | workload.service_entry(port, services) | {"port": port}
    health_path, health_port = _http_probe(workload, port)
    if health_path:
        entry["health"] = health_path
    if health_port not in (0, port):
        entry["health_port"] = health_port
    scaling, comments, autoscaler_findings = _describe_autoscaler(workload)
    if scaling:
        entry.pop("replicas", None)
        entry.update(scaling)
    findings = [*rules.check_application(workload, container), *autoscaler_findings]
    for service in services:
        findings.extend(rules.detect_strangers(workload, service))
    return DiscoveredComponent(
        "workloads",
        workload.name,
        _summary(workload),
        entry,
        findings,
        comments=comments,
        covers=[workload],
        shut_out=workload.policy_warnings(port),
    )


def _describe_grpc_workload(workload: DeclaredWorkload) -> DiscoveredComponent | None:
    """Build the profile entry of a workload that serves gRPC, or return None if it does not."""
    for service in workload.cluster_ip_services:
        for port in service["spec"].get("ports", []):
            if _is_grpc(workload, port):
                number = workload.target(port)
                entry = workload.entry(_container_with_port(workload, number)) | workload.service_entry(
                    number, [service]
                )
                entry |= {"port": number, "grpc": number}
                summary = f"{_summary(workload)}, which speaks gRPC; only your own features can test it"
                return DiscoveredComponent("workloads", workload.name, summary, entry, covers=[workload])
    return None


def _summary(workload: DeclaredWorkload) -> str:
    """Return a phrase such as "a Deployment with 2 replicas"."""
    kind = f"{len(workload.parts)} {workload.kind}s" if workload.others else f"a {workload.kind}"
    noun = "replicas" if workload.size > 1 else "replica"
    return f"{kind} with {workload.size} {noun}"


def _describe_autoscaler(workload: DeclaredWorkload) -> tuple[dict[str, Any], Mapping[str, str], Sequence[str]]:
    """Return the profile keys for the workload's HPA, comments for those keys, and findings about missing metrics."""
    for body in workload.around.all("horizontalpodautoscalers"):
        spec, scale_target = body["spec"], body["spec"]["scaleTargetRef"]
        if scale_target["kind"] != workload.kind or scale_target["name"] not in workload.names:
            continue
        if workload.others:
            return (
                {"replicas": {"at_least": len(workload.parts)}},
                {"replicas": "an HPA sets the number of replicas"},
                [],
            )
        name, min_replicas = body["metadata"]["name"], spec.get("minReplicas", 1)
        metric_targets = {
            metric["resource"]["name"]: metric["resource"]["target"]
            for metric in spec.get("metrics", [])
            if "resource" in metric
        }
        values = {
            "name": name,
            "min": min_replicas,
            "max": spec["maxReplicas"],
            "cpu_percent": metric_targets.get("cpu", {}).get("averageUtilization"),
            "memory_average": metric_targets.get("memory", {}).get("averageValue"),
        }
        findings = list(rules.detect_blind_autoscaler(body))
        autoscaler = {key: value for key, value in values.items() if value is not None}
        try:
            Autoscaler.model_validate(autoscaler)
        except ValidationError:  # the profile needs targets that this HPA does not use
            return (
                {"replicas": {"at_least": min_replicas}},
                {"replicas": f"the HPA {name} sets the number of replicas"},
                findings,
            )
        return {"autoscaler": autoscaler}, {}, findings
    return {}, {}, []
