"""A system without a binding: a website that is described by its profile alone."""

from __future__ import annotations

from collections.abc import Mapping
from functools import cached_property
from typing import ClassVar

from holdfast.base.hosts import bracketed
from holdfast.base.waiting import Unknown
from holdfast.checks.web import visitors
from holdfast.checks.web.rate_limits import YieldingClient
from holdfast.scenario.installation import InClusterClient, Installation, ingresses_by_node
from holdfast.scenario.traffic import Traffic


class GenericSystem(Installation):
    """An installation whose traffic is defined by the profile's `web` section."""

    version_setting: ClassVar[str] = ""  # no variable passes a version to its pods

    @property
    def is_website(self) -> bool:
        """Also in a team's own scenarios, which speak of the whole profile."""
        return bool(self.profile.web and self.profile.site.workloads) or super().is_website

    def customers(self, doing: str) -> Traffic:
        if doing not in visitors.DOING:
            return super().customers(doing)
        return visitors.come(self, doing)

    def unserved(self) -> list[str]:
        """See Installation: requests the profile's page, if the profile promises `web`."""
        if not (self.profile.web and "web" in self.profile.promises):
            return []
        wrong = visitors.wrong_with(visitors.open_page(self.website, self.profile.site), self.profile.site)
        return [f"the website does not serve: {wrong}"] if wrong else []

    @cached_property
    def entrances(self) -> Mapping[str, str]:
        """See Installation. Empty for a Service URL; the host name itself when no node runs an ingress controller."""
        site = self.profile.site
        if site.service:
            return {}
        if given := site.address or (site.host if site.is_address else ""):
            return {given: bracketed(given)}
        try:
            return ingresses_by_node(self.cluster, site.entrance)
        except Unknown:
            return {site.host: site.host}

    @property
    def ways(self) -> Mapping[str, InClusterClient]:
        """An HTTP client for each ingress address, by name."""
        site = self.profile.site
        bases = {name: f"{site.scheme}://{address}" for name, address in self.entrances.items()}
        if site.service:
            inside = site.host.replace(site.service, f"{site.service}.{self.namespace}", 1)
            bases = {f"the Service {site.service}": f"{site.scheme}://{inside}"}
        return {name: YieldingClient(self.observer, base, site.host, self.run) for name, base in bases.items()}

    @cached_property
    def website(self) -> InClusterClient:
        return next(iter(self.ways.values()))
