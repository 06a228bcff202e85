"""Forgotten passwords, and the mailed codes that replace them."""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from holdfast import HttpRequest, HttpResponse, World, expect, mask_secrets
from holdfast_examples.bud_stack.binding import checks, stored
from holdfast_examples.bud_stack.binding.accounts import sessions, signing_up
from holdfast_examples.bud_stack.binding.checks import Mistaken, attempted, not_accepted, nothing_wrong
from holdfast_examples.bud_stack.binding.platform import Platform, new_password, platform_of
from holdfast_examples.bud_stack.binding.records import Person
from holdfast_examples.bud_stack.binding.work import messages
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.common.binding.former_cells import mistakes_of
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests, RequestBatch

_MAILS = 5  # that one account gets until its password was changed


def _asking(who: Person) -> HttpRequest:
    return HttpRequest("POST", "/users/reset-password", {"email": who.email})


def _replacing(code: str, password: str = "") -> HttpRequest:
    new = password or new_password()
    return HttpRequest(
        "POST", "/users/reset-password-with-token", {"token": code, "new_password": new, "confirm_password": new}
    )


def codes_for(system: Platform, who: Person) -> list[str]:
    """Those that were mailed, the newest first."""
    found = [json.loads(text)["data"]["token"] for text in messages.latest(system, messages.MAILS) if who.email in text]
    mask_secrets(*found)
    return found


def _code(system: Platform, who: Person) -> str:
    """A new one. Raises Broken when none comes."""
    before = codes_for(system, who)
    system.surely(_asking(who))
    new = [code for code in codes_for(system, who) if code not in before]
    expect([] if new else ["no mail has come"], nothing_wrong("a mail with a code"), "A customer got no code")
    return new[0]


@dataclass(frozen=True, slots=True)
class Forgetful:
    """Who has asked for a code beside the customer."""

    others: Mapping[str, Person]


def _ask_for_three(system: Platform) -> None:
    known, others = (
        system.customer,
        {"an unknown address": system.visitor(), "a deleted account": sessions.former(system)},
    )
    answers = system.ask_all([_asking(who) for who in (known, *others.values())], 1)
    system.world.things.put(RequestBatch("Asking for a code", answers))
    system.world.things.put(Forgetful(others))


def wrong_mails(system: Platform, asked: Forgetful) -> list[str]:
    """Unless the customer has one, and nobody else."""
    found = [f"{what} got a mail" for what, who in asked.others.items() if codes_for(system, who)]
    return found + ([] if (own := len(codes_for(system, system.customer))) == 1 else [f"the customer got {own} mails"])


def _replace(system: Platform) -> None:
    """With a session open; the old password is tried afterwards."""
    who, new = system.customer, new_password()
    old, call = system.logging_in(who), _replacing(_code(system, who), new)
    sessions.withdraw(system, lambda _: call)
    who.password = new
    signing_up.confirmed(system, who)
    system.world.things.put(InvalidRequests("The old password", [InvalidRequest("the old password", system.ask(old))]))


def _ask_too_often(system: Platform) -> None:
    *allowed, last = system.ask_all([_asking(system.customer)] * (_MAILS + 1), 1)
    checks.demand_worked(allowed)

    def changes() -> list[str]:
        return [] if (mails := len(codes_for(system, system.customer))) == _MAILS else [f"{mails} mails were sent"]

    attempted(system.world, "The sixth mail", [InvalidRequest("the sixth mail", last)], changes)


STRANGER = {"asks for codes for the customer, an unknown address and a deleted account": _ask_for_three}
CUSTOMER = {"replaces the password with a mailed code": _replace, "asks for six codes": _ask_too_often}


def _used(system: Platform, who: Person) -> HttpRequest:
    system.surely(_replacing(code := _code(system, who)))
    return _replacing(code)


def _followed(system: Platform, who: Person) -> HttpRequest:
    earlier, _ = _code(system, who), _code(system, who)
    return _replacing(earlier)


def _expired(system: Platform, who: Person) -> HttpRequest:
    code = _code(system, who)
    sessions.await_own_time(system, time.monotonic() + system.own.protection.code_s)
    return _replacing(code)


# -> the call that has it, and what its refusal must name.
_MISTAKES: Mapping[str, tuple[Callable[[Platform, Person], HttpRequest], str]] = {
    "a code that was used": (_used, "reset_refused"),
    "a code that was followed by a newer one": (_followed, "reset_refused"),
    "a code that has expired": (_expired, "reset_refused"),
    "a weak password": (lambda system, who: _replacing(_code(system, who), "password"), "new_password"),
}


def with_mistakes(world: World, table: Any) -> InvalidRequests:
    """Another customer for each of the table; each tries at once, so that no code ends by its age meanwhile."""
    demand_open(world.installation.profile, "refusal_codes")
    system, tried, changed = platform_of(world), [], list[str]()
    for name in mistakes_of(table, _MISTAKES):
        make, named = _MISTAKES[name]
        call = make(system, system.new_customer())
        changes = stored.watch(system)
        twice = f"a one-time code worked twice: {name}" if make is _used else ""
        tried.append(Mistaken(name, system.ask(call), twice, named))
        changed += changes()

    def corrected() -> Sequence[HttpResponse]:
        return [system.ask(_replacing(_code(system, system.new_customer())))]

    checks.allow(world, checks.CORRECTED, lambda: not_accepted(corrected()))
    return attempted(world, "Replacing a password", tried, lambda: changed)
