"""Checks logins, logouts, forged tokens, and how long tokens stay valid."""

from __future__ import annotations

import secrets
import time
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from holdfast import HttpRequest, HttpResponse, Unknown, World
from holdfast.plugin.checks import RejectionReason
from holdfast_examples.bud_stack.binding import checks, stored
from holdfast_examples.bud_stack.binding.checks import Race, RevokedAccess, describe_failures, record_invalid_requests
from holdfast_examples.bud_stack.binding.platform import (
    APPLICATION,
    Platform,
    bearer_request,
    new_password,
    platform_of,
)
from holdfast_examples.bud_stack.binding.reasons import NO_SESSION
from holdfast_examples.bud_stack.binding.records import Person
from holdfast_examples.common.binding import jwt
from holdfast_examples.common.binding.mistake_tables import read_mistakes
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests
from holdfast_examples.common.binding.rows import differences

Session = Mapping[str, Any]  # the `token` object of a login response

PROFILE_ROUTE = "GET /users/me"
FORGERY_ACCEPTED = "a session that the platform did not issue, or that has ended, was accepted"
SESSION_SURVIVED = "the session still works after the logout"
_CONCURRENT_REFRESHES = 10
_MAX_WAIT_S = 600.0


def wait_for_expiry(system: Platform, moment: float) -> None:
    """Wait until the monotonic time at which a token or lockout expires. Raise Unknown if that is over 10 minutes."""
    remaining = moment - time.monotonic()
    if remaining > _MAX_WAIT_S:
        raise Unknown(
            f"the scenario would have to wait {remaining:.0f} s for an expiry, and the limit is {_MAX_WAIT_S:g} s: "
            "configure shorter lifetimes on the platform under test"
        )
    checks.sleep_until(system.world, moment)


def refresh_request(system: Platform, refresh_token: str, address: str = "") -> HttpRequest:
    """Build the request that refreshes a session, from this client IP address. An empty token is left out."""
    return system.rate_limited_request(
        "/auth/refresh-token", {"refresh_token": refresh_token} if refresh_token else {}, address
    )


def logout_request(session: Session, *, with_access: bool = True) -> HttpRequest:
    """Build the logout request. It has the session's refresh token, and its access token if `with_access` is set."""
    access_token = session["access_token"] if with_access else ""
    return bearer_request(access_token, "POST /auth/logout", {"refresh_token": session["refresh_token"]})


def former_customer(system: Platform) -> Person:
    """Sign up a new customer, delete the account, and return the customer."""
    customer = system.new_customer()
    system.call_as(system.operator, f"DELETE /users/{system.account_id_of(customer)}")
    return customer


_INVALID_LOGINS: Mapping[str, Callable[[Platform], HttpRequest]] = {
    "a wrong password": lambda system: system.login_request(system.customer, password=new_password()),
    "an unknown address": lambda system: system.login_request(system.new_visitor()),
    "a deleted account": lambda system: system.login_request(former_customer(system)),
    "a customer's account at the administrators' log-in": lambda system: system.login_request(
        system.customer, user_type="admin"
    ),
}


def send_invalid_logins(world: World, table: Any) -> InvalidRequests:
    """Send one invalid login for each mistake in the step's table."""
    system = platform_of(world)
    requests = {name: _INVALID_LOGINS[name](system) for name in read_mistakes(table, _INVALID_LOGINS)}
    changes = stored.watch(system)
    responses = system.send_all(list(requests.values()), 1)
    checks.register_valid_request(
        world, checks.CORRECTED, lambda: describe_failures([system.send(system.login_request(system.customer))])
    )
    attempts = [InvalidRequest(name, response) for name, response in zip(requests, responses, strict=True)]
    return record_invalid_requests(world, "An invalid login", attempts, changes)


def _token_forger(forge: Callable[[str, str, datetime], str]) -> Callable[[Platform, str], str]:
    """Wrap a function that forges a JWT, so that it gets the signing key and the current time from the platform."""
    return lambda system, genuine: forge(genuine, system.signing_key or "any", system.platform.now())


# Table cell -> a function that derives an invalid token from a genuine one.
_INVALID_TOKENS: Mapping[str, Callable[[Platform, str], str]] = {
    "nothing at all": lambda _, __: "",
    "random text": lambda _, __: secrets.token_urlsafe(48),  # long enough to look like a token
    "a forged signature": _token_forger(jwt.token_with_wrong_key),
    "no signature": _token_forger(jwt.unsigned_token),
    "an altered expiry time": _token_forger(jwt.tampered_token),
}


@dataclass(frozen=True, slots=True)
class MissingToken(InvalidRequest):
    """A request without a token. The web framework may reject it before the platform looks for a session."""

    def complaints(self, reason: RejectionReason) -> list[str]:
        """Describe the response, unless it is a rejection for this reason, or as an incomplete request."""
        return [] if self.response.status in (403, 422) else InvalidRequest.complaints(self, reason)


def _send_invalid_tokens(
    world: World, table: Any, token_kind: str, build_requests: Callable[[Platform, str], list[HttpRequest]]
) -> InvalidRequests:
    """Send requests with each invalid token in the step's table. `token_kind` is "access_token" or "refresh_token"."""
    system = platform_of(world)
    genuine = system.log_in(system.customer)[token_kind]
    changes = stored.watch(system)
    attempts = []
    for name in read_mistakes(table, _INVALID_TOKENS):
        invalid_token = _INVALID_TOKENS[name](system, genuine)
        attempt_type = InvalidRequest if invalid_token or system.own.refusal_codes else MissingToken
        for response in system.send_all(build_requests(system, invalid_token), 1):
            attempts.append(attempt_type(name, response, f"{FORGERY_ACCEPTED}: {name}"))
    checks.register_valid_request(
        world, checks.GENUINE, lambda: describe_failures(system.send_all(build_requests(system, genuine), 1))
    )
    # A caller who sends no token learns nothing from a different message, so only the other responses must be alike.
    compared = [attempt for attempt in attempts if not isinstance(attempt, MissingToken)]
    return record_invalid_requests(world, "A request with an invalid token", attempts, changes, compared)


def send_invalid_access_tokens(world: World, table: Any) -> InvalidRequests:
    """Send two reads and one write with each invalid access token in the step's table."""

    def build_requests(system: Platform, token: str) -> list[HttpRequest]:
        # The published platform fails on a project without a description.
        write = bearer_request(token, "POST /projects/", {"name": system.unique_name(), "description": "Acceptance"})
        return [bearer_request(token, PROFILE_ROUTE), bearer_request(token, "GET /users/me/permissions"), write]

    return _send_invalid_tokens(world, table, "access_token", build_requests)


def send_invalid_refresh_tokens(world: World, table: Any) -> InvalidRequests:
    """Try to refresh a session with each invalid refresh token in the step's table."""
    return _send_invalid_tokens(
        world, table, "refresh_token", lambda system, refresh_token: [refresh_request(system, refresh_token)]
    )


def _refresh_concurrently(system: Platform) -> None:
    """Send ten concurrent requests with the same refresh token, and keep the responses for the Then steps."""
    refresh_token = system.log_in(system.customer)["refresh_token"]
    responses = system.send_all([refresh_request(system, refresh_token) for _ in range(_CONCURRENT_REFRESHES)])

    def check_new_tokens() -> list[str]:
        (tokens,) = (response.json_field("token") for response in responses if response.status == 200)
        return describe_failures(
            system.send_all(
                [
                    bearer_request(tokens["access_token"], PROFILE_ROUTE),
                    refresh_request(system, tokens["refresh_token"]),
                ]
            )
        )

    system.world.things.put(
        Race(responses, system.reason(NO_SESSION.text), "a one-time code worked twice", check_new_tokens)
    )


def open_and_end_session(system: Platform, build_request: Callable[[Session], HttpRequest]) -> None:
    """Open a session, check that every pod accepts it, and end it with the request that `build_request` returns.

    A Then step can afterwards check that every pod rejects the session.
    """
    session = system.log_in(system.customer)
    profile_request = bearer_request(session["access_token"], PROFILE_ROUTE)
    request = build_request(session)
    checks.assert_succeeded(system.send_to_every_pod(APPLICATION, [profile_request]))

    def use_session_on_every_pod() -> list[HttpResponse]:
        return system.send_to_every_pod(
            APPLICATION, [profile_request, refresh_request(system, session["refresh_token"])]
        )

    system.send_or_fail(request)
    system.world.things.put(
        RevokedAccess("The old session", use_session_on_every_pod, time.monotonic(), SESSION_SURVIVED)
    )


def _log_out(system: Platform, *, with_access: bool = True) -> None:
    """Open two sessions for the customer, and log out of one. `with_access` sends the access token with the logout."""
    other_session = system.log_in(system.customer)
    open_and_end_session(system, lambda session: logout_request(session, with_access=with_access))

    def check_other_sessions() -> list[str]:
        """Return the problems with using an older session and a new one, which the logout must not affect."""
        requests = [
            bearer_request(session["access_token"], PROFILE_ROUTE)
            for session in (other_session, system.log_in(system.customer))
        ]
        return describe_failures(system.send_to_every_pod(APPLICATION, requests))

    checks.register_valid_request(system.world, checks.OTHER_SESSION, check_other_sessions)


def delete_account(system: Platform) -> None:
    """Have the operator delete the customer's account while the customer is logged in."""
    request = system.request_as(system.operator, f"DELETE /users/{system.account_id_of(system.customer)}")
    open_and_end_session(system, lambda _: request)


@dataclass(frozen=True, slots=True)
class SessionPair:
    """An ordinary and a "remember me" session, with the monotonic times just before and after the ordinary login."""

    ordinary: Session
    remembered: Session
    before: float
    after: float


def _log_in_twice(system: Platform) -> None:
    """Log the customer in with and without "remember me", and keep both sessions for the Then steps."""
    remembered = system.log_in(system.customer, remember_me=True)
    before = time.monotonic()
    ordinary = system.log_in(system.customer)
    system.world.things.put(SessionPair(ordinary, remembered, before, time.monotonic()))


def _check_expiry(
    system: Platform,
    name: str,
    logins: SessionPair,
    lifetime: float,
    slack: float,
    use_token: Callable[[], HttpResponse],
) -> Iterator[str]:
    """Yield a problem unless a token works `slack` seconds before its expiry, and fails `slack` seconds after it."""
    wait_for_expiry(system, logins.before + lifetime - slack)
    if problems := describe_failures([use_token()]):
        if time.monotonic() > logins.before + lifetime:
            raise Unknown(f"holdfast could not test {name} before it was due to expire")
        yield f"{name} stopped working at least {slack:g} s before its expiry: {problems[0]}"
    wait_for_expiry(system, logins.after + lifetime + slack)
    late_attempt = InvalidRequest(name, use_token(), f"{FORGERY_ACCEPTED}: {name}, {slack:g} s after its expiry")
    yield from late_attempt.complaints(system.reason(NO_SESSION.text))


def check_lifetimes(system: Platform, logins: SessionPair, slack: float) -> list[str]:
    """Describe announced or real token lifetimes that differ from the profile's by more than `slack` seconds.

    This blocks until the ordinary session has expired.
    """
    expected = system.own.sessions
    session = dict(logins.ordinary)
    announced = {
        "access": session["expires_in"],
        "session": session["refresh_expires_in"],
        "remembered": logins.remembered["refresh_expires_in"],
    }
    # The published platform's Keycloak announces no end for a session that only expires when it is idle.
    if announced["remembered"] == 0 and not system.own.refusal_codes:
        del announced["remembered"]
    deviating = [name for name, seconds in announced.items() if abs(seconds - getattr(expected, name)) > slack]

    def refresh() -> HttpResponse:
        response = system.send(refresh_request(system, session["refresh_token"]))
        session.update(response.json_field("token") or {})
        return response

    request = bearer_request(session["access_token"], PROFILE_ROUTE)
    if mismatches := differences(expected.model_dump(), announced, deviating):
        return [f"the login response gives a wrong lifetime: {mismatch} seconds" for mismatch in mismatches]
    return (
        list(_check_expiry(system, "the access token", logins, expected.access, slack, lambda: system.send(request)))
        or list(_check_expiry(system, "the session", logins, expected.session, slack, refresh))
        or describe_failures([system.send(refresh_request(system, logins.remembered["refresh_token"]))])
    )


ACTIONS: Mapping[str, Callable[[Platform], None]] = {
    "logs in twice, and asks once to be remembered": _log_in_twice,
    "uses one refresh token ten times at the same moment": _refresh_concurrently,
    "logs out": _log_out,
    "logs out with only the refresh token": lambda system: _log_out(system, with_access=False),
}
