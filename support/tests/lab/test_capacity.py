"""Only the example system under test runs during fault, load and scaling scenarios."""

from __future__ import annotations

from collections.abc import Iterable
from unittest.mock import MagicMock

import pytest

from holdfast_lab import delivery
from holdfast_lab.capacity import SystemScheduler
from holdfast_lab.systems import ExampleSystem
from support.tests.acceptance.conftest import SYSTEMS

SHOP, ROOMS = ExampleSystem("jewelry-shop"), ExampleSystem("two-rooms", SYSTEMS)


@pytest.fixture
def done(monkeypatch):
    done: list[str] = []

    def note(word: str, of: Iterable[ExampleSystem]) -> None:
        done.extend(f"{word} {system.name}" for system in of)

    monkeypatch.setattr(delivery, "scale_to_zero", lambda of, *_: note("sleep", of))
    monkeypatch.setattr(delivery, "scale_up", lambda of, *_: note("wake", of))
    monkeypatch.setattr(delivery, "running_systems", lambda of, _: of)
    return done


def test_a_system_that_was_already_scaled_to_zero_is_not_scaled_up(done, monkeypatch):
    monkeypatch.setattr(delivery, "running_systems", lambda of, _: [system for system in of if system != SHOP])
    room = SystemScheduler(MagicMock(), all_systems=[SHOP, ROOMS])
    room.reserve_for("elsewhere")
    room.release_capacity()
    assert done == ["sleep two-rooms", "wake two-rooms"]
    with delivery.run_exclusively(ExampleSystem("svetu"), MagicMock(), MagicMock()):
        done.clear()
    assert ("wake hello-dd" in done, "wake jewelry-shop" in done) == (True, False)


def test_a_system_is_scaled_up_again_after_an_interrupted_scale_down(done, monkeypatch):
    monkeypatch.setattr(delivery, "scale_to_zero", MagicMock(side_effect=KeyboardInterrupt))
    room = SystemScheduler(MagicMock(), all_systems=[SHOP])
    with pytest.raises(KeyboardInterrupt):
        room.reserve_for("elsewhere")
    room.release_capacity()
    assert done == ["wake jewelry-shop"]


def test_systems_take_turns_and_all_are_running_at_the_end(done):
    room = SystemScheduler(MagicMock(), all_systems=[SHOP, ROOMS])
    room.release_capacity()
    assert done == [], "who has never been put to sleep is not looked at"
    for namespace in ("jewelry-shop", "jewelry-shop", "two-rooms"):
        room.reserve_for(namespace)
    assert done == ["sleep two-rooms", "wake jewelry-shop", "sleep jewelry-shop", "wake two-rooms"]
    done.clear()
    room.release_capacity()
    assert done == ["wake jewelry-shop", "wake two-rooms"]
