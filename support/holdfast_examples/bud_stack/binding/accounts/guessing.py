"""Whoever tries too often: from one address, under forged ones, or at one account from many."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial

from holdfast import ComplaintMatcher, HttpRequest, HttpResponse, Unknown, without_complaints
from holdfast.plugin.checks import RejectionReason
from holdfast_examples.bud_stack.binding import checks, stored
from holdfast_examples.bud_stack.binding.accounts import sessions, signing_up
from holdfast_examples.bud_stack.binding.checks import not_accepted
from holdfast_examples.bud_stack.binding.platform import Platform, new_password
from holdfast_examples.bud_stack.binding.reasons import TOO_MANY
from holdfast_examples.bud_stack.binding.settings import Rate
from holdfast_examples.common.binding.rejections import InvalidRequest

Trying = Callable[[Platform, str], HttpRequest]  # something that would be accepted, from this address

_KINDS: Mapping[str, tuple[str, Trying]] = {  # what the features call it -> what the profile does, and the call
    "logs in": ("login", lambda system, address: system.logging_in(system.customer, address)),
    "signs up": (
        "sign_up",
        lambda system, address: system.from_anywhere(signing_up.SIGN_UP, system.visitor().form, address),
    ),
    "renews a session": (
        "renewal",
        lambda system, address: sessions.renewing(system, system.log_in(system.customer)["refresh_token"], address),
    ),
}


@dataclass(frozen=True, slots=True)
class Flood:
    """One attempt more than is allowed, all at the same moment."""

    answers: Sequence[HttpResponse]
    rate: Rate
    forged: bool = False  # each names another sender; the true one may have used up attempts before
    refusal: RejectionReason = TOO_MANY


def _flood(limit: str, trying: Trying, system: Platform) -> None:
    rate, address = getattr(system.own.protection, limit), system.new_address()
    calls, other = [trying(system, address) for _ in range(rate.attempts + 1)], trying(system, "")
    answers, ended = system.ask_all(calls), time.monotonic()
    beside = system.ask(other)  # at once: the time is short

    def later() -> list[str]:
        sessions.await_own_time(system, ended + max(int(one.headers.get("retry-after", 0)) for one in answers))
        return not_accepted([system.ask(trying(system, address))])

    system.world.things.put(Flood(answers, rate, refusal=system.reason(TOO_MANY.text)))
    checks.allow(system.world, checks.OTHERS, lambda: not_accepted([beside]))
    checks.allow(system.world, checks.LATER, later)


def _forge(system: Platform) -> None:
    rate = system.own.protection.login
    calls = [system.logging_in(system.customer) for _ in range(rate.attempts + 1)]
    forged = [replace(call, headers={**call.headers, "X-Entrance-Token": ""}) for call in calls]
    system.world.things.put(Flood(system.ask_all(forged), rate, forged=True, refusal=system.reason(TOO_MANY.text)))


def is_slowed_down() -> ComplaintMatcher[Flood]:
    """Matches when the agreed number has passed, and the next was told when to come back."""

    def complaints(flood: Flood) -> list[str]:
        refused, rate = [one for one in flood.answers if flood.refusal.matches(one)], flood.rate
        passed = [one for one in flood.answers if one not in refused]
        if not refused and max(one.seconds for one in passed) >= rate.seconds:
            raise Unknown("the attempts took longer than the time in which they are counted")
        if not refused:
            return ["a forged sender address gave further attempts" if flood.forged else f"all {len(passed)} passed"]
        found = not_accepted(passed) if passed else []
        found += (
            [f"{len(passed)} passed instead of {rate.attempts}"]
            if len(passed) < rate.attempts and not flood.forged
            else []
        )
        told = [one.headers.get("retry-after", "") for one in refused]
        unclear = [one for one in told if not (one.isdigit() and 0 < int(one) <= rate.seconds + 1)]  # rounded up
        return found + [f'the time to come back is "{one}"' for one in unclear]

    return without_complaints("the agreed number of attempts, and a time to come back", complaints)


def _lock(system: Platform) -> None:
    """Afterwards the customer comes with the right password, and so does somebody else."""
    who, other, rate = system.customer, system.new_customer(), system.own.protection.lock
    changes = stored.watch(system)
    guesses = [system.logging_in(who, password=new_password()) for _ in range(rate.attempts)]
    *answers, beside = system.ask_all([*guesses, system.logging_in(who), system.logging_in(other)], 1)
    ended = time.monotonic()

    def later() -> list[str]:
        sessions.await_own_time(system, ended + rate.seconds)
        return not_accepted([system.ask(system.logging_in(who))])

    tried = [InvalidRequest("a log-in", one, "the account was not locked") for one in answers]
    checks.attempted(system.world, "Logging in after the guesses", tried, changes)
    checks.allow(system.world, checks.OTHERS, lambda: not_accepted([beside]))
    checks.allow(system.world, checks.LATER, later)


DEEDS: Mapping[str, Callable[[Platform], None]] = {
    **{
        f"{what} once more than the limit allows from one network address": partial(_flood, *how)
        for what, how in _KINDS.items()
    },
    "logs in once more than the limit allows, with a forged network address each time": _forge,
    "tries a wrong password from five network addresses, and then the right password": _lock,
}
