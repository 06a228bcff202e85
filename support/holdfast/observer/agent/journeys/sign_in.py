"""Keeps a customer signed in, by renewing credentials before they expire and after the website rejects them.

A grant holds the credentials from one sign-in, and each session refers to its `grant`. The keys are:

- `values`, `headers`, `cookies`: the credentials
- `at`: the time of the sign-in, on the wall clock
- `lasts`: the lifetime in seconds, or 0 if the website states none
- `cookie`: the name of the cookie that expires then, if any
- `refused`: only after a renewal; whether the website had rejected the previous session
"""

from __future__ import annotations

import asyncio
import copy
import time
from collections import ChainMap
from collections.abc import Awaitable, Callable, Mapping, MutableMapping, Sequence
from dataclasses import dataclass
from math import inf
from typing import Any, Generic, Protocol, TypeVar

from .browser import Browser
from .cookies import Cookies
from .expectations import StepResponse
from .expiry import SHORTEST_S, credential_lifetime

Step = Mapping[str, Any]
Grant = dict[str, Any]

_PAUSE_S = 2.0  # cooldown between sign-ins, unless credentials expire: password hashing is expensive for the server
_EARLY_S = 60.0  # this close to expiry, continuous traffic may renew in the background
_LATE_S = 5.0  # this close to expiry, requests may wait for the renewal
_RENEWAL_TIMEOUT_S = 25.0
_UNAUTHORIZED, _FORBIDDEN = 401, 403


class _SignInResult(Protocol):
    step: int
    status: int
    grant: Grant


E = TypeVar("E", bound=_SignInResult)


def session_uses_grant(grant: Grant, cookies: Cookies, headers: Mapping[str, str]) -> bool:
    """Return whether a session's cookies and headers still have the credentials (`grant`) from a sign-in.

    A later step, such as a sign-out, may have removed or replaced them.
    """
    has_cookie = not grant.get("cookie") or any(grant["cookie"] in jar for jar in cookies.values())
    return bool(grant) and has_cookie and grant["headers"].items() <= headers.items()


def apply_grant(grant: Grant, values: MutableMapping[str, Any], cookies: Cookies, headers: dict[str, str]) -> None:
    """Copy a sign-in's credentials (`grant`) into a session's placeholder values, cookies and headers.

    The three are updated in place, and their other entries are kept.
    """
    values.update(grant["values"])
    headers.update(grant["headers"])
    for scope, jar in grant["cookies"].items():
        cookies.setdefault(scope, {}).update(jar)


class SessionRenewer(Generic[E]):
    """Holds the `session` with which actions start, and renews it by repeating only the sign-in `steps`."""

    def __init__(self, spec: Mapping[str, Any], perform: Callable[..., Awaitable[E]]) -> None:
        self.steps: Sequence[Step] = spec.get("sign_in", ())
        self.session: Mapping[str, Any] = {"grant": {}, **spec["session"]}
        self.renewal: asyncio.Task[E] | None = None  # the latest sign-in that was started because of an expiry
        self._latest: asyncio.Task[E] | None = None
        self._perform, self._paused_until = perform, -inf

    def start_sign_in(self, within: float, *, refused: bool = True) -> asyncio.Task[E] | None:
        """Sign in again in the background, and return the task. Return None if the journey has no sign-in steps.

        If a sign-in is running or has only just finished, return its task instead. `refused` gives the reason: True if
        the website has rejected the session, False if the session is about to expire.
        """
        needs_cooldown = refused or not self._latest or not self._latest.done() or self._latest.result().step >= 0
        is_paused = needs_cooldown and time.monotonic() < self._paused_until
        if self.steps and (self._latest is None or self._latest.done()) and not is_paused:
            self._latest = asyncio.create_task(self._sign_in(within, refused=refused))
            if not refused:
                self.renewal = self._latest
        return self._latest

    async def _sign_in(self, within: float, *, refused: bool) -> E:
        """Sign in again, store the new credentials in the session on success, and return the result.

        The first try omits the old credentials. If the website rejects it, a second try includes the old session's
        cookies and headers. `refused` records that the old session was rejected, as opposed to being about to expire.
        """
        credential_headers = self.session["grant"].get("headers", self.session["headers"])
        other_headers = {
            name: value for name, value in self.session["headers"].items() if name not in credential_headers
        }
        result = await self._perform(self.steps, within, {"cookies": {}, "headers": other_headers})
        if result.step >= 0 and 0 < result.status < 500 and any(self.session["cookies"].values()):
            result = await self._perform(self.steps, within)  # it may need what an earlier action has got
        self._paused_until = time.monotonic() + _PAUSE_S
        if result.step < 0:
            session = copy.deepcopy(dict(self.session))
            apply_grant(result.grant, session["values"], session["cookies"], session["headers"])
            self.session = session | {"grant": result.grant | {"refused": refused}}
        return result


@dataclass(slots=True)
class Visit:
    """Sends the requests of one sequence of steps, and keeps the browser's credentials up to date."""

    sign_in: SessionRenewer[Any]
    browser: Browser
    grant: Grant
    shared: bool  # whether it uses the customer's shared session, instead of signing in itself
    is_single_visit: bool  # False for an attempt of continuous traffic
    _requested_at: float = 0.0  # when the latest request began
    _signing_in: bool = False

    async def send_step(self, step: Step, values: ChainMap[str, Any]) -> StepResponse:
        """Send a journey step's request, and return the response. First renew credentials that are about to expire.

        They are not renewed if the step expects HTTP 401 or 403, or if the journey has its own session. A request that
        gets 401 because a renewal has just revoked its token is sent once more.
        """
        if not self.shared or {_UNAUTHORIZED, _FORBIDDEN} & {*step["expect"]["status"]}:
            self._requested_at = time.time()
            return await self.browser.send_step(step, values)
        await self._renew_if_due()
        self._adopt_renewed_grant(values)
        response = await self.browser.send_step(step, values)
        # After a write, the 401 came from a redirect's target, and the write must not be repeated.
        is_refused = response.status == _UNAUTHORIZED and not self.browser.wrote
        if is_refused and self.sign_in.renewal:  # on some websites, a new token revokes the previous one
            await self._wait_for_sign_in(self.sign_in.renewal)
            if not self.sign_in.session["grant"].get("refused") and self._adopt_renewed_grant(values):
                return await self.browser.send_step(step, values)
        return response

    def record_credentials(self, step: Step, response: StepResponse, values: Mapping[str, Any]) -> None:
        """Record the credentials and their lifetime from a step that has passed, if it is part of the sign-in."""
        if not (part := step.get("grants")):
            self._signing_in = False
            return
        if not self._signing_in:
            self.grant.clear()
            self.grant.update(at=self._requested_at, lasts=0.0, cookie="", values={}, headers={})
        self._signing_in = part != "last"
        grant, headers = self.grant, self.browser.headers
        names = [name.lower() for name in step["then_send"]]
        if step["basic"]:
            names.append("authorization")
        grant["headers"] |= {name: headers[name] for name in names if name in headers}
        kept = {name: values[name] for name in step["keep"]}
        grant["values"] |= kept
        grant["cookies"] = copy.deepcopy(self.browser.cookies)
        seconds, cookie = credential_lifetime(response, kept.values(), grant["cookies"], self._requested_at)
        if seconds or part == "last":  # the last response wins: an earlier page may state only its form's expiry
            grant.update(at=self._requested_at, lasts=seconds, cookie=cookie)

    async def _renew_if_due(self) -> None:
        """Start a new sign-in if the credentials expire soon, and wait for it if expiry is imminent."""
        newest = self.sign_in.session["grant"]
        if not (newest.get("lasts") and session_uses_grant(self.grant, self.browser.cookies, self.browser.headers)):
            return
        age = time.time() - newest["at"]
        if min(age, newest["lasts"]) < SHORTEST_S:  # hashing a password is expensive
            return
        remaining_s = newest["lasts"] - age
        is_late = remaining_s < min(_LATE_S, newest["lasts"] / 4)
        if is_late or (not self.is_single_visit and remaining_s < min(_EARLY_S, newest["lasts"] / 2)):
            sign_in_task = self.sign_in.start_sign_in(_RENEWAL_TIMEOUT_S, refused=False)
            if sign_in_task and is_late:
                await self._wait_for_sign_in(sign_in_task)

    async def _wait_for_sign_in(self, sign_in_task: asyncio.Task[Any]) -> None:
        """Wait for a sign-in for up to half of the remaining time, which leaves the rest for the request."""
        await asyncio.wait([sign_in_task], timeout=max(0.0, self.browser.deadline - time.monotonic()) / 2)

    def _adopt_renewed_grant(self, values: ChainMap[str, Any]) -> bool:
        """Switch this journey to the newest credentials, if a background sign-in has renewed them before expiry.

        This updates its cookies, headers and placeholder `values`. Return whether it has switched.
        """
        newest, browser = self.sign_in.session["grant"], self.browser
        was_renewed = newest.get("at") != self.grant.get("at") and not newest["refused"]
        if not (was_renewed and session_uses_grant(self.grant, browser.cookies, browser.headers)):
            return False
        session_values = values.maps[1]  # the first map has the values that the steps have extracted
        apply_grant(newest, session_values, browser.cookies, browser.headers)
        self.grant.update(newest)
        return True
