"""A recovery must last: a single later failure extends the observation, and a long outage ends it."""

import random
from dataclasses import replace

import pytest

from holdfast.scenario.judging.judgement import MeasuredEndpoint
from holdfast.scenario.traffic import Traffic, Writers
from holdfast.scenario.traffic.watch import RecoveryPromise, TrafficWatch
from holdfast.verdicts.attempts import Attempt, Journal
from holdfast.verdicts.downtime import Moment
from holdfast.verdicts.verdict import measure
from support.tests.controls.customers import attempts, journal

PAGE, FAULT, BACK, LIMIT, WATCH = "page", 25.0, Moment(29.9, 30.0), 30.0, 90.0


class Replayed:
    """Each look finds a further second of ten requests."""

    def __init__(self, fails):
        self.journal, self._fails, self.now = Journal(), fails, 0
        self.journal.rates = {PAGE: 10.0}
        while self.now < BACK.latest:
            self.attempts(PAGE)

    def attempts(self, probe):
        for seq in range(10 * self.now, 10 * self.now + 10):
            outcome = "fail" if seq / 10 >= FAULT and (seq / 10 < BACK.latest or self._fails(seq / 10)) else "ok"
            error = "status 500" if outcome == "fail" else ""
            self.journal._attempts[PAGE, seq] = Attempt(PAGE, seq, seq / 10, seq / 10, seq / 10 + 0.01, outcome, error)
        self.now += 1
        return self.journal.attempts(probe)

    def allow(self, most, *, dense):
        pass


def watch(fails, since=BACK, kind=Traffic):
    """What was measured, and the seconds for which the service was watched after its return."""
    traffic = kind(run := Replayed(fails), "", PAGE)
    traffic.fault_watch.promised = RecoveryPromise(LIMIT, FAULT, since)

    def until_enough(look, within):
        while run.now < BACK.latest + WATCH and look() < traffic.specification.min_successes:
            pass

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(TrafficWatch, "await_successes", lambda _, *given: until_enough(*given))
        traffic.settle(since.latest if since else FAULT, WATCH)
    seen = measure(run.journal, PAGE, FAULT, until=traffic.fault_watch.settled_until, since=since)
    return MeasuredEndpoint("pages", seen, seen.judge(LIMIT), [], FAULT, since), run.now - BACK.latest


@pytest.mark.parametrize("since", [BACK, None])
def test_a_clean_recovery_is_not_observed_until_the_limit(since):
    way, seconds = watch(lambda _: False, since)
    assert way.verdict.kept
    assert not way.relapse_note
    assert seconds <= 21


def test_a_lone_failure_keeps_the_watch_open_until_the_limit_is_over():
    way, seconds = watch(lambda at: at == 33)
    assert way.verdict.kept
    assert way.relapse_note == (
        "pages: 1 more requests failed after the service had recovered, the last 8 s after the fault (status 500). "
        "The recovery time is measured up to that last failure."
    )
    assert LIMIT <= seconds <= LIMIT + 2


def test_requests_that_hung_until_after_a_failure_show_no_return_before_it():
    found = attempts(PAGE, 5, since=FAULT)
    hung = [replace(attempt, outcome="ok", end=31.0) if 27 <= attempt.start < 29.5 else attempt for attempt in found]
    assert not measure(journal(hung), PAGE, FAULT).evidence.relapses.count


def test_a_streak_after_a_single_failure_does_not_hide_later_failures():
    way, _ = watch(lambda at: at in (44.3, 66, 77, 108))
    assert way.verdict.kind == "broken"
    assert way.verdict.reason.startswith("requests keep failing")


@pytest.mark.parametrize(("failing", "kind"), [(5005, "kept"), (6205, "broken")])
def test_a_relapse_counts_when_only_an_extra_request_has_met_it(failing, kind):
    kinds, found = ["", *["hurried"] * 9], []
    for seq in range(8000):
        outcome = "fail" if 2500 <= seq < 3000 or seq == failing else "ok"
        found.append(Attempt(PAGE, seq, seq / 100, seq / 100, seq / 100 + 0.01, outcome, extra=kinds[seq % 10]))
    seen = measure(journal(found), PAGE, FAULT, since=BACK)
    assert seen.judge(LIMIT).kind == kind
    assert seen.evidence.confirmed_after == 7999 - failing


@pytest.mark.parametrize("since", [BACK, None])
@pytest.mark.parametrize("seed", range(5))
def test_one_request_in_fifty_that_fails_for_ever_is_red(seed, since):
    dice = random.Random(seed)
    assert watch(lambda _: dice.random() < 0.02, since)[0].verdict.kind == "broken"


def test_the_short_outages_of_one_fault_stay_short():
    way, _ = watch(lambda at: any(start <= at < start + 0.5 for start in (40, 50, 62)), None)
    assert way.verdict.kept


@pytest.mark.parametrize("since", [BACK, None])
def test_a_website_that_never_recovers_is_red_soon_after_its_limit(since):
    way, seconds = watch(lambda _: True, since)
    assert way.verdict.kind == "broken"
    assert seconds <= LIMIT + 12


def test_a_late_store_is_watched_until_it_is_back():
    way, _ = watch(lambda at: at < 85, None, Writers)
    assert way.verdict.reason == "down for 59.89 to 60.11 s (the limit is 30 s)"
