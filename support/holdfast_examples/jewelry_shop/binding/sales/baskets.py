"""Checks parked baskets, which a salesperson saves for later and the shop keeps in Redis with a TTL.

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
    CacheValue,
    ServerLosses,
    StoredValue,
    ValueReading,
    master_of,
    preserve_value_for_client,
    store_everywhere,
)
from holdfast_examples.common.binding.responses import has_http_status
from holdfast_examples.common.binding.stores import REDIS_ERRORS, OnPostgresAndRedis
from holdfast_examples.jewelry_shop.binding.store import TenantShop

_TTL_S = 60  # long enough to read the basket back
_LONG_TTL_S = 300.0  # outlasts the loss of each cache server in turn: four losses of a minute each


@dataclass(frozen=True, slots=True)
class Baskets:
    """Lets the shared Redis checks write and read a value as a basket, through the shop's API."""

    store: TenantShop
    word: str = "basket"
    place: str = "the shop"

    def put(self, _: World, value: CacheValue, seconds: int) -> None:
        """Save the value as a basket with a TTL of `seconds`. Raise Broken if the shop rejects it."""
        response = self.store.till.park_basket(value.name, value.content, seconds)
        expect(response, has_http_status(200), "A basket could not be parked")

    def show(self, world: World, value: CacheValue) -> ValueReading:
        """Fetch the basket through the shop's API, and return its content and remaining TTL, or the error."""
        request_times = [time.monotonic()]

        def fetch_basket(_: object) -> HttpResponse:
            request_times.append(time.monotonic())
            return self.store.till.basket(value.name)

        def make_reading(content: str | None, ttl_s: float = 0.0, error: str = "") -> ValueReading:
            return ValueReading(self.place, content, ttl_s, request_times[-1], time.monotonic(), error)

        # A 404 is final: the basket is gone, and a retry would not bring it back.
        try:
            response = world.eventually(
                fetch_basket, has_http_status(200, 404), world.suite.limits.at_rest, "The request for the basket failed"
            )
        except Broken as broken:
            return make_reading(None, error=f"does not respond: {broken.explanation.headline}")
        if response.status == 404:
            return make_reading(None)
        if response.json_field("ttl_s") is None:
            return make_reading(None, error=f"does not report the basket's TTL: {response.describe_error()}")
        return make_reading(str(response.json_field("content")), float(response.json_field("ttl_s")))

    def plain(self, stored: str) -> str:
        """Decode a basket's content from the JSON that the shop stores in Redis. Return other text unchanged."""
        with contextlib.suppress(ValueError):
            return str(json.loads(stored))
        return stored


def park(world: World) -> CacheValue:
    """Save a basket with random content through the shop's API, and return it. Raise Broken if that fails."""
    basket = _random_basket()
    Baskets(world.things.get(TenantShop)).put(world, basket, _TTL_S)
    return basket


def park_and_await_replication(world: World) -> StoredValue:
    """Save a basket, and wait until every cache server has it. Raise Broken if that times out."""
    return store_everywhere(world, Baskets(world.things.get(TenantShop)), _random_basket(), _LONG_TTL_S)


def _random_basket() -> CacheValue:
    return CacheValue(f"basket-{secrets.token_hex(4)}", f"two rings {secrets.token_hex(4)}")


def parked_basket(world: World) -> CacheValue:
    """Return the basket that an earlier step has saved. Raise Unknown if there is none."""
    return world.things.get(CacheValue)


def problems_after_server_losses(world: World) -> Sequence[str] | None:
    """Return what was wrong with the basket after each lost cache server, or None if no step lost them in turn."""
    losses = world.things.find(ServerLosses)
    return preserve_value_for_client().complaints(losses) if losses else None


@dataclass(frozen=True, slots=True)
class ValueLocation:
    """Whether the Redis primary has a value, and whether the primary's host name resolves to it."""

    master: str  # the pod that the Sentinels name
    name: str  # the host name by which they name it
    same_server: bool  # whether name and pod are the same server process
    has_value: bool

    def __str__(self) -> str:
        return f"{self.name} -> {self.master or 'no pod'}"


def find_on_primary(system: Installation, value: CacheValue) -> ValueLocation:
    """Check whether the Redis primary has the value, and whether the host name from Sentinel resolves to it.

    Raise Unknown if there is no primary, or it cannot be queried.
    """
    cache = cast(OnPostgresAndRedis, system).cache
    view = cache.view()
    pod, name = master_of(view), view.sentinels[0].master
    try:
        by_name, by_address = cache.run_id_at(name), cache.run_id_at(pod.ip)
    except REDIS_ERRORS as error:
        raise Unknown(f"the primary {name} could not be queried: {error}") from error
    return ValueLocation(pod.name, name, by_name == by_address, bool(cache.scan_keys(pod, f"*{value.name}*")))


def is_on_primary(noun: str) -> ComplaintMatcher[ValueLocation]:
    """Match if the Redis primary has the value, and its host name resolves to it. Messages call the value `noun`."""

    def complaints(location: ValueLocation) -> list[str]:
        problems = []
        if not location.same_server:
            problems.append(f"the host name {location.name} does not lead to {location.master}")
        if not location.has_value:
            problems.append(f"the {noun} is not on {location.master}")
        return problems

    return without_complaints(f"the {noun} on the server that the primary's host name resolves to", complaints)
