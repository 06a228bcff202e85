"""Requests the page that a profile names, as a browser does, and judges the response."""

from __future__ import annotations

from dataclasses import replace
from typing import Any, Protocol, runtime_checkable
from urllib.parse import urljoin, urlsplit

from holdfast.base.errors import Unknown
from holdfast.clients.answers import cause_of
from holdfast.clients.http import HttpResponse
from holdfast.observer.agent.failure import NetworkFailure
from holdfast.observer.agent.reading import shows
from holdfast.profiles.website import Web

_REDIRECTS = 5  # redirects that are followed
_MOVED = (301, 302, 303, 307, 308)
BROWSER = {"Accept": "text/html, */*"}  # some websites vary their response by the Accept header


class Client(Protocol):
    def send(self, method: str, path: str, *, headers: Any) -> HttpResponse:
        """One request."""


@runtime_checkable
class _Securable(Protocol):
    def secure(self, port: int | None) -> None:
        """From now on it speaks HTTPS."""


def open_page(way: Client, site: Web) -> HttpResponse:
    """Requests the profile's page, following same-host redirects and adding up their time."""
    answer = way.send("GET", site.page, headers=BROWSER)
    for _ in range(_REDIRECTS):
        there = urlsplit(urljoin(site.url + answer.path, answer.headers.get("location", "")))
        secured = (site.scheme, there.scheme, there.hostname) == ("http", "https", site.hostname)
        if answer.status not in _MOVED or answer.status == site.status or not (secured or there.netloc == site.host):
            break
        if secured and isinstance(way, _Securable):
            way.secure(there.port)
        path, waited = f"{there.path}{'?' if there.query else ''}{there.query}", answer.seconds
        answer = way.send("GET", path, headers=BROWSER)
        answer = replace(answer, seconds=answer.seconds + waited)
    return answer


def wrong_with(answer: HttpResponse, site: Web) -> str:
    """Why the response is not the expected page; empty when it is. Raises Unknown when it cannot be read."""
    if answer.failure == NetworkFailure.UNREADABLE and (
        not answer.status or (answer.status == site.status and site.contains)
    ):
        raise Unknown(f"{answer.path}: {answer.error}")
    if (
        answer.status in _MOVED and answer.status != site.status
    ):  # without the query string: a sign-in puts secrets there
        there = answer.headers.get("location", "").partition("?")[0]
        return f"{answer.path} redirects to {there}: away from the website, or more than {_REDIRECTS} times"
    if answer.status != site.status:
        return f"{answer.path} was answered {answer.status or 'not at all'}: {cause_of(answer)}"
    return "" if shows(answer.text, site.contains) else f'{answer.path} is a page without "{site.contains}"'
