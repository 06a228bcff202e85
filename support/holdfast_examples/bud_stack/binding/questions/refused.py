"""Questions that must not be answered: without a valid key, or with something wrong."""

from __future__ import annotations

import secrets
import time
from collections.abc import Callable, Mapping
from dataclasses import replace
from functools import partial
from typing import Any

from holdfast import HttpRequest, World
from holdfast_examples.bud_stack.binding import checks, stored
from holdfast_examples.bud_stack.binding.checks import Mistaken, Searched, Withdrawn, attempted, not_accepted
from holdfast_examples.bud_stack.binding.platform import (
    ANSWER_S,
    GATEWAY,
    OF_APPLICATION,
    Platform,
    bearing,
    platform_of,
)
from holdfast_examples.bud_stack.binding.questions import asking
from holdfast_examples.bud_stack.binding.questions.asking import question
from holdfast_examples.bud_stack.binding.records import FAILING, HANGING, Work
from holdfast_examples.bud_stack.binding.work import orders
from holdfast_examples.bud_stack.binding.work.forms import MODEL
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.common.binding.former_cells import mistakes_of
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests

_SIDE_DOOR = "POST /inference"
_LARGEST = 2**20  # bytes of a question
_EXPIRING_S = 8.0  # seconds until a key ends: the gateway has learnt of it by then
_STILL = "the gateway still accepts a removed model or a revoked key"


def invented_key() -> str:
    """It looks like any other."""
    return f"bud_client_{secrets.token_urlsafe(32)}"  # bytes, as in a genuine one


_KEYS: Mapping[str, Callable[[Platform], str]] = {
    "no key": lambda _: "",
    "an invented key": lambda _: invented_key(),
    "the session of the customer": lambda system: system.log_in(system.customer)["access_token"],
    "the key of another project": lambda system: system.new_key(system.new_customer())["key"],
    "a key of a project without a model": lambda system: system.new_key(system.customer)["key"],
}


def with_wrong_keys(world: World, table: Any) -> InvalidRequests:
    """At every address of every instance: for the model of the scenario, or for one that nobody has deployed."""
    system = platform_of(world)
    keys = {name: _KEYS[name](system) for name in mistakes_of(table, _KEYS)}
    model = next(iter(orders.running(system)), Work(MODEL, system.unique()))
    if model.key:
        checks.demand_worked(asking.everywhere(system, model))  # so each instance has it in mind
        checks.allow(world, checks.CORRECTED, lambda: not_accepted(asking.everywhere(system, model)))
    changes, tried = stored.watch(system), list[InvalidRequest]()
    for name, key in keys.items():
        calls = [question(model, key=key), question(model, key=key, asked=_SIDE_DOOR), bearing(key, "GET /v1/models")]
        opened = "a key opened a model of another project" if "project" in name else f"a model answered with {name}"
        for answer in system.everywhere(GATEWAY, calls):
            told = "a side door of the gateway needs no key" if answer.path in _SIDE_DOOR else opened
            listing = answer.method == "GET" and "project" in name  # a valid key may list what it opens
            tried.append(Searched(name, answer, told, model.name) if listing else InvalidRequest(name, answer, told))
    return attempted(world, "A question without the right key", tried, changes)


def _other_than(**changes: Any) -> Callable[[Work], HttpRequest]:
    def call(model: Work) -> HttpRequest:
        good = question(model)
        return replace(good, body={name: value for name, value in (good.body | changes).items() if value is not None})

    return call


def _unreadable(model: Work) -> HttpRequest:
    good = question(model)
    return replace(good, body='{"model": "', headers={**good.headers, "Content-Type": "application/json"})


# -> the question that has it, and what its refusal must say.
_MISTAKES: Mapping[str, tuple[Callable[[Work], HttpRequest], str]] = {
    "an unknown model": (_other_than(model="nobody-has-deployed-this"), "model_not_found"),
    "no model": (_other_than(model=None), "names no model"),
    "text that cannot be read": (_unreadable, "cannot be read"),
    "too much text": (lambda model: question(model, "a" * _LARGEST), "too_large"),
    "a question that makes the model fail": (lambda model: question(model, FAILING), "model_error"),
    "a question that the model never answers": (lambda model: question(model, HANGING), "model_timeout"),
}


def with_mistakes(world: World, table: Any) -> InvalidRequests:
    """Each of the table, and a good one right after it."""
    demand_open(world.installation.profile, "refusal_codes")
    system, tried = platform_of(world), []
    model, changes = orders.the_model(system), stored.watch(system)
    for name in mistakes_of(table, _MISTAKES):
        make, named = _MISTAKES[name]
        answer = system.service(GATEWAY).ask(make(model), ANSWER_S)
        tried.append(Mistaken(name, answer, f"an error was reported as a success: {name}", named))
        asking.ask(system, model)
    return attempted(world, "A question that cannot be answered", tried, changes)


def _withdraw(end: Callable[[Platform, str], float], system: Platform) -> None:
    """A second key of the model's project ends, after every instance of the gateway has let it in."""
    model = orders.the_model(system)
    key = system.new_key(model.customer)
    ask = partial(asking.everywhere, system, model, key["key"])
    checks.demand_worked(ask())
    system.world.things.put(Withdrawn("A question with that key", ask, end(system, key["id"]), _STILL))
    checks.allow(system.world, checks.OTHER_KEY, lambda: not_accepted(asking.everywhere(system, model)))


def _revoked(system: Platform, key: str) -> float:
    begun = time.monotonic()
    system.do(system.customer, f"DELETE /credentials/{key}")
    return begun


def _expired(system: Platform, key: str) -> float:
    ending = "UPDATE credential SET expires_at = now() + make_interval(secs => %s) WHERE id = %s"
    system.meddler(OF_APPLICATION).ask(system.database.leader_address, ending, [_EXPIRING_S, key])
    checks.await_moment(system.world, end := time.monotonic() + _EXPIRING_S)
    return end


DEEDS = {
    "revokes an access key": partial(_withdraw, _revoked),
    "lets an access key expire": partial(_withdraw, _expired),
}
