"""Checks the monolith's circuit breaker, by the metrics and responses of the pod that gets the test's requests."""

from __future__ import annotations

import contextlib
from collections.abc import Mapping
from dataclasses import dataclass

from hamcrest import equal_to

from holdfast import Broken, ComplaintMatcher, Deadline, World, eventually, without_complaints
from holdfast_examples.common.binding.capabilities import require_capabilities
from holdfast_examples.svetu.binding.api import LISTINGS
from holdfast_examples.svetu.binding.market import BREAKER_STATE_METRIC, INVITED, market_of
from holdfast_examples.svetu.binding.visits import perform_action

_STATE_OPEN = 2  # 0 is closed, and 1 is half-open
_TRIPS_METRIC = "marketplace_circuit_breaker_trips_total"
_CLOSE_TIMEOUT_S = 60.0  # twice the time for which svetu's test document lets the breaker stay open


def read_monolith_metrics(world: World) -> Mapping[str, float]:
    """Return the current metrics of the monolith pod that gets the scenario's requests."""
    system = market_of(world)
    return system.monolith_metrics(system.monolith_pods[system.pinned_pod_index or 0])


def has_opened() -> ComplaintMatcher[Mapping[str, float]]:
    """Match metrics which show that the circuit breaker is open and has tripped at least once."""

    def complaints(metrics: Mapping[str, float]) -> list[str]:
        state, trips = metrics.get(BREAKER_STATE_METRIC), metrics.get(_TRIPS_METRIC)
        if state == _STATE_OPEN and trips:
            return []
        return [
            f"{BREAKER_STATE_METRIC} is {state} (expected {_STATE_OPEN}, open), "
            f"and {_TRIPS_METRIC} is {trips} (expected at least 1)"
        ]

    return without_complaints("an open circuit breaker", complaints)


@dataclass(slots=True)
class BreakerTrialCalls:
    """The number of successful trial calls since the circuit breaker opened, and its state after them."""

    successful: int = 0
    state: float = _STATE_OPEN


def try_until_closed(world: World) -> BreakerTrialCalls:
    """Open listings as an invited customer until the circuit breaker closes, for at most a minute."""
    require_capabilities(world.installation.profile, "side_headers")
    people, trials = market_of(world).people(INVITED, 1), BreakerTrialCalls()

    def request_and_read_state(_: Deadline) -> float:
        trials.successful += sum(
            visit.served_by == LISTINGS for visit in perform_action(world, people, "open a listing").visits
        )
        trials.state = read_monolith_metrics(world).get(BREAKER_STATE_METRIC, _STATE_OPEN)
        return trials.state

    with contextlib.suppress(Broken):
        eventually(request_and_read_state, equal_to(0), _CLOSE_TIMEOUT_S, "The circuit breaker must close")
    return trials


def closed_after_trial_calls(expected_calls: int) -> ComplaintMatcher[BreakerTrialCalls]:
    """Match if the circuit breaker closed after exactly `expected_calls` successful trial calls."""

    def complaints(trials: BreakerTrialCalls) -> list[str]:
        calls = f"{trials.successful} successful trial calls"
        if trials.state:
            return [f"the circuit breaker had not closed after {_CLOSE_TIMEOUT_S:g} s and {calls}"]
        if trials.successful != expected_calls:
            return [f"the circuit breaker closed after {calls}"]
        return []

    return without_complaints(f"{expected_calls} successful trial calls", complaints)
