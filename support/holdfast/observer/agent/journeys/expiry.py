"""Finds out when the credentials of a sign-in expire, from JSON fields, JWTs and cookies."""

from __future__ import annotations

import base64
import contextlib
import json
import re
from collections.abc import Iterable, Iterator
from datetime import datetime
from http.cookiejar import http2time  # type: ignore[attr-defined]
from typing import Any

from .cookies import Cookies
from .expectations import StepResponse

SHORTEST_S = 2.0  # a shorter lifetime is not renewed: its unit is most likely hours or days

_EXPIRY_KEY = re.compile(r"(?:access)?(?:token)?expir(?:es|y|ation|e)(in|at|on|)(?:seconds|s)?")
_JWT = re.compile(r"eyJ[\w-]+\.(eyJ[\w-]+)", re.ASCII)
_DEPTH = 2  # of objects around the key, as in GraphQL's {"data": {"signIn": ...}}
_EPOCH_S, _EPOCH_MS = 1e9, 1e12  # larger numbers are Unix timestamps, in seconds or milliseconds
_SHORTEST_COOKIE = 8  # characters; shorter ones are settings


def credential_lifetime(
    response: StepResponse, tokens: Iterable[Any], cookies: Cookies, now: float
) -> tuple[float, str]:
    """Return how long the credentials from a sign-in stay valid, as (seconds, cookie name).

    The earliest expiry in the response's JSON or in a JWT is used, or else that of a session cookie. The name is empty
    unless that credential is a cookie. Return `(0, "")` if the website states no expiry.
    """
    lifetimes = [
        (seconds, "") for seconds in (*_json_lifetimes(response.json, now), *_jwt_lifetimes(str([*tokens]), now))
    ]
    for jar in cookies.values():
        for name, value in jar.items():
            lifetimes += [(seconds, name) for seconds in _jwt_lifetimes(value, now)]
    unexpired = [(seconds, name) for seconds, name in lifetimes if seconds > 0]
    if not unexpired:
        unexpired = _cookie_lifetimes(response.reply.headers.get("set-cookie", ""), now)
    return min(unexpired, key=lambda entry: (entry[0] < SHORTEST_S, entry), default=(0.0, ""))


def _json_lifetimes(part: Any, now: float, depth: int = _DEPTH) -> Iterator[float]:
    """Yield the remaining seconds from each field such as `expires_in`, searching `depth` levels of nested objects."""
    if not isinstance(part, dict):
        return
    for key, value in part.items():
        if _EXPIRY_KEY.fullmatch(re.sub(r"[_.-]", "", key.lower())):
            with contextlib.suppress(ValueError, OverflowError):
                yield _parse_lifetime(str(value), now)
        elif depth:
            yield from _json_lifetimes(value, now, depth - 1)


def _parse_lifetime(expiry: str, now: float) -> float:
    """Return the remaining seconds, given a duration, a Unix timestamp (seconds or milliseconds) or an ISO date."""
    if not re.fullmatch(r"[\d.]{1,20}", expiry):
        return datetime.fromisoformat(expiry).timestamp() - now
    number = float(expiry)
    if number < _EPOCH_S:
        return number
    timestamp = number if number < _EPOCH_MS else number / 1000
    return timestamp - now


def _jwt_lifetimes(text: str, now: float) -> Iterator[float]:
    """Yield two estimates of the remaining seconds for each JWT in the text: `exp - now` and `exp - iat`.

    The second helps if the server's clock differs from ours.
    """
    for payload in _JWT.findall(text):
        with contextlib.suppress(ValueError, KeyError, TypeError, OverflowError):
            claims = json.loads(base64.urlsafe_b64decode(f"{payload}=="))
            yield from (float(claims["exp"]) - since for since in (now, float(claims.get("iat", now))))


def _cookie_lifetimes(set_cookie: str, now: float) -> list[tuple[float, str]]:
    """Return (remaining seconds, name) for likely session cookies. If some are HttpOnly, only those count."""
    lines, lifetimes = set_cookie.split("\n"), list[tuple[float, str]]()
    for line in [header for header in lines if "httponly" in header.lower()] or lines:
        name, _, value = line.partition(";")[0].partition("=")
        if max_age := re.search(r";\s*max-age=(\d{1,12})", line, re.IGNORECASE):
            seconds = float(max_age[1])
        elif expires := re.search(r";\s*expires=([^;]+)", line, re.IGNORECASE):
            seconds = (http2time(expires[1]) or now) - now
        else:
            continue
        if seconds > 0 and len(value) >= _SHORTEST_COOKIE:
            lifetimes.append((seconds, name.strip()))
    return lifetimes
