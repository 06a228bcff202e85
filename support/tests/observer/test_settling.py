"""Traffic goes on after a fault until nothing hangs any more and enough was confirmed in a row."""

from __future__ import annotations

from dataclasses import replace
from typing import cast
from unittest.mock import Mock

import pytest

from holdfast.base.errors import Unknown
from holdfast.base.explanation import Detail, Explanation
from holdfast.base.timeline import TimelineEntry
from holdfast.observer.run import ProbeRun
from holdfast.scenario.traffic import Traffic
from holdfast.verdicts.attempts import Attempt, AttemptOutcome, Journal
from holdfast_examples.jewelry_shop.binding.customers import SALES

SLOT = 0.05  # seconds: twenty attempts a second


class Run:
    """A run whose attempts are given."""

    def __init__(self, attempts: list[Attempt]) -> None:
        self.given = attempts
        self.journal = Journal()
        self.journal.rates = {SALES: 1 / SLOT}

    def wait_confirmed(self, count: int, probe: str, within: float, **_: object) -> int:
        return count

    def attempts(self, probe: str) -> list[Attempt]:
        assert probe == SALES
        return self.given


def sales(count: int, slot: float = SLOT) -> list[Attempt]:
    times = [number * slot for number in range(count)]
    return [Attempt(SALES, number, at, at, at + SLOT, "ok") for number, at in enumerate(times)]


def settle(attempts: list[Attempt]) -> tuple[int, float]:
    """How many count, and until when the verdict looks."""
    traffic = Traffic(cast(ProbeRun, Run(attempts)), "ledger", SALES)
    traffic.settle(0.0, 0.0)
    return traffic.fault_watch.poll_recovery(0.0, lambda: False), traffic.fault_watch.settled_until


def test_traffic_has_settled_after_200_consecutive_successes() -> None:
    assert settle(sales(200)) == (200, float("inf"))


def test_attempts_in_flight_are_left_out_of_the_verdict() -> None:
    attempts = sales(201)
    assert settle([*attempts[:-1], replace(attempts[-1], outcome="open")]) == (200, attempts[-1].start)


@pytest.mark.parametrize("outcome", ["fail", "info"])
def test_a_failure_resets_the_streak(outcome: AttemptOutcome) -> None:
    attempts = sales(250)
    attempts[100] = replace(attempts[100], outcome=outcome, end=attempts[240].start)
    # Nothing is left out of a verdict that has too little to say.
    assert settle([*attempts[:-1], replace(attempts[-1], outcome="open")]) == (148, float("inf"))


def test_an_attempt_that_hangs_is_waited_for_however_many_succeed_beside_it() -> None:
    attempts = sales(450)
    attempts[100] = replace(attempts[100], outcome="open")
    assert settle(attempts) == (0, float("inf"))
    attempts[100] = replace(attempts[100], outcome="fail")
    assert settle(attempts)[0] == 349


def test_fast_traffic_continues_until_the_service_counts_as_recovered() -> None:
    assert settle(sales(200, slot=0.02))[0] == 0  # four seconds
    assert settle(sales(260, slot=0.02))[0] == 260


@pytest.mark.parametrize(
    ("failed", "steady"),
    [((), 0.0), ((0, 1, 30), 31 * SLOT), ((300,), float("-inf"))],
    ids=["nothing failed", "only at first", "just now"],
)
def test_customers_have_warmed_up_when_enough_were_served_in_a_row(failed: tuple[int, ...], steady: float) -> None:
    attempts = sales(400)
    for number in failed:
        attempts[number] = replace(attempts[number], outcome="fail", error="busy")
    run = Run(attempts)
    Traffic(cast(ProbeRun, run), "ledger", SALES).warm_up(0.0)
    assert run.journal.warm_up_ended_at == steady


@pytest.mark.parametrize(
    "fields", [{}, {"details": [Detail("Error", "busy")]}, {"timeline": [TimelineEntry(1.0, "was 3")]}]
)
def test_a_warm_up_that_times_out_names_the_rate_limit(fields: dict) -> None:
    timeout = Explanation("Too few.", **fields)
    run = Mock(journal=Journal())
    run.journal.throttled = sales(3)
    run.wait_confirmed.side_effect = Unknown(timeout)
    traffic = Traffic(run, "ledger", SALES)
    with pytest.raises(Unknown) as caught:
        traffic.warm_up(0.0)
    assert caught.value.explanation == replace(timeout, notes=[Detail("Note", traffic.rate_limit()[0])])
