"""The chart says in words and lengths what it shows, follows the page's colours and stays small."""

from __future__ import annotations

import re
import subprocess
import sys
from dataclasses import replace
from xml.etree import ElementTree

import pytest

from holdfast.report.charts import (
    _COLOURS,
    _PROBE_COLOURS,
    FAIL,
    INFO,
    OK,
    ChartInterval,
    ChartOutage,
    ChartPoint,
    ChartSeries,
    FailoverChart,
    _duration_brackets,
    _merge_equal_outcomes,
    _time_range,
    failover_chart,
)


def points(rate: int, failing: tuple[float, float]) -> list[ChartPoint]:
    """A minute of attempts around a fault at 0."""
    times = [-15 + number / rate for number in range(60 * rate)]
    return [ChartPoint(t, FAIL if failing[0] < t < failing[1] else OK, 0.01) for t in times]


CHART = FailoverChart(
    title="Sales stood still for 21.4 to 22.1 s; promised are at most 30 s",
    series=[ChartSeries("sales <at> the entrance", points(20, (0.3, 21.7))), ChartSeries("reads", points(20, (0, 0)))],
    fault="holdfast-2 loses power",
    fault_until=40.0,
    bounds=[ChartOutage("away", ChartInterval(0.3, 21.7), ChartInterval(-0.2, 21.9), "21.40 to 22.10 s")],
    limit=30,
    allowed_by_settings=29,
    leader_before="db-0",
    leader_after="db-2",
    marks=[(20.4, "db-2 takes over")],
)


@pytest.fixture(scope="module")
def svg() -> str:
    return failover_chart(CHART)


def texts(svg: str) -> list[str]:
    return [
        "".join(element.itertext()) for element in ElementTree.fromstring(svg).iter("{http://www.w3.org/2000/svg}text")
    ]


def test_the_chart_names_the_fault_and_the_primaries(svg: str) -> None:
    shown = texts(svg)
    assert CHART.title in shown
    assert "primary before: db-0, primary now: db-2" in shown
    assert {"holdfast-2 loses power", "db-2 takes over", "seconds from the fault"} <= set(shown)
    assert "sales <at> the entrance" in shown, "names are escaped"


def test_outage_bounds_and_limits_are_labelled_with_their_duration(svg: str) -> None:
    shown = texts(svg)
    for name, length in (
        ("away", "21.40 to 22.10 s"),
        ("its settings allow", "29 s"),
        ("promised at most", "30 s"),
    ):
        assert name in shown
        assert length in shown


def test_limits_are_drawn_from_the_last_success() -> None:
    spans = {name: span for name, _, span, _ in _duration_brackets(CHART)}
    assert spans["promised at most"] == ChartInterval(-0.2, 29.8)
    assert spans["its settings allow"] == ChartInterval(-0.2, 28.8)


def test_the_axis_ends_soon_after_what_happened() -> None:
    long = [ChartPoint(float(t), FAIL if 0 < t < 20 else OK, 0.01) for t in range(-60, 300)]
    seen = replace(CHART, series=[ChartSeries("sales", long)], fault_until=300.0, marks=())
    assert _time_range(seen) == pytest.approx((-8.2, 29.8 + 6))


def test_a_long_name_is_not_cut_off() -> None:
    named = replace(CHART, series=[ChartSeries("sales at the address of the leading database", points(5, (0, 0)))])
    name = next(
        text
        for text in ElementTree.fromstring(failover_chart(named)).iter("{http://www.w3.org/2000/svg}text")
        if text.text == named.series[0].name
    )
    assert "text-anchor: end" in name.get("style", "")
    assert float(name.get("x", "0")) > len(named.series[0].name) * 5  # points for each letter, at least


def test_it_counts_the_attempts_of_each_probe(svg: str) -> None:
    assert "772 ok, 428 failed" in texts(svg)
    assert "1200 ok, 0 failed" in texts(svg)


def test_every_colour_follows_light_and_dark_mode(svg: str) -> None:
    assert "prefers-color-scheme:dark" in svg
    drawing = re.sub(r"<style>svg.*?</style>", "", svg)
    for light, _ in (*_COLOURS.values(), *_PROBE_COLOURS):
        assert light not in drawing


def test_thousands_of_attempts_stay_small_and_come_out_the_same(svg: str) -> None:
    assert len(svg) < 60_000  # measured 33 kB; a mark for each attempt would take 300 kB
    assert failover_chart(CHART) == svg


def test_equal_outcomes_are_merged_but_not_across_a_gap() -> None:
    made = [ChartPoint(t, OK, 0.01) for t in (0.0, 0.1, 0.2, 0.3, 5.0, 5.1)] + [ChartPoint(5.2, INFO, 0.01)]
    assert [(round(start, 1), round(end, 1), outcome) for start, end, outcome in _merge_equal_outcomes(made)] == [
        (0.0, 0.4, OK),
        (5.0, 5.2, OK),
        (5.2, 5.3, INFO),
    ]


@pytest.mark.parametrize(
    "chart",
    [
        FailoverChart(title="Nothing was seen", series=[ChartSeries("sales", [])], fault="cut off"),
        FailoverChart(title="One attempt", series=[ChartSeries("sales", [ChartPoint(1, FAIL, 0)])], fault="cut off"),
        FailoverChart(
            title="No probes",
            series=[],
            fault="cut off",
            limit=30,
            bounds=[ChartOutage("away", ChartInterval(0, 0), ChartInterval(0, 3), "")],
        ),
        FailoverChart(title="No outage", series=[ChartSeries("sales", points(5, (0, 0)))], fault="deleted", limit=30),
    ],
    ids=lambda chart: chart.title,
)
def test_a_chart_with_little_data_can_be_drawn(chart: FailoverChart) -> None:
    assert chart.title in texts(failover_chart(chart))


@pytest.mark.process
def test_matplotlib_is_imported_only_for_drawing() -> None:
    code = "import sys, holdfast.report.charts, holdfast.report.formatter; print('matplotlib' in sys.modules)"
    assert subprocess.run([sys.executable, "-c", code], capture_output=True, text=True).stdout.strip() == "False"
