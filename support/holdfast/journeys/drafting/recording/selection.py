"""Selects the recorded requests that represent user actions: not images, scripts, other hosts, failures or
sign-outs.
"""

from __future__ import annotations

import ipaddress
import re
from collections import Counter
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass

from holdfast.journeys.drafting.draft import UnsupportedRequest
from holdfast.journeys.drafting.recording import credentials, noise
from holdfast.journeys.drafting.recording.exchange import Exchange, Recording, looks_like_id, parse_json_or_none
from holdfast.journeys.drafting.recording.files import TooLarge
from holdfast.observer.agent.journeys.graphql import errors_in

_USER_RESOURCE_TYPES = ("", "document", "iframe", "xhr", "fetch", "empty", "other")
_STATIC_FILE = re.compile(
    r"\.(m?js|css|map|png|jpe?g|gif|svg|ico|webp|avif|woff2?|[ot]tf|eot|mp[34]|webm|wasm|webmanifest)$", re.IGNORECASE
)
_STATIC_MEDIA_TYPE = re.compile("image/|font|video/|audio/|text/css|(java|ecma)script|event-stream")
_NOISE = re.compile(
    r"/(_next|_nuxt|cdn-cgi|socket\.io|sockjs|\.well-known|static|assets)/|/(collect|beacon|envelope|rum|telemetry)/?$"
)
_SIGN_OUT = re.compile(r"(log|sign)[-_]?(out|off)", re.IGNORECASE)
_REDIRECTS = (301, 302, 303, 307, 308)


@dataclass(frozen=True, slots=True)
class Selection:
    """The website's origin, the requests to convert to actions, and what was left out."""

    origin: str
    exchanges: list[Exchange]
    left_out: list[str]
    other_hosts: list[str]


def select_requests(recording: Recording, max_requests: int) -> Selection:
    """Select the requests of a recording to convert to actions. Raises TooLarge if there are too many."""
    user_requests = [exchange for exchange in recording.exchanges if _is_user_request(exchange)]
    if len(user_requests) > 10 * max_requests:
        raise TooLarge(f"it has {len(user_requests)} requests, and the limit is {max_requests} requests to the website")
    request_count = len(user_requests)
    origins = {exchange.origin for exchange in user_requests}
    user_requests = noise.without_noise(user_requests)
    noise_count = request_count - len(user_requests)
    origin, left_out = _find_main_origin(_significant_requests(user_requests)), list(recording.left_out)
    to_website = [
        exchange
        for exchange in user_requests
        if exchange.origin == origin or _is_identity_provider_login(exchange, user_requests, origin)
    ]
    if len(to_website) > max_requests:
        raise TooLarge(f"it has {len(to_website)} requests to the website, and the limit is {max_requests}")
    usable: list[Exchange] = []
    for index, exchange in enumerate(to_website):
        if reason := _reason_to_skip(exchange, to_website[index + 1 :]):
            left_out.append(f"{describe_masked(exchange)}: {reason}")
        elif not _is_plain_redirect(exchange):
            usable.append(exchange)
    merged = noise.merge_autosaves(usable)
    exchanges: list[Exchange] = []
    for index, exchange in enumerate(merged):
        exchanges += [
            *_missing_csrf_page(exchange, exchanges),
            exchange,
            *_missing_location_read(exchange, merged[index + 1 :]),
        ]
    if automatic_count := noise_count + len(usable) - len(merged):
        left_out.append(f"autosaves, pings, polling and analytics: {automatic_count}")
    origins -= {exchange.origin for exchange in to_website}
    hosts = sorted({other.partition("://")[2] for other in origins})
    if ignored_count := len(recording.exchanges) - len(to_website) - noise_count:
        left_out.append(f"requests for images, scripts, styles and other hosts: {ignored_count}")
    return Selection(origin, exchanges, list(dict.fromkeys(left_out)), hosts)


def _is_plain_redirect(exchange: Exchange) -> bool:
    """Return whether the request had no effect but a redirect, so that only the request after it matters.

    After a 307 or 308, the browser sends a write again to the new URL. Other redirects follow a completed write.
    """
    if exchange.status not in _REDIRECTS:
        return False
    is_completed_write = exchange.writes and exchange.status < 307
    return not (is_completed_write or exchange.set_cookies)


def describe_masked(exchange: Exchange) -> str:
    """Return a request's method and path for messages, with * for each segment that could be a credential."""
    masked = (
        segment if re.fullmatch(r"[a-z_.-]{0,19}|v\d|\d{1,9}", segment) else "*" for segment in exchange.path.split("/")
    )
    return f"{exchange.method[:10]} {'/'.join(masked)}"


def find_source_page(write: Exchange, earlier: Sequence[Exchange]) -> Exchange | None:
    """Return the earlier page from which a request was sent, or None if it was not recorded.

    A Referrer-Policy may hide the Referer's path or the whole header. A form's page is then found by its content.
    """
    referer = _referring_page(write)
    path = referer.path if referer else write.path
    pages = [page for page in reversed(earlier) if page.method == "GET" and page.status not in _REDIRECTS]
    pages = [page for page in pages if page.origin == write.origin]
    candidates = [page for page in pages if page.path == path]
    if write.form and write.is_page and (not referer or referer.path == "/"):
        with_form = [page for page in pages if _has_form_of(write, page)]
        # Fall back to the latest navigation: its HTML may not be recorded, or JavaScript may have built the form.
        navigations = [page for page in pages if page.is_page]
        candidates = with_form or navigations or candidates
    return next(iter(candidates), None)


def _has_form_of(write: Exchange, page: Exchange) -> bool:
    """Return whether the page has an HTML form with the fields and target of the `write` request."""
    form = page.page.form_with(write.form)
    return bool(form and page.path_of(form.submission_with(write.form).action) == write.path)


def _is_user_request(exchange: Exchange) -> bool:
    """Return whether a request reflects a user action, unlike a static file, telemetry, a preflight or a prefetch."""
    is_file = _STATIC_FILE.search(exchange.path) or _STATIC_MEDIA_TYPE.search(
        exchange.response_headers.get("content-type", "")
    )
    is_automatic = exchange.method in ("OPTIONS", "CONNECT") or "prefetch" in exchange.headers.get("sec-purpose", "")
    return exchange.kind in _USER_RESOURCE_TYPES and not (
        is_automatic or _NOISE.search(exchange.path) or (is_file and not exchange.writes)
    )


def _significant_requests(exchanges: Sequence[Exchange]) -> Sequence[Exchange]:
    """Return the requests that show which website the user worked with, or all if there are none.

    Failures and polling do not show that. Nor does a host that only acknowledges reports, with status 202 or 204.
    """
    answered = [exchange for exchange in exchanges if 0 <= exchange.status < 400 and not exchange.is_polled]
    origins = {
        exchange.origin for exchange in answered if exchange.method != "POST" or exchange.status not in (202, 204)
    }
    return [exchange for exchange in answered if exchange.origin in origins] or answered or exchanges


def _find_main_origin(exchanges: Sequence[Exchange]) -> str:
    """Return the origin to test: the busiest one in the domain of the visited pages, which may be their API's host."""
    if not exchanges:
        return ""
    domains = Counter(_registered_domain(exchange) for exchange in exchanges if exchange.is_page)
    for exchange in exchanges:
        if page := _referring_page(exchange, any_origin=True):
            domains[_registered_domain(page)] += 1
    if not domains:
        domains.update(map(_registered_domain, exchanges))
    main_domain = domains.most_common(1)[0][0]
    candidates = [exchange for exchange in exchanges if _registered_domain(exchange) == main_domain]
    if not any(exchange.writes or exchange.response_leaves for exchange in candidates):
        api_calls = [
            exchange for exchange in exchanges if "authorization" in exchange.headers or exchange.status == 201
        ]
        candidates = api_calls or candidates or list(exchanges)
    written_paths = {
        (exchange.origin, exchange.path) for exchange in candidates if _is_write_without_password(exchange)
    }
    writes = Counter(origin for origin, _ in written_paths)
    requests = Counter(exchange.origin for exchange in candidates)
    reads = Counter(exchange.origin for exchange in candidates if not exchange.writes)
    return max(requests, key=lambda origin: (bool(writes[origin] and reads[origin]), writes[origin], requests[origin]))


def _is_write_without_password(exchange: Exchange) -> bool:
    return exchange.writes and not any(credentials.is_password(leaf.key, leaf.value) for leaf in exchange.leaves)


def _registered_domain(exchange: Exchange) -> str:
    """Return the request's host without subdomains, such as example.co.uk. An IP address is returned whole."""
    with suppress(ValueError):
        return str(ipaddress.ip_address(exchange.host))
    label_count = 3 if re.search(r"\.(co|com|org|ac|gov)\.\w\w$", exchange.host) else 2
    return ".".join(exchange.host.split(".")[-label_count:])


def _is_identity_provider_login(exchange: Exchange, exchanges: Sequence[Exchange], origin: str) -> bool:
    """Return whether a request signs in at an identity provider to get the token that requests to `origin` need."""
    if not exchange.writes or not any(re.search("password|client.?secret", leaf.key, re.I) for leaf in exchange.leaves):
        return False
    sent_tokens = {
        other.headers.get("authorization", "").rpartition(" ")[2] for other in exchanges if other.origin == origin
    }
    returned_values = {*exchange.script_variables, *(leaf.value for leaf in exchange.response_leaves if leaf.value)}
    return "grant_type" in exchange.form or not returned_values.isdisjoint(sent_tokens)


def _reason_to_skip(exchange: Exchange, later: Sequence[Exchange]) -> str:
    """Return why a request should not become an action, or "" if it should."""
    if _SIGN_OUT.search(exchange.path + exchange.graphql_operation[1]) or (
        exchange.method == "DELETE" and exchange.nouns[-1] == "session"
    ):
        return "it signs out, which would end the session of the traffic"
    if exchange.status < 0 or exchange.status >= 400:
        return f"it failed with status {exchange.status}" if exchange.status > 0 else "it got no response"
    if exchange.graphql_operation[1] and errors_in(parse_json_or_none(exchange.response_body)):
        return "its response had GraphQL errors"
    is_form_page = exchange.form and exchange.status == 200 and not exchange.response_leaves
    next_write = next((other for other in later if other.writes), None) if is_form_page else None
    if next_write and next_write.path == exchange.path and next_write.status in _REDIRECTS:
        return "the form was rejected, and then submitted again"
    return exchange.skip_reason


def _referring_page(exchange: Exchange, any_origin: bool = False) -> Exchange | None:
    """Return a GET for the URL in the Referer header, or None.

    It must have the same origin, unless `any_origin` is set.
    """
    with suppress(UnsupportedRequest):
        page = Exchange("GET", exchange.headers.get("referer", ""), kind="document")
        return page if any_origin or page.origin == exchange.origin else None
    return None


def _missing_csrf_page(exchange: Exchange, earlier: Sequence[Exchange]) -> list[Exchange]:
    """Return a GET for the page that provides the request's CSRF token, if it was opened before the recording began.

    The list is empty if no such request is needed.
    """
    if not any(map(credentials.is_csrf, (*exchange.form, *exchange.headers))) or find_source_page(exchange, earlier):
        return []
    page = _referring_page(exchange)
    if not page and exchange.form:
        page = Exchange("GET", exchange.url, kind="document")
    if page:
        page.headers = {
            name: exchange.headers[name] for name in ("cookie", "authorization") if name in exchange.headers
        }
    return [page] if page else []


def _missing_location_read(exchange: Exchange, later: Sequence[Exchange]) -> list[Exchange]:
    """Return a GET for the Location of a 201 response, to read the new record back. Return [] if it is not needed."""
    if exchange.status != 201 or not looks_like_id(exchange.location.rstrip("/").rpartition("/")[2]):
        return []
    if any(other.method == "GET" and other.path == exchange.location for other in later):
        return []
    headers = {name: value for name, value in exchange.headers.items() if not credentials.is_csrf(name)}
    return [Exchange("GET", exchange.origin + exchange.location, headers, kind="fetch")]
