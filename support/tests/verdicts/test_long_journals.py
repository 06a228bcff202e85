"""Verdicts on synthetic journals of long runs: with gaps in the measurement, and with hundreds of outages."""

from __future__ import annotations

import json
import random
from collections.abc import Callable
from typing import Any
from unittest.mock import patch

import pytest

from holdfast.observer.agent.write_budget import FULL_RATE_JOURNEYS, WriteBudget
from holdfast.scenario.judging.outages import longest_gaps, unreported_outages
from holdfast.scenario.judging.timeline import build_timeline
from holdfast.scenario.traffic import Traffic
from holdfast.verdicts.attempts import Attempt, Journal
from holdfast.verdicts.gaps import find_success_gaps, longest_success_gap
from holdfast.verdicts.interruptions import find_interruptions
from holdfast.verdicts.unobserved import UnobservedPeriod
from holdfast.verdicts.verdict import measure
from support.tests.controls.control import fake

CHANGE_AT = 30.0


def traffic_of(
    seconds: int, is_down: Callable[[float], bool], gap: tuple[float, float] = (0, 0), rate: int = 10
) -> Traffic:
    """Return stopped traffic whose requests take 10 ms each. None is sent in the `gap`."""
    events: list[dict[str, Any]] = [
        {"event": "begin", "at": 0, "rates": {"looks": rate}},
        {"event": "mark", "name": "change", "at": CHANGE_AT},
    ]
    for seq in range(seconds * rate):
        at, identity = seq / rate, {"probe": "looks", "seq": seq}
        if not gap[0] < at < gap[1]:
            events.append({"event": "intent", **identity, "planned": at, "start": at})
            events.append(
                {"event": "outcome", **identity, "end": at + 0.01, "outcome": "fail" if is_down(at) else "ok"}
            )
    if gap[1]:
        events.append({"event": "unobserved", "name": "first", "start": gap[0], "end": gap[1], "reason": "of a test"})
    journal = Journal()
    journal.feed("\n".join(map(json.dumps, [*events, {"event": "end", "reason": "over"}])).encode())
    traffic = Traffic(fake(journal=journal, stop=lambda _: journal, to_suite_time=float), "", "looks")
    traffic.stop()
    return traffic


@pytest.mark.parametrize(
    ("down", "gap", "limit", "verdict"),
    [
        pytest.param((0, 0), (50, 58), 10, "kept", id="the gap fits"),
        pytest.param((0, 0), (50, 58), 5, "inconclusive", id="the gap is longer"),
        pytest.param((0, 0), (80, 100), 10, "inconclusive", id="the measurement never resumes"),
        pytest.param((46, 51), (50, 58), 10, "inconclusive", id="an outage may continue in the gap"),
        pytest.param((49, 59), (50, 58), 5, "inconclusive", id="failures on both sides prove nothing between"),
        pytest.param((35, 42), (50, 58), 5, "broken", id="broken anyway"),
    ],
)
def test_a_gap_counts_towards_the_upper_bound_only(
    down: tuple[int, int], gap: tuple[int, int], limit: int, verdict: str
) -> None:
    traffic = traffic_of(100, lambda at: down[0] <= at < down[1], gap)
    assert measure(traffic.stop(), "looks", CHANGE_AT).judge(limit).kind == verdict
    longest = longest_gaps(traffic, CHANGE_AT)["looks"]
    published = unreported_outages(traffic)[0]
    for lower, upper in ((longest.lower, longest.upper), (published.least, published.most)):
        assert (lower > limit, upper <= limit) == (verdict == "broken", verdict == "kept")


def test_an_hour_with_hundreds_of_outages_is_not_read_for_each_and_keeps_exact_bounds() -> None:
    traffic = traffic_of(3600, lambda at: at > CHANGE_AT and (5 <= at % 20 < 7 or 1805 <= at < 1810), rate=2)
    with patch.object(Journal, "attempts", autospec=True, side_effect=Journal.attempts) as reads:
        outages = unreported_outages(traffic)
    assert (len(outages), reads.call_count) == (178, 2)  # once for the outages, and once for our own load
    assert (outages[0].least, outages[0].most) == pytest.approx((4.49, 5.51))
    assert len(build_timeline([], [traffic]).lanes[0].buckets) <= 161


@pytest.mark.parametrize("seed", range(30))
def test_leaving_out_ordinary_gaps_changes_no_result(seed: int) -> None:
    choose = random.Random(seed)
    bad_share = choose.choice([0, 0.01, 0.1])
    unobserved = [UnobservedPeriod(40, 43, "of a test")] if seed % 2 else []
    attempts = []
    for seq in range(1000):
        start = seq / 10 + choose.random() / 20
        seconds = choose.choice([0.6, 3]) if choose.random() < bad_share else choose.random() / 10
        outcome = "fail" if choose.random() < bad_share else "ok"
        attempts.append(Attempt("looks", seq, start, start, start + seconds, outcome))

    every = find_success_gaps(attempts, 5, unobserved)
    notable = find_success_gaps(attempts, 5, unobserved, only_notable=True)
    assert len(notable) < len(every) / 2
    assert longest_success_gap(notable) == longest_success_gap(every)
    assert find_interruptions({"looks": notable}, unobserved) == find_interruptions({"looks": every}, unobserved)


def test_the_default_number_of_journeys_lasts_for_hours() -> None:
    budget, left, left_by_hour = WriteBudget(12000), 12000, []
    for slot in range(1, 4 * 36000 + 1):
        left -= bool(budget.take_slot(slot / 10, left))
        if slot == FULL_RATE_JOURNEYS:
            assert left == 12000 - slot
        if slot % 36000 == 0:
            left_by_hour.append(left)
    assert 6500 < left_by_hour[0] < 7000
    assert left_by_hour[-1] > 2000
