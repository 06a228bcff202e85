"""Makes URLs: of an action's target with its values, of a kept link, and of a redirect."""

from __future__ import annotations

import html
import re
from collections.abc import Mapping
from typing import Any
from urllib.parse import SplitResult, parse_qsl, quote, urljoin, urlsplit

from . import templates

IN_A_URL = "%/:?#[]@!$&'()*+,;=~"
_LEADING = re.compile(r"\{(\w+)\}")
_ENTITY = re.compile(r"&#?\w+;")  # only with its semicolon, or &copy=1 would become a sign
_KEY = re.compile(r"\d+|(?=.*\d).{8,}")  # of a record, in a path
_REPORT = re.compile(  # in a query, of how a write has ended
    r"saved|updated|changed|deleted|removed|success|done|\bok\b|status|result|notice|flash|message|msg|error|fail",
    re.IGNORECASE,
)


def link_in(target: str) -> str:
    """The name of the value with which a target begins; empty if it begins with a path or a URL."""
    return leading[1] if (leading := _LEADING.match(target)) else ""


def filled(target: str, values: Mapping[str, Any], query: str) -> str:
    """Values are percent-encoded, but for the link that it begins with, and a path behind that. Raises NoValue."""
    link = ""
    while name := link_in(target):
        part = templates.text(f"{{{name}}}", values).strip().partition("#")[0]
        if link and not part.startswith(("/", "?")):
            break
        link, target = link + part, target[len(name) + 2 :]
    rest = templates.text(target, values, lambda text: quote(text, safe="")).partition("#")[0]
    url = link + (f"&{rest[1:]}" if "?" in link and rest.startswith("?") else rest)
    return f"{url}{'&' if '?' in url else '?'}{query}" if query else url


def resolved(link: str, base: str, site: str, *, in_html: bool) -> str:
    """A link that was found at the URL `base`; only its path if it was relative and leads to the `site`."""
    link = (_ENTITY.sub(lambda entity: html.unescape(entity[0]), link) if in_html else link).strip()
    if urlsplit(link).scheme:
        return link
    url = urljoin(base, link)
    return url.removeprefix(site) if url.lower().startswith(f"{site.lower()}/") else url


def redirected(method: str, url: str, status: int, location: str) -> tuple[str, str]:
    """The method and URL of the next request. As in a browser, 301 and 302 change only a POST.

    But an application that leads from a record to itself or to its list has done the write, and a DELETE of that
    list would remove every record. Nor may a DELETE hit what else it leads to, such as the post of a comment.
    """
    there = urljoin(url, quote(location.encode("latin-1"), IN_A_URL)).partition("#")[0]
    old, new = urlsplit(url), urlsplit(there)
    is_above = old.path.rstrip("/").startswith(f"{new.path.rstrip('/')}/")
    is_itself = old[:3] == new[:3] and not _is_rewritten(method, status, old.query, new.query)
    is_done = is_above or is_itself or (method == "DELETE" and status == 302 and _is_other(old, new))
    gets = status == 303 or (status in (301, 302) and (method == "POST" or is_done))
    return "GET" if gets and method != "HEAD" else method, there


def _is_rewritten(method: str, status: int, old: str, new: str) -> bool:
    """Whether a website wants the same request with another query, such as ?lang=en, and reports no result there."""
    before, after = ({*parse_qsl(one, keep_blank_values=True)} for one in (old, new))
    if old == new or any(_REPORT.search(f"{name}={value}") for name, value in after - before):
        return False
    return before < after or (status == 301 and method != "DELETE")


def _is_other(old: SplitResult, new: SplitResult) -> bool:
    """Whether the new URL lacks the key of the old one's record, or has its number for another kind of record."""
    kind, key = ["", *old.path.rstrip("/").split("/")][-2:]
    words = re.split(r"[/&=]", f"{new.path}&{new.query}")
    return bool(_KEY.fullmatch(key)) and (key not in words or (key.isdigit() and kind.rstrip("s") not in new.path))
