"""Poolers and proxies through which applications reach a store."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass

from holdfast.discovery.hints import first_matching_name, hint, pattern
from holdfast.discovery.upstreams import hosts_in, is_elsewhere, is_for_reads, leads_to, service_at
from holdfast.discovery.workload import DeclaredWorkload, most_related, program_of
from holdfast.findings import rules
from holdfast.findings.finding import Finding, PromiseIds
from holdfast.kube import Json
lazy from holdfast.discovery.haproxy import HaproxyBackend, bound_ports, with_plain_addresses


@dataclass(frozen=True, slots=True)
class Proxy:
    """One Service port of a pooler or proxy in front of a store."""

    workload: DeclaredWorkload
    program: str
    service: str
    port: int  # of the Service
    target: int  # the container's port
    hosts: frozenset[str] = frozenset()  # its upstreams, as far as its settings show them
    detection_delay_s: float = 0.0  # how long its health checks take to detect a failover; 0 if unknown

    def address(self, store_port: int) -> str:
        """Return `service:port` for the profile, or only the Service's name if the port is `store_port`."""
        return self.service if self.port == store_port else f"{self.service}:{self.port}"

    @property
    def is_for_reads(self) -> bool:
        """Whether the proxy serves only reads, judging by its name or by its upstream Services."""
        upstreams = [service for host in self.hosts if (service := service_at(host, self.workload.around))]
        return bool(
            pattern("any.for_reads").fullmatch(self.service) or (upstreams and all(map(is_for_reads, upstreams)))
        )

    @property
    def summary(self) -> str:
        """A phrase for the discovery summary that names the proxy's Service, program and number of pods."""
        size = self.workload.size
        noun = "pods" if size > 1 else "pod"
        return f"applications connect through {self.service} ({self.program}, {size} {noun})"

    def risks(self, endangered: PromiseIds) -> list[Finding]:
        """Return the proxy's findings, which put these promises of its store at risk."""
        return [
            *rules.detect_single_proxy(self.workload, self.program, endangered),
            *rules.detect_slow_proxy(self.workload, self.detection_delay_s, endangered),
        ]


def _proxies_in(workload: DeclaredWorkload, ports: Collection[int], kind: str) -> list[Proxy]:
    """Return a Proxy for each Service port of the workload that forwards to a store on one of these `ports`.

    `kind` is the store's section in hints.yaml. Its `poolers` serve only that kind of store, unlike `any.proxies`.
    """
    container = workload.containers[0]
    signature = f"{program_of(container)} {workload.sources(container).command[:80]}"
    pooler = first_matching_name(f"{kind}.poolers", signature)
    if not (name := pooler or first_matching_name("any.proxies", signature)):
        return []
    text = workload.text(container)
    bound = bound_ports(_configuration_texts(workload), ports, pattern(f"{kind}.checks"))
    for_writes = {port: backend.for_writes for port, backend in bound.items()}
    # Without a HAProxy configuration, all that is known is whether its settings mention one of the store's ports.
    forwards = pooler or (not bound and any(re.search(rf"(\w:|port_value: *){port}\b", text) for port in ports))
    proxies: list[Proxy] = []
    for service in workload.cluster_ip_services:
        if not service["spec"]["selector"].items() <= workload.labels.items():
            continue
        matching: list[Json] = []
        fallbacks: list[Json] = []
        for service_port in service["spec"].get("ports", []):
            target = workload.target(service_port)
            if for_writes.get(target, _is_store_port(service_port, target, ports, kind)):
                matching.append(service_port)
            is_admin_port = pattern("web.no_pages").search(service_port.get("name", ""))
            if forwards and not is_admin_port and (pooler or not _is_http_port(service_port, target)):
                fallbacks.append(service_port)
        service_name = service["metadata"]["name"]
        for service_port in matching or fallbacks[:1]:
            target = workload.target(service_port)
            backend = bound.get(target) or HaproxyBackend(True, hosts_in(text, ports))
            proxies.append(
                Proxy(
                    workload, name, service_name, service_port["port"], target, backend.hosts, backend.detection_delay_s
                )
            )
    return proxies


def _configuration_texts(workload: DeclaredWorkload) -> list[str]:
    """Return every text that may hold a proxy's configuration: mounted files, variables and the command."""
    main, *init_containers = map(
        workload.sources, (workload.containers[0], *workload.template.get("initContainers", []))
    )
    texts: list[str] = []
    for sources in (*init_containers, main):
        texts += sources.each_file()
    texts += [*main.settings.values(), main.command]
    variables = main.settings
    for variable in main.container.get("env", []):
        if variable.get("valueFrom", {}).get("fieldRef", {}).get("fieldPath") == "metadata.namespace":
            variables[variable["name"]] = workload.around.name
    return [with_plain_addresses(text, variables) for text in texts]


def _is_store_port(port: Json, target: int, ports: Collection[int], kind: str) -> bool:
    """Return whether a Service port has the store's port number or name, and is not named after replicas."""
    name = port.get("name", "")
    known = port["port"] in ports or target in ports or pattern(f"{kind}.port_names").fullmatch(name)
    return bool(known) and not pattern("any.for_reads").fullmatch(name)


def _is_http_port(port: Json, target: int) -> bool:
    """Return whether a Service port looks like HTTP, by its name, its number or its `target` port."""
    usual = {443, 8443, *hint("web.usual_ports")}
    return bool(pattern("web.pages").search(port.get("name", ""))) or not usual.isdisjoint((port["port"], target))


def pooler_ports(workload: DeclaredWorkload, poolers: str) -> list[int]:
    """Return the ports of the poolers that run as sidecars of a store.

    `poolers` is the key in hints.yaml that lists the pooler programs, or "" if the store has none.
    """
    ports: list[int] = []
    for container in workload.containers:
        program = program_of(container)
        if poolers and first_matching_name(poolers, program) and "exporter" not in program and container.get("ports"):
            ports.append(container["ports"][0]["containerPort"])
    return ports


def find_proxies(
    candidates: Sequence[DeclaredWorkload], stores: Sequence[DeclaredWorkload], ports: Collection[int], kind: str
) -> Mapping[DeclaredWorkload, list[Proxy]]:
    """Return the poolers and proxies among `candidates` that forward to `ports`, by store. `kind` is the stores' key.

    A proxy belongs to the store that it forwards to, or else to the most closely related or only store.
    One that forwards to another namespace, or out of the cluster, is left out.
    """
    proxies: list[Proxy] = []
    for workload in candidates if stores else ():
        proxies.extend(_proxies_in(workload, ports, kind))
    groups: dict[DeclaredWorkload, list[Proxy]] = {candidate: [] for candidate in stores}
    for proxy in proxies:
        upstreams = [candidate for candidate in stores if any(leads_to(host, candidate) for host in proxy.hosts)]
        elsewhere = not upstreams and any(is_elsewhere(host, proxy.workload.around) for host in proxy.hosts)
        if not elsewhere and (store := most_related(proxy.workload, upstreams or stores)):
            groups[store].append(proxy)
    return groups
