"""`eventually` and `throughout`, tested with a fake clock."""

from __future__ import annotations

from itertools import pairwise

import pytest
from hamcrest import equal_to, greater_than

from holdfast.base.errors import Broken, Unknown, explanation_of
from holdfast.base.explanation import LAST_ERROR
from holdfast.base.matchers import Final, without_complaints
from holdfast.base.waiting import (
    ClusterConnectionError,
    Deadline,
    eventually,
    excluded_from_timeouts,
    throughout,
    timed_api_call,
)
from support.tests.explained import raises_explained


class FakeClock:
    """Time passes only when somebody sleeps, or when an observation says how long it took."""

    def __init__(self) -> None:
        self.time = 100.0

    def now(self) -> float:
        return self.time

    def sleep(self, seconds: float) -> None:
        self.time += seconds


class NotYet(Exception):
    """An observation that allows another look."""


def test_eventually_returns_at_the_first_matching_poll() -> None:
    clock, sights = FakeClock(), iter([1, 2, 3, 4])
    assert eventually(lambda _: next(sights), equal_to(3), 10, "three", clock=clock) == 3
    assert next(sights) == 4


def test_installing_the_observer_in_the_first_poll_is_not_charged_to_the_wait() -> None:
    clock, installing = FakeClock(), [40.0]

    def look(_: Deadline) -> str:
        if installing:
            with excluded_from_timeouts(clock):
                clock.sleep(installing.pop())
        return "one primary"

    assert eventually(look, equal_to("one primary"), 15, "Who leads", lasting=3, clock=clock) == "one primary"
    began = clock.now()
    with pytest.raises(Broken):
        eventually(look, equal_to("none"), 15, "A later wait", clock=clock)
    assert clock.now() - began == pytest.approx(15)


def test_a_failure_includes_the_timeline_of_observations() -> None:
    clock, sights = FakeClock(), iter(["red"] * 3 + ["amber"] * 100)
    with pytest.raises(Broken) as broken:
        eventually(lambda _: next(sights), equal_to("green"), 5, "The light is not green", clock=clock)
    explanation = explanation_of(broken.value)
    assert explanation.headline.startswith("The light is not green (waited 5.")
    assert "amber" in explanation.observations[0]
    assert (explanation.timeline[0].at, explanation.timeline[0].text) == (0, "red")
    assert [sight.text for sight in broken.value.timeline.sights] == ["red", "amber"]


@pytest.mark.parametrize(("look_s", "longest"), [(0.0, 0.5), (0.25, 0.75), (1.0, 2.0)])
def test_the_poll_interval_backs_off_further_for_slow_polls(look_s: float, longest: float) -> None:
    clock = FakeClock()
    times: list[float] = []

    def look(_: Deadline) -> None:
        times.append(clock.time)
        clock.sleep(look_s)

    with pytest.raises(Broken):
        eventually(look, equal_to("never"), 20, "x", clock=clock)
    pauses = [later - earlier - look_s for earlier, later in pairwise(times)]
    assert pauses[0] == pytest.approx(0.25)
    assert max(pauses) == pytest.approx(longest)


def test_a_final_poll_after_the_deadline_decides() -> None:
    clock, remarks = FakeClock(), list[str]()

    def observe(_: Deadline) -> bool:
        return clock.time >= 110.0

    assert eventually(observe, equal_to(True), 10, "late", clock=clock, remark=remarks.append) is True
    assert "only passed at the last poll" in remarks[0]


def test_a_flapping_value_does_not_pass() -> None:
    clock = FakeClock()

    def observe(_: Deadline) -> str:
        return "green" if clock.time % 2 < 1 or clock.time > calm else "red"

    calm = 110.0
    assert eventually(observe, equal_to("green"), 20, "steady", lasting=3, clock=clock) == "green"
    assert clock.time >= 113.0
    with raises_explained(Broken, observation="only for the last 0"):
        eventually(observe, equal_to("green"), 0, "steady", lasting=3, clock=clock)


def test_a_success_close_to_the_deadline_gets_a_remark() -> None:
    clock, remarks = FakeClock(), list[str]()
    eventually(lambda _: clock.time, greater_than(108.5), 10, "slow", clock=clock, remark=remarks.append)
    assert remarks
    assert "of 10 s" in remarks[0]


def test_only_listed_exceptions_are_retried() -> None:
    clock = FakeClock()

    def observe(_: Deadline) -> int:
        raise NotYet("busy")

    with pytest.raises(NotYet):
        eventually(observe, equal_to(1), 5, "x", clock=clock)


def test_the_result_is_inconclusive_if_every_poll_fails() -> None:
    clock = FakeClock()

    def observe(_: Deadline) -> int:
        raise NotYet("no route")

    with raises_explained(Unknown, context="no route"):
        eventually(observe, equal_to(1), 5, "x", retrying=(NotYet,), clock=clock)


def test_a_failure_has_both_the_last_error_and_the_last_observation() -> None:
    clock = FakeClock()

    looks = iter([1])

    def observe(_: Deadline) -> int:
        for value in looks:
            return value
        raise NotYet("line cut")

    with pytest.raises(Broken) as broken:
        eventually(observe, equal_to(5), 3, "x", retrying=(NotYet,), clock=clock)
    assert broken.value.explanation.texts(LAST_ERROR) == ["line cut"]


def test_the_deadline_is_passed_down_and_shrinks() -> None:
    clock, left = FakeClock(), list[float]()
    with pytest.raises(Broken):
        eventually(lambda deadline: left.append(deadline.left()), equal_to(1), 4, "x", clock=clock)
    assert left[0] == pytest.approx(4)
    assert left == sorted(left, reverse=True) or left[-1] <= 1.0
    assert Deadline(5, clock).left(at_most=2) == 2


def test_a_zero_timeout_still_polls_once() -> None:
    looks = iter([7, 8])
    assert eventually(lambda _: next(looks), equal_to(7), 0, "x", clock=FakeClock()) == 7
    assert next(looks) == 8


def test_throughout_polls_for_the_whole_duration() -> None:
    clock, looks = FakeClock(), list[float]()

    def observe(_: Deadline) -> bool:
        looks.append(clock.time)
        return True

    assert throughout(observe, equal_to(True), 10, "calm", every=1, clock=clock) is True
    assert looks[0] == 100.0
    assert looks[-1] == pytest.approx(110.0)


def test_throughout_fails_at_the_first_mismatch() -> None:
    clock, sights = FakeClock(), iter([True, True, False, True])
    with raises_explained(Broken, headline=r"held for .* of 10 s"):
        throughout(lambda _: next(sights), equal_to(True), 10, "calm", every=1, clock=clock)


def test_throughout_propagates_the_error_of_a_poll() -> None:
    def observe(_: Deadline) -> bool:
        raise NotYet("blind")

    with pytest.raises(NotYet):
        throughout(observe, equal_to(True), 10, "calm", clock=FakeClock())


def test_a_final_complaint_fails_immediately() -> None:
    sights = iter([["a replica is missing"], ["a replica is missing", Final("fsync is off")], []])
    with raises_explained(Broken, headline=r"^Data can be lost\.$", observation="fsync is off"):
        eventually(lambda _: next(sights), without_complaints("no risk", list), 600, "Data can be lost")


@pytest.mark.parametrize(
    ("cause", "fails_from", "verdict"),
    [(ClusterConnectionError(), 2, Unknown), (ClusterConnectionError(), 28, Broken), (None, 2, Broken)],
)
def test_an_old_mismatch_is_inconclusive_if_the_api_server_has_been_down_since(
    cause: Exception | None, fails_from: float, verdict: type[Exception]
) -> None:
    clock = FakeClock()
    began = clock.now()

    def observe(_: Deadline) -> str:
        if clock.now() - began >= fails_from:
            raise NotYet from cause
        return "red"

    with pytest.raises(verdict):
        eventually(observe, equal_to("green"), 30, "The light is not green", retrying=(NotYet,), clock=clock)


def test_a_poll_delayed_far_beyond_the_deadline_is_inconclusive() -> None:
    clock = FakeClock()

    def throttled(_: Deadline) -> bool:
        with timed_api_call(clock):
            clock.sleep(14 if clock.time > 108 else 0)
        return clock.time > 120

    with raises_explained(Unknown, headline="the API server was too slow"):
        eventually(throttled, equal_to(True), 10, "back", clock=clock)


def test_a_poll_that_is_slow_because_of_its_own_work_is_not_late() -> None:
    clock = FakeClock()

    def reads_back(_: Deadline) -> str:
        for _record in range(300):
            with timed_api_call(clock):
                clock.sleep(0.4)
        return "all there"

    assert eventually(reads_back, equal_to("all there"), 10, "missing", clock=clock) == "all there"


@pytest.mark.parametrize(("wrong_until", "outcome"), [(0, Unknown), (108.5, Broken)])
def test_a_connection_error_during_a_matching_streak_breaks_no_promise(
    wrong_until: float, outcome: type[Exception]
) -> None:
    clock = FakeClock()

    def observe(_: Deadline) -> bool:
        if 102 < clock.time < 107.5:
            raise ClusterConnectionError("the API server is throttling")
        return clock.time > wrong_until

    with pytest.raises(outcome):
        eventually(observe, equal_to(True), 10, "calm", lasting=5, retrying=(ClusterConnectionError,), clock=clock)
