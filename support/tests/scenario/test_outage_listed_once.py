"""Failures with less than five seconds of success between them are listed as one outage."""

from __future__ import annotations

from dataclasses import replace

import pytest

from holdfast.facts.outages import describe_outage, format_outage_duration
from holdfast.scenario.judging.outages import longest_gaps, unreported_outages
from holdfast.scenario.traffic import Traffic
from holdfast.verdicts.attempts import Attempt
from support.tests.controls.customers import FAULT, attempts, ended, finished, specified

FLAPPING = [(30, 32), (33, 35.5), (36, 38), (39, 41), (42, 43)]


def traffic_with(failing: dict[str, list[tuple[float, float]]]) -> Traffic:
    """Return 120 seconds of traffic whose probes fail in these periods."""
    sent: list[Attempt] = []
    for probe, periods in failing.items():
        for attempt in attempts(probe):
            fails = any(start <= attempt.start < end for start, end in periods)
            sent.append(replace(attempt, outcome="fail") if fails else attempt)
    run = ended(sent)
    run.journal.marks["before"] = FAULT
    leading, *beside = failing
    names = {probe: probe for probe in failing}
    return specified(finished(Traffic(run, "", leading)), peer_probes=beside, titles=names, groups=names)


def test_a_release_and_its_rollback_are_two_outages() -> None:
    release, rollback = unreported_outages(traffic_with({"looks": [*FLAPPING, (110, 112), (113, 120)]}))
    assert (format_outage_duration(release), release.successes_between) == ("12.85 to 13.15 s", 35)
    assert "failed, on and off for 12.85" in describe_outage(release)
    assert format_outage_duration(rollback) == "at least 9.85 s with no recovery observed"


@pytest.mark.parametrize(("success_s", "count"), [(4.5, 1), (5.5, 2)])
def test_five_seconds_of_success_end_an_outage(success_s: float, count: int) -> None:
    assert len(unreported_outages(traffic_with({"looks": [(30, 32), (32 + success_s, 40)]}))) == count


def test_paths_of_one_endpoint_share_an_outage_and_another_endpoint_has_its_own() -> None:
    outages = unreported_outages(traffic_with({"looks": [(30, 34)], "looks-2": [(33, 38)], "outside": [(30, 32)]}))
    rows = [(outage.who, format_outage_duration(outage)) for outage in outages]
    assert rows == [("looks and looks-2", "7.85 to 8.15 s"), ("outside", "1.85 to 2.15 s")]


def test_a_judged_gap_keeps_its_figure_and_names_the_outage_around_it() -> None:
    traffic = traffic_with({"looks": FLAPPING})
    traffic.step_results.gap_limit_s = 3.0
    (outage,) = unreported_outages(traffic)
    assert (format_outage_duration(outage), outage.intermittent_s) == ("2.35 to 2.65 s", pytest.approx(12.85))


@pytest.mark.parametrize("limit", [None, 1.0])
def test_only_one_outage_of_a_probe_is_not_over(limit: float | None) -> None:
    traffic = traffic_with({"looks": [(30, 40), (118, 120)]})
    traffic.step_results.gap_limit_s = limit
    assert sum(outage.most is None for outage in unreported_outages(traffic)) == 1


def test_the_warm_up_for_a_second_fault_does_not_change_the_outage_of_the_first() -> None:
    traffic = traffic_with({"looks": [(FAULT + 5, FAULT + 5.5)]})
    traffic.run.journal.warm_up_ended_at = FAULT + 5.5
    gap = longest_gaps(traffic, FAULT)["looks"]
    assert (gap.lower, gap.upper) == pytest.approx((0.35, 0.65))
    (outage,) = unreported_outages(traffic)
    assert format_outage_duration(outage) == "0.35 to 0.65 s"
