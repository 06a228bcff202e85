"""The emergency brake, with which the observer stops its own traffic, on a fake clock."""

import pytest

from holdfast.checks.autoscaler.load_calibration import is_failing
from holdfast.observer.agent.brake import TICK_S, Brake
from holdfast.verdicts.attempts import Attempt
from support.tests.controls.control import fake

QUICK = (0.01, "")
REFUSED = (0.01, "status 503")


def braked(answer, rate=50.0, waits=0.0):
    """Simulate a minute of traffic, and return when the brake triggers and its report, or (None, None).

    `answer` maps an attempt's start time and number to its latency and error.
    """
    brake, events = Brake({"looks": waits}), []
    for seq in range(int(60 * rate)):
        seconds, error = answer(seq / rate, seq)
        events += [(seq / rate, "begun", (seq,)), (seq / rate + seconds, "ended", (seq, error))]
    events += [(number * TICK_S, "tick", ()) for number in range(1, int(60 / TICK_S))]
    for at, event, arguments in sorted(events):
        if event == "begun":
            brake.record_start("looks", *arguments, at)
        elif event == "ended":
            brake.record_end("looks", *arguments, at)
        elif report := brake.tick(at):
            return at, report
    return None, None


@pytest.mark.parametrize("rate", [4.0, 10.0, 50.0])
@pytest.mark.parametrize(
    ("trouble", "within"),
    [(lambda _: REFUSED, 2.0), (lambda _: (5.0, "timeout"), 3.0), (lambda since: (0.01 + 2 * since, ""), 4.0)],
    ids=["errors", "silence", "a queue that grows"],
)
def test_the_brake_triggers_within_seconds(rate, trouble, within):
    at, report = braked(lambda start, _: QUICK if start < 10 else trouble(start - 10), rate)
    assert 10 < at <= 10 + within
    assert (report["well_at_first"], 2 * report["failed"] > report["of"]) == (True, True)


def test_the_brake_reports_a_target_that_never_succeeded():
    at, report = braked(lambda *_: REFUSED)
    assert (at, report["well_at_first"], report["ever_served"], report["error"]) == (2.0, False, False, "status 503")


@pytest.mark.parametrize(
    "answer",
    [
        lambda _, seq: REFUSED if seq % 3 == 0 else QUICK,
        lambda start, _: REFUSED if 10 <= start < 10.9 else QUICK,
        lambda start, _: (12 - start, "") if 10 <= start < 12 else QUICK,
        lambda *_: (3.0, ""),
        lambda start, _: QUICK if start < 10 else (0.5, ""),
        lambda start, _: (3.5, "") if 1 <= start < 8 else (0.22, ""),
    ],
    ids=[
        "a third fails",
        "a blip",
        "a stall of two seconds",
        "always slow",
        "slower, and served",
        "costly pages, cold",
    ],
)
def test_the_brake_ignores_a_target_that_mostly_succeeds(answer):
    assert braked(answer) == (None, None)


def test_a_journey_may_wait_as_long_as_its_actions_say():
    def answer(_, seq):
        return (4.0, "") if seq else QUICK

    assert braked(answer)[0]
    assert braked(answer, waits=5.0) == (None, None)


@pytest.mark.parametrize(("outcome", "failing"), [("ok", False), ("fail", True), ("open", True)])
def test_a_load_spike_stops_growing_once_most_requests_fail_or_hang(outcome, failing):
    attempts = [Attempt("looks", at, at, at, at, outcome if at > 55 else "ok") for at in range(61)]
    traffic = fake(run=fake(attempts=lambda _: attempts, to_suite_time=float), leading="looks")
    assert is_failing(traffic, 60.0) is failing
