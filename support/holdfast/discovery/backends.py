"""Follows requests from a Service to the workloads that receive them, and through proxies to their backends."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cache

from holdfast.discovery.hints import hint, pattern
from holdfast.discovery.namespace import Namespace
from holdfast.discovery.upstreams import service_at
from holdfast.discovery.uses import referenced_names
from holdfast.discovery.virtual_hosts import Location
from holdfast.discovery.web_ports import page_ports, service_port
from holdfast.discovery.web_proxies import locations_in
from holdfast.discovery.workload import DeclaredWorkload, program_of
from holdfast.kube import Json
from holdfast.kube.routes import has_path_prefix

_UPSTREAM = re.compile(r"(?:(\w+)://)?([^:/]*?)(?::(\d+))?(?:[/$].*)?")  # scheme, host and port
_SAME_POD = re.compile(r"(\w+://)?(localhost|127\.0\.0\.1|\[::1\]|unix[:/]|:\d)")
_LOCAL_UPSTREAM = re.compile(r"(?i)(_pass|server|proxy|upstreams?)\b.*((localhost|127\.0\.0\.1):\d|unix:)")
_INCLUDE = re.compile(r"(?im)(^|[{;])[ \t]*(include(optional)?|import)[ \t]+(?!\S*mime\.types)\S")
_MAX_PROXIES = 3  # in a row
_ADD_APPLICATION = "add the application behind it to the end of this website's `workloads`"


@dataclass(frozen=True, slots=True)
class Backend:
    """One port of a Service, and the workloads to which Kubernetes sends its requests."""

    service: Json
    port: Json
    workloads: Sequence[DeclaredWorkload]

    @property
    def name(self) -> str:
        return str(self.service["metadata"]["name"])

    @property
    def target(self) -> int:
        """The container port of the first workload."""
        return self.workloads[0].target(self.port)

    @property
    def container(self) -> Json:
        """The container of the first workload that receives the requests."""
        return self.workloads[0].container_with_port(self.target) or self.workloads[0].containers[0]


@dataclass(frozen=True, slots=True)
class Chain:
    """The backends that a request for a path passes, from the first proxy to the application."""

    path: str
    hops: Sequence[Sequence[Backend]]  # several backends in one hop share the requests
    is_exact: bool = False  # True if the chain applies only to `path` itself, and to no path below it
    replacement: str = ""  # what the last hop receives in place of `path`, if that is rewritten
    doubt: str = ""  # why the chain may be wrong or incomplete
    referenced_backends: Sequence[Backend] = ()  # named in the hops' settings; which paths reach them is not known

    @property
    def received_path(self) -> str:
        """`path` as the last hop receives it."""
        return self.replacement or self.path

    def public_path_of(self, received: str) -> str:
        """Return the path to request so that the last hop receives this one, or "" if there is none."""
        if self.is_exact or not has_path_prefix(received.partition("?")[0], self.received_path):
            return ""
        return _swap_prefix(received, self.received_path, self.path)

    @property
    def last_workloads(self) -> set[DeclaredWorkload]:
        workloads: set[DeclaredWorkload] = set()
        for backend in self.hops[-1]:
            workloads.update(backend.workloads)
        return workloads


class Backends:
    """Finds the workloads behind the Services of a namespace, and behind its proxies."""

    def __init__(self, namespace: Namespace, workloads: Sequence[DeclaredWorkload]) -> None:
        self._namespace = namespace
        self._referenced_names = cache(referenced_names)
        self._by_service: dict[str, list[DeclaredWorkload]] = {}
        for workload in workloads:
            for service in workload.active_services:
                self._by_service.setdefault(service["metadata"]["name"], []).append(workload)

    def at(self, service_name: str, port: int | str) -> Backend | None:
        """Return the backend at a Service's port, given by number or name, or None if no workload is behind it."""
        if service_name not in self._by_service:
            return None
        service = self._namespace.index("services").by_name[service_name]
        chosen = service_port(service, port)
        workloads = [workload for workload in self._by_service[service_name] if workload.receives(chosen)]
        # The first workload's port and probes go into the profile, so prefer one that declares the port.
        workloads.sort(key=lambda workload: not workload.container_with_port(workload.target(chosen)))
        return Backend(service, chosen, workloads) if workloads else None

    def serving_pages(self) -> list[Backend]:
        """Return a backend for each HTTP Service. Those with the most workloads come first, and headless ones last."""
        names = [service["metadata"]["name"] for service in self._namespace.all("services")]
        return sorted(
            filter(None, map(self._serving_pages, names)),
            key=lambda backend: (backend.service["spec"].get("clusterIP") == "None", -len(backend.workloads)),
        )

    def _serving_pages(self, service_name: str) -> Backend | None:
        for workload in self._by_service.get(service_name, ()):
            if ports := page_ports(workload, self._namespace.index("services").by_name[service_name]):
                return self.at(service_name, ports[0]["port"])
        return None

    def follow(self, chain: Chain, host: str) -> Iterator[Chain]:
        """Extend a chain through any proxies to the application. `host` is the Host header, or "" if it is unknown.

        The first result is for the chain's own path. If a proxy sends a path below it to another backend, such as
        /api, that gives a further result.
        """
        if len(chain.hops) > _MAX_PROXIES:
            yield chain
            return
        locations = _locations(chain.hops[-1][0], host)
        matching = [location for location in locations if _matches(location, chain.received_path)]
        # `location = /` usually redirects to a page that the prefix serves.
        best_match = max(
            matching, key=lambda location: (len(location.path), bool(location.upstreams)), default=Location("/")
        )
        if not any(location.upstreams for location in locations):
            yield from self._infer_from_settings(_with_doubt(chain, best_match, locations))
            return
        referenced = list(chain.referenced_backends)
        for location in locations:
            if not location.path:
                referenced.extend(filter(None, map(self._at_address, location.upstreams)))
        same_path = replace(chain, is_exact=chain.is_exact or best_match.is_exact, referenced_backends=referenced)
        yield from self._forward(_with_doubt(same_path, best_match, locations), best_match)
        for location in locations:
            path = chain.public_path_of(location.path) if location.path else ""
            if path and location.upstreams and location.path != best_match.path:
                below = replace(chain, path=path, replacement=location.path, is_exact=location.is_exact)
                extended = self._forward(_with_doubt(below, location, locations), location)
                yield from (found for found in extended if found.hops != chain.hops)

    def _forward(self, chain: Chain, location: Location) -> Iterator[Chain]:
        """Extend a chain to the backends to which its last hop forwards this location."""
        upstreams = [upstream for upstream in location.upstreams if not _SAME_POD.match(upstream)]
        backends = [backend for upstream in upstreams if (backend := self._at_address(upstream))]
        if onward := [backend for backend in backends if not _already_visits(chain, backend)]:
            received = _swap_prefix(chain.received_path, location.path, location.replacement or location.path)
            # The proxy may have changed the Host header.
            yield from self.follow(replace(chain, hops=[*chain.hops, onward], replacement=received), host="")
        elif upstreams and not backends:
            proxy = chain.hops[-1][0].workloads[0].name
            address = upstreams[0].rpartition("://")[2].rpartition("@")[2].partition("/")[0]
            problem = f"{proxy} forwards this page to {address}, where no application was found"
            yield replace(chain, doubt=f"{problem}, so faults hit only {proxy}")
        else:
            yield chain

    def _at_address(self, upstream: str) -> Backend | None:
        match = _UPSTREAM.fullmatch(upstream)
        if not match or not (service := service_at(match[2], self._namespace)):
            return None
        return self.at(service["metadata"]["name"], int(match[3] or (443 if match[1] == "https" else 80)))

    def _infer_from_settings(self, chain: Chain) -> Iterator[Chain]:
        """Extend a chain whose last hop has no readable forwarding rules, using the Services that its settings name.

        A known proxy that names exactly one Service is assumed to forward to it. Otherwise the chain ends here, and
        the Services become its `referenced_backends`.
        """
        backend = chain.hops[-1][0]
        workload, program = backend.workloads[0], _program(backend)
        referenced: dict[DeclaredWorkload, Backend] = {}
        for other in filter(None, map(self._serving_pages, sorted(self._referenced_names(workload)))):
            if not _already_visits(chain, other) and not pattern("web.telemetry").search(_program(other)):
                referenced.setdefault(other.workloads[0], other)
        # A proxy that is a sidecar forwards to its own pod.
        is_proxy = pattern("web.proxies").search(program) and not application_container(workload, backend.container)
        if is_proxy and len(referenced) == 1:
            doubt = f"{workload.name} seems to be a proxy for the only HTTP Service that its settings name"
            yield from self.follow(replace(chain, hops=[*chain.hops, list(referenced.values())], doubt=doubt), host="")
        elif is_proxy and not referenced:
            doubt = f"{workload.name} seems to be a proxy, but its backend was not found: {_ADD_APPLICATION}"
            yield replace(chain, doubt=doubt)
        else:
            yield replace(chain, referenced_backends=[*chain.referenced_backends, *referenced.values()])

    def may_be_proxy(self, backend: Backend) -> bool:
        """Return whether the backend is a web server whose configuration is not in a ConfigMap, or includes files."""
        workload = backend.workloads[0]
        if not pattern("web.servers").search(_program(backend)) or application_container(workload, backend.container):
            return False
        files = workload.sources(backend.container).each_file()
        return not files or any(map(_INCLUDE.search, files))


def application_container(workload: DeclaredWorkload, container: Json) -> Json | None:
    """Return the application's container if `container` is a proxy or web server beside it, and otherwise None."""
    is_proxy = re.compile(f"{hint('web.proxies')}|{hint('web.servers')}").search
    if not is_proxy(program_of(container)):
        return None
    forwards_locally = _LOCAL_UPSTREAM.search(workload.text(container))
    for other in workload.containers if forwards_locally else workload.containers[:1]:
        if not is_proxy(program_of(other)) and not pattern("web.sidecars").search(program_of(other)):
            return other
    return None


def _program(backend: Backend) -> str:
    return program_of(backend.container)


def _locations(backend: Backend, host: str) -> list[Location]:
    """Return the forwarding rules in the files of a backend. An init container may write them from a template."""
    workload = backend.workloads[0]
    files: list[str] = []
    variables: dict[str, str] = {}
    for container in (*workload.template.get("initContainers", []), backend.container):
        sources = workload.sources(container)
        files += sources.each_file()
        variables |= sources.settings
    files.append(workload.sources(backend.container).command)
    return locations_in(list(dict.fromkeys(files)), variables, host, backend.target)


def _with_doubt(chain: Chain, chosen: Location, locations: Sequence[Location]) -> Chain:
    """Return the chain, with a doubt if its last hop may not forward its path as the `chosen` location says."""
    for location in locations:
        if location.path != chosen.path:
            continue
        doubt = location.doubt
        if location.upstreams and set(location.upstreams) != set(chosen.upstreams):
            doubt = doubt or "has several rules for this page, with different backends"
        if doubt:
            proxy = chain.hops[-1][0].workloads[0].name
            remedy = "check that this website's `workloads` end with the application that serves the page"
            return replace(chain, doubt=f"the configuration of {proxy} {doubt}: {remedy}")
    return chain


def _swap_prefix(path: str, old: str, new: str) -> str:
    return new.rstrip("/") + path.removeprefix(old.rstrip("/")) or "/"


def _matches(location: Location, path: str) -> bool:
    if not location.path:
        return False
    return path == location.path if location.is_exact else has_path_prefix(path, location.path)


def _already_visits(chain: Chain, backend: Backend) -> bool:
    """Return whether the backend's first workload is already a hop of the chain."""
    return any(backend.workloads[0] in visited.workloads for hop in chain.hops for visited in hop)
