"""A basket that is parked at the till: the shop keeps it in its cache, for as long as it was asked to."""

from __future__ import annotations

import contextlib
import json
import secrets
from dataclasses import dataclass

from holdfast.base.expect import expect
from holdfast.base.waiting import SYSTEM_CLOCK, Broken
from holdfast.clients.answers import answered, cause_of
from holdfast.clients.http import Answer
from holdfast.scenario.world import World
from holdfast.stores.redis.durability import KeptValue, Value, ValueReading, store_everywhere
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
        asked = [SYSTEM_CLOCK.now()]

        def ask(_: object) -> Answer:
            asked.append(SYSTEM_CLOCK.now())
            return self.store.till.basket(value.name)

        def read(content: str | None, left: float = 0.0, trouble: str = "") -> ValueReading:
            return ValueReading(self.place, content, left, asked[-1], SYSTEM_CLOCK.now(), trouble)

        # 404 is an answer too: the basket is gone, and looking again would not bring it back.
        try:
            found = world.eventually(ask, answered(200, 404), world.suite.limits.at_rest, "The shop shows no basket")
        except Broken as broken:
            return read(None, trouble=f"does not answer: {broken}".splitlines()[0])
        if found.status == 404:
            return read(None)
        if found.told("ttl_s") is None:
            return read(None, trouble=f"tells no lifetime: {cause_of(found)}")
        return read(str(found.told("content")), float(found.told("ttl_s")))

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
