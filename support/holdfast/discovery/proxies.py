"""Poolers and proxies through which applications reach a store."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass

from holdfast.discovery.haproxy import Bound, bound_ports, with_plain_addresses
from holdfast.discovery.hints import hint, named_in, pattern
from holdfast.discovery.upstreams import hosts_in, is_elsewhere, is_for_reads, leads_to, service_at
from holdfast.discovery.workload import DeclaredWorkload, nearest, program_of
from holdfast.findings import rules
from holdfast.findings.finding import Finding, PromiseIds
from holdfast.kube import Json


@dataclass(frozen=True, slots=True)
class Proxy:
    """One that has a Service."""

    workload: DeclaredWorkload
    program: str
    service: str
    port: int  # of the Service
    target: int
    hosts: frozenset[str] = frozenset()  # to which it passes on, as far as its settings tell
    notices_s: float = 0.0  # until its health checks have followed a change of roles; 0: not known

    def address(self, usual: int) -> str:
        """As a profile names it for a store with this port."""
        return self.service if self.port == usual else f"{self.service}:{self.port}"

    @property
    def is_for_reads(self) -> bool:
        behind = [its for host in self.hosts if (its := service_at(host, self.workload.around))]
        return bool(pattern("any.for_reads").fullmatch(self.service) or (behind and all(map(is_for_reads, behind))))

    @property
    def told(self) -> str:
        size = self.workload.size
        return f"applications come through {self.service} ({self.program}, {size} instance{'s' * (size > 1)})"

    def risks(self, endangered: PromiseIds) -> list[Finding]:
        """Return the proxy's findings, which put these promises of its store at risk."""
        return [
            *rules.detect_single_proxy(self.workload, self.program, endangered),
            *rules.detect_slow_proxy(self.workload, self.notices_s, endangered),
        ]


def proxies_in(one: DeclaredWorkload, ports: Collection[int], kind: str) -> list[Proxy]:
    """Its Services and their ports that lead to a store whose members have one of these ports.

    `kind`: the section of the hints, whose `poolers` serve this kind of store alone, unlike `any.proxies`.
    """
    container = one.containers[0]
    words = f"{program_of(container)} {one.sources(container).command[:80]}"
    pooler = named_in(f"{kind}.poolers", words)
    if not (name := pooler or named_in("any.proxies", words)):
        return []
    text, found = one.text(container), []
    bound = bound_ports(_files(one), ports, pattern(f"{kind}.checks"))
    writes = {port: its.for_writes for port, its in bound.items()}
    # Where its configuration says no more than that it passes on to such a port.
    passes_on = pooler or (not bound and any(re.search(rf"(\w:|port_value: *){port}\b", text) for port in ports))
    for service in (its for its in one.balanced if its["spec"]["selector"].items() <= one.labels.items()):
        offered = service["spec"].get("ports", [])
        fitting = [its for its in offered if writes.get(one.target(its), _is_usual(its, one.target(its), ports, kind))]
        others = [its for its in offered if passes_on and not pattern("web.no_pages").search(its.get("name", ""))]
        others = others if pooler else [its for its in others if not _is_for_pages(its, one.target(its))]
        for its in fitting or others[:1]:
            target = one.target(its)
            behind = bound.get(target) or Bound(True, hosts_in(text, ports))
            found.append(
                Proxy(one, name, service["metadata"]["name"], its["port"], target, behind.hosts, behind.notices_s)
            )
    return found


def _files(one: DeclaredWorkload) -> list[str]:
    """Wherever a configuration may stand: a command or a variable may hold one, too."""
    own, *early = map(one.sources, (one.containers[0], *one.template.get("initContainers", [])))
    texts = [*(text for its in (*early, own) for text in its.each_file()), *own.settings.values(), own.command]
    variables = own.settings
    for variable in own.container.get("env", []):
        if variable.get("valueFrom", {}).get("fieldRef", {}).get("fieldPath") == "metadata.namespace":
            variables[variable["name"]] = one.around.name
    return [with_plain_addresses(text, variables) for text in texts]


def _is_usual(port: Json, target: int, ports: Collection[int], kind: str) -> bool:
    """Whether it has the store's number or name, and is not named after replicas."""
    name = port.get("name", "")
    known = port["port"] in ports or target in ports or pattern(f"{kind}.port_names").fullmatch(name)
    return bool(known) and not pattern("any.for_reads").fullmatch(name)


def _is_for_pages(port: Json, target: int) -> bool:
    usual = {443, 8443, *hint("web.usual_ports")}
    return bool(pattern("web.pages").search(port.get("name", ""))) or not usual.isdisjoint((port["port"], target))


def pooler_ports(one: DeclaredWorkload, poolers: str) -> list[int]:
    """The ports of poolers that run beside a store's server. `poolers`: the hint that names them, if there is one."""
    beside = (its for its in one.containers if poolers and named_in(poolers, program_of(its)))
    helpers = (its for its in beside if "exporter" not in program_of(its))
    return [its["ports"][0]["containerPort"] for its in helpers if its.get("ports")]


def by_store(proxies: Sequence[Proxy], stores: Sequence[DeclaredWorkload]) -> Mapping[DeclaredWorkload, list[Proxy]]:
    """Each belongs to the store to which it passes on, or with which it shares most, or to the only one.

    One that passes on to another namespace, or out of the cluster, belongs to none.
    """
    found: dict[DeclaredWorkload, list[Proxy]] = {one: [] for one in stores}
    for proxy in proxies:
        behind = [one for one in stores if any(leads_to(host, one) for host in proxy.hosts)]
        elsewhere = not behind and any(is_elsewhere(host, proxy.workload.around) for host in proxy.hosts)
        if not elsewhere and (store := nearest(proxy.workload, behind or stores)):
            found[store].append(proxy)
    return found
