"""Builds the report's chart of a load peak from samples and attempts."""

from __future__ import annotations

from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.checks.autoscaler.peak_record import LoadPeak
from holdfast.report.attach import attach_svg
from holdfast.report.charts import FAIL, OK, ChartPoint, ChartSeries
from holdfast.report.growth_chart import GrowthChart, ReplicaPoint, growth_chart
from holdfast.verdicts.attempts import Attempt

_LIMIT_S = 2.0  # latency limit that the chart draws


def attach(load_peak: LoadPeak) -> None:
    """Attach a chart of load, replicas and latency over time to the report."""
    attach_svg("Load, replicas and latency", growth_chart(build_chart(load_peak)))


def build_chart(load_peak: LoadPeak) -> GrowthChart:
    """Build the chart of requests and replica counts, with times counted from the start of the load peak."""
    run, start = load_peak.traffic.run, load_peak.began
    customers = [
        _chart_point(attempt, run.to_suite_time(0.0) - start)
        for attempt in load_peak.traffic.attempts(load_peak.traffic.leading)
    ]
    # The load generator reports the cluster's wall-clock time; the clocks differ only by an offset.
    clock_offset = SYSTEM_CLOCK.now() - load_peak.system.cluster.now().timestamp()
    load = [
        _chart_point(attempt, clock_offset - start)
        for attempt in (load_peak.result.attempts if load_peak.result else ())
    ]
    bounds = load_peak.system.profile.autoscaler
    sizes = [
        ReplicaPoint(sample.at - start, sample.desired, len(sample.ready), sample.required or None)
        for sample in load_peak.samples
    ]
    marks = {load_peak.scaled_down_at - start: "back at minReplicas"} if load_peak.scaled_down_at else {}
    return GrowthChart(
        title=f"A load spike: {len(load_peak.initial_pods)} replicas, then {load_peak.max_desired}",
        demand=[ChartSeries("steady traffic", customers), ChartSeries("the load peak", load)],
        sizes=sizes,
        min_replicas=bounds.min,
        max_replicas=bounds.max,
        spike_end=max(load_peak.ended - start, 0.0),
        limit=_LIMIT_S,
        marks=marks,
    )


def _chart_point(attempt: Attempt, shift: float) -> ChartPoint:
    """Convert a request to a point with its outcome and latency, `shift` seconds after its scheduled start."""
    return ChartPoint(attempt.planned + shift, OK if attempt.ok else FAIL, attempt.end - attempt.planned)
