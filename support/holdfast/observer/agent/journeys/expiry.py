"""Reads for how long the credentials of a sign-in last, where the website announces that."""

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
from .expectations import Answer

SHORTEST_S = 2.0  # of a lifetime that is renewed: a smaller number most likely means hours or days

_KEY = re.compile(r"(?:access)?(?:token)?expir(?:es|y|ation|e)(in|at|on|)(?:seconds|s)?")
_JWT = re.compile(r"eyJ[\w-]+\.(eyJ[\w-]+)", re.ASCII)
_DEPTH = 2  # of objects around the key, as in GraphQL's {"data": {"signIn": ...}}
_EPOCH_S, _EPOCH_MS = 1e9, 1e12  # from which a number is a moment
_SHORTEST_COOKIE = 8  # characters; shorter ones are settings


def lifetime(answer: Answer, tokens: Iterable[Any], cookies: Cookies, now: float) -> tuple[float, str]:
    """Seconds from `now`, 0 if nothing is announced; and the name of the cookie, if it is a cookie that ends then."""
    in_jar = (pair for jar in cookies.values() for pair in jar.items())
    told = [(one, "") for one in (*_in_json(answer.json, now), *_of_jwts(str([*tokens]), now))]
    told += [(one, name) for name, value in in_jar for one in _of_jwts(value, now)]
    ahead = [one for one in told if one[0] > 0] or _of_cookies(answer.reply.headers.get("set-cookie", ""), now)
    return min(ahead, key=lambda one: (one[0] < SHORTEST_S, one), default=(0.0, ""))


def _in_json(part: Any, now: float, depth: int = _DEPTH) -> Iterator[float]:
    for key, value in part.items() if isinstance(part, dict) else ():
        if _KEY.fullmatch(re.sub(r"[_.-]", "", key.lower())):
            with contextlib.suppress(ValueError, OverflowError):
                yield _seconds(str(value), now)
        elif depth:
            yield from _in_json(value, now, depth - 1)


def _seconds(told: str, now: float) -> float:
    if not re.fullmatch(r"[\d.]{1,20}", told):
        return datetime.fromisoformat(told).timestamp() - now
    number = float(told)
    return number if number < _EPOCH_S else (number if number < _EPOCH_MS else number / 1000) - now


def _of_jwts(text: str, now: float) -> Iterator[float]:
    """By the issuer's clock, too: ours may differ."""
    for payload in _JWT.findall(text):
        with contextlib.suppress(ValueError, KeyError, TypeError, OverflowError):
            claims = json.loads(base64.urlsafe_b64decode(f"{payload}=="))
            yield from (float(claims["exp"]) - since for since in (now, float(claims.get("iat", now))))


def _of_cookies(set_cookie: str, now: float) -> list[tuple[float, str]]:
    """Where some are HttpOnly, the session is among these."""
    lines, found = set_cookie.split("\n"), list[tuple[float, str]]()
    for line in [one for one in lines if "httponly" in one.lower()] or lines:
        name, _, value = line.partition(";")[0].partition("=")
        age, until = (
            re.search(rf";\s*{key}", line, re.IGNORECASE) for key in (r"max-age=(\d{1,12})", "expires=([^;]+)")
        )
        seconds = float(age[1]) if age else (http2time(until[1]) or now) - now if until else 0.0
        if seconds > 0 and len(value) >= _SHORTEST_COOKIE:
            found.append((seconds, name.strip()))
    return found
