"""Poolers and proxies through which applications reach a store."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from holdfast.discovery.hints import named_in, pattern
from holdfast.discovery.workload import Workload, nearest, program_of
from holdfast.findings import rules
from holdfast.findings.finding import Finding


@dataclass(frozen=True, slots=True)
class Proxy:
    """One that has a Service."""

    workload: Workload
    program: str
    service: str
    port: int  # of the Service
    target: int

    def address(self, usual: int) -> str:
        """As a profile names it for a store with this port."""
        return self.service if self.port == usual else f"{self.service}:{self.port}"

    @property
    def told(self) -> str:
        size = self.workload.size
        return f"applications come through {self.service} ({self.program}, {size} instance{'s' * (size > 1)})"

    def risks(self, endangered: str) -> list[Finding]:
        alone = f"there is only one {self.program} ({self.workload.name}), and all writes stop with it"
        return [rules.SINGLE_PROXY.found(alone, endangered)] if self.workload.size == 1 else []


def proxy_of(one: Workload, port: int, *, own: str = "", general: str) -> Proxy | None:
    """`own`: the hint that names programs for this store alone; `general`: those for anything, known by the port."""
    words = f"{program_of(one.containers[0])} {one.sources(one.containers[0]).command[:80]}"
    program = named_in(own, words) if own else ""
    if not (name := program or named_in(general, words)):
        return None
    own_services = [its for its in one.balanced if its["spec"]["selector"].items() <= one.labels.items()]
    ports = [(service, its) for service in own_services for its in service["spec"].get("ports", [])]
    fitting = [pair for pair in ports if port in (pair[1]["port"], one.target(pair[1]))]
    others = [pair for pair in ports if program and not pattern("web.no_pages").search(pair[1].get("name", ""))]
    for service, its in (*fitting, *others):
        return Proxy(one, name, service["metadata"]["name"], its["port"], one.target(its))
    return None


def by_store(proxies: Sequence[Proxy], stores: Sequence[Workload]) -> Mapping[Workload, list[Proxy]]:
    """Each belongs to the store that it names, or with which it shares most, or to the only one."""
    found: dict[Workload, list[Proxy]] = {one: [] for one in stores}
    for proxy in proxies:
        if store := nearest(proxy.workload, stores):
            found[store].append(proxy)
    return found
