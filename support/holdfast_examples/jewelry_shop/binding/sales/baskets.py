"""A basket that is parked at the till: the shop keeps it in its cache, for as long as it was asked to.

Uses holdfast's internal modules to have the shared Redis steps judge a basket.
"""

from __future__ import annotations

import contextlib
import json
import secrets
import time
from collections.abc import Sequence
from dataclasses import dataclass
from typing import cast

from holdfast import (
    Broken,
    ComplaintMatcher,
    HttpResponse,
    Installation,
    Unknown,
    World,
    expect,
    without_complaints,
)
from holdfast.stores.redis.durability import (
    KeptValue,
    ServerLosses,
    Value,
    ValueReading,
    master_of,
    show_the_value,
    store_everywhere,
)
from holdfast_examples.common.binding.responses import answered
from holdfast_examples.common.binding.stores import REDIS_ERRORS, OnPostgresAndRedis
from holdfast_examples.jewelry_shop.binding.store import Store

_BASKET_S = 60  # seconds that a parked basket lives: long enough to be looked for
_LOSSES_S = 300.0  # seconds that one lives which is to outlive every cache server: four losses of a minute each


@dataclass(frozen=True, slots=True)
class Baskets:
    """The till as the way by which a basket gets into the cache and is fetched again."""

    store: Store
    word: str = "basket"
    place: str = "the shop"

    def put(self, _: World, value: Value, seconds: int) -> None:
        """Parks it. Raises Broken with the shop's cause when that is refused."""
        answer = self.store.till.park_basket(value.name, value.content, seconds)
        expect(answer, answered(200), "A basket could not be parked")

    def show(self, world: World, value: Value) -> ValueReading:
        """The basket as the salesperson fetches it."""
        asked = [time.monotonic()]

        def ask(_: object) -> HttpResponse:
            asked.append(time.monotonic())
            return self.store.till.basket(value.name)

        def read(content: str | None, left: float = 0.0, trouble: str = "") -> ValueReading:
            return ValueReading(self.place, content, left, asked[-1], time.monotonic(), trouble)

        # 404 is an answer too: the basket is gone, and looking again would not bring it back.
        try:
            found = world.eventually(ask, answered(200, 404), world.suite.limits.at_rest, "The shop shows no basket")
        except Broken as broken:
            return read(None, trouble=f"does not answer: {broken.explanation.headline}")
        if found.status == 404:
            return read(None)
        if found.json_field("ttl_s") is None:
            return read(None, trouble=f"tells no lifetime: {found.describe_error()}")
        return read(str(found.json_field("content")), float(found.json_field("ttl_s")))

    def plain(self, stored: str) -> str:
        """The content as the shop was given it; it stores texts as JSON."""
        with contextlib.suppress(ValueError):
            return str(json.loads(stored))
        return stored


def park(world: World) -> Value:
    """Parks a basket with a content of its own. Raises Broken with the shop's cause when that is refused."""
    basket = _basket()
    Baskets(world.things.get(Store)).put(world, basket, _BASKET_S)
    return basket


def park_everywhere(world: World) -> KeptValue:
    """Parks a basket and waits until every server of the cache has it. Raises Broken when that does not come."""
    return store_everywhere(world, Baskets(world.things.get(Store)), _basket(), _LOSSES_S)


def _basket() -> Value:
    return Value(f"basket-{secrets.token_hex(4)}", f"two rings {secrets.token_hex(4)}")


def parked(world: World) -> Value:
    """Return the basket that a step has parked. Raises Unknown if none has."""
    return world.things.get(Value)


def problems_after_server_losses(world: World) -> Sequence[str] | None:
    """Return what was wrong with the basket after each lost cache server, or None if no step lost them in turn."""
    losses = world.things.find(ServerLosses)
    return show_the_value().complaints(losses) if losses else None


@dataclass(frozen=True, slots=True)
class ValuePlace:
    """Where a value was found, and what the master's host name resolves to."""

    master: str  # the pod that the Sentinels name
    name: str  # the host name by which they name it
    same_server: bool  # whether name and pod are the same server process
    has_value: bool

    def __str__(self) -> str:
        return f"{self.name} -> {self.master or 'nobody'}"


def find_on_master(system: Installation, value: Value) -> ValuePlace:
    """Looks for the value on the server behind the master's host name. Raises Unknown when there is no master."""
    cache = cast(OnPostgresAndRedis, system).cache
    view = cache.view()
    pod, name = master_of(view), view.watchers[0].master
    try:
        by_name, by_address = cache.process_at(name), cache.process_at(pod.ip)
    except REDIS_ERRORS as error:
        raise Unknown(f"the master {name} could not be asked: {error}") from error
    return ValuePlace(pod.name, name, by_name == by_address, bool(cache.keys_of(pod, f"*{value.name}*")))


def lies_on_the_master(word: str) -> ComplaintMatcher[ValuePlace]:
    """Matches when the name of the master leads to it, and the value is there; `word`: what it is to its owner."""

    def complaints(where: ValuePlace) -> list[str]:
        found = [] if where.same_server else [f"the name {where.name} does not lead to {where.master}"]
        return found if where.has_value else [*found, f"the {word} is not on {where.master}"]

    return without_complaints(f"the {word} on the server that the master's name leads to", complaints)
