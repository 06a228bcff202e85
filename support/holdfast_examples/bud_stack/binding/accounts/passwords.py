"""Checks password resets, and the emails that carry the reset codes."""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any

from holdfast import HttpRequest, World, expect, mask_secrets
from holdfast_examples.bud_stack.binding import checks, stored
from holdfast_examples.bud_stack.binding.accounts import sessions, signing_up
from holdfast_examples.bud_stack.binding.checks import (
    InvalidInput,
    describe_failures,
    has_no_problems,
    record_invalid_requests,
)
from holdfast_examples.bud_stack.binding.platform import Platform, new_password, platform_of
from holdfast_examples.bud_stack.binding.records import Person
from holdfast_examples.bud_stack.binding.work import messages
from holdfast_examples.common.binding.capabilities import require_capabilities
from holdfast_examples.common.binding.mistake_tables import read_mistakes
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests, RequestBatch

_MAX_RESET_EMAILS = 5  # per account, until its password is changed


def _reset_code_request(person: Person) -> HttpRequest:
    """Build the request that has a reset code emailed to this person."""
    return HttpRequest("POST", "/users/reset-password", {"email": person.email})


def _password_reset_request(code: str, password: str = "") -> HttpRequest:
    """Build the request that sets a new password with a reset code. The default password is a valid random one."""
    replacement = password or new_password()
    return HttpRequest(
        "POST",
        "/users/reset-password-with-token",
        {"token": code, "new_password": replacement, "confirm_password": replacement},
    )


def emailed_reset_codes(system: Platform, person: Person) -> list[str]:
    """Return the reset codes that were emailed to this person, the newest first."""
    codes = [
        json.loads(text)["data"]["token"]
        for text in messages.recent_messages(system, messages.MAILS)
        if person.email in text
    ]
    mask_secrets(*codes)
    return codes


def _obtain_reset_code(system: Platform, person: Person) -> str:
    """Request a password reset, and return the emailed code. Raise Broken if no email is sent."""
    old_codes = emailed_reset_codes(system, person)
    system.send_or_fail(_reset_code_request(person))
    new_codes = [code for code in emailed_reset_codes(system, person) if code not in old_codes]
    problems = [] if new_codes else ["no email was sent"]
    expect(problems, has_no_problems("an email with a reset code"), "A customer got no password reset code")
    return new_codes[0]


@dataclass(frozen=True, slots=True)
class ResetRequesters:
    """The people without an active account for whom a reset code was requested, by description."""

    others: Mapping[str, Person]


def _request_codes_for_three_addresses(system: Platform) -> None:
    """Request reset codes for the customer, an unknown address and a deleted account."""
    customer = system.customer
    others = {"an unknown address": system.new_visitor(), "a deleted account": sessions.former_customer(system)}
    responses = system.send_all([_reset_code_request(person) for person in (customer, *others.values())], 1)
    system.world.things.put(RequestBatch("Requesting a password reset code", responses))
    system.world.things.put(ResetRequesters(others))


def check_reset_emails(system: Platform, requesters: ResetRequesters) -> list[str]:
    """Return the problems with the reset emails: the customer must get exactly one, and the others none."""
    problems = []
    for description, person in requesters.others.items():
        if emailed_reset_codes(system, person):
            problems.append(f"{description} got a reset email")
    email_count = len(emailed_reset_codes(system, system.customer))
    if email_count != 1:
        problems.append(f"the customer got {email_count} reset emails instead of 1")
    return problems


def _reset_password(system: Platform) -> None:
    """Reset the customer's password while a session is open, and then try to log in with the old password."""
    customer = system.customer
    password = new_password()
    old_login = system.login_request(customer)
    reset = _password_reset_request(_obtain_reset_code(system, customer), password)
    sessions.open_and_end_session(system, lambda _: reset)
    customer.password = password
    signing_up.set_customer(system, customer)
    attempt = InvalidRequest("the old password", system.send(old_login))
    system.world.things.put(InvalidRequests("The old password", [attempt]))


def _request_too_many_codes(system: Platform) -> None:
    """Request one reset code more than an account may get, and keep the last response for the Then steps."""
    *allowed, last = system.send_all([_reset_code_request(system.customer)] * (_MAX_RESET_EMAILS + 1), 1)
    checks.assert_succeeded(allowed)

    def check_email_count() -> list[str]:
        email_count = len(emailed_reset_codes(system, system.customer))
        if email_count == _MAX_RESET_EMAILS:
            return []
        return [f"{email_count} reset emails were sent instead of {_MAX_RESET_EMAILS}"]

    attempt = InvalidRequest("the sixth request for a reset code", last)
    record_invalid_requests(system.world, "The sixth request for a reset code", [attempt], check_email_count)


STRANGER_ACTIONS = {
    "asks for reset codes for the customer, an unknown address and a deleted account": (
        _request_codes_for_three_addresses
    ),
}
CUSTOMER_ACTIONS = {
    "replaces the password with a mailed code": _reset_password,
    "asks for six reset codes": _request_too_many_codes,
}


def _request_with_used_code(system: Platform, person: Person) -> HttpRequest:
    """Use a reset code, and build a request that uses it again."""
    code = _obtain_reset_code(system, person)
    system.send_or_fail(_password_reset_request(code))
    return _password_reset_request(code)


def _request_with_superseded_code(system: Platform, person: Person) -> HttpRequest:
    """Obtain two reset codes, and build a request that uses the older one."""
    older_code = _obtain_reset_code(system, person)
    _obtain_reset_code(system, person)
    return _password_reset_request(older_code)


def _request_with_expired_code(system: Platform, person: Person) -> HttpRequest:
    """Obtain a reset code, wait until it expires, and build a request that uses it."""
    code = _obtain_reset_code(system, person)
    sessions.wait_for_expiry(system, time.monotonic() + system.own.protection.code_s)
    return _password_reset_request(code)


# Table cell -> the builder of the invalid request, and the text that the error response must contain.
_MISTAKES: Mapping[str, tuple[Callable[[Platform, Person], HttpRequest], str]] = {
    "a code that was used": (_request_with_used_code, "reset_refused"),
    "a code that was followed by a newer one": (_request_with_superseded_code, "reset_refused"),
    "a code that has expired": (_request_with_expired_code, "reset_refused"),
    "a weak password": (
        lambda system, person: _password_reset_request(_obtain_reset_code(system, person), "password"),
        "new_password",
    ),
}


def send_invalid_resets(world: World, table: Any) -> InvalidRequests:
    """Send one invalid password reset for each mistake in the step's table.

    Each mistake gets a new customer, and is sent as soon as it is built, so that no code expires by accident.
    """
    require_capabilities(world.installation.profile, "refusal_codes")
    system = platform_of(world)
    attempts = []
    all_changes: list[str] = []
    for name in read_mistakes(table, _MISTAKES):
        build_request, expected_text = _MISTAKES[name]
        request = build_request(system, system.new_customer())
        changes = stored.watch(system)
        consequence = f"a one-time code worked twice: {name}" if build_request is _request_with_used_code else ""
        attempts.append(InvalidInput(name, system.send(request), consequence, expected_text))
        all_changes += changes()

    def check_valid_reset() -> list[str]:
        code = _obtain_reset_code(system, system.new_customer())
        return describe_failures([system.send(_password_reset_request(code))])

    checks.register_valid_request(world, checks.CORRECTED, check_valid_reset)
    return record_invalid_requests(world, "Resetting a password", attempts, lambda: all_changes)
