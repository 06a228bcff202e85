"""A burst of requests waits for its turn; more than that is refused at once."""

from __future__ import annotations

import sys
from concurrent.futures import ThreadPoolExecutor, as_completed
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parents[1] / "app"))

from shop.places import Places

LONG_S = 60.0  # seconds: longer than the test


def served(places: Places, within: float) -> bool:
    with places.taken(within) as taken:
        return taken


def test_one_waits_for_its_turn_and_the_next_is_refused_at_once() -> None:
    places = Places(working=1, waiting=1)
    with ThreadPoolExecutor() as pool:
        with places.taken(0):
            answers = as_completed([pool.submit(served, places, LONG_S) for _ in range(2)], timeout=LONG_S / 2)
            assert not next(answers).result()
        assert next(answers).result()


def test_who_has_waited_in_vain_keeps_no_place() -> None:
    places = Places(working=1, waiting=1)
    for _ in range(3):  # more often than there are places
        with places.taken(0) as taken:
            assert taken
            assert not served(places, 0)
