"""A journey that writes again and again does not begin where a store that its website uses is nearly full."""

from __future__ import annotations

from contextlib import nullcontext
from typing import Any

import pytest

from holdfast.base.errors import Refusal
from holdfast.observer.observer import ObserverError
from holdfast.profiles import Profile
from holdfast.stores.redis import rules
from holdfast.stores.redis.kind import RedisStore
from support.tests.journeys.lab import API, Lab

LOW = rules.MEMORY_LOW.found("it is nearly full")
ACTIONS = {**API, "looks around": {"get": "/api/orders?reference=none"}}


@pytest.mark.parametrize(
    ("does", "uses", "told", "refused"),
    [
        ("orders 1 ring", ["sessions"], LOW, True),
        ("orders 1 ring", [], LOW, False),
        ("orders 1 ring", ["sessions"], ObserverError("no answer"), False),
        ("looks around", ["sessions"], LOW, False),
    ],
)
@pytest.mark.parametrize("shipped", [False, True])
def test_only_writes_into_a_store_that_is_known_to_be_full_are_refused(
    lab: Lab, monkeypatch: pytest.MonkeyPatch, does: str, uses: list[str], told: Any, refused: bool, shipped: bool
) -> None:
    def room(_: RedisStore) -> list[str]:
        if isinstance(told, Exception):
            raise told
        return [told]

    monkeypatch.setattr(RedisStore, "space_shortages", room)
    monkeypatch.setattr(RedisStore, "manifest_findings", ())
    site = {"url": f"http://127.0.0.1:{lab.shop.port}", "actions": ACTIONS, "uses": uses}
    site["journey"] = {"first": "signs in", "again": does}
    named = {"web": {"shop": site}, "redis": {"sessions": {"statefulset": "redis", "replicas": 1}}}
    scenario = lab.scenario_of(Profile.model_validate({"promises": ["web"], "cluster": {"namespace": "x"}, **named}))
    scenario.does("a customer", "signs in")
    with pytest.raises(Refusal, match="redis-memory-low") if refused else nullcontext():
        scenario.start_default_traffic("using the website") if shipped else scenario.repeats("a customer", does)
    assert (scenario.world.find_traffic() is None) == refused
