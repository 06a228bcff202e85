"""When a website's certificate is verified, and against what: the profile's private CA, and the website's names."""

from __future__ import annotations

import json
from urllib.parse import urlsplit

from holdfast.base.errors import Unknown
from holdfast.base.explanation import Explanation
from holdfast.facts.redaction import redact
from holdfast.observer.agent.tls import REQUIRED, Tls
from holdfast.observer.clients.http import UNVERIFIED_REMEDY
from holdfast.profiles.values import REMOTE
from holdfast.scenario.platform.workloads import InstallationView


class WebsiteTrust:
    """Chooses the TLS settings of requests. Credentials go to a host outside the cluster only over verified TLS."""

    def __init__(self, system: InstallationView) -> None:
        self._system = system
        self._is_in_cluster: dict[str, bool] = {}  # cached, because a fault may take the API server down
        self._authority: str | None = None

    def tls_for(self, hostname: str, base: str, *, has_credentials: bool) -> Tls:
        """Return the TLS settings of an action's requests for `hostname`, which are sent to the URL `base`."""
        site = self._system.profile.site
        verifies = site.verifies(hostname)
        if has_credentials and self._must_protect(hostname, base):
            return {**self._verified(), REQUIRED: "yes"}
        if verifies is None:
            verifies = self._is_remote or (bool(site.authority) and hostname == site.hostname)
        return self._verified() if verifies else {}

    def tls_for_request(self, base: str, request: object) -> Tls:
        """Return the TLS settings of a step's own request to the website, given as JSON-like data.

        Raise Unknown if it would send credentials out of the cluster over plain HTTP.
        """
        if not (contains_credentials(request) and self._must_protect(self._system.profile.site.hostname, base)):
            return {}
        if not base.startswith("https://"):
            place = self._system.platform.noun
            headline = f"holdfast did not send credentials to {base}, which is outside {place} and has no TLS."
            raise Unknown(Explanation(headline, remedies=[UNVERIFIED_REMEDY]))
        return self._verified()

    def tls_for_page(self, base: str) -> Tls:
        """Return the TLS settings of the traffic that keeps requesting the website's page."""
        site = self._system.profile.site
        if not base.startswith("https://") or site.verifies(site.hostname) is False:
            return {}
        is_protected = site.login and self._must_protect(site.hostname, base)
        return self._verified() if self._is_remote or is_protected else {}

    @property
    def _is_remote(self) -> bool:
        """Whether holdfast is a client like any other, for which a certificate that is not trusted is an outage."""
        return self._system.profile.platform == REMOTE

    def _must_protect(self, hostname: str, base: str) -> bool:
        system, site = self._system, self._system.profile.site
        if site.verifies(hostname) is False:
            return False
        target = urlsplit(base).hostname or ""
        if hostname == site.service:
            target = system.platform.full_name_of(system.namespace, site.service)
        if target not in self._is_in_cluster:
            self._is_in_cluster[target] = system.platform.is_internal(
                target, [system.namespace, site.entrance], system.observer.ask_dns
            )
        return not self._is_in_cluster[target]

    def _verified(self) -> Tls:
        if self._authority is None:
            self._authority = "\n".join(private_ca(self._system))
        return {"public": "yes", "authority": self._authority}


def contains_credentials(request: object) -> bool:
    """Return whether JSON-like data has anything that a report would mask, such as a password or a cookie."""
    text = json.dumps(request, default=str)
    return redact(text) != text


def private_ca(system: InstallationView) -> list[str]:
    """Return the certificates of the profile's private CA, if it names one. Raise Unknown if they cannot be read."""
    reference = system.profile.site.authority
    return system.platform.certificates(system.namespace, reference) if reference else []


def website_host_names(system: InstallationView) -> list[str]:
    """Return the website's host names. A Service has several, and its certificate needs only one of them."""
    site = system.profile.site
    service_names = system.platform.names_of(system.namespace, site.service) if site.service else []
    return list(dict.fromkeys([site.hostname, *service_names]))
