"""A slow website gets its verdict in little more than the outage's time, and a lasting defect does not pass."""

import pytest

from support.tests.replay.simulation import OUTAGE_S, SLOW, USUAL, simulate


@pytest.mark.parametrize("rate", [SLOW, 2.0, 5.0, USUAL])
@pytest.mark.parametrize(("fault", "within_s"), [("none after a lost pod", 45), ("none", 95)])
def test_a_clean_recovery_is_kept_soon_after_the_outage(rate, fault, within_s):
    verdict, seconds = simulate(rate, fault, seed=0)
    assert verdict.kept
    assert seconds <= OUTAGE_S + within_s


def test_a_slow_website_that_is_down_too_long_breaks_the_promise():
    verdict, _ = simulate(SLOW, "none", seed=0, outage_s=35)
    assert verdict.kind == "broken"


@pytest.mark.parametrize("seed", range(10))
def test_one_bad_pod_of_four_breaks_the_promise_on_a_slow_website(seed):
    verdict, _ = simulate(SLOW, "one bad pod of 4", seed)
    assert verdict.kind == "broken"


@pytest.mark.parametrize("seed", range(5))
def test_a_dead_connection_in_a_pool_breaks_the_promise_on_a_slow_website(seed):
    verdict, _ = simulate(SLOW, "a dead connection of 10, used in turn", seed)
    assert verdict.kind == "broken"
    assert verdict.reason.startswith("requests keep failing")
