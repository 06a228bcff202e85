"""Drafts a profile from the services of a Compose project. It refers to passwords, and never contains one."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Any

from holdfast.base.errors import ExitCode, Refusal
from holdfast.discovery.compose.services import DeclaredProject, DeclaredService
from holdfast.discovery.discover import render_profile
from holdfast.discovery.hints import first_matching_name, hint, pattern
from holdfast.discovery.kinds import KINDS
from holdfast.discovery.workload import DiscoveredComponent

_HEADER = "# Written by `holdfast init --compose`. Review it before a run. `holdfast docs profile-keys` lists all keys."
_HEALTH_URL = re.compile(
    r"(?:http://|\s)(?:localhost|127\.0\.0\.1|0\.0\.0\.0|\[::1\])(?::(\d+))?(/[\w./~-]*)?(?![\w:$])"
)
_HTTP_CLIENT = re.compile(r"curl|wget|http://")
_TRAEFIK_PORT = re.compile(r"traefik\.http\.services\..*\.loadbalancer\.server\.port")
_NOT_HTTP = (22, 25, 53, 443, 465, 587, 1025, 8443, 50051)


@dataclass(frozen=True, slots=True)
class Draft:
    """What a Compose project contains."""

    project: DeclaredProject
    components: Sequence[DiscoveredComponent]

    def lines(self) -> Iterator[str]:
        """Yield the printed summary."""
        yield f"In the Compose project {self.project.name}:"
        yield from (f"  {component.name}: {component.what}" for component in self.components)
        yield from (f"  {job}: a job that runs once, so it is not tested" for job in self.project.jobs)
        undetermined = [f"  {component.name}: {item}" for component in self.components for item in component.unseen]
        if undetermined:
            yield "What could not be determined:"
            yield from undetermined
        if not self.project.is_running:
            yield "The project is not running. Start it with `docker compose up --detach --wait`."

    def profile(self) -> str:
        """Return the profile, as YAML with comments."""
        return render_profile(self.components, _HEADER, "compose", {"project": self.project.name})


def draft_profile(project: DeclaredProject) -> Draft:
    """Classify a project's services. Raises Refusal if there is nothing to test."""
    stores: list[DiscoveredComponent] = []
    for kind in KINDS.values():
        stores.extend(kind.discover_services(project.services))
    taken = {name for store in stores for name in _services_in(store.entry)}
    programs, untested = [], []
    for service in project.services:
        if service.name in taken:
            continue
        if reason := _why_not_tested(service):
            untested.append(DiscoveredComponent("", service.name, f"{reason}, so it is not tested", {}))
        else:
            programs.append(service)
    workloads = [_workload(service) for service in programs]
    sites = list(_websites(project, programs, stores))
    if not (stores or workloads):
        message = f"The Compose project {project.name} has no service that holdfast can test."
        raise Refusal(message, "Name the file that defines your application.", ExitCode.UNKNOWN_SYSTEM)
    by_name: dict[str, DiscoveredComponent] = {}
    for component in (*workloads, *stores, *untested, *sites):
        name = f"{component.name} site" if component.name in by_name else component.name
        by_name[name] = replace(component, name=name)
    return Draft(project, list(by_name.values()))


def _services_in(entry: Any) -> Iterator[str]:
    """Yield the services that a profile entry names, including those of its companions."""
    for key, value in entry.items():
        if key == "service":
            yield from [value] if isinstance(value, str) else value
        elif isinstance(value, dict):
            yield from _services_in(value)


def _why_not_tested(service: DeclaredService) -> str:
    image = service.program.split()[0]
    for title, signature in hint("other_stores").items():
        if re.fullmatch(signature["image"], image):
            return f"a store or broker that holdfast does not support in this form ({title})"
    if pattern("compose.tools").search(image) or pattern("web.telemetry").search(image):
        return "a tool for developers or operators"
    return ""


def _health_page(service: DeclaredService) -> tuple[int, str]:
    """Return the port and the path that its health check requests over plain HTTP, or (0, "")."""
    command = service.health_command
    match = _HEALTH_URL.search(command) if _HTTP_CLIENT.search(command) else None
    return (int(match[1] or 80), match[2] or "/") if match else (0, "")


def _http_port(service: DeclaredService) -> int:
    """Return the port on which it most likely serves pages, or 0."""
    if _is_worker(service) and not service.published_ports:  # its image exposes the website's port
        return 0
    labels = service.body.get("labels") or {}
    routed = [int(port) for key, port in labels.items() if _TRAEFIK_PORT.fullmatch(key) and port.isdecimal()]
    other_ports = {*_NOT_HTTP, *(port for store in hint("other_stores").values() for port in store.get("ports", ()))}
    other_ports.update(KINDS[key].section.model_fields["port"].default for key in KINDS)
    published = [port for port in service.published_ports if port not in other_ports]
    usual = [port for port in service.ports if port in hint("web.usual_ports")]
    checked = [port for port in _health_page(service)[:1] if port]
    likeliest = [port for port in published if port in (*usual, *checked)]
    exposed = [port for port in service.ports if port not in other_ports and "fpm" not in service.command]
    return next(iter([*routed, *likeliest, *published, *checked, *usual, *exposed]), 0)


def _is_worker(service: DeclaredService) -> bool:
    by_name = pattern("workers.names").search(service.name) or pattern("compose.schedulers").search(service.name)
    return bool(by_name or first_matching_name("workers.commands", service.command))


def _is_proxy(service: DeclaredService) -> bool:
    return bool(pattern("web.proxies").search(service.program) or pattern("web.servers").search(service.program))


def _workload(service: DeclaredService) -> DiscoveredComponent:
    entry = service.entry()
    port, (health_port, health) = _http_port(service), _health_page(service)
    if port:
        entry["port"] = port
    if port and health:
        entry["health"] = health
        if health_port != port:
            entry["health_port"] = health_port
    what = f"an HTTP server on port {port}" if port else "a service without an HTTP port"
    return DiscoveredComponent("workloads", service.name, what, entry)


def _websites(
    project: DeclaredProject, programs: Sequence[DeclaredService], stores: Sequence[DiscoveredComponent]
) -> Iterator[DiscoveredComponent]:
    """Yield a website for each HTTP server that customers reach: by a published port, or because nothing calls it."""
    servers = [service for service in programs if _http_port(service)]
    fronts = [service for service in servers if _http_port(service) in service.published_ports]
    fronts = fronts or [service for service in servers if not any(other.refers_to(service) for other in servers)]
    for front in fronts:
        chain = [front]
        if _is_proxy(front):
            if "traefik" in front.program:
                behind = [service for service in servers if "traefik.http." in str(service.body.get("labels"))]
            else:
                behind = [service for service in programs if front.refers_to(service) and not _is_worker(service)]
            chain += [service for service in behind if service is not front]
        port = _http_port(front)
        mode, _, owner = front.body.get("network_mode", "").partition(":")
        host = owner if mode == "service" else front.name
        entry: dict[str, Any] = {"url": f"http://{host}" + (f":{port}" if port != 80 else ""), "page": "/"}
        comments = {}
        if (published := front.published_ports.get(port, "")).isdecimal():  # applications often check the Host header
            entry = {
                "url": f"http://localhost:{published}".removesuffix(":80"),
                "address": f"{host}:{port}",
                "page": "/",
            }
            comments["address"] = "where the observer connects, on the project's network"
        entry["workloads"] = [service.name for service in chain]
        if uses := [store.name for store in stores if _is_used(store, chain, project)]:
            entry["uses"] = uses
            comments["page"] = "a page that needs the stores in `uses`"
        elif stores:
            comments["workloads"] = "their settings name no store; if they need one, add `uses: [NAME]`"
        yield DiscoveredComponent("web", front.name, f"a website at {entry['url']}", entry, comments=comments)


def _is_used(store: DiscoveredComponent, clients: Sequence[DeclaredService], project: DeclaredProject) -> bool:
    names = set(_services_in(store.entry))
    members = [service for service in project.services if service.name in names]
    return any(client.refers_to(member) for client in clients for member in members)
