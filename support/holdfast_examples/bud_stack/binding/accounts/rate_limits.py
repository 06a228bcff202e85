"""Checks brute-force protection: rate limits per IP address, forged addresses, and account lockout."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial

from holdfast import ComplaintMatcher, HttpRequest, HttpResponse, Unknown, without_complaints
from holdfast.plugin.checks import RejectionReason
from holdfast_examples.bud_stack.binding import checks, stored
from holdfast_examples.bud_stack.binding.accounts import sessions, signing_up
from holdfast_examples.bud_stack.binding.checks import describe_failures
from holdfast_examples.bud_stack.binding.platform import Platform, new_password
from holdfast_examples.bud_stack.binding.reasons import TOO_MANY
from holdfast_examples.bud_stack.binding.settings import Rate
from holdfast_examples.common.binding.rejections import InvalidRequest

RequestBuilder = Callable[[Platform, str], HttpRequest]  # builds a valid request from the given client IP address

# Wording in the features -> the limit's key under `own.protection`, and the builder of the request.
_RATE_LIMITED_ACTIONS: Mapping[str, tuple[str, RequestBuilder]] = {
    "logs in": ("login", lambda system, address: system.login_request(system.customer, address)),
    "signs up": (
        "sign_up",
        lambda system, address: system.rate_limited_request(signing_up.SIGN_UP, system.new_visitor().form, address),
    ),
    "renews a session": (
        "renewal",
        lambda system, address: sessions.refresh_request(
            system, system.log_in(system.customer)["refresh_token"], address
        ),
    ),
}


@dataclass(frozen=True, slots=True)
class RequestBurst:
    """The responses to a burst of concurrent requests that exceeds a rate limit by one."""

    responses: Sequence[HttpResponse]
    rate: Rate
    forged: bool = False  # each request claimed another IP address; the real one may have used up attempts earlier
    expected_rejection: RejectionReason = TOO_MANY


def _exceed_rate_limit(limit_name: str, build_request: RequestBuilder, system: Platform) -> None:
    """Send one request too many from one IP address, and keep the responses for the Then steps."""
    rate = getattr(system.own.protection, limit_name)
    address = system.new_address()
    requests = [build_request(system, address) for _ in range(rate.attempts + 1)]
    other_client_request = build_request(system, "")
    responses = system.send_all(requests)
    ended_at = time.monotonic()
    other_client_response = system.send(other_client_request)  # sent now, because the limit's window is short

    def check_after_waiting() -> list[str]:
        retry_after = max(int(response.headers.get("retry-after", 0)) for response in responses)
        sessions.wait_for_expiry(system, ended_at + retry_after)
        return describe_failures([system.send(build_request(system, address))])

    system.world.things.put(RequestBurst(responses, rate, expected_rejection=system.reason(TOO_MANY.text)))
    checks.register_valid_request(system.world, checks.OTHERS, lambda: describe_failures([other_client_response]))
    checks.register_valid_request(system.world, checks.LATER, check_after_waiting)


def _log_in_with_forged_addresses(system: Platform) -> None:
    """Send one login too many, each with another X-Forwarded-For address but without the ingress's token."""
    rate = system.own.protection.login
    requests = [system.login_request(system.customer) for _ in range(rate.attempts + 1)]
    forged = [replace(request, headers={**request.headers, "X-Entrance-Token": ""}) for request in requests]
    system.world.things.put(
        RequestBurst(system.send_all(forged), rate, forged=True, expected_rejection=system.reason(TOO_MANY.text))
    )


def is_rate_limited() -> ComplaintMatcher[RequestBurst]:
    """Match a burst in which the allowed requests succeeded, and the rest got a valid Retry-After header."""

    def complaints(flood: RequestBurst) -> list[str]:
        rate = flood.rate
        rejected = [response for response in flood.responses if flood.expected_rejection.matches(response)]
        passed = [response for response in flood.responses if response not in rejected]
        if not rejected:
            if max(response.seconds for response in passed) >= rate.seconds:
                raise Unknown(f"the requests took longer than the rate limit's window of {rate.seconds} s")
            if flood.forged:
                return ["a forged client IP address bypassed the rate limit"]
            return [f"all {len(passed)} requests passed the rate limit of {rate.attempts}"]

        problems = describe_failures(passed) if passed else []
        if len(passed) < rate.attempts and not flood.forged:
            problems.append(f"only {len(passed)} of the {rate.attempts} allowed requests passed the rate limit")
        longest_wait = rate.seconds + 1  # the platform rounds up
        for response in rejected:
            retry_after = response.headers.get("retry-after", "")
            if not (retry_after.isdigit() and 0 < int(retry_after) <= longest_wait):
                problems.append(f'Retry-After is "{retry_after}", but must be 1 to {longest_wait} seconds')
        return problems

    return without_complaints("the allowed requests pass, and the next is rejected with Retry-After", complaints)


def _trigger_lockout(system: Platform) -> None:
    """Lock the customer's account with wrong passwords. Then try the right one, and another customer's login."""
    customer = system.customer
    other_customer = system.new_customer()
    rate = system.own.protection.lock
    changes = stored.watch(system)
    guesses = [system.login_request(customer, password=new_password()) for _ in range(rate.attempts)]
    requests = [*guesses, system.login_request(customer), system.login_request(other_customer)]
    *responses, other_customer_response = system.send_all(requests, 1)
    ended_at = time.monotonic()

    def check_after_lockout() -> list[str]:
        sessions.wait_for_expiry(system, ended_at + rate.seconds)
        return describe_failures([system.send(system.login_request(customer))])

    attempts = [InvalidRequest("a login", response, "the account was not locked") for response in responses]
    checks.record_invalid_requests(system.world, "Logging in after too many wrong passwords", attempts, changes)
    checks.register_valid_request(system.world, checks.OTHERS, lambda: describe_failures([other_customer_response]))
    checks.register_valid_request(system.world, checks.LATER, check_after_lockout)


ACTIONS: Mapping[str, Callable[[Platform], None]] = {
    **{
        f"{action} once more than the limit allows from one network address": partial(_exceed_rate_limit, *arguments)
        for action, arguments in _RATE_LIMITED_ACTIONS.items()
    },
    "logs in once more than the limit allows, with a forged network address each time": _log_in_with_forged_addresses,
    "tries a wrong password from five network addresses, and then the right password": _trigger_lockout,
}
