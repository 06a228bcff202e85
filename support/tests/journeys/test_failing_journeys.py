"""No fault while a journey fails; what it has written until then is removed."""

from dataclasses import replace

import pytest

from holdfast.base.limits import Limits
from holdfast.facts.folders import RUN_DIR_VARIABLE
from holdfast.scenario.traffic import DIRECT, Writers
from holdfast.scenario.traffic.traffic_guard import TrafficFails, guard_of
from holdfast.verdicts.attempts import Attempt, Journal
from support.tests.controls.control import fake
from support.tests.journeys.lab import API, WITHIN_S
from support.tests.journeys.shop import ShopResponse
from support.tests.journeys.test_clean_up import left, signed_in


def test_a_journey_that_fails_now_and_then_ends_the_warm_up_and_is_cleaned_up(lab, monkeypatch, tmp_path):
    monkeypatch.setenv(RUN_DIR_VARIABLE, str(tmp_path))
    monkeypatch.setattr("holdfast.scenario.traffic.watch._MAX_FAILING_SECONDS", 2)
    scenario, turns = signed_in(lab, API), iter(range(1, 10**6))
    scenario.world.suite.limits = Limits(warm_up=WITHIN_S)
    lab.shop.hook = lambda request: (
        ShopResponse(409, "sold") if request.line == "POST /api/orders" and not next(turns) % 5 else None
    )
    scenario.repeats("Ann", "orders 1 ring")
    with pytest.raises(TrafficFails) as caught:
        guard_of(scenario.world).warm_up()
    assert "orders 1 ring: status 409: sold" in caught.value.problem
    assert (scenario.run_clean_ups(), left(lab)) == ([], ["old"])


@pytest.mark.parametrize(
    ("last", "count", "told"), [("open", 5, ""), ("open", 40, "no response for 4 s"), ("info", 1, "timed out")]
)
def test_no_fault_while_the_latest_writes_to_a_store_fail_or_hang(lab, last, count, told):
    attempts = [Attempt(DIRECT, seq, seq / 10, seq / 10, seq / 10 + 0.01, "ok") for seq in range(200 + count)]
    attempts[200:] = [replace(attempt, outcome=last, error="timed out") for attempt in attempts[200:]]
    journal = Journal()
    journal.warm_up_ended_at, journal.attempts = 0.0, lambda _="": attempts
    run = fake(journal=journal, read=lambda: journal, brake=lambda **_: None, stop=lambda _: journal)
    guard = guard_of(lab.scenario(API).world)
    guard.traffic = Writers(run, "ledger", DIRECT, members=fake(name="orders", entry=fake(has_leader=True)))
    if told:
        with pytest.raises(TrafficFails) as caught:
            guard.admit_fault([])
        assert '"orders"' in caught.value.problem
        assert told in caught.value.explanation.observations[0]
    else:
        assert len(guard.admit_fault([])) == 1
