"""The observer backs off from an overloaded target, and failures that its own load causes break no promise."""

import itertools
import random

import pytest

from holdfast.base.errors import Unknown
from holdfast.checks import served
from holdfast.checks.served import statistics_of, with_gaps
from holdfast.observer.agent.result import Result
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.traffic.response_times import describe_lowered_rate
from holdfast.verdicts.attempts import Attempt, measure_unobserved_time
from holdfast.verdicts.downtime import Moment
from holdfast.verdicts.own_load import find_self_inflicted_failures, latency_at_lowest_rate
from holdfast.verdicts.verdict import MeasurementFlaw, measure
from support.tests.controls import customers
from support.tests.controls.customers import finished
from support.tests.explained import raises_explained
from support.tests.observer.simulated import (
    BUSY,
    FAULT,
    OK,
    PAGE,
    REFUSED,
    LoadSheddingServer,
    Queue,
    QueueWithReadinessProbe,
    capacity_during_fault,
    simulate,
)
from support.tests.observer.test_settling import Run


def verdict(journal, limit, since=None):
    return measure(journal, PAGE, FAULT, since=since).judge(limit, 50)


def rate(journal, start, end):
    return sum(start <= attempt.start < end for attempt in journal.attempts()) / (end - start)


def statistics(journal, needed=100):
    run = Run([])
    run.journal = journal
    traffic = finished(Traffic(run, "", PAGE))
    return with_gaps(statistics_of(traffic, journal.attempts(), FAULT, needed, ()), traffic, FAULT)


def down(*spans, result=(0.002, REFUSED)):
    return lambda now: result if any(start <= now < end for start, end in spans) else (0.005, OK)


def test_the_rate_is_never_lowered_for_a_healthy_target():
    journal = simulate(down(), 30)
    assert not journal.slow_phases
    assert rate(journal, 0, 30) == pytest.approx(50, abs=0.1)


@pytest.mark.parametrize(("capacity", "planned", "most"), [(30, 50, 0), (12, 50, 0), (100, 50, 300), (6, 10, 0)])
def test_a_target_that_a_fault_has_weakened_fails_no_request(capacity, planned, most):
    journal = simulate(Queue(capacity_during_fault(capacity)), 60, planned, most)
    assert all(attempt.ok for attempt in journal.attempts())
    assert rate(journal, 40, 60) <= capacity


def test_the_rate_is_lowered_for_a_starved_target_before_any_fault():
    journal = simulate(queue := Queue(lambda _: 35), 9.9)
    assert not journal.emergency_stop
    assert queue.longest < 1.5  # and growing by 0.4 s a second without it


def test_the_rate_is_restored_when_the_overload_ends():
    journal = simulate(Queue(capacity_during_fault(15, until=35)), 90)
    assert rate(journal, 20, 30) < 25
    assert rate(journal, 80, 90) == pytest.approx(50, abs=1)
    assert not measure_unobserved_time(journal.attempts(), 1 / 50).invalidates_measurement


def test_429_lowers_the_rate_during_a_fault_and_only_while_it_lasts():
    journal = simulate(LoadSheddingServer(capacity_during_fault(20, until=25), Result("fail", status=429)), 70)
    assert rate(journal, 15, 20) <= 20
    assert rate(journal, 65, 70) == pytest.approx(50, abs=1)


@pytest.mark.parametrize(("capacity", "planned"), [(35, 50), (10, 50), (5, 10)])
def test_failures_that_depend_on_the_rate_are_inconclusive(capacity, planned):
    journal = simulate(LoadSheddingServer(capacity_during_fault(capacity)), 70, planned)
    for found in (verdict(journal, 1), verdict(journal, 1, Moment(FAULT, FAULT + 0.1))):
        assert (found.kind, found.flaw) == ("inconclusive", MeasurementFlaw.DISTORTED)
        assert found.reason.startswith("down for ")
        assert "most_per_second" in found.reason
    for matcher in (served.has_error_rate_at_most(0), served.has_error_rate_at_most(1)):
        with raises_explained(Unknown, headline="most_per_second"):
            matcher.matches(statistics(journal))


@pytest.mark.parametrize(
    ("kind", "capacity", "agents"),
    [
        pytest.param(QueueWithReadinessProbe, 12, [[PAGE]], id="out of service after its probes"),
        pytest.param(Queue, 8, [[PAGE]], id="a queue that outlasts the timeout"),
        pytest.param(LoadSheddingServer, 24, [[PAGE, "other"]], id="two probes"),
        pytest.param(LoadSheddingServer, 24, [[PAGE], ["other"]], id="two agents"),
    ],
)
def test_no_failure_of_an_overload_is_left_to_blame_on_the_target(kind, capacity, agents):
    journal = simulate(kind(capacity_during_fault(capacity)), 50, agents=agents)
    with raises_explained(Unknown, headline="most_per_second"):
        served.has_error_rate_at_most(0).matches(statistics(journal))


@pytest.mark.parametrize("kind", [Queue, QueueWithReadinessProbe])
@pytest.mark.parametrize("early_s", [1, 1.5, 2])
def test_an_overload_that_begins_with_slow_responses_before_the_fault_is_inconclusive(kind, early_s):
    journal = simulate(kind(lambda now: 8 if now >= FAULT - early_s else 1000), 50)
    assert all(attempt.ok for attempt in journal.attempts() if attempt.end < FAULT), "so the fault is allowed"
    with raises_explained(Unknown, headline="most_per_second"):
        served.has_error_rate_at_most(0).matches(statistics(journal))


@pytest.mark.parametrize("result", [(0.002, REFUSED), (60, OK)], ids=["refused", "silent"])
@pytest.mark.parametrize("seconds", [2, 8])
def test_slow_responses_before_the_fault_excuse_no_outage(seconds, result):
    outage = down((FAULT, FAULT + seconds), result=result)
    journal = simulate(lambda now: (1.1, OK) if FAULT - 2 <= now < FAULT else outage(now), FAULT + seconds + 25)
    assert journal.slow_phases[0].start < FAULT
    assert not served.has_error_rate_at_most(0).matches(statistics(journal))


@pytest.mark.parametrize("result", [(0.002, REFUSED), (60, OK)], ids=["refused", "silent"])
@pytest.mark.parametrize(("first", "pause", "second"), [(2.6, 5.4, 2.6), (1.6, 4.5, 1.6), (3.2, 3.3, 3.4)])
def test_two_outages_in_a_row_are_no_overload(first, pause, second, result):
    again = FAULT + first + pause
    journal = simulate(down((FAULT, FAULT + first), (again, again + second), result=result), 36)
    assert any(phase.rate_raised_at for phase in journal.slow_phases)
    assert not served.has_error_rate_at_most(0).matches(statistics(journal))


@pytest.mark.parametrize("result", [(0.002, REFUSED), (60, OK)], ids=["refused", "silent"])
@pytest.mark.parametrize("seconds", [2.5, 4, 8, 40])
def test_an_outage_that_ends_during_a_backoff_still_counts(seconds, result):
    journal = simulate(down((FAULT, FAULT + seconds), result=result), FAULT + seconds + 25)
    seen = measure(journal, PAGE, FAULT)
    assert journal.slow_phases
    assert not seen.own_failures
    assert seen.bounds.lower <= seconds <= seen.bounds.upper <= seconds + 1.1
    assert statistics(journal).percent_failed == pytest.approx(100 * seconds / (seconds + 25), rel=0.3)
    assert not served.has_error_rate_at_most(5).matches(statistics(journal))
    assert rate(journal, FAULT + seconds + 10, FAULT + seconds + 25) == pytest.approx(50, abs=1)


def on_a_busy_host(seconds, trouble):
    """Simulate a slow moment, and `trouble` just after the rate is raised again. It gets the seconds that remain."""
    start = FAULT + 4

    def target(now):
        if start <= now < start + seconds:
            return trouble(start + seconds - now)
        return 1.1 if FAULT <= now < FAULT + 1.3 else 0.005, OK

    journal = simulate(target, start + seconds + 12, 20)
    assert any(phase.rate_raised_at for phase in journal.slow_phases)
    return journal


def locked_table(remaining_s):
    return remaining_s + 0.005, OK


@pytest.mark.parametrize("seconds", [5.5, 12, 30])
@pytest.mark.parametrize("trouble", ["no pods", "a locked table", "a bad pod"])
def test_trouble_just_after_a_slow_moment_is_no_overload(trouble, seconds):
    pods = itertools.cycle([OK, OK, BUSY])
    timed_faults = {
        "no pods": lambda _: (0.002, REFUSED),
        "a locked table": locked_table,
        "a bad pod": lambda _: (0.005, next(pods)),
    }
    journal = on_a_busy_host(seconds, timed_faults[trouble])
    assert not find_self_inflicted_failures(journal, FAULT)
    assert not served.has_error_rate_at_most(0).matches(statistics(journal))
    assert not journal.emergency_stop
    assert max(later.start - earlier.start for earlier, later in itertools.pairwise(journal.attempts())) < 1.1


@pytest.mark.parametrize(
    "outage",
    [(0.02, Result("fail", "error", 500)), (0.02, Result("fail", "error", 503)), (0.002, REFUSED), (60, OK)],
    ids=["application error", "no ready pod", "refused", "silent"],
)
def test_delays_on_a_busy_node_do_not_excuse_a_single_outage(outage):
    def target(now):
        if FAULT + 2.8 <= now < FAULT + 11:
            return outage
        is_busy = FAULT <= now < FAULT + 1.6 or FAULT + 15 <= now < FAULT + 17
        return 0.95 if is_busy else 0.06, OK

    assert verdict(simulate(target, 60, 10), 2).kind == "broken"


def test_the_wait_for_a_lock_is_not_blamed_on_the_rate():
    journal = on_a_busy_host(4, locked_table)
    assert latency_at_lowest_rate(journal.attempts(), journal.slow_phases) == float("inf")


@pytest.mark.parametrize(("kind", "start"), [(Queue, 30), (LoadSheddingServer, 55)])
def test_an_overload_that_is_over_excuses_no_later_failure(kind, start):
    server = kind(capacity_during_fault(30, until=FAULT + 7))
    journal = simulate(lambda now: (0.005, BUSY) if start <= now < start + 0.2 else server(now), start + 5)
    assert any(phase.rate_raised_at for phase in journal.slow_phases)
    assert not served.has_error_rate_at_most(0).matches(statistics(journal))


def test_a_long_outage_is_red_although_the_target_is_overloaded_afterwards():
    shedding = LoadSheddingServer(capacity_during_fault(20))
    journal = simulate(lambda now: (0.002, REFUSED) if FAULT <= now < FAULT + 35 else shedding(now), 100)
    assert measure(journal, PAGE, FAULT).own_failures
    assert verdict(journal, 34).kind == "broken"
    assert not served.has_no_gap_longer_than(30).matches(statistics(journal))


def test_an_overload_after_an_outage_does_not_prolong_it():
    shedding = LoadSheddingServer(capacity_during_fault(20))
    journal = simulate(lambda now: (0.002, REFUSED) if FAULT <= now < FAULT + 8 else shedding(now), 45)
    assert measure(journal, PAGE, FAULT).bounds_without_own_load.lower == pytest.approx(8, abs=0.5)


@pytest.mark.parametrize("period", [4, 6, 9])
def test_a_target_that_flaps_by_itself_is_red(period):
    journal = simulate(down(*((start, start + 2.5) for start in range(int(FAULT), 70, period))), 70)
    assert verdict(journal, 1).kind == "broken"


@pytest.mark.parametrize("share", [0.02, 0.1, 0.2, 0.5])
@pytest.mark.parametrize("planned", [10, 50])
def test_a_share_that_fails_at_any_rate_is_red(share, planned):
    dice = random.Random(7)
    journal = simulate(lambda now: (0.005, REFUSED if now >= FAULT and dice.random() < share else OK), 80, planned)
    assert verdict(journal, 30).kind == "broken"


def test_a_target_that_is_slow_at_any_rate_gets_the_full_rate():
    journal = simulate(lambda now: (0.8 if now >= FAULT else 0.005, OK), 70)
    assert rate(journal, 10, 70) > 30
    assert not served.were_served_within(95, 0.5).matches(statistics(journal))


def test_slow_responses_that_depend_on_the_rate_are_inconclusive():
    with raises_explained(Unknown, headline="most_per_second"):
        served.were_served_within(95, 0.1).matches(statistics(simulate(Queue(capacity_during_fault(15)), 40)))


def test_responses_that_are_slow_even_at_the_lowest_rate_are_judged():
    shedding = LoadSheddingServer(capacity_during_fault(20))
    journal = simulate(lambda now: (0.2, shedding(now)[1]), 30)
    assert not served.were_served_within(95, 0.1).matches(statistics(journal))


def test_a_promise_about_a_load_returns_to_its_rate_after_a_slow_warm_up():
    journal = simulate(Queue(lambda now: 35 if 2 <= now < 5 else 1000), 20, keep_rate=9)
    assert journal.slow_phases
    assert rate(journal, 10, 20) == pytest.approx(50, abs=1)


@pytest.mark.parametrize(
    ("spares", "before", "during"), [("never", False, False), ("until_fault", True, False), ("always", True, True)]
)
def test_a_run_that_counts_429_as_a_failure_may_still_back_off(spares, before, during):
    journal = simulate(Queue(lambda now: 35 if 2 <= now < 5 or now >= FAULT else 1000), FAULT + 20, spares=spares)
    assert any(phase.start < FAULT for phase in journal.slow_phases) == before
    assert any(phase.end > FAULT + 1 for phase in journal.slow_phases) == during


def test_a_promise_about_a_load_keeps_its_rate():
    assert not simulate(Queue(capacity_during_fault(30)), 25, keep_rate=0).slow_phases


@pytest.mark.parametrize(("failing", "ours"), [({300, 302, 304, 305}, 4), ({300}, 0), ({300, 301, 302, 303}, 0)])
def test_only_a_burst_of_failures_at_a_raised_rate_is_blamed_on_our_load(failing, ours):
    kinds = itertools.cycle(["", *["hurried"] * 9])
    attempts = [
        Attempt(PAGE, seq, seq / 100, seq / 100, seq / 100, "fail" if seq in failing else "ok", extra=next(kinds))
        for seq in range(1000)
    ]
    assert len(find_self_inflicted_failures(customers.journal(attempts), 0.0)) == ours


@pytest.mark.parametrize(("fault", "ours"), [(3.2, 0), (1.0, 15), (5.0, 15)])
def test_slow_requests_of_the_warm_up_that_a_fault_cuts_off_are_no_burst_of_ours(fault, ours):
    attempts = [Attempt(PAGE, seq, seq / 100, seq / 100, seq / 100 + 0.5, "ok") for seq in range(1000)]
    attempts[303].extra = "hurried"
    for attempt in attempts[300:330:2]:
        attempt.outcome, attempt.end = "fail", 3.3
    journal = customers.journal(attempts)
    journal.marks["before"] = fault
    assert len(find_self_inflicted_failures(journal, 0.0)) == ours


def test_a_result_that_was_earned_at_a_lower_rate_says_so():
    assert "per second instead of 50" in describe_lowered_rate(
        simulate(Queue(capacity_during_fault(20)), 120).attempts(), 50
    )
    assert not describe_lowered_rate(simulate(down((FAULT, FAULT + 20)), 45).attempts(), 50)


@pytest.mark.parametrize(
    ("seconds", "every", "kind"), [(0.15, 200, "inconclusive"), (0.005, 200, "broken"), (0.15, 3, "broken")]
)
def test_a_rare_conflict_between_our_own_writes_is_not_blamed_on_the_target(seconds, every, kind):
    turns, conflict = itertools.count(1), Result("fail", "conflict", 409)
    journal = simulate(lambda now: (seconds, conflict if now > FAULT and next(turns) % every == 0 else OK), 70, 10)
    assert verdict(journal, 30, Moment(FAULT, FAULT + 0.1)).kind == kind
