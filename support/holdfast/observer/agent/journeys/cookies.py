"""A customer's cookies, by the rules of `http.cookiejar`, in a form that travels as JSON between steps and traffic.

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

_REMEMBERED = 64  # Cookie headers: traffic asks for the same URLs with the same session again and again
_POLICY = DefaultCookiePolicy(strict_ns_domain=DefaultCookiePolicy.DomainStrictNonDomain)


def cookie_header(cookies: Cookies, url: str) -> str:
    """Returns the Cookie header of a request for this URL; it is empty when no cookie applies."""
    return _header(json.dumps(cookies), url) if cookies else ""


@lru_cache(_REMEMBERED)
def _header(cookies: str, url: str) -> str:
    _jar(json.loads(cookies)).add_cookie_header(request := Request(url))  # noqa: S310 (it is never opened)
    return request.get_header("Cookie", "")


def cookies_of_host(cookies: Cookies, url: str) -> dict[str, str]:
    """Returns the cookies of a URL's host by name, whatever their path; one that applies to the URL itself wins."""
    urls = [*(f"http://{urlsplit(url).netloc}/{scope.partition('/')[2]}" for scope in cookies), url]
    pairs = (pair for place in urls for pair in reversed(cookie_header(cookies, place).split("; ")) if pair)
    return dict(pair.partition("=")[::2] for pair in pairs)


def store_cookie(cookies: Cookies, url: str, set_cookie: str) -> None:
    """Sets, replaces or removes a cookie, as one Set-Cookie header of the answer from this URL says."""
    headers, jar = Message(), _jar(cookies)
    headers["Set-Cookie"] = _plain(set_cookie, urlsplit(url).hostname or "")
    jar.extract_cookies(addinfourl(BytesIO(), headers, url), Request(url))  # type: ignore[arg-type]  # noqa: S310
    cookies.clear()
    for cookie in jar:
        cookies.setdefault(f"{cookie.domain}/{cookie.path.removeprefix('/')}", {})[cookie.name] = cookie.value or ""


def _plain(set_cookie: str, host: str) -> str:
    """With only the attributes that count. `http.cookiejar` drops a cookie for one that a browser ignores."""
    pair, *rest = set_cookie.split(";")
    given = {name.strip().lower(): value.strip() for name, _, value in (one.partition("=") for one in rest)}
    domain, path = given.get("domain", "").lower().removeprefix("."), given.get("path", "")
    if re.fullmatch(r"-?[0-9]+", age := given.get("max-age", "")):
        is_over = age.startswith("-") or not age.strip("0")
    else:  # `http.cookiejar` misses dates before 1970, and takes the year 70 for 2070
        date = parsedate(given.get("expires", "").strip('"'))
        is_over = date is not None and date[:6] <= time.gmtime()[:6]
    is_own = "." in domain and f".{host}".endswith(f".{domain}")
    return pair + f"; Domain={domain}" * is_own + f"; Path={path}" * path.startswith("/") + "; Max-Age=0" * is_over


def _jar(cookies: Cookies) -> CookieJar:
    jar = httpx.Cookies(CookieJar(_POLICY))
    for scope, values in cookies.items():
        domain, _, path = scope.partition("/")
        for name, value in values.items():
            jar.set(name, value, domain, f"/{path}")
    for cookie in jar.jar:
        cookie.domain_specified = cookie.domain_initial_dot  # httpx would send every cookie to subdomains, too
    return jar.jar
