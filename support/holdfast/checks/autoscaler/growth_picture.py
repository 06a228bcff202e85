"""Builds the report's chart of a load peak from samples and attempts."""

from __future__ import annotations

from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.checks.autoscaler.peak_record import LoadPeak
from holdfast.report.attach import attach_svg
from holdfast.report.charts import FAIL, OK, ChartPoint, ChartSeries
from holdfast.report.growth_chart import GrowthChart, SizePoint, growth_chart
from holdfast.verdicts.attempts import Attempt

_LIMIT_S = 2.0  # latency limit that the chart draws


def attach(story: LoadPeak) -> None:
    """Attaches a chart of load, replicas and latency over time."""
    attach_svg("Load, replicas and latency", growth_chart(chart_of(story)))


def chart_of(story: LoadPeak) -> GrowthChart:
    run, zero = story.traffic.run, story.began
    customers = [_point(one, run.to_suite_time(0.0) - zero) for one in story.traffic.attempts(story.traffic.leading)]
    # The load generator reports the cluster's wall-clock time; the clocks differ only by an offset.
    wall = SYSTEM_CLOCK.now() - story.system.cluster.now().timestamp()
    load = [_point(one, wall - zero) for one in (story.result.attempts if story.result else ())]
    agreed = story.system.profile.autoscaler
    sizes = [SizePoint(one.at - zero, one.desired, len(one.ready), one.need or None) for one in story.samples]
    marks = {story.reached - zero: "smallest size again"} if story.reached else {}
    return GrowthChart(
        title=f"A rush of customers: {len(story.before)} instances, then {story.peak}",
        demand=[ChartSeries("customers at their pace", customers), ChartSeries("the load peak", load)],
        sizes=sizes,
        smallest=agreed.min,
        largest=agreed.max,
        rush_until=max(story.ended - zero, 0.0),
        limit=_LIMIT_S,
        marks=marks,
    )


def _point(attempt: Attempt, shift: float) -> ChartPoint:
    return ChartPoint(attempt.planned + shift, OK if attempt.ok else FAIL, attempt.end - attempt.planned)
