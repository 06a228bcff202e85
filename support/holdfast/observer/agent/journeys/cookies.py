"""A customer's cookies, handled by the rules of `http.cookiejar` but stored as plain JSON.

The observer often reaches a website behind its TLS proxy, or by the name of a Service. So Secure is ignored, and a
cookie for a foreign Domain belongs to the host that has set it. A cookie does not age: clean-up needs it much later.
"""

from __future__ import annotations

import json
import re
import time
from email.message import Message
from email.utils import parsedate
from functools import lru_cache
from http.cookiejar import CookieJar, DefaultCookiePolicy
from io import BytesIO
from urllib.parse import urlsplit
from urllib.request import Request
from urllib.response import addinfourl

import httpx

Cookies = dict[str, dict[str, str]]  # by domain and path, as in example.org/cart; a leading dot includes subdomains

_CACHE_SIZE = 64  # Cookie headers: traffic asks for the same URLs with the same session again and again
_POLICY = DefaultCookiePolicy(strict_ns_domain=DefaultCookiePolicy.DomainStrictNonDomain)


def cookie_header(cookies: Cookies, url: str) -> str:
    """Return the Cookie header for a request to this URL, or an empty string if no cookie applies."""
    return _cached_header(json.dumps(cookies), url) if cookies else ""


@lru_cache(_CACHE_SIZE)
def _cached_header(cookies_json: str, url: str) -> str:
    """Return the Cookie header for this URL. The cookies are passed as JSON, so that they can be a cache key."""
    request = Request(url)  # noqa: S310 (it is never opened)
    _build_jar(json.loads(cookies_json)).add_cookie_header(request)
    return request.get_header("Cookie", "")


def cookies_of_host(cookies: Cookies, url: str) -> dict[str, str]:
    """Return the name and value of every cookie for the URL's host, regardless of the cookie's Path.

    If two have the same name, use the one that a browser would send to this URL.
    """
    urls = [*(f"http://{urlsplit(url).netloc}/{scope.partition('/')[2]}" for scope in cookies), url]
    by_name: dict[str, str] = {}
    for scope_url in urls:
        for pair in reversed(cookie_header(cookies, scope_url).split("; ")):
            if pair:
                name, _, value = pair.partition("=")
                by_name[name] = value
    return by_name


def store_cookie(cookies: Cookies, url: str, set_cookie: str) -> None:
    """Apply one Set-Cookie header from this URL to `cookies`: set, replace or remove a cookie."""
    headers, jar = Message(), _build_jar(cookies)
    headers["Set-Cookie"] = _simplify_set_cookie(set_cookie, urlsplit(url).hostname or "")
    jar.extract_cookies(addinfourl(BytesIO(), headers, url), Request(url))  # type: ignore[arg-type]  # noqa: S310
    cookies.clear()
    for cookie in jar:
        cookies.setdefault(f"{cookie.domain}/{cookie.path.removeprefix('/')}", {})[cookie.name] = cookie.value or ""


def _simplify_set_cookie(set_cookie: str, host: str) -> str:
    """Reduce a Set-Cookie header to its value, a valid Domain and Path, and `Max-Age=0` if it has expired.

    `http.cookiejar` would drop the whole cookie because of an attribute that browsers just ignore.
    """
    pair, *rest = set_cookie.split(";")
    attributes = {name.strip().lower(): value.strip() for name, _, value in (part.partition("=") for part in rest)}
    domain, path = attributes.get("domain", "").lower().removeprefix("."), attributes.get("path", "")
    if re.fullmatch(r"-?[0-9]+", age := attributes.get("max-age", "")):
        has_expired = age.startswith("-") or not age.strip("0")
    else:  # `http.cookiejar` misses dates before 1970, and takes the year 70 for 2070
        date = parsedate(attributes.get("expires", "").strip('"'))
        has_expired = date is not None and date[:6] <= time.gmtime()[:6]
    header = pair
    if "." in domain and f".{host}".endswith(f".{domain}"):
        header += f"; Domain={domain}"
    if path.startswith("/"):
        header += f"; Path={path}"
    if has_expired:
        header += "; Max-Age=0"
    return header


def _build_jar(cookies: Cookies) -> CookieJar:
    """Convert cookies stored as `{"domain/path": {name: value}}` to a standard `CookieJar`."""
    jar = httpx.Cookies(CookieJar(_POLICY))
    for scope, values in cookies.items():
        domain, _, path = scope.partition("/")
        for name, value in values.items():
            jar.set(name, value, domain, f"/{path}")
    for cookie in jar.jar:
        cookie.domain_specified = cookie.domain_initial_dot  # httpx would send every cookie to subdomains, too
    return jar.jar
