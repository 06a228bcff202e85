"""Discovers websites in a namespace: what routes and load balancers expose, or else each HTTP Service."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from pydantic import ValidationError

from holdfast.base.hosts import bracketed, is_address
from holdfast.discovery.hints import hint, pattern
from holdfast.discovery.namespace import Namespace
from holdfast.discovery.workload import DeclaredWorkload, Found, merged
from holdfast.findings import rules
from holdfast.findings.finding import Finding
from holdfast.kube import Json
from holdfast.kube.balancers import in_front, short_cut, skip
from holdfast.kube.routes import Route, balancer_of
from holdfast.profiles.workload import Autoscaler

_ANY_PAGE = "add `contains`, or any page counts, even an empty one"
_ITS_PATH = "only this path is routed to it; if that is no page, name one below it, or add its `status`"
_FROM_INSIDE = "requests from inside the cluster {}; `from_outside` in the profile asks through it, too"

Port = tuple[Json, Json]  # a Service, and one of its ports


@dataclass(frozen=True, slots=True)
class _Site:
    """One page to ask for, and the Services that get the request."""

    name: str
    entry: Mapping[str, Any]
    behind: Sequence[Port]
    comment: str = ""
    risks: Sequence[str] = ()
    skipped: str = ""  # completes "requests from inside the cluster ...", where they do not pass a load balancer


def websites(around: Namespace, programs: Sequence[DeclaredWorkload]) -> Iterator[Found]:
    """Each website, then the workloads that serve one or speak gRPC."""
    serving: dict[str, list[DeclaredWorkload]] = {}
    for one in programs:
        for service in one.services:
            serving.setdefault(service["metadata"]["name"], []).append(one)
    public = [*_routed(around, serving), *_balanced(around, serving)]
    described: dict[str, Found] = {}
    for site in public or _inside(around, serving):
        behind = list(dict.fromkeys(one for service, _ in site.behind for one in serving[service["metadata"]["name"]]))
        names = []
        while behind:  # those of one kind are one entry
            group = merged(behind)
            behind = [one for one in behind[1:] if one not in group.others]
            names.append(name := site.behind[0][0]["metadata"]["name"] if group.others else group.name)
            ports = [one for one in site.behind if one[0] in group.services]
            described.setdefault(name, replace(_serving(group, ports), name=name))
        yield _website(site, names, described[names[0]].entry)
    yield from described.values()
    covered = {name for found in described.values() for one in found.covers for name in one.names}
    yield from filter(None, (_speaking_grpc(one) for one in programs if one.name not in covered))


def unfollowed(around: Namespace, found: Sequence[Found]) -> list[str]:
    """Routes that lead to no workload that was understood."""
    known = {service["metadata"]["name"] for entry in found for one in entry.covers for service in one.services}
    lost = (one for one in around.routes if one.service not in known)
    return list(dict.fromkeys(f"what serves {one.source} behind the Service {one.service}" for one in lost))


def _website(site: _Site, names: Sequence[str], server: Mapping[str, Any]) -> Found:
    entry, comments = dict(site.entry), {"url": site.comment or _ANY_PAGE}
    if page := entry.get("page"):
        own = server.get("health", "") if "health_port" not in server else ""
        entry["page"], comments["page"] = own if page.endswith("/") and own.startswith(page) else page, _ITS_PATH
    what = f"a website at {entry['url']}{entry.get('page', '')}, served by {', '.join(names)}"
    unseen = [_FROM_INSIDE.format(site.skipped)] if site.skipped else []
    return Found("web", site.name, what, {**entry, "workloads": list(names)}, site.risks, unseen, comments)


def _routed(around: Namespace, serving: Mapping[str, Sequence[DeclaredWorkload]]) -> Iterator[_Site]:
    """A site for each backend of each host: a page tells only of the workload to which it is routed."""
    services, paths = around.index("services").by_name, dict[tuple[str, str], list[Route]]()

    def rank(route: Route) -> tuple[bool, bool, int, bool]:
        """The root; then a path that has the health page below it, which is known to be a page; then the shortest."""
        one = serving[route.service][0]
        health = _health(one, one.target(_port(services[route.service], route)))[0]
        return route.path != "/", not health.startswith(route.path), len(route.path), not route.secure

    for route in sorted((one for one in around.routes if one.service in serving), key=rank):
        if not _is_grpc(serving[route.service][0], _port(services[route.service], route)):
            paths.setdefault((route.host, route.path), []).append(route)
    asked: dict[str, list[set[str]]] = {}
    for (host, path), routes in paths.items():
        first, names = routes[0], {one.service: one for one in routes}
        if any(names.keys() <= known for known in asked.setdefault(host, [])):
            continue
        asked[host].append(set(names))
        behind = [(services[name], _port(services[name], route)) for name, route in names.items()]
        risks: list[Finding] = []
        if first.kind == "Ingress":
            risks.extend(rules.detect_unserved_ingress(first.body, around.classes, around.controllers))
        more = f" {path.strip('/').replace('/', ' ') or first.service}" if asked[host][1:] else ""
        known = first.address or around.entrance or first.kind != "Ingress"
        if (public := host or first.address) and "*" not in public and known:
            entry = _public(first) | ({"page": path} if path != "/" else {})
            yield _Site(public + more, entry, behind, "", risks, _skipped(around, first))
        else:  # its address is unknown, so the Service is asked
            comment = f"customers come through {first.source}: put in its url and address"
            name, skipped = f"{first.body['metadata']['name']}{more} site", skip(in_front((), [first]))
            yield _Site(name, _inner(*behind[0]), behind, comment, risks, skipped)


def _skipped(around: Namespace, route: Route) -> str:
    """The Service of an ingress controller is mostly in another namespace, which is not read here."""
    own = [one for one in around.all("services") if balancer_of(one) == route.address]
    if own or not is_address(route.address):
        return skip(short_cut(own, [route.address]))
    return f"may skip {in_front((), [route])}"


def _public(route: Route) -> dict[str, str]:
    port = f":{route.public_port}" if route.public_port else ""
    url = f"{'https' if route.secure else 'http'}://{route.host or bracketed(route.address)}{port}"
    return {"url": url} | ({"address": bracketed(route.address) + port} if route.host and route.address else {})


def _balanced(around: Namespace, serving: Mapping[str, Sequence[DeclaredWorkload]]) -> Iterator[_Site]:
    """Services with a load balancer, other than that of the routes' own controller."""
    taken = {word for one in around.routes for word in (one.address, one.service)}
    for service, port in _with_pages(around, serving):
        name, address = service["metadata"]["name"], balancer_of(service)
        if address and taken.isdisjoint((name, address)):
            yield _Site(
                f"{name} site",
                _inner(service, port, bracketed(address)),
                [(service, port)],
                skipped=skip(short_cut([service], [address])),
            )


def _inside(around: Namespace, serving: Mapping[str, Sequence[DeclaredWorkload]]) -> Iterator[_Site]:
    """Websites that only a Service exposes; one for each workload."""
    asked: set[DeclaredWorkload] = set()
    for service, port in _with_pages(around, serving):
        name = service["metadata"]["name"]
        if not asked.issuperset(behind := serving[name]):
            asked.update(behind)
            yield _Site(f"{name if behind[1:] else behind[0].name} site", _inner(service, port), [(service, port)])


def _with_pages(around: Namespace, serving: Mapping[str, Sequence[DeclaredWorkload]]) -> Iterator[Port]:
    """The first such port of each Service; those with the most workloads first, headless ones last."""
    services = [one for one in around.all("services") if one["metadata"]["name"] in serving]
    for service in sorted(services, key=lambda one: (_is_headless(one), -len(serving[one["metadata"]["name"]]))):
        one, ports = serving[service["metadata"]["name"]][0], service["spec"].get("ports", [])
        pages = [port for port in ports if _has_pages(one, port)]
        # Volumes and a protocol of its own: a store, whose HTTP port is for its administrators.
        others = [port for port in ports if port not in pages and not pattern("web.no_pages").search(_said(one, port))]
        if pages and not (one.is_stateful and others):
            yield service, pages[0]


def _is_headless(service: Json) -> bool:
    return bool(service["spec"].get("clusterIP") == "None")


def _inner(service: Json, port: Json, host: str = "") -> Mapping[str, str]:
    secure = port["port"] == 443 or "https" in f"{port.get('name')} {port.get('appProtocol')}"
    number = "" if port["port"] == (443 if secure else 80) else f":{port['port']}"
    return {"url": f"{'https' if secure else 'http'}://{host or service['metadata']['name']}{number}"}


def _port(service: Json, route: Route) -> Json:
    """The port of a Service that a route means, else the first."""
    ports: Sequence[Json] = service["spec"].get("ports") or [{"port": 80}]
    found = (one for key in ("port", "name", "targetPort") for one in ports if one.get(key) == route.port)
    return next(found, ports[0])


def _said(one: DeclaredWorkload, port: Json) -> str:
    """What the Service and the container call a port."""
    own = [its for part in one.containers for its in part.get("ports", []) if its["containerPort"] == one.target(port)]
    return " ".join(filter(None, (port.get("appProtocol"), *(its.get("name") for its in (port, *own)))))


def _has_pages(one: DeclaredWorkload, port: Json) -> bool:
    said = _said(one, port)
    if pattern("web.no_pages").search(said) or _is_grpc(one, port):
        return False
    usual = port["port"] in hint("web.usual_ports") or _health(one, one.target(port))[1] == one.target(port)
    return usual or any(map(pattern("web.pages").search, said.split()))


def _is_grpc(one: DeclaredWorkload, port: Json) -> bool:
    return "grpc" in _said(one, port) or one.target(port) == _grpc_probe(one)


def _grpc_probe(one: DeclaredWorkload) -> int:
    probes = (part.get(kind, {}) for part in one.containers for kind in ("readinessProbe", "livenessProbe"))
    return next((int(probe["grpc"]["port"]) for probe in probes if "grpc" in probe), 0)


def _health(one: DeclaredWorkload, port: int) -> tuple[str, int]:
    """Path and port of a plain HTTP probe of the container that has this port; one on that port is preferred."""
    probes = [_container(one, port).get(kind, {}).get("httpGet") for kind in ("readinessProbe", "livenessProbe")]
    plain = [probe for probe in probes if probe and probe.get("scheme", "HTTP") == "HTTP"]
    found = [(str(probe.get("path", "/")), one.target({"port": 0, "targetPort": probe["port"]})) for probe in plain]
    return min(found, key=lambda probe: probe[1] != port, default=("", 0))


def _container(one: DeclaredWorkload, port: int) -> Json:
    has_it = (part for part in one.containers if any(its["containerPort"] == port for its in part.get("ports", [])))
    return next(has_it, one.containers[0])


def _serving(workload: DeclaredWorkload, ports: Sequence[Port]) -> Found:
    """Describe a workload that serves a website behind these ports of Services."""
    port = workload.target(ports[0][1])
    container = _container(workload, port)
    services = list({service["metadata"]["name"]: service for service, _ in ports}.values())
    entry = workload.entry(container) | workload.reached(port, services) | {"port": port}
    health_path, health_port = _health(workload, port)
    if health_path:
        entry["health"] = health_path
    if health_port not in (0, port):
        entry["health_port"] = health_port
    scaling, comments, autoscaler_findings = _autoscaler(workload)
    if scaling:
        entry.pop("replicas", None)
        entry.update(scaling)
    findings = [*rules.check_application(workload, container), *autoscaler_findings]
    for service in services:
        findings.extend(rules.detect_strangers(workload, service))
    return Found(
        "workloads",
        workload.name,
        _what(workload),
        entry,
        findings,
        comments=comments,
        covers=[workload],
        shut_out=workload.shut_out(port),
    )


def _speaking_grpc(one: DeclaredWorkload) -> Found | None:
    ports = [(service, port) for service in one.balanced for port in service["spec"].get("ports", [])]
    for service, port in (pair for pair in ports if _is_grpc(one, pair[1])):
        number = one.target(port)
        entry = one.entry(_container(one, number)) | one.reached(number, [service]) | {"port": number, "grpc": number}
        return Found(
            "workloads",
            one.name,
            f"{_what(one)}, which speaks gRPC; only your own features can try it",
            entry,
            covers=[one],
        )
    return None


def _what(one: DeclaredWorkload) -> str:
    kind = f"{len(one.parts)} {one.kind}s" if one.others else f"a {one.kind}"
    return f"{kind} with {one.size} replica{'s' if one.size > 1 else ''}"


def _autoscaler(one: DeclaredWorkload) -> tuple[dict[str, Any], Mapping[str, str], Sequence[str]]:
    """The workload's HPA as profile keys, comments on them, and the risk of missing metrics."""
    for body in one.around.all("horizontalpodautoscalers"):
        spec, aim = body["spec"], body["spec"]["scaleTargetRef"]
        if aim["kind"] != one.kind or aim["name"] not in one.names:
            continue
        if one.others:
            return {"replicas": {"at_least": len(one.parts)}}, {"replicas": "an HPA decides it"}, []
        name, least = body["metadata"]["name"], spec.get("minReplicas", 1)
        wanted = {
            metric["resource"]["name"]: metric["resource"]["target"]
            for metric in spec.get("metrics", [])
            if "resource" in metric
        }
        found = {
            "name": name,
            "min": least,
            "max": spec["maxReplicas"],
            "cpu_percent": wanted.get("cpu", {}).get("averageUtilization"),
            "memory_average": wanted.get("memory", {}).get("averageValue"),
        }
        blind = list(rules.detect_blind_autoscaler(body))
        known = {key: value for key, value in found.items() if value is not None}
        try:
            Autoscaler.model_validate(known)
        except ValidationError:  # the profile needs targets that this HPA does not use
            return {"replicas": {"at_least": least}}, {"replicas": f"the HPA {name} decides it"}, blind
        return {"autoscaler": known}, {}, blind
    return {}, {}, []
