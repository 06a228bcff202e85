"""Checks the monolith's circuit breaker, by its metrics or by the calls that the listings service counts."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from math import inf

from hamcrest import equal_to

from holdfast import Broken, ComplaintMatcher, Deadline, ScenarioFaults, Unknown, World, eventually, without_complaints
from holdfast_examples.common.binding.capabilities import require_capabilities
from holdfast_examples.common.binding.waiting import wait_until
from holdfast_examples.svetu.binding.api import GRPC_METHODS, LIST, LISTINGS, OPEN, Listing
from holdfast_examples.svetu.binding.call_counts import CallCounts, read_call_counts
from holdfast_examples.svetu.binding.market import BREAKER_STATE_METRIC, DIRECT, INVITED, market_of
from holdfast_examples.svetu.binding.visits import perform_action

_STATE_OPEN = 2  # 0 is closed, and 1 is half-open
_TRIPS_METRIC = "marketplace_circuit_breaker_trips_total"
_CLOSE_TIMEOUT_S = 60.0  # twice the time for which svetu's test document lets the breaker stay open
_COUNT_DELAY_S = 0.5  # the service counts a call that the monolith has given up on a moment later
_MAX_FAILED_REQUESTS = 12
_MIN_BLOCKED_REQUESTS = 3  # in a row, to show that the breaker is open
_TRIAL_SLACK_S = 2.0  # the first trial call may come this much later than the pause ends


def read_monolith_metrics(world: World) -> Mapping[str, float]:
    """Return the current metrics of the monolith pod that gets the scenario's requests."""
    system = market_of(world)
    require_capabilities(system.profile, "market_telemetry")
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
    require_capabilities(world.installation.profile, "side_headers", "market_telemetry")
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


@dataclass(frozen=True, slots=True)
class CountedRequest:
    """One request of an invited customer, with the calls that it caused. Times are on the monotonic clock."""

    started_at: float
    ended_at: float
    calls: CallCounts


def _open_and_count(world: World, listing: Listing) -> CountedRequest:
    """Open a listing as an invited customer, always at the same pod of the monolith."""
    system = market_of(world)
    system.pinned_pod_index = 0
    (person,) = system.people(INVITED, 1)
    before, started_at = read_call_counts(system), time.monotonic()
    system.send_as_users([(person, person.build_request(OPEN, listing))])
    ended_at = time.monotonic()
    wait_until(world, ended_at + _COUNT_DELAY_S, "The wait for the service's counter did not end")
    calls = read_call_counts(system).since(before)
    if calls.received and GRPC_METHODS[OPEN] not in calls.received:
        raise Unknown(f"others call the listings service ({', '.join(calls.received)}). Stop their traffic")
    return CountedRequest(started_at, ended_at, calls)


@dataclass(frozen=True, slots=True)
class BreakerOpening:
    """The requests that reached the failing listings service, and whether the monolith then stopped calling it."""

    failed: Sequence[CountedRequest]
    has_stopped: bool

    def __str__(self) -> str:
        outcome = "then the calls stopped" if self.has_stopped else "and the calls went on"
        return f"{len(self.failed)} requests reached the listings service and failed there, {outcome}"


def fail_until_open(world: World) -> BreakerOpening:
    """Open the invited customer's new listing, which no cache has, until the monolith stops calling the service.

    Raises Unknown if there is no such listing, or if a call succeeds.
    """
    system = market_of(world)
    listing = system.latest_by_seller.get(system.people(INVITED, 1)[0])
    if listing is None:
        raise Unknown("an invited customer must publish a listing in an earlier step")
    failed: list[CountedRequest] = []
    blocked = 0
    while blocked < _MIN_BLOCKED_REQUESTS and len(failed) < _MAX_FAILED_REQUESTS:
        request = _open_and_count(world, listing)
        if request.calls.succeeded:
            raise Unknown("the listings service answered a call successfully, so the circuit breaker need not open")
        if request.calls.received:
            failed.append(request)
        blocked = 0 if request.calls.received else blocked + 1
    return BreakerOpening(failed, has_stopped=bool(blocked))


def opened_after(expected_failures: int) -> ComplaintMatcher[BreakerOpening]:
    """Match if exactly this many requests reached the failing service."""

    def complaints(opening: BreakerOpening) -> list[str]:
        if len(opening.failed) > expected_failures:
            return [f"the listings service is still called after {expected_failures} failures: {opening}"]
        return [f"the calls stopped too early: {opening}"] if len(opening.failed) < expected_failures else []

    return without_complaints(f"no call after {expected_failures} failed requests", complaints)


@dataclass(frozen=True, slots=True)
class BreakerPause:
    """Bounds in seconds for how long the monolith did not call the listings service."""

    at_least: float
    at_most: float  # infinite if the service did not answer as many requests as were wanted

    def __str__(self) -> str:
        return f"a pause of {self.at_least:.1f} to {self.at_most:.1f} s"


def recover_and_try(world: World, successes: int) -> BreakerPause:
    """End the outage, and open listings until the service has answered so many, for at most a minute."""
    system, opening = market_of(world), world.things.get(BreakerOpening)
    if not (opening.failed and opening.has_stopped):
        raise Unknown(f"the circuit breaker has not opened: {opening}")
    for outage in system.outages():
        ScenarioFaults(world).end(outage)
    (caller,) = system.people(DIRECT, 1)
    call = (caller, caller.build_request(LIST, system.new_listing(caller)))
    reason = "The listings service does not answer after the failure has ended"
    world.eventually(lambda _: system.send_as_users([call])[0].status, equal_to(200), _CLOSE_TIMEOUT_S, reason)
    system.require_reliable_counter()

    listing, last_failure = system.for_sale(direct=True)[0], opening.failed[-1]
    at_least, at_most, deadline = 0.0, inf, time.monotonic() + _CLOSE_TIMEOUT_S
    while successes and time.monotonic() < deadline:
        request = _open_and_count(world, listing)
        if request.calls.received:
            at_most = min(at_most, request.ended_at - last_failure.started_at)
        elif at_most == inf:
            at_least = request.started_at - last_failure.ended_at
        successes -= bool(request.calls.succeeded)
    return BreakerPause(at_least, inf if successes else at_most)


def paused_for(seconds: float) -> ComplaintMatcher[BreakerPause]:
    """Match if the first trial call came after this time. Raises Unknown if most of the pause was not observed."""

    def complaints(pause: BreakerPause) -> list[str]:
        if pause.at_most == inf:
            return [f"customers were not back on the listings service {_CLOSE_TIMEOUT_S:g} s after it had recovered"]
        if pause.at_most < seconds:
            return [f"the listings service was called again after at most {pause.at_most:.1f} s"]
        if pause.at_least > seconds + _TRIAL_SLACK_S:
            return [f"the listings service was not called for at least {pause.at_least:.1f} s"]
        if not pause.at_least:
            raise Unknown(f"the listings service took over {seconds:g} s to recover, so the pause was not observed")
        return []

    return without_complaints(f"a pause of {seconds:g} s", complaints)
