"""Keeps a customer signed in: before credentials expire as announced, and after the website has refused them.

A grant is what one sign-in has given: `values`, `headers` and `cookies`; `at`, its time on the wall clock; `lasts`,
the announced seconds or 0; and `cookie`, the name of the one that ends then. A session has the `grant` that it is from.
One that follows the first has `refused`: whether the website had ended the session before it.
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
from .expectations import Answer
from .expiry import SHORTEST_S, lifetime

Step = Mapping[str, Any]
Grant = dict[str, Any]

_PAUSE_S = 2.0  # between two sign-ins that no expiry calls for: hashing a password is expensive
_EARLY_S, _LATE_S = 60.0, 5.0  # before an expiry, at most: traffic renews in the background; every request waits
_WITHIN_S = 25.0  # for such a renewal
_UNAUTHORIZED, _FORBIDDEN = 401, 403


class _Ended(Protocol):
    step: int
    status: int
    grant: Grant


E = TypeVar("E", bound=_Ended)


def holds(grant: Grant, cookies: Cookies, headers: Mapping[str, str]) -> bool:
    """Whether a session still goes by this grant: a later action may have signed out, or got other credentials."""
    has_cookie = not grant.get("cookie") or any(grant["cookie"] in jar for jar in cookies.values())
    return bool(grant) and has_cookie and grant["headers"].items() <= headers.items()


def adopt(new: Grant, values: MutableMapping[str, Any], cookies: Cookies, headers: dict[str, str]) -> None:
    """Puts a grant into a session. What later actions have added stays, such as the header of a chosen branch."""
    values.update(new["values"])
    headers.update(new["headers"])
    for scope, jar in new["cookies"].items():
        cookies.setdefault(scope, {}).update(jar)


class SignIn(Generic[E]):
    """The `steps` that sign in, which alone are ever sent again, and the `session` with which actions begin."""

    def __init__(self, told: Mapping[str, Any], perform: Callable[..., Awaitable[E]]) -> None:
        self.steps: Sequence[Step] = told.get("sign_in", ())
        self.session: Mapping[str, Any] = {"grant": {}, **told["session"]}
        self.renewal: asyncio.Task[E] | None = None  # the latest sign-in that an announced expiry has called for
        self._latest: asyncio.Task[E] | None = None
        self._perform, self._paused_until = perform, -inf

    def again(self, within: float, *, refused: bool = True) -> asyncio.Task[E] | None:
        """Begins that, unless it has just been done; None for a customer who never signed in."""
        is_needless_soon = refused or not self._latest or not self._latest.done() or self._latest.result().step >= 0
        is_paused = is_needless_soon and time.monotonic() < self._paused_until
        if self.steps and (self._latest is None or self._latest.done()) and not is_paused:
            self._latest = asyncio.create_task(self._anew(within, refused=refused))
            self.renewal = self.renewal if refused else self._latest
        return self._latest

    async def _anew(self, within: float, *, refused: bool) -> E:
        old = self.session["grant"].get("headers", self.session["headers"])
        others = {name: one for name, one in self.session["headers"].items() if name not in old}
        done = await self._perform(self.steps, within, {"cookies": {}, "headers": others})
        if done.step >= 0 and 0 < done.status < 500 and any(self.session["cookies"].values()):
            done = await self._perform(self.steps, within)  # it may need what an earlier action has got
        self._paused_until = time.monotonic() + _PAUSE_S
        if done.step < 0:
            session = copy.deepcopy(dict(self.session))
            adopt(done.grant, session["values"], session["cookies"], session["headers"])
            self.session = session | {"grant": done.grant | {"refused": refused}}
        return done


@dataclass(slots=True)
class Visit:
    """The requests of some steps. It keeps `grant` and the browser's session up to date."""

    sign_in: SignIn[Any]
    browser: Browser
    grant: Grant
    shared: bool  # whether it goes by the customer's sign-in, not by one of its own
    patient: bool  # whether it is a single visit, and no traffic
    _asked: float = 0.0  # when the latest request began
    _signing_in: bool = False

    async def ask(self, step: Step, values: ChainMap[str, Any]) -> Answer:
        """As the browser does. A step that expects to be refused gets no new credentials."""
        if not self.shared or {_UNAUTHORIZED, _FORBIDDEN} & {*step["expect"]["status"]}:
            self._asked = time.time()
            return await self.browser.ask(step, values)
        await self._renew_if_due()
        self._take_over(values)
        answer = await self.browser.ask(step, values)
        is_refused = answer.status == _UNAUTHORIZED and not self.browser.wrote  # else only a redirect's page was
        if is_refused and self.sign_in.renewal:  # where a new token ends the one before
            await self._wait(self.sign_in.renewal)
            if not self.sign_in.session["grant"].get("refused") and self._take_over(values):
                return await self.browser.ask(step, values)
        return answer

    def passed(self, step: Step, answer: Answer, values: Mapping[str, Any]) -> None:
        """Notes what a step of the sign-in has given."""
        if not (part := step.get("grants")):
            self._signing_in = False
            return
        if not self._signing_in:
            self.grant.clear()
            self.grant.update(at=self._asked, lasts=0.0, cookie="", values={}, headers={})
        self._signing_in, grant, sent = part != "last", self.grant, self.browser.headers
        names = [*map(str.lower, step["then_send"]), *(["authorization"] if step["basic"] else [])]
        grant["headers"] |= {name: sent[name] for name in names if name in sent}
        grant["values"] |= (kept := {name: values[name] for name in step["keep"]})
        grant["cookies"] = copy.deepcopy(self.browser.cookies)
        seconds, cookie = lifetime(answer, kept.values(), grant["cookies"], self._asked)
        if seconds or part == "last":  # the last answer counts: a page before it may announce the end of its form
            grant.update(at=self._asked, lasts=seconds, cookie=cookie)

    async def _renew_if_due(self) -> None:
        newest = self.sign_in.session["grant"]
        if not (newest.get("lasts") and holds(self.grant, self.browser.cookies, self.browser.headers)):
            return
        if min(age := time.time() - newest["at"], newest["lasts"]) < SHORTEST_S:  # hashing a password is expensive
            return
        left = newest["lasts"] - age
        is_late = left < min(_LATE_S, newest["lasts"] / 4)
        if is_late or (not self.patient and left < min(_EARLY_S, newest["lasts"] / 2)):
            signing = self.sign_in.again(_WITHIN_S, refused=False)
            if signing and is_late:
                await self._wait(signing)

    async def _wait(self, signing: asyncio.Task[Any]) -> None:
        """Half of the time is left for the request."""
        await asyncio.wait([signing], timeout=max(0.0, self.browser.until - time.monotonic()) / 2)

    def _take_over(self, values: ChainMap[str, Any]) -> bool:
        newest, browser = self.sign_in.session["grant"], self.browser
        is_announced = newest.get("at") != self.grant.get("at") and not newest["refused"]
        if not (is_announced and holds(self.grant, browser.cookies, browser.headers)):
            return False
        adopt(newest, values.maps[1], browser.cookies, browser.headers)  # the first map is what the steps have kept
        self.grant.update(newest)
        return True
