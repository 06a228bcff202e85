"""Logging in and out: what opens a protected page, for how long, and what does not."""

from __future__ import annotations

import secrets
import time
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from holdfast import HttpRequest, HttpResponse, Unknown, World
from holdfast_examples.bud_stack.binding import checks, stored
from holdfast_examples.bud_stack.binding.checks import Race, Withdrawn, attempted, not_accepted
from holdfast_examples.bud_stack.binding.platform import APPLICATION, Platform, bearing, new_password, platform_of
from holdfast_examples.bud_stack.binding.reasons import NO_SESSION
from holdfast_examples.bud_stack.binding.records import Person
from holdfast_examples.common.binding import jwt
from holdfast_examples.common.binding.former_cells import mistakes_of, reworded
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests
from holdfast_examples.common.binding.rows import differences

Session = Mapping[str, Any]  # as a log-in tells it

PROFILE = "GET /users/me"
NOT_ISSUED = "a session that the platform did not issue, or that has ended, was accepted"
GOES_ON = "the session goes on after the log-out"
_AT_ONCE = 10  # renewals with one code
_LONGEST_S = 600.0  # seconds that a scenario waits for the end of a time of the platform


def await_own_time(system: Platform, moment: float) -> None:
    """Until a time of the platform is over. Raises Unknown when that takes longer than anybody waits for a test."""
    if moment - time.monotonic() > _LONGEST_S:
        raise Unknown(f"nobody waits {moment - time.monotonic():.0f} s: give the platform shorter times for its tests")
    checks.await_moment(system.world, moment)


def renewing(system: Platform, code: str, address: str = "") -> HttpRequest:
    """With this code; with none when it is empty."""
    return system.from_anywhere("/auth/refresh-token", {"refresh_token": code} if code else {}, address)


def logging_out(session: Session, *, with_access: bool = True) -> HttpRequest:
    """With its renewal code."""
    return bearing(
        session["access_token"] * with_access, "POST /auth/logout", {"refresh_token": session["refresh_token"]}
    )


def former(system: Platform) -> Person:
    """A customer whose account was deleted."""
    who = system.new_customer()
    system.do(system.operator, f"DELETE /users/{system.id_of(who)}")
    return who


# Table cell of release 15a9604 -> today's.
_FORMERLY = {
    "a customer who wants to be an administrator": "a customer's account at the administrators' log-in",
    "one that somebody else has signed": "a forged signature",
    "one that nobody has signed": "no signature",
    "one whose end was changed": "an altered expiry time",
}
_LOG_INS: Mapping[str, Callable[[Platform], HttpRequest]] = {
    "a wrong password": lambda system: system.logging_in(system.customer, password=new_password()),
    "an unknown address": lambda system: system.logging_in(system.visitor()),
    "a deleted account": lambda system: system.logging_in(former(system)),
    "a customer's account at the administrators' log-in": lambda system: system.logging_in(
        system.customer, user_type="admin"
    ),
}


def log_in_wrongly(world: World, table: Any) -> InvalidRequests:
    """Once for each mistake of the table."""
    system = platform_of(world)
    calls = {name: _LOG_INS[name](system) for name in mistakes_of(reworded(table, _FORMERLY), _LOG_INS)}
    changes, answers = stored.watch(system), system.ask_all(list(calls.values()), 1)
    checks.allow(world, checks.CORRECTED, lambda: not_accepted([system.ask(system.logging_in(system.customer))]))
    return attempted(
        world, "A wrong log-in", [InvalidRequest(*one) for one in zip(calls, answers, strict=True)], changes
    )


def _forged(forge: Callable[[str, str, datetime], str]) -> Callable[[Platform, str], str]:
    return lambda system, genuine: forge(genuine, system.signing_key or "any", system.cluster.now())


# -> what somebody shows who has seen a genuine one.
_FALSE: Mapping[str, Callable[[Platform, str], str]] = {
    "nothing at all": lambda _, __: "",
    "random text": lambda _, __: secrets.token_urlsafe(48),  # bytes: long enough to be taken for one
    "a forged signature": _forged(jwt.signed_elsewhere),
    "no signature": _forged(jwt.unsigned),
    "an altered expiry time": _forged(jwt.altered),
}


def _pretend(
    world: World, table: Any, kind: str, calls: Callable[[Platform, str], list[HttpRequest]]
) -> InvalidRequests:
    system = platform_of(world)
    genuine, tried = system.log_in(system.customer)[kind], list[InvalidRequest]()
    changes = stored.watch_accounts(system)
    for name in mistakes_of(reworded(table, _FORMERLY), _FALSE):
        false = _FALSE[name](system, genuine)
        tried += [InvalidRequest(name, one, f"{NOT_ISSUED}: {name}") for one in system.ask_all(calls(system, false), 1)]
    checks.allow(world, checks.GENUINE, lambda: not_accepted(system.ask_all(calls(system, genuine), 1)))
    return attempted(world, "A false session", tried, changes)


def open_pages(world: World, table: Any) -> InvalidRequests:
    """Two pages that show something and one that stores something, with each false session of the table."""

    def calls(system: Platform, token: str) -> list[HttpRequest]:
        storing = bearing(token, "POST /projects/", {"name": system.unique()})
        return [bearing(token, PROFILE), bearing(token, "GET /users/me/permissions"), storing]

    return _pretend(world, table, "access_token", calls)


def renew_falsely(world: World, table: Any) -> InvalidRequests:
    """With each false code of the table."""
    return _pretend(world, table, "refresh_token", lambda system, code: [renewing(system, code)])


def _renew_at_once(system: Platform) -> None:
    code = system.log_in(system.customer)["refresh_token"]
    answers = system.ask_all([renewing(system, code) for _ in range(_AT_ONCE)])

    def afterwards() -> list[str]:
        (new,) = (one.json_field("token") for one in answers if one.status == 200)
        return not_accepted(
            system.ask_all([bearing(new["access_token"], PROFILE), renewing(system, new["refresh_token"])])
        )

    system.world.things.put(Race(answers, system.reason(NO_SESSION.text), "a one-time code worked twice", afterwards))


def withdraw(system: Platform, ending: Callable[[Session], HttpRequest]) -> None:
    """A session of the customer that every instance has accepted is ended by this call."""
    session = system.log_in(system.customer)
    page, call = bearing(session["access_token"], PROFILE), ending(session)
    checks.demand_worked(system.everywhere(APPLICATION, [page]))

    def ask() -> list[HttpResponse]:
        return system.everywhere(APPLICATION, [page, renewing(system, session["refresh_token"])])

    system.surely(call)
    system.world.things.put(Withdrawn("The old session", ask, time.monotonic(), GOES_ON))


def _log_out(system: Platform, *, with_access: bool = True) -> None:
    other = system.log_in(system.customer)
    withdraw(system, lambda session: logging_out(session, with_access=with_access))

    def elsewhere() -> list[str]:
        """One from before, and a new one."""
        pages = [bearing(one["access_token"], PROFILE) for one in (other, system.log_in(system.customer))]
        return not_accepted(system.everywhere(APPLICATION, pages))

    checks.allow(system.world, checks.OTHER_SESSION, elsewhere)


def delete_account(system: Platform) -> None:
    """The operator does it, while the customer is logged in."""
    call = system.by(system.operator, f"DELETE /users/{system.id_of(system.customer)}")
    withdraw(system, lambda _: call)


@dataclass(frozen=True, slots=True)
class Begun:
    """Two sessions that were begun between two moments of the suite's clock."""

    ordinary: Session
    remembered: Session
    before: float
    after: float


def _log_in_twice(system: Platform) -> None:
    remembered, before = system.log_in(system.customer, remember_me=True), time.monotonic()
    system.world.things.put(Begun(system.log_in(system.customer), remembered, before, time.monotonic()))


def _lasts(
    system: Platform, what: str, begun: Begun, seconds: float, slack: float, ask: Callable[[], HttpResponse]
) -> Iterator[str]:
    await_own_time(system, begun.before + seconds - slack)
    if wrong := not_accepted([ask()]):
        if time.monotonic() > begun.before + seconds:
            raise Unknown(f"nobody could ask in time whether {what} still works")
        yield f"{what} had ended {slack:g} s before its time: {wrong[0]}"
    await_own_time(system, begun.after + seconds + slack)
    late = InvalidRequest(what, ask(), f"{NOT_ISSUED}: {what}, {slack:g} s after its time")
    yield from late.complaints(system.reason(NO_SESSION.text))


def wrong_times(system: Platform, begun: Begun, slack: float) -> list[str]:
    """What does not last as long as was agreed and announced, to so many seconds; it takes as long as a session."""
    agreed, session = system.own.sessions, dict(begun.ordinary)
    announced = {"access": session["expires_in"], "session": session["refresh_expires_in"]}
    announced["remembered"] = begun.remembered["refresh_expires_in"]
    near = {
        name: one if abs(one - getattr(agreed, name)) > slack else getattr(agreed, name)
        for name, one in announced.items()
    }

    def renew() -> HttpResponse:
        answer = system.ask(renewing(system, session["refresh_token"]))
        session.update(answer.json_field("token") or {})
        return answer

    page = bearing(session["access_token"], PROFILE)
    return (
        [f"in seconds {text}" for text in differences(agreed.model_dump(), near, list(near))]
        or list(_lasts(system, "the access", begun, agreed.access, slack, lambda: system.ask(page)))
        or list(_lasts(system, "the session", begun, agreed.session, slack, renew))
        or not_accepted([system.ask(renewing(system, begun.remembered["refresh_token"]))])
    )


DEEDS: Mapping[str, Callable[[Platform], None]] = {
    "logs in twice, and asks once to be remembered": _log_in_twice,
    "renews the session ten times with one code at the same moment": _renew_at_once,
    "logs out": _log_out,
    "logs out with nothing but the renewal code": lambda system: _log_out(system, with_access=False),
}
