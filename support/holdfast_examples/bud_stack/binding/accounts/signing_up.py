"""Visitors who sign up, with and without mistakes, and what is stored of them."""

from __future__ import annotations

import time
from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import Any

from holdfast import World
from holdfast.plugin.checks import Comparison
from holdfast_examples.bud_stack.binding import checks, reasons, stored
from holdfast_examples.bud_stack.binding.checks import Mistaken, Race, attempted, left, not_accepted, nothing_wrong
from holdfast_examples.bud_stack.binding.platform import Platform, bearing, new_password, platform_of
from holdfast_examples.bud_stack.binding.records import Person
from holdfast_examples.bud_stack.binding.work.mistakes import ACCEPTED
from holdfast_examples.bud_stack.binding.work.operating import SAME_NAME
from holdfast_examples.common.binding.former_cells import mistakes_of
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests
from holdfast_examples.common.binding.rows import differences

SIGN_UP = "/auth/register"
_AT_ONCE = 10  # visitors who want one address
_STORED = """SELECT *, (SELECT count(*) FROM project JOIN project_user ON project_id = project.id
  WHERE created_by = account.id AND user_id = account.id) AS projects FROM account WHERE lower(email) = %s"""
# -> the field that has it, and its value there; None: it is left out.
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
class Account:
    """What a visitor was confirmed."""

    who: Person
    at: float  # on the suite's clock

    @property
    def ordinary(self) -> Mapping[str, Any]:
        """What profile and database must say."""
        return {
            "email": self.who.email,
            "name": self.who.name,
            "status": "active",
            "user_type": "client",
            "role": "developer",
        }

    def beside_stored(self, world: World) -> Comparison:
        """See Confirmed."""
        rows = platform_of(world).rows(_STORED, self.who.email)
        if len(rows) != 1:
            return Comparison("the account", [f"it is stored {len(rows)} times"])
        found = differences({**self.ordinary, "projects": 1}, rows[0], [*self.ordinary, "projects"])
        hashed = str(rows[0]["password_hash"]).startswith("$") and self.who.password not in str(rows[0])
        return Comparison("the account", found + ([] if hashed else ["its password is not hashed"]))


def confirmed(system: Platform, who: Person) -> None:
    """This one is the customer from now on."""
    system.people[:] = [who, *(one for one in system.people if one is not who)]
    system.world.things.put(Account(who, time.monotonic()))


def sign_up(system: Platform) -> None:
    """Raises Broken when that is refused."""
    confirmed(system, system.new_customer())


def _again(system: Platform) -> None:
    first, changes = system.customer, stored.watch_accounts(system)
    forms = [replace(first, email=email, password=new_password()).form for email in (first.email, first.email.upper())]
    answers = system.ask_all([system.from_anywhere(SIGN_UP, form) for form in forms], 1)
    attempted(system.world, "A second sign-up", [InvalidRequest("the same address", one) for one in answers], changes)


def _at_once(system: Platform) -> None:
    who = system.visitor()
    answers = system.ask_all([system.from_anywhere(SIGN_UP, who.form) for _ in range(_AT_ONCE)])
    system.world.things.put(Race(answers, system.reason(reasons.TAKEN.text), SAME_NAME))
    confirmed(system, who)


DEEDS = {
    "signs up": sign_up,
    "signs up with the same address, also in capitals": _again,
    "sends the same sign-up ten times at the same moment": _at_once,
}


def with_mistakes(world: World, table: Any) -> InvalidRequests:
    """Another visitor for each of the table, who then tries to log in."""
    system, forms = platform_of(world), {}
    for name in mistakes_of(table, _MISTAKES):
        wrong, value = _MISTAKES[name]
        form = system.visitor().form | {wrong: value and value.format(system.unique())}
        forms[name] = {field: told for field, told in form.items() if told is not None}
    watched, answers = (
        stored.watch_accounts(system),
        system.ask_all([system.from_anywhere(SIGN_UP, one) for one in forms.values()], 1),
    )

    def changes() -> list[str]:
        tries = system.ask_all([system.from_anywhere("/auth/login", one) for one in forms.values()], 1)
        return [*watched(), *(f"{name} logs in" for name, one in zip(forms, tries, strict=True) if one.status == 200)]

    barely = replace(system.visitor(), name="Anna-Lena O'Neil", password=new_password()[:8])  # the shortest one
    checks.allow(
        world, checks.CORRECTED, lambda: not_accepted([system.ask(system.from_anywhere(SIGN_UP, barely.form))])
    )
    tried = [
        Mistaken(name, answer, f"{ACCEPTED}: {name}", f'"{_MISTAKES[name][0]}"')
        for name, answer in zip(forms, answers, strict=True)
    ]
    return attempted(world, "A sign-up with a mistake", tried, changes)


def shut_out(system: Platform, account: Account) -> list[str]:
    """Unless a log-in opens the right profile and a first project."""
    answer = system.ask(system.logging_in(account.who))
    if wrong := not_accepted([answer]):
        unknown = system.own.platform_tables and not system.rows(_STORED, account.who.email)
        return ["success was announced although nothing was stored yet", *wrong] if unknown else wrong
    pages = system.ask_all(
        [bearing(answer.json_field("token.access_token"), one) for one in ("GET /users/me", "GET /projects/")]
    )
    found = not_accepted(pages) or differences(account.ordinary, pages[0].json_field("user"), list(account.ordinary))
    return found + (
        []
        if pages[1].json_field("total_record") == 1
        else [f"there are {pages[1].json_field('total_record')} projects"]
    )


def demand_log_in(world: World, limit: float) -> None:
    """Raises Broken unless the customer can log in so many seconds after the confirmation."""
    system, account = platform_of(world), world.things.get(Account)
    right, reason = nothing_wrong("the own profile, and a first project"), "The customer cannot log in as promised"
    world.eventually(lambda _: shut_out(system, account), right, left(limit, account.at), reason, must_take_it=True)
