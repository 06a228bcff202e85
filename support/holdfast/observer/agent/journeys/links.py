"""Builds URLs from an action's target, from a link in a response, and from a redirect."""

from __future__ import annotations

import html
import re
from collections.abc import Mapping
from typing import Any
from urllib.parse import SplitResult, parse_qsl, quote, unquote, urljoin, urlsplit

from . import templates

URL_SAFE_CHARACTERS = "%/:?#[]@!$&'()*+,;=~"
_LEADING_PLACEHOLDER = re.compile(r"\{(\w+)\}")
_ENTITY = re.compile(r"&#?\w+;")  # only with its semicolon, or &copy=1 would become a sign
_URL_SO_FAR = re.compile(r"""(?:^|[\s"'<(=])((?:https?:|\.{0,2})\\?[/?][^\s"'<>]*)\Z""")
_MAX_URL_CHARS = 2000
_RECORD_KEY = re.compile(r"\d+|(?=.*\d).{8,}")  # a path segment that identifies a record
_RESULT_PARAMETER = re.compile(  # a query parameter that reports the outcome of a write
    r"saved|updated|changed|deleted|removed|success|done|\bok\b|status|result|notice|flash|message|msg|error|fail",
    re.IGNORECASE,
)


def leading_placeholder(target: str) -> str:
    """Return the name of the placeholder with which a URL template starts, or an empty string if there is none."""
    return leading[1] if (leading := _LEADING_PLACEHOLDER.match(target)) else ""


def render_url(target: str, values: Mapping[str, Any], query: str) -> str:
    """Fill the placeholders of a URL template from `values`, and append the query string `query`.

    Values are percent-encoded, except where they form the start of the URL, as in `{next_page}` or `{base}{path}`.
    Raises `NoValue` if a placeholder has no value.
    """
    link = ""
    while name := leading_placeholder(target):
        part = templates.render_text(f"{{{name}}}", values).strip().partition("#")[0]
        if link and not part.startswith(("/", "?")):
            break
        link, target = link + part, target[len(name) + 2 :]
    rest = templates.render_text(target, values, lambda text: quote(text, safe="")).partition("#")[0]
    url = link + (f"&{rest[1:]}" if "?" in link and rest.startswith("?") else rest)
    if not query:
        return url
    separator = "&" if "?" in url else "?"
    return f"{url}{separator}{query}"


def decode_if_url_part(value: str, text: str, start: int, *, is_url: bool) -> str:
    """Percent-decode a value that was found at `start` in a text, if it is a path segment or a query value of a URL.

    `render_url` encodes it again. `is_url` says that the whole text is a URL, which may be relative.
    """
    if "%" not in value:  # it may never have been encoded, like a base64 token with a +
        return value
    before = text[max(0, start - _MAX_URL_CHARS) : start]
    if not is_url:
        url = _URL_SO_FAR.search(before)
        if not url:
            return value
        before = url[1]
    in_query = "?" in before
    if re.search("[&#]" if in_query else "[/?#]", value):  # several parts, which decoding would run together
        return value
    decoded = unquote(value.replace("+", " ") if in_query else value, errors="surrogateescape")
    return decoded if decoded.isprintable() and decoded not in (".", "..") else value


def resolve_link(link: str, base: str, site: str, *, in_html: bool) -> str:
    """Resolve a link against `base`, the URL of the page on which it was found.

    An absolute link stays absolute. A relative one is returned without the prefix `site`, the website's root URL. With
    `in_html`, entities such as `&amp;` are decoded first.
    """
    link = (_ENTITY.sub(lambda entity: html.unescape(entity[0]), link) if in_html else link).strip()
    if urlsplit(link).scheme:
        return link
    url = urljoin(base, link)
    return url.removeprefix(site) if url.lower().startswith(f"{site.lower()}/") else url


def redirect_request(method: str, url: str, status: int, location: str) -> tuple[str, str]:
    """Return the HTTP method and the absolute URL with which to follow a redirect.

    As in a browser, 303 leads to a GET, and so do 301 and 302 after a POST. After a PUT, PATCH or DELETE, 301 and 302
    lead to a GET only if the write appears to be done. For example, if DELETE /orders/7 redirects to /orders or to
    another record, repeating the DELETE there would remove other data.
    """
    target = urljoin(url, quote(location.encode("latin-1"), URL_SAFE_CHARACTERS)).partition("#")[0]
    old, new = urlsplit(url), urlsplit(target)
    is_parent = old.path.rstrip("/").startswith(f"{new.path.rstrip('/')}/")
    is_itself = old[:3] == new[:3] and not _is_query_rewrite(method, status, old.query, new.query)
    is_done = is_parent or is_itself or (method == "DELETE" and status == 302 and _is_other_record(old, new))
    becomes_get = status == 303 or (status in (301, 302) and (method == "POST" or is_done))
    return "GET" if becomes_get and method != "HEAD" else method, target


def _is_query_rewrite(method: str, status: int, old_query: str, new_query: str) -> bool:
    """Return whether a redirect asks to repeat the request with another query string, such as ?lang=en.

    A query string that reports a result, such as ?saved=1, does not.
    """
    before, after = ({*parse_qsl(query, keep_blank_values=True)} for query in (old_query, new_query))
    if old_query == new_query or any(_RESULT_PARAMETER.search(f"{name}={value}") for name, value in after - before):
        return False
    return before < after or (status == 301 and method != "DELETE")


def _is_other_record(old: SplitResult, new: SplitResult) -> bool:
    """Return whether a redirect leads to a different record, as from /comments/7 to /posts/3 or to /posts/7."""
    collection, key = ["", *old.path.rstrip("/").split("/")][-2:]
    segments = re.split(r"[/&=]", f"{new.path}&{new.query}")
    return bool(_RECORD_KEY.fullmatch(key)) and (
        key not in segments or (key.isdigit() and collection.rstrip("s") not in new.path)
    )
