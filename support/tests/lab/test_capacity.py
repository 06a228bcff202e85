"""One reference system is awake at a time where something is broken, loaded or grows."""

from __future__ import annotations

from collections.abc import Iterable
from unittest.mock import MagicMock

import pytest

from holdfast_lab import delivery
from holdfast_lab.capacity import SystemScheduler
from holdfast_lab.systems import ExampleSystem
from support.tests.acceptance.conftest import SYSTEMS

SHOP, ROOMS = ExampleSystem("jewelry-shop"), ExampleSystem("two-rooms", SYSTEMS)


def test_systems_take_turns_and_all_are_awake_at_the_end(monkeypatch: pytest.MonkeyPatch) -> None:
    done: list[str] = []

    def note(word: str, of: Iterable[ExampleSystem]) -> None:
        done.extend(f"{word} {one.name}" for one in of)

    monkeypatch.setattr(delivery, "put_to_sleep", lambda of, *_: note("sleep", of))
    monkeypatch.setattr(delivery, "wake", lambda of, *_: note("wake", of))
    room = SystemScheduler(MagicMock(), everybody=[SHOP, ROOMS])
    room.give_back()
    assert done == [], "who has never been put to sleep is not looked at"
    for namespace in ("jewelry-shop", "jewelry-shop", "two-rooms"):
        room.make_for(namespace)
    assert done == ["sleep two-rooms", "wake jewelry-shop", "sleep jewelry-shop", "wake two-rooms"]
    done.clear()
    room.give_back()
    assert done == ["wake jewelry-shop", "wake two-rooms"]
