"""Follows the ingress node through which the test traffic enters, if the controller listens on the nodes' ports.

Customers come through a load balancer or DNS, which leaves out a node that is gone. The test traffic must do the same.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from math import inf
from urllib.parse import urlsplit

from holdfast.base.errors import Unknown
from holdfast.base.hosts import bracket_ipv6
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.checks.web.site import SiteInstallation
from holdfast.observer.placement import is_being_removed
from holdfast.scenario.platform.installation import ingresses_by_node


@dataclass(frozen=True, slots=True)
class Detour:
    """Another ingress node for the traffic."""

    node: str
    address: str
    base: str  # the website's base URL there
    reason: str
    # Since when it could have served the requests that the old node has left unanswered, on the runner's clock.
    usable_since: float


@dataclass(slots=True)
class IngressRoute:
    """The ingress node in use, and the alternatives to it."""

    system: SiteInstallation
    node: str
    _ready_since: dict[str, float] = field(default_factory=dict)

    @classmethod
    def of(cls, system: SiteInstallation) -> IngressRoute | None:
        """Return the website's route, or None if holdfast has not chosen a node as its address."""
        site = system.profile.site
        nodes = [name for name in system.ingress_by_node if name not in (site.address, site.host)]
        return cls(system, nodes[0], dict.fromkeys(nodes, SYSTEM_CLOCK.now())) if nodes else None

    def find_detour(self) -> Detour | None:
        """Return another node if the one in use is being drained or has lost its controller. Raises `ApiError`."""
        cluster = self.system.cluster
        try:
            addresses = ingresses_by_node(cluster, self.system.profile.site.entrance)
        except Unknown:
            addresses = {}
        self._ready_since = {node: self._ready_since.get(node, SYSTEM_CLOCK.now()) for node in addresses}
        is_lost = self.node not in addresses
        if not is_lost and not is_being_removed(cluster, self.node):
            return None
        others = sorted(addresses.keys() - {self.node}, key=lambda node: (self._ready_since[node], node))
        node = next((other for other in others if not is_being_removed(cluster, other)), None)
        if node is None and is_lost and others:
            node = others[0]
        if node is None:
            return None
        old_base = self.system.website.base
        base = old_base.replace(bracket_ipv6(urlsplit(old_base).hostname or ""), addresses[node], 1)
        reason = f"the ingress node {self.node} was {'lost' if is_lost else 'drained'}"
        return Detour(node, addresses[node], base, reason, self._ready_since[others[0]] if is_lost else inf)

    def take(self, detour: Detour) -> None:
        """Send the scenario's later requests, such as those that read its writes back, through the new node."""
        others = {node: address for node, address in self.system.ingress_by_node.items() if node in self._ready_since}
        self.system.ingress_by_node = {detour.node: detour.address, **others}
        self.system.website.base = detour.base
        self.node = detour.node
