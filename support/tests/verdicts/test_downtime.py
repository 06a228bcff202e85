"""Downtime bounds against simulated outages whose truth is known, and the cases in between."""

from __future__ import annotations

import random
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace

import pytest

from holdfast.verdicts.attempts import Attempt, AttemptOutcome, Journal, latest_streak, measure_unobserved_time
from holdfast.verdicts.downtime import (
    STABLE_RECOVERY_S,
    Moment,
    allow_for_gaps,
    downtime,
    longest_gap,
    recovery_time_since,
)
from holdfast.verdicts.gaps import longest_hang
from holdfast.verdicts.unobserved import UnobservedPeriod
from holdfast.verdicts.verdict import measure

BEFORE_S, AFTER_S = 15.0, 25.0  # seconds of a healthy service around each simulated outage


def attempt(seq: int, start: float, end: float, outcome: AttemptOutcome = "ok", probe: str = "sale") -> Attempt:
    return Attempt(probe, seq, start, start, end, outcome)


def steady(rate: float, begin: float, until: float, away: tuple[float, float] | None = None) -> list[Attempt]:
    """Attempts at a rate, answered after 10 ms, refused while the service is away."""
    found = []
    for seq in range(int((until - begin) * rate)):
        start = begin + seq / rate
        refused = away is not None and away[0] <= start < away[1]
        found.append(attempt(seq, start, start + 0.01, "fail" if refused else "ok"))
    return found


@dataclass(frozen=True)
class Simulation:
    """A service that is away for a known time, and how its absence shows to its clients."""

    attempts: Sequence[Attempt]
    fault: float
    truth: float


def refused(_: random.Random, start: float, latency: float, back: float) -> tuple[float, AttemptOutcome]:
    return start + latency, "fail"


def timed_out(_: random.Random, start: float, latency: float, back: float) -> tuple[float, AttemptOutcome]:
    return start + 2.0, "info"  # a deadline of 2 s on the client's side


def frozen(_: random.Random, start: float, latency: float, back: float) -> tuple[float, AttemptOutcome]:
    """Held until the service goes on, unless the client's deadline of 3 s is over first."""
    return (back + latency, "ok") if back - start < 3.0 else (start + 3.0, "info")


def mixed(chance: random.Random, start: float, latency: float, back: float) -> tuple[float, AttemptOutcome]:
    return chance.choice([refused, timed_out, frozen])(chance, start, latency, back)


def answered(end: float) -> tuple[float, AttemptOutcome]:
    return end, "ok"


def simulate(seed: int) -> Simulation:
    chance = random.Random(seed)
    rate = chance.choice([5.0, 10.0, 20.0, 50.0])
    length = chance.choice([chance.uniform(0.3, 2.0), chance.uniform(2.0, 45.0)])
    away, back = BEFORE_S, BEFORE_S + length
    slowest = chance.choice([0.005, 0.05, 0.4])
    show: Callable[[random.Random, float, float, float], tuple[float, AttemptOutcome]]
    show = chance.choice([refused, timed_out, frozen, mixed])
    # Some outages hit a part of the requests only: one instance of several, away all the time.
    share = chance.choice([1.0, 1.0, 0.6])
    attempts, hit = [], []
    for seq in range(int((back + AFTER_S) * rate)):
        planned = seq / rate
        start = planned + chance.uniform(0, 0.2 / rate)  # the observer is a little late, too
        latency = chance.uniform(0.001, slowest)
        served = start + chance.uniform(0, latency)  # the moment at which the service did its work
        end, outcome = answered(start + latency)
        if away <= served < back and chance.random() < share:
            end, outcome = show(chance, served, latency, back)
            hit += [served] if outcome != "ok" else []
        attempts.append(Attempt("sale", seq, planned, start, end, outcome))
    chance.shuffle(attempts)
    # A part that is away while others serve is away for its clients from the first request turned away to the last.
    truth = length if share == 1.0 else max(hit, default=0.0) - min(hit, default=0.0)
    return Simulation(attempts, away - chance.uniform(0, 0.2), truth)


@pytest.mark.parametrize("seed", range(200))
def test_the_bounds_contain_the_truth_of_every_simulated_outage(seed: int) -> None:
    simulation = simulate(seed)
    found = downtime(simulation.attempts, simulation.fault)
    assert found.lower <= simulation.truth <= found.upper, (found.lower, simulation.truth, found.upper)
    assert found.recovered
    assert found.failed_before == 0


def test_the_bounds_are_close_when_refusals_are_quick() -> None:
    found = downtime(steady(20.0, 0.0, 60.0, (20.0, 27.3)), 19.9)
    slot = 1 / 20.0
    assert 7.3 - 2 * slot <= found.lower <= 7.3 <= found.upper <= 7.3 + 3 * slot


def test_without_any_failure_the_longest_silence_is_the_upper_bound() -> None:
    found = downtime(steady(20.0, 0.0, 60.0), 20.0)
    assert found.lower == 0.0
    assert found.outages == []
    assert found.upper == pytest.approx(0.06)  # one slot and one answer


def test_a_service_that_never_recovers_is_down_until_the_observation_ends() -> None:
    short = downtime(steady(20.0, 0.0, 40.0, (20.0, 1e9)), 20.0)
    long = downtime(steady(20.0, 0.0, 80.0, (20.0, 1e9)), 20.0)
    assert not short.recovered
    assert short.upper == float("inf")
    assert short.lower == pytest.approx(20.0, abs=0.1)
    assert long.lower == pytest.approx(60.0, abs=0.1)


def test_a_brief_success_is_not_a_recovery() -> None:
    flapping = steady(20.0, 0.0, 60.0, (20.0, 25.0))
    again = [
        replace(attempt, outcome="fail") if 28.0 <= attempt.start < 30.0 else attempt for attempt in flapping
    ]  # three good seconds in between are fewer than must hold
    found = downtime(again, 20.0)
    assert len(found.outages) == 1
    assert found.lower == pytest.approx(10.0, abs=0.1)


def test_two_outages_with_lasting_success_between_are_two() -> None:
    attempts = steady(20.0, 0.0, 80.0, (20.0, 24.0))
    attempts = [replace(attempt, outcome="fail") if 40.0 <= attempt.start < 42.0 else attempt for attempt in attempts]
    found = downtime(attempts, 20.0)
    assert [round(outage.lower) for outage in found.outages] == [4, 2]
    assert found.worst == found.outages[0]


def test_a_recovery_just_before_the_end_does_not_count_as_lasting() -> None:
    found = downtime(steady(20.0, 0.0, 30.0 + STABLE_RECOVERY_S - 1.0, (20.0, 30.0)), 20.0)
    assert not found.recovered


def test_unknown_outcomes_are_no_successes() -> None:
    attempts = [
        replace(attempt, outcome="info") if 20.0 <= attempt.start < 26.0 else attempt
        for attempt in steady(20.0, 0.0, 50.0)
    ]
    assert downtime(attempts, 20.0).lower == pytest.approx(6.0, abs=0.1)


def test_a_response_after_the_clients_timeout_counts_as_failed() -> None:
    attempts = [
        replace(attempt, end=attempt.start + 4.0) if 20.0 <= attempt.start < 26.0 else attempt
        for attempt in steady(20.0, 0.0, 50.0)
    ]
    assert downtime(attempts, 20.0).outages == []
    assert downtime(attempts, 20.0, patience=2.0).worst.lower == pytest.approx(2.0, abs=0.1)


def test_failures_before_the_fault_are_counted_apart() -> None:
    found = downtime(steady(20.0, 0.0, 60.0, (10.0, 10.5)), 20.0)
    assert found.failed_before == 10
    assert found.outages == []


def test_an_outage_with_nothing_seen_before_has_no_upper_bound() -> None:
    found = downtime(steady(20.0, 0.0, 60.0, (0.0, 5.0)), 0.0)
    assert found.upper == float("inf")


def test_the_longest_gap_counts_the_edges_of_the_window() -> None:
    attempts = steady(10.0, 0.0, 10.0)
    assert longest_gap(attempts, 0.0, 10.0).seconds == pytest.approx(0.1)
    assert longest_gap(attempts, 0.0, 14.0).seconds == pytest.approx(4.09)
    assert longest_gap([], 0.0, 3.0).seconds == 3.0


def starts(*moments: float) -> list[Attempt]:
    return [attempt(seq, at, at + 0.01) for seq, at in enumerate(moments)]


@pytest.mark.parametrize(("pauses", "too_much"), [(5, False), (20, True)])
def test_short_pauses_invalidate_a_measurement_above_five_percent_of_the_time(pauses: int, too_much: bool) -> None:
    late = range(50, 50 + 20 * pauses, 20)  # now and then two attempts in a row begin with the third one
    moments = [(seq + next((first + 2 - seq for first in late if 0 <= seq - first < 2), 0)) / 50 for seq in range(500)]
    seen = measure_unobserved_time(starts(*moments), 1 / 50)
    assert seen.longest == pytest.approx(0.06)
    assert seen.share > 0.01
    assert seen.invalidates_measurement is too_much


def test_a_pause_above_one_and_a_half_intervals_counts_as_unobserved() -> None:
    even = [seq / 50 for seq in range(500)]
    assert measure_unobserved_time(starts(*even), 1 / 50).share == 0
    assert not measure_unobserved_time(
        starts(*(at + 0.3 for at in even)), 1 / 50
    ).invalidates_measurement  # all late alike: as dense as punctual
    held = [at if at < 5 else max(at, 5.2) for at in even]  # a pause of 0.2 s, then all that was due at once
    seen = measure_unobserved_time(starts(*held), 1 / 50)
    assert seen.longest == pytest.approx(0.22)
    assert seen.share == pytest.approx((0.22 - 0.03) / (held[-1] - held[0]))
    assert (
        not seen.invalidates_measurement
    )  # more than a hundredth of ten seconds, but nothing that customers notice fits into it
    held = [at if at < 5 else max(at, 5.25) for at in even]
    assert measure_unobserved_time(starts(*held), 1 / 50).invalidates_measurement
    assert measure_unobserved_time(starts(1.0), 1 / 50).invalidates_measurement  # one attempt covers nothing


def test_the_time_to_connect_does_not_widen_the_bounds() -> None:
    slow = [replace(attempt, start=attempt.start - 0.15) for attempt in steady(100, 0, 30, (10, 14))]
    told = [replace(attempt, sent=attempt.start + 0.15) if attempt.start > 11 else attempt for attempt in slow]
    wide, narrow = downtime(slow, 9.0), downtime(told, 9.0)
    assert wide.lower < narrow.lower <= 4 <= narrow.upper
    assert narrow.lower == pytest.approx(3.98)


def test_a_streak_counts_no_success_that_the_verdict_leaves_out() -> None:
    made = steady(100, 0, 30, (10, 14))
    last = max((attempt for attempt in made if not attempt.ok), key=lambda attempt: attempt.start)
    made[made.index(last)] = replace(last, sent=last.start + 0.5, end=last.start + 0.6)  # it was slow to connect
    journal = Journal()
    journal.rates, journal.attempts = {last.probe: 100.0}, lambda *_: made
    assert latest_streak(made, 9.0).confirmed == measure(journal, last.probe, 9.0).evidence.confirmed_after


def test_extra_attempts_narrow_an_outage_and_a_stray_one_does_not_lengthen_it() -> None:
    made = [
        replace(attempt, extra="dense") if attempt.seq % 10 else attempt
        for attempt in steady(100, 0, 30, (10.03, 14.05))
    ]
    stray = [replace(attempt, outcome="fail") if attempt.seq == 1705 else attempt for attempt in made]
    assert downtime(stray, 9.0).lower == downtime(made, 9.0).lower == pytest.approx(4.0, abs=0.011)
    again = [replace(attempt, outcome="fail") if attempt.seq == 1700 else attempt for attempt in made]
    assert downtime(again, 9.0).lower > 6.9, "a steady one does: success has not held"


def hanging_between(start, end):
    """Ten requests a second for 30 s. Those that arrive between the two times are answered at the later one."""
    times = [seq / 10 for seq in range(300)]
    return [Attempt("page", seq, at, at, end if start <= at < end else at + 0.02, "ok") for seq, at in enumerate(times)]


def test_a_hang_after_which_every_request_succeeds_has_two_close_bounds():
    bounds = downtime(hanging_between(10, 18), 10)
    assert (bounds.lower, bounds.upper) == pytest.approx((7.96, 8.1))


def test_a_short_hang_does_not_hide_a_long_one_that_follows():
    first, second = hanging_between(7, 9.7), hanging_between(10, 18)
    attempts = [max(pair, key=lambda each: each.end) for pair in zip(first, second, strict=True)]
    assert downtime(attempts, 5).lower == pytest.approx(8, abs=0.2)


def test_a_hang_still_counts_if_nothing_was_measured_at_another_time():
    attempts, unobserved = hanging_between(10, 18), [UnobservedPeriod(25, 26, "lost")]
    bounds = allow_for_gaps(downtime(attempts, 10), unobserved, longest_hang(attempts, 10, unobserved))
    assert bounds.lower == pytest.approx(7.96)


def test_slow_responses_are_no_hang():
    slow = [Attempt("page", seq, seq / 2, seq / 2, seq / 2 + 3, "ok") for seq in range(60)]
    assert downtime(slow, 10).lower == 0


def test_requests_that_a_paused_observer_sends_late_are_no_hang():
    def delayed(attempt):
        if attempt.start == 10:  # in flight when the pause begins
            return replace(attempt, end=13.1)
        return replace(attempt, start=13, end=13.11) if 10 < attempt.start < 13.05 else attempt

    assert downtime(map(delayed, hanging_between(0, 0)), 5).lower == 0


def test_a_hang_counts_towards_the_time_since_a_later_moment():
    assert recovery_time_since(hanging_between(10, 28), Moment(12, 12), 10).lower == pytest.approx(15.96)
