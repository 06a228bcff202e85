"""Requests the page that a profile names, as a browser does, and judges the response."""

from __future__ import annotations

from dataclasses import replace
from typing import Any, Protocol, runtime_checkable
from urllib.parse import urljoin, urlsplit

from holdfast.base.errors import Unknown
from holdfast.observer.agent.failure import NetworkFailure
from holdfast.observer.agent.reading import text_contains
from holdfast.observer.clients.answers import cause_of
from holdfast.observer.clients.http import HttpResponse
from holdfast.profiles.website import Web

_MAX_REDIRECTS = 5
_END_OF_PAGE = "</html>"
_REDIRECT_STATUSES = (301, 302, 303, 307, 308)
NOT_PUBLIC_STATUSES = (401, 403, 404)  # discover cannot know which paths are pages
BROWSER_HEADERS = {"Accept": "text/html, */*"}  # some websites vary their response by the Accept header


class PageClient(Protocol):
    def send(self, method: str, path: str, *, headers: Any) -> HttpResponse:
        """Send one HTTP request, and return the response."""


@runtime_checkable
class _UpgradesToHttps(Protocol):
    def secure(self, port: int | None) -> None:
        """Switch to HTTPS for all further requests."""


def page_headers(site: Web) -> dict[str, str]:
    """Return the headers of a request for the profile's page."""
    return {**BROWSER_HEADERS, **site.login}


def open_page(client: PageClient, site: Web) -> HttpResponse:
    """Request the profile's page, following same-host redirects and adding up their time."""
    response = client.send("GET", site.page, headers=page_headers(site))
    for _ in range(_MAX_REDIRECTS):
        location = urlsplit(urljoin(site.url + response.path, response.headers.get("location", "")))
        is_https_upgrade = (site.scheme, location.scheme, location.hostname) == ("http", "https", site.hostname)
        if (
            response.status not in _REDIRECT_STATUSES
            or response.status == site.status
            or not (is_https_upgrade or location.netloc == site.host)
        ):
            break
        if is_https_upgrade and isinstance(client, _UpgradesToHttps):
            client.secure(location.port)
        path = f"{location.path}?{location.query}" if location.query else location.path
        waited = response.seconds
        response = client.send("GET", path, headers=page_headers(site))
        response = replace(response, seconds=response.seconds + waited)
    return response


def expected_text(healthy: HttpResponse, site: Web) -> str:
    """Return the text that later responses must have. Without `contains`, an HTML page must at least stay complete.

    PHP, for example, answers a fatal error with status 200 and a page that breaks off.
    """
    return site.contains or (_END_OF_PAGE if _END_OF_PAGE in healthy.text else "")


def page_problem(response: HttpResponse, site: Web) -> str:
    """Return why the response is not the expected page, or "" if it is. Raise Unknown if it cannot be decoded."""
    if response.failure == NetworkFailure.UNREADABLE and (
        not response.status or (response.status == site.status and site.contains)
    ):
        raise Unknown(f"{response.path}: {response.error}")
    if response.status in _REDIRECT_STATUSES and response.status != site.status:
        # The query string is dropped, because a sign-in puts secrets there.
        location = response.headers.get("location", "").partition("?")[0]
        return f"{response.path} redirects to {location}: away from the website, or more than {_MAX_REDIRECTS} times"
    if response.status != site.status:
        outcome = f"was answered {response.status}" if response.status else "got no response"
        return f"{response.path} {outcome}: {cause_of(response)}"
    return "" if text_contains(response.text, site.contains) else f'{response.path} is a page without "{site.contains}"'
