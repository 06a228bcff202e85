"""The autoscaling chart of a load spike: request rate, replicas and latency.

Times are seconds since the start of the spike.
"""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from holdfast.report.charts import (
    _LARGE_FONT,
    _NORMAL_FONT,
    _SMALL_FONT,
    FAIL,
    OK,
    ChartPoint,
    ChartSeries,
    _colour,
    _new_figure,
    _probe_colour,
    _style_axes,
    _to_svg,
)

if TYPE_CHECKING:
    from matplotlib.axes import Axes

_HEIGHT_INCHES = 6.4
_BIN_S = 2.0  # the request rate and the latency percentile are computed per bin
_PERCENTILE = 0.95


@dataclass(frozen=True)
class ReplicaPoint:
    """The replica counts at one moment. `need` is the count that the usage requires, or None without metrics."""

    t: float
    desired: int
    ready: int
    need: int | None = None


@dataclass(frozen=True)
class GrowthChart:
    """The data of an autoscaling chart."""

    title: str
    demand: Sequence[ChartSeries]
    sizes: Sequence[ReplicaPoint]
    min_replicas: int
    max_replicas: int
    spike_end: float
    limit: float  # the promised maximum latency, in seconds
    marks: Mapping[float, str] = field(default_factory=dict)


def growth_chart(chart: GrowthChart) -> str:
    """Render the request rate, the replica counts and the latency during a load spike as SVG."""
    with _new_figure(_HEIGHT_INCHES) as figure:
        grid = figure.add_gridspec(
            3, 1, height_ratios=[1, 1.1, 1], left=0.125, right=0.975, top=0.86, bottom=0.09, hspace=0.32
        )
        rate_axes, replica_axes, latency_axes = (figure.add_subplot(grid[row]) for row in range(3))
        time_range = _time_range(chart)
        for axes in (rate_axes, replica_axes, latency_axes):
            _style_axes(axes, time_range)
            axes.axvspan(0, chart.spike_end, color=_colour("shade"), linewidth=0, zorder=0)
            for at in chart.marks:
                axes.axvline(at, color=_colour("soft"), linewidth=1, linestyle=(0, (3, 2)))
        _draw_request_rate(rate_axes, chart)
        _draw_replicas(replica_axes, chart)
        _draw_latency(latency_axes, chart)
        figure.text(
            0.02, 0.955, chart.title, fontsize=_LARGE_FONT, fontweight="bold", color=_colour("ink"), va="center"
        )
        return _to_svg(figure)


def _time_range(chart: GrowthChart) -> tuple[float, float]:
    """Return the start and end of a time axis that covers the spike and all data points."""
    times = [point.t for point in chart.sizes]
    for series in chart.demand:
        times.extend(point.t for point in series.points)
    return min([0.0, *times]), max([1.0, chart.spike_end, *times])


def _set_y_label(axes: Axes, text: str) -> None:
    axes.set_ylabel(text, fontsize=_SMALL_FONT, color=_colour("soft"))


def _group_into_bins(points: Sequence[ChartPoint]) -> dict[int, list[ChartPoint]]:
    """Group requests into time bins of `_BIN_S` seconds. The keys are the bins' indexes, in ascending order."""
    bins: dict[int, list[ChartPoint]] = {}
    for point in points:
        bins.setdefault(math.floor(point.t / _BIN_S), []).append(point)
    return dict(sorted(bins.items()))


def _draw_request_rate(axes: Axes, chart: GrowthChart) -> None:
    """Plot the successful requests per second, stacked by probe, with the failed ones on top in red."""
    all_points: list[ChartPoint] = []
    for series in chart.demand:
        all_points.extend(series.points)
    all_bins = _group_into_bins(all_points)
    times = [(index + 0.5) * _BIN_S for index in all_bins]
    floor = [0.0] * len(all_bins)
    for row, series in enumerate(chart.demand):
        successes = _group_into_bins([point for point in series.points if point.outcome == OK])
        success_rates = [len(successes.get(index, ())) / _BIN_S for index in all_bins]
        top = [base + rate for base, rate in zip(floor, success_rates, strict=True)]
        axes.fill_between(
            times, floor, top, step="mid", color=_probe_colour(row), alpha=0.55, linewidth=0, label=series.name
        )
        floor = top
    failures = _group_into_bins([point for point in all_points if point.outcome != OK])
    if failures:
        failure_rates = [len(failures.get(index, ())) / _BIN_S for index in all_bins]
        top = [base + rate for base, rate in zip(floor, failure_rates, strict=True)]
        axes.fill_between(times, floor, top, step="mid", color=_colour(FAIL), linewidth=0, label="not answered")
    axes.set_ylim(0, None)
    axes.tick_params(labelbottom=False)
    _set_y_label(axes, "requests per second")
    _draw_legend(axes)
    for at, text in chart.marks.items():
        axes.annotate(
            text, (at, 1), (3, 4), xycoords=("data", "axes fraction"), textcoords="offset points",
            fontsize=_SMALL_FONT, color=_colour("soft"), annotation_clip=False,
        )  # fmt: skip


def _draw_replicas(axes: Axes, chart: GrowthChart) -> None:
    """Plot the needed, desired and ready replicas, with the agreed minimum and maximum."""
    times = [point.t for point in chart.sizes]
    for bound, label in ((chart.min_replicas, ""), (chart.max_replicas, "agreed at least and at most")):
        axes.axhline(bound, color=_colour("limit"), linewidth=1.2, linestyle=(0, (5, 3)), label=label)
    needs = [math.nan if point.need is None else point.need for point in chart.sizes]
    axes.step(times, needs, where="post", color=_colour("soft"), linewidth=1.2, linestyle=(0, (2, 2)), label="needed")
    desired = [point.desired for point in chart.sizes]
    axes.step(times, desired, where="post", color=_colour("bar"), linewidth=1.6, label="desired")
    ready = [point.ready for point in chart.sizes]
    axes.step(times, ready, where="post", color=_colour(OK), linewidth=2.4, label="serving")
    axes.set_ylim(0, chart.max_replicas + 1)
    axes.set_yticks(range(chart.max_replicas + 2))
    axes.tick_params(labelbottom=False)
    _set_y_label(axes, "replicas")
    _draw_legend(axes)


def _draw_latency(axes: Axes, chart: GrowthChart) -> None:
    """Plot the 95th percentile latency of each probe's successful requests, and the limit."""
    for row, series in enumerate(chart.demand):
        bins = _group_into_bins([point for point in series.points if point.outcome == OK])
        percentiles = []
        for points in bins.values():
            latencies = sorted(point.latency for point in points)
            percentiles.append(latencies[min(len(latencies) - 1, int(len(latencies) * _PERCENTILE))])
        axes.plot([(index + 0.5) * _BIN_S for index in bins], percentiles, color=_probe_colour(row), linewidth=1.3)
    axes.axhline(chart.limit, color=_colour("limit"), linewidth=1.2, linestyle=(0, (5, 3)), label="promised at most")
    _draw_legend(axes)
    axes.set_yscale("log")
    axes.set_ylim(0.001, chart.limit * 3)
    axes.set_yticks([0.001, 0.01, 0.1, 1.0], ["1 ms", "10 ms", "100 ms", "1 s"])
    axes.minorticks_off()
    axes.grid(axis="y", color=_colour("line"), linewidth=0.6)
    _set_y_label(axes, "95 % answered within")
    axes.set_xlabel("seconds from the start of the load spike", fontsize=_SMALL_FONT, color=_colour("soft"), labelpad=4)


def _draw_legend(axes: Axes) -> None:
    """Draw the legend above the panel, where it covers no data."""
    legend = axes.legend(
        loc="lower left", bbox_to_anchor=(0, 0.96), ncols=4, fontsize=_NORMAL_FONT, frameon=False, borderaxespad=0
    )
    for text in legend.get_texts():
        text.set_color(_colour("ink"))
