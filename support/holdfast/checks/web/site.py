"""The addresses at which a profile's website is requested, and an HTTP client for each."""

from __future__ import annotations

from collections.abc import Mapping
from functools import cached_property

from holdfast.base.errors import Unknown
from holdfast.scenario.platform.installation import HttpClient, Installation, ingresses_by_node
lazy from holdfast.checks.web.rate_limits import RateLimitedClient


class SiteInstallation(Installation):
    """An installation whose website is reached as the profile's `web` section says."""

    @cached_property
    def ingress_by_node(self) -> Mapping[str, str]:
        """The website's ingress addresses, by name.

        There are none for a Service URL. If no node runs an ingress controller, the host name itself is used.
        """
        site = self.profile.site
        if not self.platform.is_kubernetes:
            return super().ingress_by_node
        if site.service:
            return {}
        if site.address:
            return {site.address: site.connect_address}
        if site.is_address:
            return {site.host: site.host}
        try:
            return ingresses_by_node(self.cluster, site.entrance)
        except Unknown:
            return {site.host: site.host}

    @property
    def clients_by_address(self) -> Mapping[str, HttpClient]:
        """An HTTP client for each ingress address, by name."""
        site = self.profile.site
        bases = {name: f"{site.scheme}://{address}" for name, address in self.ingress_by_node.items()}
        if not bases:
            inside = site.host.replace(site.service, f"{site.service}.{self.namespace}", 1)
            bases = {f"the Service {site.service}": f"{site.scheme}://{inside}"}
        return {
            name: RateLimitedClient(self.observer, base, site.host, self.run, self.trust.tls_for_request)
            for name, base in bases.items()
        }

    @cached_property
    def website(self) -> HttpClient:
        """The HTTP client for the website's first address."""
        return next(iter(self.clients_by_address.values()))
