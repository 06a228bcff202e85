"""Chooses the requests that a customer meant: no images, scripts, other hosts, failures or sign-outs."""

from __future__ import annotations

import ipaddress
import re
from collections import Counter
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass

from holdfast.journeys.drafting.draft import Unusable
from holdfast.journeys.drafting.recording import credentials
from holdfast.journeys.drafting.recording.exchange import Exchange, Recording, looks_like_id, parsed
from holdfast.journeys.drafting.recording.files import TooLarge
from holdfast.observer.agent.journeys.graphql import errors_in

_MEANT = ("", "document", "iframe", "xhr", "fetch", "empty", "other")
_FILE = re.compile(
    r"\.(m?js|css|map|png|jpe?g|gif|svg|ico|webp|avif|woff2?|[ot]tf|eot|mp[34]|webm|wasm|webmanifest)$", re.IGNORECASE
)
_MEDIA = re.compile("image/|font|video/|audio/|text/css|(java|ecma)script|event-stream")
_NOISE = re.compile(
    r"/(_next|_nuxt|cdn-cgi|socket\.io|sockjs|\.well-known|static|assets)/|/(collect|beacon|envelope|rum|telemetry)/?$"
)
_SIGN_OUT = re.compile(r"(log|sign)[-_]?(out|off)", re.IGNORECASE)
_MOVED = (301, 302, 303, 307, 308)


@dataclass(frozen=True, slots=True)
class Selection:
    origin: str
    exchanges: list[Exchange]
    left_out: list[str]
    other_hosts: list[str]


def selected(recording: Recording, most: int) -> Selection:
    """Raises TooLarge."""
    meant = [one for one in recording.exchanges if _is_meant(one)]
    if len(meant) > 10 * most:
        raise TooLarge(f"it has {len(meant)} requests, and the limit is {most} to the website")
    origin, left_out = _home(meant), list(recording.left_out)
    ours = [one for one in meant if one.origin == origin or _gives_token(one, meant, origin)]
    if len(ours) > most:
        raise TooLarge(f"it has {len(ours)} requests to the website, and the limit is {most}")
    found: list[Exchange] = []
    for place, one in enumerate(ours):
        if why := _flaw(one, ours[place + 1 :]):
            left_out.append(f"{told(one)}: {why}")
        elif one.status not in _MOVED or (one.writes and one.status < 307) or one.set_cookies:
            found += [*_page_before(one, found), one, *_record_after(one, ours[place + 1 :])]
    hosts = sorted({one.origin.partition("://")[2] for one in set(meant) - set(ours)})
    if files := len(recording.exchanges) - len(ours):
        left_out.append(f"requests for images, scripts, styles and other hosts: {files}")
    return Selection(origin, found, list(dict.fromkeys(left_out)), hosts)


def told(one: Exchange) -> str:
    """Without anything that could be a credential."""
    plain = (each if re.fullmatch(r"[a-z_.-]{0,19}|v\d|\d{1,9}", each) else "*" for each in one.path.split("/"))
    return f"{one.method[:10]} {'/'.join(plain)}"


def page_of(write: Exchange, earlier: Sequence[Exchange]) -> Exchange | None:
    """The page from which a request was sent. A Referrer-Policy may withhold its path, or the whole header."""
    wanted = (referer := _referer(write)) or write
    pages = [one for one in reversed(earlier) if one.method == "GET" and one.status not in _MOVED]
    pages = [one for one in pages if one.origin == write.origin]
    named = [one for one in pages if one.path == wanted.path]
    if write.form and write.is_page and (not referer or referer.path == "/"):
        left = [one for one in pages if one.is_page][:1]  # a recording may lack its text, or a script make the form
        named = [one for one in pages if _has_form_of(write, one)] or left or named
    return next(iter(named), None)


def _has_form_of(write: Exchange, page: Exchange) -> bool:
    form = page.page.form_with(write.form)
    return bool(form and page.path_of(form.filled(write.form).action) == write.path)


def _is_meant(one: Exchange) -> bool:
    is_file = _FILE.search(one.path) or _MEDIA.search(one.answer_headers.get("content-type", ""))
    unasked = one.method in ("OPTIONS", "CONNECT") or "prefetch" in one.headers.get("sec-purpose", "")
    return one.kind in _MEANT and not (unasked or _NOISE.search(one.path) or (is_file and not one.writes))


def _home(meant: Sequence[Exchange]) -> str:
    """Where most is done within the domain of the pages, since their API may have a host of its own."""
    if not meant:
        return ""
    pages = Counter(_domain(one) for one in meant if one.is_page)
    referers = Counter(_domain(page) for one in meant if (page := _referer(one, anywhere=True)))
    domain = (pages + referers or Counter(map(_domain, meant))).most_common(1)[0][0]
    near = [one for one in meant if _domain(one) == domain]
    if not any(one.writes or one.answered for one in near):
        near = [one for one in meant if "authorization" in one.headers or one.status == 201] or near or [*meant]
    writes = Counter(origin for origin, _ in {(one.origin, one.path) for one in near if _does_something(one)})
    requests = Counter(one.origin for one in near)
    reads = Counter(one.origin for one in near if not one.writes)
    return max(requests, key=lambda one: (bool(writes[one] and reads[one]), writes[one], requests[one]))


def _does_something(one: Exchange) -> bool:
    return one.writes and not any(credentials.is_password(leaf.key, leaf.value) for leaf in one.leaves)


def _domain(one: Exchange) -> str:
    with suppress(ValueError):
        return str(ipaddress.ip_address(one.host))
    return ".".join(one.host.split(".")[-3 if re.search(r"\.(co|com|org|ac|gov)\.\w\w$", one.host) else -2 :])


def _gives_token(one: Exchange, meant: Sequence[Exchange], origin: str) -> bool:
    """Whether it signs in at an identity provider, without which nothing else could be done."""
    if not one.writes or not any(re.search("password|client.?secret", leaf.key, re.I) for leaf in one.leaves):
        return False
    sent = {each.headers.get("authorization", "").rpartition(" ")[2] for each in meant if each.origin == origin}
    given = {*one.gives, *(leaf.value for leaf in one.answered if leaf.value)}
    return "grant_type" in one.form or not given.isdisjoint(sent)


def _flaw(one: Exchange, later: Sequence[Exchange]) -> str:
    if _SIGN_OUT.search(one.path + one.operation[1]) or (one.method == "DELETE" and one.nouns[-1] == "session"):
        return "it signs out, which would end the session of the traffic"
    if one.status < 0 or one.status >= 400:
        return f"it was answered with {one.status}" if one.status > 0 else "it got no answer"
    if one.operation[1] and errors_in(parsed(one.answer)):
        return "it was answered with GraphQL errors"
    following = next((each for each in later if each.writes), None) if one.form and one.status == 200 else None
    if following and following.path == one.path and following.status in _MOVED:
        return "the form came back, and was sent again"
    return one.unusable


def _referer(one: Exchange, anywhere: bool = False) -> Exchange | None:
    with suppress(Unusable):
        page = Exchange("GET", one.headers.get("referer", ""), kind="document")
        return page if anywhere or page.origin == one.origin else None
    return None


def _page_before(one: Exchange, earlier: Sequence[Exchange]) -> list[Exchange]:
    """A CSRF token comes from a page, also if that was opened before the recording began."""
    if not any(map(credentials.is_csrf, (*one.form, *one.headers))) or page_of(one, earlier):
        return []
    page = _referer(one) or (Exchange("GET", one.url, kind="document") if one.form else None)
    if page:
        page.headers = {name: one.headers[name] for name in ("cookie", "authorization") if name in one.headers}
    return [page] if page else []


def _record_after(one: Exchange, later: Sequence[Exchange]) -> list[Exchange]:
    """The Location of a 201 can be read, whether or not the page did."""
    if one.status != 201 or not looks_like_id(one.location.rstrip("/").rpartition("/")[2]):
        return []
    if any(each.method == "GET" and each.path == one.location for each in later):
        return []
    headers = {name: value for name, value in one.headers.items() if not credentials.is_csrf(name)}
    return [Exchange("GET", one.origin + one.location, headers, kind="fetch")]
