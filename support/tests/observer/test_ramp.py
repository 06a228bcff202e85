"""The slow start of the observer's real run, against modelled targets on a simulated clock."""

from itertools import count, pairwise

import pytest

from holdfast.observer.agent import runs
from holdfast.observer.agent.result import Result
from holdfast.observer.plan import MAX_PROBE_RUN_S, HttpProbe, ProbePlan, StoreProbe
from holdfast.observer.writer_limits import limit_writers
from holdfast.scenario.traffic import slow_traffic, traffic_guard
from holdfast.verdicts.attempts import Attempt, measure_unobserved_time
from holdfast.verdicts.verdict import measure
from support.tests.observer.simulated import BUSY, FAULT, OK, PAGE, REFUSED, Queue, QueueWithReadinessProbe, simulate

FULL = Result("fail", "not connected: FATAL:  sorry, too many clients already")
WRITER = StoreProbe("store.probe", "direct", 10, "ledger", {})


def most_in_flight(attempts):
    return max(sum(other.start <= attempt.start < other.end for other in attempts) for attempt in attempts)


@pytest.mark.parametrize(("capacity", "rate"), [(2, 10), (2, 50), (8, 10), (30, 50)])
def test_a_slow_worker_stays_ready_and_keeps_spare_capacity(capacity, rate):
    journal = simulate(QueueWithReadinessProbe(lambda _: capacity), 40, rate, most=300, fault=30, slow_start=True)
    attempts = journal.attempts()
    assert all(attempt.ok for attempt in attempts)
    assert most_in_flight(attempts[:3]) == 1
    assert journal.planned_rates[PAGE] == pytest.approx(0.4 * capacity, rel=0.02)
    assert sum(10 <= attempt.start < 30 for attempt in attempts) <= 0.75 * capacity * 20
    assert not any(attempt.extra for attempt in attempts if attempt.start > 30)
    assert not measure_unobserved_time(attempts, 1 / journal.planned_rates[PAGE]).invalidates_measurement
    assert "may have been missed" in slow_traffic.describe_low_rate(journal, PAGE, "the website")


@pytest.mark.parametrize(("latency", "full_rate_from"), [(0.005, 0.1), (0.05, 1), (0.3, 8)])
def test_a_target_with_enough_capacity_soon_gets_the_planned_rate(latency, full_rate_from):
    journal = simulate(lambda _: (latency, OK), 10, slow_start=True)
    starts = [attempt.start for attempt in journal.attempts() if attempt.start > full_rate_from]
    assert max(later - earlier for earlier, later in pairwise(starts)) == pytest.approx(0.02, abs=0.001)
    assert not journal.is_slow


@pytest.mark.parametrize("unlucky_batches", [0, 3])
def test_two_slow_pods_are_measured_quickly_even_if_some_batches_land_on_one(unlucky_batches):
    pods, requests = [Queue(lambda _: 1.25), Queue(lambda _: 1.25)], count()

    def balance(now):
        number = next(requests)
        return pods[0 if number < 3 + 2 * unlucky_batches else number % 2](now)

    journal = simulate(balance, 20, 10, slow_start=True)
    assert journal.planned_rates[PAGE] == pytest.approx(0.4 * 2.5, rel=0.02)
    starts = [attempt.start for attempt in journal.attempts()]
    last_batch_at = max(later for earlier, later in pairwise(starts) if later - earlier < 0.01)
    assert last_batch_at < 7 + unlucky_batches


@pytest.mark.parametrize("cached", [{1}, {5, 6}])
def test_one_fast_round_does_not_end_the_slow_start_at_the_full_rate(cached):
    worker, requests = Queue(lambda _: 1), count()
    journal = simulate(lambda now: (0.01, OK) if next(requests) in cached else worker(now), 30, slow_start=True)
    assert journal.planned_rates[PAGE] < 0.9


def test_a_slow_first_second_does_not_lower_the_rate():
    assert not simulate(Queue(lambda now: 5 if now < 1.5 else 500), 8, slow_start=True).is_slow


@pytest.mark.parametrize(("until", "has_failures"), [(3.02, False), (5, True)])
def test_only_a_conflict_that_outlasts_the_extra_requests_is_a_failure(until, has_failures):
    conflict = Result("fail", "please retry", 409)
    journal = simulate(lambda now: (0.005, conflict if 3 <= now < until else OK), 8, 10, most=100, slow_start=True)
    assert journal.set_aside
    assert not any(attempt.extra for attempt in journal.attempts() if attempt.start > 3.1)
    assert any(attempt.failed for attempt in journal.attempts()) is has_failures


def test_the_ramp_stops_growing_when_parallel_requests_fail():
    busy_until = 0.0

    def one_at_a_time(now):
        nonlocal busy_until
        if now < busy_until:
            return 0.001, BUSY
        busy_until = now + 0.2
        return 0.2, OK

    journal = simulate(one_at_a_time, 20, 10, slow_start=True)
    assert sum(not attempt.ok for attempt in journal.attempts()) == 2
    assert journal.concurrency_limit == 1


@pytest.mark.parametrize("fault", [0.7, FAULT])
def test_requests_during_a_fault_do_not_wait_for_responses(fault):
    worker = Queue(lambda _: 2)
    journal = simulate(lambda now: worker(now) if now < fault else (60, OK), fault + 5, fault=fault, slow_start=True)
    assert most_in_flight([attempt for attempt in journal.attempts() if attempt.start > fault]) >= 3


@pytest.mark.parametrize(("outage", "verdict"), [(15, "kept"), (45, "broken")])
def test_a_slow_target_gets_a_verdict_from_a_full_sample(outage, verdict):
    worker = Queue(lambda _: 2)

    def target(now):
        return (0.001, REFUSED) if 200 <= now < 200 + outage else worker(now)

    journal = simulate(target, 560, 10, most=100, fault=200, slow_start=True)
    assert measure(journal, PAGE, 200).judge(30).kind == verdict


@pytest.mark.parametrize(("rate", "read_until", "end"), [(1, 20, 30), (1, 99, 40), (10, 99, 10)])
def test_only_slow_traffic_outlasts_its_deadline_and_only_while_it_is_read(monkeypatch, rate, read_until, end):
    monkeypatch.setattr(runs.AgentRun, "_adapt", lambda run: runs.now() < read_until and run.extend_deadline())
    journal = simulate(lambda _: (0.01, OK), 10, rate, slow_start=True, longest_s=40)
    assert journal.attempts()[-1].start == pytest.approx(end, abs=1.5)


def test_hanging_writes_take_no_more_connections_than_allowed():
    journal = simulate(lambda now: (0.01 if now < FAULT else 3, OK), 15, 10, 200, spares="never", connections=2)
    assert most_in_flight(journal.attempts()) == 2


def test_the_first_rejected_connection_ends_the_traffic_only_before_a_fault():
    before = simulate(lambda now: (0.01, FULL if now > 2 else OK), 15, 10, slow_start=True)
    assert sum(not attempt.ok for attempt in before.attempts()) == 1
    assert before.emergency_stop.error == FULL.error
    assert simulate(lambda now: (0.01, FULL if now > FAULT else OK), 15, 10, slow_start=True).end_reason == "over"


def test_websites_and_stores_ramp_up_but_a_deliberate_load_does_not():
    page = HttpProbe(PAGE, 50, ["http://127.0.0.1/"])
    plans = [ProbePlan([page], 60, yields=True), ProbePlan([WRITER], 60), ProbePlan([page], 60)]
    assert [plan.body("run")["slow_start"] for plan in plans] == [True, True, False]


def test_only_traffic_to_a_website_may_outlast_its_deadline():
    page = HttpProbe(PAGE, 1, ["http://127.0.0.1/"])
    assert ProbePlan([page], MAX_PROBE_RUN_S, yields=True).body("run")["longest_s"] > MAX_PROBE_RUN_S
    assert "longest_s" not in ProbePlan([WRITER], MAX_PROBE_RUN_S).body("run")


def test_an_uptime_writer_has_a_low_rate_and_long_timeouts():
    with limit_writers(light=True), limit_writers(connections=2):
        body = ProbePlan([WRITER], MAX_PROBE_RUN_S).body("run")
    assert (body["probes"][0]["rate"], body["probes"][0]["connect_s"], body["connections"]) == (2, 5, 2)
    assert ProbePlan([WRITER], MAX_PROBE_RUN_S).body("run")["probes"][0]["rate"] == 10


def test_the_pause_of_a_low_rate_is_not_mistaken_for_a_hanging_target():
    assert not traffic_guard._seconds_without_response(
        [Attempt(PAGE, 0, 0, 0, 0.1, "ok"), Attempt(PAGE, 1, 5, 5, 99, "open")]
    )


def test_a_rate_change_just_as_an_attempt_starts_does_not_look_like_a_late_observer():
    def slow_after_fault(now):
        return (0.01 if now < FAULT else 2.0), OK

    attempts = simulate(slow_after_fault, 15, spares="always").attempts()
    slowed = next(attempt for attempt in attempts if attempt.slot)
    for steps in range(6):  # a turn of the simulated event loop takes 10 microseconds
        journal = simulate(slow_after_fault, 15, spares="always", keep_rate=slowed.start - steps * 5e-6)
        assert measure_unobserved_time(journal.attempts(), 1 / 50).unplanned == pytest.approx(1 / 50, abs=0.001)
