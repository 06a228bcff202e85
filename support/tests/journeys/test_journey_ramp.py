"""A journey begins one at a time, and what the ramp writes is read back and removed like any other record."""

from holdfast.observer.plan import ProbePlan
from support.tests.journeys.lab import API, WITHIN_S
from support.tests.journeys.test_clean_up import left, signed_in

BODY_WITH_RAMP = ProbePlan.body


def test_the_first_journeys_do_not_overlap(lab, monkeypatch):
    scenario = signed_in(lab, API)
    with monkeypatch.context() as patch:
        patch.setattr(ProbePlan, "body", BODY_WITH_RAMP)
        scenario.repeats("Ann", "orders 1 ring")
    run = scenario.world.traffic.run
    run.wait_confirmed(3, "", WITHIN_S)
    run.wait_ramped(WITHIN_S)
    first, second, third, *_ = run.attempts()
    assert run.journal.slow_start
    assert first.end <= second.start <= second.end <= third.start
    assert not scenario.ledger().lost
    assert (scenario.run_clean_ups(), left(lab)) == ([], ["old"])
