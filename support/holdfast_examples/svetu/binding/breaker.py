"""The circuit breaker of the one instance of the monolith that everybody has asked, by its figures and its answers."""

from __future__ import annotations

import contextlib
from collections.abc import Mapping
from dataclasses import dataclass

from hamcrest import equal_to

from holdfast import Broken, ComplaintMatcher, Deadline, World, eventually, without_complaints
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.svetu.binding.api import LISTINGS
from holdfast_examples.svetu.binding.market import BREAKER, INVITED, market_of
from holdfast_examples.svetu.binding.visits import come

_OPEN = 2  # its state; 1 is half-open
_TRIPS = "marketplace_circuit_breaker_trips_total"
_PAUSE_S = 60.0  # seconds in which it must have closed: twice the pause of the owner's document


def figures(world: World) -> Mapping[str, float]:
    """What that instance tells now."""
    system = market_of(world)
    return system.figures(system.monoliths[system.only_at or 0])


def has_opened() -> ComplaintMatcher[Mapping[str, float]]:
    """Matches figures of a circuit breaker that is open, and has counted that."""

    def complaints(told: Mapping[str, float]) -> list[str]:
        state, trips = told.get(BREAKER), told.get(_TRIPS)
        return [] if state == _OPEN and trips else [f"{BREAKER} is {state}, and {_TRIPS} is {trips}"]

    return without_complaints("an open circuit breaker", complaints)


@dataclass(slots=True)
class Trials:
    """How often the listings service has answered since the circuit breaker was open, and its state after that."""

    successful: int = 0
    state: float = _OPEN


def try_until_closed(world: World) -> Trials:
    """An invited customer asks until it is closed, or for a minute."""
    demand_open(world.installation.profile, "side_headers")
    people, trials = market_of(world).people(INVITED, 1), Trials()

    def look(_: Deadline) -> float:
        trials.successful += sum(one.side == LISTINGS for one in come(world, people, "open a listing").visits)
        trials.state = figures(world).get(BREAKER, _OPEN)
        return trials.state

    with contextlib.suppress(Broken):
        eventually(look, equal_to(0), _PAUSE_S, "The circuit breaker must close")
    return trials


def closed_it_after(number: int) -> ComplaintMatcher[Trials]:
    """Matches when it has closed, and with exactly so many answers of the listings service."""

    def complaints(seen: Trials) -> list[str]:
        if seen.state:
            return [f"it is not closed after {_PAUSE_S:g} s and {seen.successful} successful trials"]
        return [] if seen.successful == number else [f"it closed after {seen.successful}"]

    return without_complaints(f"{number} successful trials", complaints)
