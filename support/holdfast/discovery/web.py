"""Discovers websites in a namespace: what routes and load balancers expose, or else each HTTP Service."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

from holdfast.base.explanation import Complaint
from holdfast.base.hosts import bracket_ipv6, is_ip_address
from holdfast.discovery.backends import Backend, Backends, Chain
from holdfast.discovery.namespace import Namespace
from holdfast.discovery.web_ports import http_probe, is_grpc, is_websocket, service_port
from holdfast.discovery.web_workloads import describe_grpc_server, describe_server
from holdfast.discovery.workers import is_worker
from holdfast.discovery.workload import DeclaredWorkload, DiscoveredComponent, merge_workloads
from holdfast.findings import rules
from holdfast.kube.balancers import bypass_phrase, describe_balancer, describe_bypassed_balancer
from holdfast.kube.routes import Route, has_path_prefix, load_balancer_address, published_addresses, routes_for_request

_URL_COMMENT = "add `contains` with some text from the page; otherwise an error page with status 200 may pass"
_PAGE_COMMENT = "only this path is routed here; if it is not a page, use a page below it, or set `status`"
_PROBE_COMMENT = "the page of its probe; a page that customers use tests more"
_BYPASS_NOTE = "requests from inside the cluster {}; set `from_outside` in the profile to test the public route too"
_REFERENCED_DOUBT = (
    "the settings also name {}: add the one that serves this page, if any, to the end of this website's `workloads`, "
    "and the others to its `uses`"
)
_PAGE_NOTE = "whether {} responds with status 200. If it does not, set `page` or `status`"
_SERVER_DOUBT = (
    "the configuration of {0} was not found, or includes other files: if {0} forwards this page to {1}, add that "
    "workload to the end of this website's `workloads`"
)


@dataclass(frozen=True, slots=True)
class _Site:
    """A discovered website: where requests enter, and the backends that they pass."""

    name: str
    entry: Mapping[str, str]
    chain: Chain
    route: Route | None = None  # None unless `entry` has the route's URL
    comment: str = ""
    risks: Sequence[Complaint] = ()
    bypass: str = ""  # completes "requests from inside the cluster ...", where they do not pass a load balancer
    host: str = ""  # that customers ask for, if it is known
    routed_path: str = "/"  # where customers find the Service whose URL is in `entry`

    @property
    def public_path(self) -> str:
        """The path at which customers reach the application."""
        return self.routed_path if self.chain.path == "/" else self.chain.path


def websites(namespace: Namespace, workloads: Sequence[DeclaredWorkload]) -> Iterator[DiscoveredComponent]:
    """Yield the websites that these workloads serve, followed by their workloads and any gRPC servers."""
    backends = Backends(namespace, workloads)
    public = [*_routed_sites(namespace, backends), *_load_balancer_sites(namespace, backends)]
    sites = _one_site_per_application(namespace, backends, public) or _internal_sites(namespace, backends)
    described: dict[str, DiscoveredComponent] = {}
    served: set[DeclaredWorkload] = set()
    for site in sites:
        served |= _workloads_of(site.chain)
    unserved = [backend for backend in backends.serving_pages() if served.isdisjoint(backend.workloads)]
    for site in sites:
        last = site.chain.hops[-1][0]
        if site.public_path != "/" and is_websocket(last.workloads[0], last.port):
            _describe_hop(site.chain.hops[-1], described, "which seems to serve only WebSockets")
            continue
        names: list[str] = []
        for hop in site.chain.hops:
            names += _describe_hop(hop, described)
        referenced: list[str] = []
        for backend in site.chain.referenced_backends:
            if served.isdisjoint(backend.workloads):
                referenced += _describe_hop([backend], described, "which the website calls")
        doubt = site.chain.doubt
        if referenced:
            doubt = "; ".join(filter(None, [doubt, _REFERENCED_DOUBT.format(", ".join(referenced))]))
        elif unserved and not doubt and backends.may_be_proxy(last):
            candidates = dict.fromkeys(backend.workloads[0].name for backend in unserved)
            doubt = _SERVER_DOUBT.format(names[-1], " or ".join(candidates))
        yield _describe_website(site, list(dict.fromkeys(names)), doubt)
    yield from described.values()
    covered: set[str] = set()
    for component in described.values():
        covered.update(component.covers[0].names)
    yield from filter(None, (describe_grpc_server(workload) for workload in workloads if workload.name not in covered))


def unresolved_route_notes(namespace: Namespace, components: Sequence[DiscoveredComponent]) -> list[str]:
    """Return a note for each route whose Service leads to none of the discovered components."""
    by_service: dict[str, list[DeclaredWorkload]] = {}
    for component in components:
        for workload in component.covers:
            for service in workload.active_services:
                by_service.setdefault(service["metadata"]["name"], []).append(workload)
    services, notes = namespace.index("services").by_name, []
    for route in namespace.routes:
        workloads = by_service.get(route.service, ())
        if not any(workload.receives(service_port(services[route.service], route.port)) for workload in workloads):
            notes.append(f"which workload is behind the Service {route.service} of {route.source}")
    return list(dict.fromkeys(notes))


def _describe_hop(hop: Sequence[Backend], described: dict[str, DiscoveredComponent], role: str = "") -> list[str]:
    """Add the entries of the workloads behind these backends to `described`, and return their names."""
    remaining: list[DeclaredWorkload] = []
    for backend in hop:
        remaining += backend.workloads
    remaining = list(dict.fromkeys(remaining))
    names = []
    while remaining:  # workloads of the same kind share one entry
        group = merge_workloads(remaining)
        remaining = [workload for workload in remaining[1:] if workload not in group.others]
        name = hop[0].name if group.others else group.name
        names.append(name)
        if name not in described:
            members = {workload.name for workload in group.parts}
            group_backends = [
                backend for backend in hop if any(workload.name in members for workload in backend.workloads)
            ]
            server = describe_server(group, group_backends)
            what = f"{server.what}, {role}; no shipped scenario tests it yet" if role else server.what
            described[name] = replace(server, name=name, what=what, risks=() if role else server.risks)
    return names


def _describe_website(site: _Site, names: Sequence[str], doubt: str) -> DiscoveredComponent:
    """Build a website's profile entry. `names` are its workloads, and `doubt` says why they may be the wrong ones."""
    entry, (page, page_comment) = dict(site.entry), _page(site)
    if page != "/":
        entry["page"] = page
    comments = {"url": site.comment or _URL_COMMENT, "page": page_comment, "workloads": doubt}
    summary = f"a website at {entry['url']}{entry.get('page', '')}, served by {', '.join(names)}"
    notes = [f"whether its `workloads` are right; {doubt}"] if doubt else []
    if page != "/" and page_comment == _PAGE_COMMENT:
        notes.append(_PAGE_NOTE.format(page))
    if site.bypass:
        notes.append(_BYPASS_NOTE.format(site.bypass))
    return DiscoveredComponent(
        "web", site.name, summary, {**entry, "workloads": list(names)}, site.risks, notes, comments
    )


def _page(site: _Site) -> tuple[str, str]:
    """Return the path to request, and a comment on it. Below the root, only a probe's page is known to exist."""
    chain, last = site.chain, site.chain.hops[-1][0]
    health_path, health_port = http_probe(last.workloads[0], last.target)
    page = chain.public_path_of(health_path) if health_port == last.target else ""
    if page and site.public_path != "/" and has_path_prefix(page.partition("?")[0], site.public_path):
        return page, _PROBE_COMMENT
    return chain.path, _PAGE_COMMENT


def _workloads_of(chain: Chain) -> set[DeclaredWorkload]:
    workloads: set[DeclaredWorkload] = set()
    for hop in chain.hops:
        for backend in hop:
            workloads.update(backend.workloads)
    return workloads


def _one_site_per_application(namespace: Namespace, backends: Backends, routed_sites: Sequence[_Site]) -> list[_Site]:
    """Follow these sites through their proxies, and keep one path for each application of each host.

    A page tests only the workloads that serve it, so each application needs a website of its own.
    """
    candidates: list[_Site] = []
    for routed_site in routed_sites:
        for chain in backends.follow(routed_site.chain, routed_site.host):
            route = routed_site.route
            is_added_by_proxy = chain.path != routed_site.chain.path
            if (
                route
                and is_added_by_proxy
                and route not in routes_for_request(namespace.routes, route.host, chain.path)
            ):
                continue  # another route takes this path before it reaches the proxy
            candidates.append(replace(routed_site, chain=chain))

    def rank(site: _Site) -> tuple[bool, bool, int]:
        """Return a sort key that prefers the root, then a path that contains the health page, then the shortest."""
        return site.public_path != "/", _page(site)[1] != _PROBE_COMMENT, len(site.public_path)

    covered: dict[tuple[str, str], list[set[DeclaredWorkload]]] = {}
    sites: list[_Site] = []
    for site in sorted(candidates, key=rank):
        applications, last = site.chain.last_workloads, site.chain.hops[-1][0]
        known = covered.setdefault((site.host, "" if site.host else site.name), [])
        if any(applications <= others for others in known) or is_grpc(last.workloads[0], last.port):
            continue
        name = site.name
        if known:
            name += " " + (site.public_path.strip("/").replace("/", " ") or last.name)
        known.append(applications)
        sites.append(replace(site, name=name if site.route else _site_name(name)))
    return sites


def _site_name(name: str) -> str:
    """Return a website's name, which must differ from that of the Service or workload that it is named after."""
    return f"{name} pages" if name.endswith("site") else f"{name} site"


def _routed_sites(namespace: Namespace, backends: Backends) -> Iterator[_Site]:
    """Yield a site for each host and path that a route leads to a workload."""
    by_path: dict[tuple[str, str], list[tuple[Route, Backend]]] = {}
    for route in sorted(namespace.routes, key=lambda route: not route.secure):
        backend = backends.at(route.service, route.port)
        if backend and not is_grpc(backend.workloads[0], backend.port):
            by_path.setdefault((route.host, route.path), []).append((route, backend))
    for (host, path), targets in by_path.items():
        route, hop = targets[0][0], list({backend.name: backend for _, backend in targets}.values())
        risks = []
        if route.kind == "Ingress":
            risks = list(rules.detect_unserved_ingress(route.body, namespace.classes, namespace.controllers))
        if entry := _public_entry(namespace, route):
            is_exact = all(route.is_exact for route, _ in targets)
            chain = Chain(path, [hop], is_exact=is_exact, replacement=route.replacement)
            bypass = _describe_bypass(namespace, route)
            yield _Site(host or route.address, entry, chain, route, "", risks, bypass, host or route.address)
        else:  # the route's address is unknown, so requests go to the Service
            comment = f"customers come through {route.source}: set `url` and `address` to match it"
            bypass = bypass_phrase(describe_balancer((), [route]))
            name, chain = route.body["metadata"]["name"], Chain("/", [hop])
            yield _Site(name, _service_entry(hop[0]), chain, None, comment, risks, bypass, host, routed_path=path)


def _describe_bypass(namespace: Namespace, route: Route) -> str:
    """Return a phrase that says which load balancer in-cluster requests to a route bypass, or "" if none.

    This is often uncertain, because the ingress controller's Service is usually in another namespace, which is not
    read.
    """
    balancers = [service for service in namespace.all("services") if load_balancer_address(service) == route.address]
    if balancers or not is_ip_address(route.address):
        return bypass_phrase(describe_bypassed_balancer(balancers, [route.address]))
    return f"may skip {describe_balancer((), [route])}"


def _public_entry(namespace: Namespace, route: Route) -> dict[str, str]:
    """Return the profile keys with which the observer takes this route, or {} if it cannot."""
    host = route.host or bracket_ipv6(route.address)
    if "*" in host or not ("." in host or is_ip_address(host)):  # in a profile, a host without a dot is a Service
        return {}
    port = f":{route.public_port}" if route.public_port else ""
    entry = {"url": f"{'https' if route.secure else 'http'}://{host}{port}"}
    if route.address:
        return entry | ({"address": bracket_ipv6(route.address) + port} if route.host else {})
    if route.published:  # only on the host's loopback, which leads to a controller on the nodes
        has_controller = route.kind == "Ingress" and namespace.controller_namespace
        return entry | {"entrance": namespace.controller_namespace} if has_controller else {}
    return entry if namespace.has_ingress_controller or route.kind != "Ingress" else {}


def _load_balancer_sites(namespace: Namespace, backends: Backends) -> Iterator[_Site]:
    """Yield a site for each HTTP Service with a load balancer, unless a route already covers it."""
    taken: set[str] = set()
    for route in namespace.routes:
        taken.update(route.published, [route.service])
    for backend in backends.serving_pages():
        published, address = published_addresses(backend.service), load_balancer_address(backend.service)
        # On a local cluster all load balancers have the same address, but only the controller's has its ports.
        is_shared_address = not address and backend.port["port"] not in (80, 443)
        if published and taken.isdisjoint([backend.name] if is_shared_address else [backend.name, *published]):
            bypass = bypass_phrase(describe_bypassed_balancer([backend.service], [address]))
            entry = _service_entry(backend, bracket_ipv6(address))
            yield _Site(backend.name, entry, Chain("/", [[backend]]), bypass=bypass)


def _internal_sites(namespace: Namespace, backends: Backends) -> list[_Site]:
    """Return a site for each workload with an HTTP Service, except for workers and those behind another's proxy."""
    serving = backends.serving_pages()
    covered: set[DeclaredWorkload] = set()
    routed_sites: list[_Site] = []
    for backend in [backend for backend in serving if not all(map(is_worker, backend.workloads))] or serving:
        if not covered.issuperset(backend.workloads):
            covered.update(backend.workloads)
            name = backend.name if len(backend.workloads) > 1 else backend.workloads[0].name
            routed_sites.append(_Site(name, _service_entry(backend), Chain("/", [[backend]])))
    sites = _one_site_per_application(namespace, backends, routed_sites)
    behind_proxy: set[DeclaredWorkload] = set()
    for site in sites:
        behind_proxy |= _workloads_of(replace(site.chain, hops=site.chain.hops[1:]))
    return [site for site in sites if not behind_proxy.issuperset(site.chain.hops[0][0].workloads)] or sites


def _service_entry(backend: Backend, host: str = "") -> Mapping[str, str]:
    """Return the profile's `url` for a Service port. `host` replaces the Service's name."""
    port = backend.port
    secure = port["port"] == 443 or "https" in f"{port.get('name')} {port.get('appProtocol')}"
    number = "" if port["port"] == (443 if secure else 80) else f":{port['port']}"
    scheme = "https" if secure else "http"
    return {"url": f"{scheme}://{host or backend.name}{number}"}
