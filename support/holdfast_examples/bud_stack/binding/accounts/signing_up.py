"""Checks valid, invalid and duplicate sign-ups, and the accounts that they store."""

from __future__ import annotations

import time
from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import Any

from holdfast import World
from holdfast.plugin.checks import Comparison
from holdfast_examples.bud_stack.binding import checks, reasons, stored
from holdfast_examples.bud_stack.binding.checks import (
    InvalidInput,
    Race,
    describe_failures,
    has_no_problems,
    record_invalid_requests,
    seconds_left,
)
from holdfast_examples.bud_stack.binding.platform import Platform, bearer_request, new_password, platform_of
from holdfast_examples.bud_stack.binding.records import Person
from holdfast_examples.bud_stack.binding.work.mistakes import ACCEPTED
from holdfast_examples.bud_stack.binding.work.operating import SAME_NAME
from holdfast_examples.common.binding.mistake_tables import read_mistakes
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests
from holdfast_examples.common.binding.rows import differences

SIGN_UP = "/auth/register"
_CONCURRENT_SIGN_UPS = 10
_ACCOUNT_SQL = """SELECT *, (SELECT count(*) FROM project JOIN project_user_association ON project_id = project.id
  WHERE created_by = "user".id AND user_id = "user".id) AS projects FROM "user" WHERE lower(email) = %s"""
# Table cell -> the invalid field and its value. None leaves the field out.
_MISTAKES: Mapping[str, tuple[str, str | None]] = {
    "an address without an at sign": ("email", "{}.example.com"),
    "an address without a domain": ("email", "{}@"),
    "an address of 101 characters": ("email", "{:a<60}@" + "b" * 36 + ".com"),
    "a password of seven characters": ("password", "Aa1-bcd"),
    "a password of 101 characters": ("password", "Aa1-" + "b" * 97),
    "a password without a digit": ("password", "Aa-bcdefg"),
    "a password without a capital": ("password", "aa1-bcdefg"),
    "a password without a small letter": ("password", "AA1-BCDEFG"),
    "a password without a punctuation sign": ("password", "Aa1bcdefg"),
    "a password with a blank": ("password", "Aa1- bcdefg"),
    "a name with a digit": ("name", "Anna 2"),
    "a name of 101 letters": ("name", "A" * 101),
    "no address": ("email", None),
    "no password": ("password", None),
    "no name": ("name", None),
}


@dataclass(frozen=True, slots=True)
class ConfirmedAccount:
    """An account whose sign-up or password change the platform has confirmed."""

    person: Person
    confirmed_at: float  # monotonic time of the confirmation

    @property
    def expected_fields(self) -> Mapping[str, Any]:
        """The fields that the API and the database must show for this account, as an ordinary customer."""
        return {
            "email": self.person.email,
            "name": self.person.name,
            "status": "active",
            "user_type": "client",
            "role": "developer",
        }

    def beside_stored(self, world: World) -> Comparison:
        """Compare the account with the database: it must have one row, one project and a hashed password."""
        rows = platform_of(world).published_rows(_ACCOUNT_SQL, self.person.email)
        if len(rows) != 1:
            return Comparison("the account", [f"it is stored {len(rows)} times"])
        problems = differences({**self.expected_fields, "projects": 1}, rows[0], [*self.expected_fields, "projects"])
        is_hashed = str(rows[0]["password"]).startswith("$") and self.person.password not in str(rows[0])
        if not is_hashed:
            problems.append("its password is not hashed")
        return Comparison("the account", problems)


def set_customer(system: Platform, person: Person) -> None:
    """Make this person the one whom later steps call "the customer", and record when the account was confirmed."""
    system.people[:] = [person, *(other for other in system.people if other is not person)]
    system.world.things.put(ConfirmedAccount(person, time.monotonic()))


def sign_up(system: Platform) -> None:
    """Sign up a new person as the scenario's customer. Raise Broken if the platform rejects the sign-up."""
    set_customer(system, system.new_customer())


def _sign_up_again(system: Platform) -> None:
    """Try to sign up again with the customer's email address, both as it is and in upper case."""
    customer = system.customer
    changes = stored.watch(system)
    emails = (customer.email, customer.email.upper())
    forms = [replace(customer, email=email, password=new_password()).form for email in emails]
    responses = system.send_all([system.rate_limited_request(SIGN_UP, form) for form in forms], 1)
    attempts = [InvalidRequest("a duplicate email address", response) for response in responses]
    record_invalid_requests(system.world, "A second sign-up", attempts, changes)


def _sign_up_concurrently(system: Platform) -> None:
    """Send the same sign-up ten times concurrently, and keep the responses for the Then steps."""
    visitor = system.new_visitor()
    responses = system.send_all(
        [system.rate_limited_request(SIGN_UP, visitor.form) for _ in range(_CONCURRENT_SIGN_UPS)]
    )
    system.world.things.put(Race(responses, system.reason(reasons.TAKEN.text), SAME_NAME))
    set_customer(system, visitor)


ACTIONS = {
    "signs up": sign_up,
    "signs up with the same email address, also in capital letters": _sign_up_again,
    "sends the same sign-up ten times at the same moment": _sign_up_concurrently,
}


def send_invalid_sign_ups(world: World, table: Any) -> InvalidRequests:
    """Send one invalid sign-up for each mistake in the step's table. None of them may lead to a working login."""
    system = platform_of(world)
    forms = {}
    for name in read_mistakes(table, _MISTAKES):
        field, template = _MISTAKES[name]
        form = system.new_visitor().form
        if template is None:
            del form[field]
        else:
            form[field] = template.format(system.unique_name())
        forms[name] = form
    account_changes = stored.watch(system)
    responses = system.send_all([system.rate_limited_request(SIGN_UP, form) for form in forms.values()], 1)

    def find_side_effects() -> list[str]:
        logins = system.send_all([system.rate_limited_request("/auth/login", form) for form in forms.values()], 1)
        problems = list(account_changes())
        for name, login in zip(forms, logins, strict=True):
            if login.status == 200:
                problems.append(f"the visitor who signed up with {name} can log in")
        return problems

    barely_valid = replace(
        system.new_visitor(), name="Anna-Lena O'Neil", password=new_password()[:8]
    )  # the minimum length
    checks.register_valid_request(
        world,
        checks.CORRECTED,
        lambda: describe_failures([system.send(system.rate_limited_request(SIGN_UP, barely_valid.form))]),
    )
    attempts = [
        InvalidInput(name, response, f"{ACCEPTED}: {name}", f'"{_MISTAKES[name][0]}"')
        for name, response in zip(forms, responses, strict=True)
    ]
    return record_invalid_requests(world, "A sign-up with a mistake", attempts, find_side_effects)


def check_login(system: Platform, account: ConfirmedAccount) -> list[str]:
    """Log in, and return the problems. The account must show the right user profile and exactly one project."""
    login = system.send(system.login_request(account.person))
    if problems := describe_failures([login]):
        if not system.published_rows(_ACCOUNT_SQL, account.person.email):
            return ["the platform reported success before it had stored anything", *problems]
        return problems

    token = login.json_field("token.access_token")
    profile, projects = system.send_all(
        [bearer_request(token, "GET /users/me"), bearer_request(token, "GET /projects/")]
    )
    problems = describe_failures([profile, projects])
    if not problems:
        problems = differences(account.expected_fields, profile.json_field("user"), list(account.expected_fields))
    project_count = projects.json_field("total_record")
    if project_count != 1:
        problems.append(f"the account has {project_count} projects instead of 1")
    return problems


def assert_can_log_in(world: World, limit: float) -> None:
    """Raise Broken unless the customer can log in within `limit` seconds after the account was confirmed."""
    system = platform_of(world)
    account = world.things.get(ConfirmedAccount)
    world.eventually(
        lambda _: check_login(system, account),
        has_no_problems("a login that shows the customer's profile and one project"),
        seconds_left(limit, account.confirmed_at),
        "The customer cannot log in as promised",
        must_take_it=True,
    )
