"""The failover chart: each probe's outcomes over time, and the resulting downtime.

A plugin can attach one. The timeline that every scenario with a fault gets is in `timeline/`.
Times are seconds since the fault, on the observer's clock. Times before the fault are negative.
"""

from __future__ import annotations

import io
import math
import sys
import textwrap
import threading
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from importlib import import_module
from itertools import pairwise
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from matplotlib.axes import Axes
    from matplotlib.figure import Figure

OK, FAIL, INFO, LOST = "ok", "fail", "info", "lost"
_OUTCOME_LABELS = {OK: "ok", FAIL: "failed", INFO: "unknown", LOST: "confirmed and lost"}

# Light and dark colours; a media query in the SVG chooses between them.
_COLOURS = {
    "paper": ("#fdfdfe", "#1b1e24"),
    "ink": ("#22262d", "#e7e9ec"),
    "soft": ("#6f7782", "#9aa2ad"),
    "line": ("#d9dde2", "#3a404a"),
    "shade": ("#fdf1f0", "#32252a"),
    OK: ("#35a06a", "#3fb67c"),
    FAIL: ("#d9453d", "#f0625a"),
    INFO: ("#e5a32b", "#eeb54b"),
    LOST: ("#4a1d5e", "#f3d1ff"),
    "limit": ("#6b4fc8", "#a893f0"),
    "bar": ("#1d7fb0", "#57b4e0"),
}
# One colour for each probe's latency line. They differ from the colours of the outcomes.
_PROBE_COLOURS = (
    ("#3b6fd4", "#7aa5f5"),
    ("#8a4fbf", "#bd8cec"),
    ("#00838a", "#42bcc3"),
    ("#75706a", "#aca69f"),
    ("#b3487f", "#e688b5"),
)

_WIDTH_INCHES = 11.0  # fills the width of the report's page without scrolling
_MARGIN_BEFORE_S = 8.0  # enough to show that the service was healthy before the fault
_MARGIN_AFTER_S = 6.0  # after the last event of interest
_MAX_GAP_INTERVALS = 2.5  # a bar of equal outcomes ends after this many median intervals without a request
_BIN_S = 0.5  # the latency line shows the slowest response in each bin
_MIN_BAR_WIDTH = 1 / 400  # the narrowest visible bar, as a fraction of the chart's width
_CHAR_WIDTH = 1 / 140  # a generous estimate for small labels, as a fraction of the chart's width
_MAX_TITLE_CHARS = 150  # a longer title would shrink the whole chart
_SMALL_FONT, _NORMAL_FONT, _LARGE_FONT = 8.5, 9.5, 13.0  # points


@dataclass(frozen=True)
class ChartPoint:
    """One request of a probe: its scheduled time, its outcome (OK, FAIL, INFO or LOST) and its latency in seconds."""

    t: float
    outcome: str
    latency: float


@dataclass(frozen=True)
class ChartSeries:
    """The requests of one probe, with the name to display for it."""

    name: str
    points: Sequence[ChartPoint]


@dataclass(frozen=True)
class ChartInterval:
    """A time interval on the chart, in seconds."""

    start: float
    end: float

    @property
    def length(self) -> float:
        return self.end - self.start


@dataclass(frozen=True)
class ChartOutage:
    """The lower and upper bound of one outage, and its label. `upper.end` is infinite if no recovery was observed."""

    name: str
    lower: ChartInterval
    upper: ChartInterval
    label: str


@dataclass(frozen=True)
class FailoverChart:
    """The data of a failover chart. Fields that are None are not drawn.

    `limit` is the promised maximum downtime, and `allowed_by_settings` is the downtime that the live settings allow.
    Both are in seconds, and are drawn from the start of the first outage's upper bound.
    """

    title: str
    series: Sequence[ChartSeries]
    fault: str
    fault_until: float | None = None
    limit: float | None = None
    allowed_by_settings: float | None = None
    leader_before: str = ""
    leader_after: str = ""
    marks: Sequence[tuple[float, str]] = field(default_factory=tuple)
    bounds: Sequence[ChartOutage] = ()
    latency_limit: float | None = None  # the promised maximum latency, in seconds


@contextmanager
def _new_figure(height: float) -> Iterator[Figure]:
    """Yield an empty matplotlib figure that renders to reproducible SVG. `height` is in inches."""
    import matplotlib  # takes half a second, so it is imported on demand
    from matplotlib.backends.backend_svg import FigureCanvasSVG
    from matplotlib.figure import Figure

    with matplotlib.rc_context({"svg.fonttype": "none", "svg.hashsalt": "holdfast", "font.family": "sans-serif"}):
        figure = Figure(figsize=(_WIDTH_INCHES, height), facecolor=_colour("paper"))
        FigureCanvasSVG(figure)
        yield figure


def failover_chart(chart: FailoverChart) -> str:
    """Render the chart as an SVG that is small enough to attach to every scenario. Labels remain text."""
    brackets = _duration_brackets(chart)
    heights = [0.42 * len(chart.series) + 0.25, 1.15, 0.36 * len(brackets) + 0.2]  # of the three panels, in inches
    with _new_figure(sum(heights) + 1.85) as figure:
        top = 1 - 1.15 / figure.get_figheight()  # below title, subtitle and two lines of labels
        bottom = 0.48 / figure.get_figheight()
        grid = figure.add_gridspec(
            3, 1, height_ratios=heights, left=0.185, right=0.975, top=top, bottom=bottom, hspace=0.16
        )
        outcome_axes, latency_axes, duration_axes = (figure.add_subplot(grid[row]) for row in range(3))
        time_range = _time_range(chart)
        for axes in (outcome_axes, latency_axes, duration_axes):
            _style_axes(axes, time_range)
        _draw_outcomes(outcome_axes, chart, time_range)
        _draw_latency(latency_axes, chart)
        _draw_durations(duration_axes, brackets, chart.bounds)
        _draw_fault((outcome_axes, latency_axes, duration_axes), chart)
        _draw_titles(figure, chart)
        return _to_svg(figure)


def _to_svg(figure: Figure) -> str:
    """Render a figure as an SVG that fits its longest labels and follows the page's light or dark mode."""
    svg = io.StringIO()
    metadata = {"Date": None, "Creator": "holdfast"}
    figure.savefig(
        svg, format="svg", facecolor=_colour("paper"), metadata=metadata, bbox_inches="tight", pad_inches=0.2
    )
    return _add_dark_mode(svg.getvalue())


def _colour(name: str) -> str:
    """Return the light-mode hex code of a named colour."""
    return _COLOURS[name][0]


def _time_range(chart: FailoverChart) -> tuple[float, float]:
    """Return the start and end of the time axis, cropped so that a long observation does not dwarf the outage."""
    points: list[ChartPoint] = []
    for series in chart.series:
        points.extend(series.points)
    times = [point.t for point in points] or [0.0]
    ends = [0.0, *(point.t for point in points if point.outcome != OK), *(at for at, _ in chart.marks)]
    ends += [span.end for _, _, span, _ in _duration_brackets(chart)]
    starts = [0.0, *(span.start for _, _, span, _ in _duration_brackets(chart))]
    starts += [point.t for point in points if point.outcome == LOST]
    begin = max(min(times), min(starts) - _MARGIN_BEFORE_S)
    return begin, max(min(max(times), max(ends) + _MARGIN_AFTER_S), max(ends) + 1, begin + 1)


def _style_axes(axes: Axes, time_range: tuple[float, float]) -> None:
    """Give a panel its time range and the common style: no frame, and light vertical grid lines."""
    axes.set_xlim(*time_range)
    axes.set_facecolor("none")
    axes.tick_params(colors=_colour("soft"), labelsize=_SMALL_FONT, length=0)
    for side in axes.spines.values():
        side.set_visible(False)
    axes.grid(axis="x", color=_colour("line"), linewidth=0.6)
    axes.set_axisbelow(True)


def _draw_outcomes(axes: Axes, chart: FailoverChart, time_range: tuple[float, float]) -> None:
    """Draw a horizontal bar for each probe, coloured by the outcomes of its requests over time."""
    min_width = (time_range[1] - time_range[0]) * _MIN_BAR_WIDTH
    for row, series in enumerate(chart.series):
        for outcome in (OK, INFO, FAIL, LOST):  # what went wrong is drawn last, so that nothing hides it
            runs = [run for run in _merge_equal_outcomes(series.points) if run[2] == outcome]
            spans = [(start, max(end - start, min_width)) for start, end, _ in runs]
            axes.broken_barh(spans, (row - 0.3, 0.6), color=_colour(outcome), linewidth=0)
        counts = Counter(point.outcome for point in series.points)
        caption = ", ".join(
            f"{counts[outcome]} {label}"
            for outcome, label in _OUTCOME_LABELS.items()
            if counts[outcome] or outcome in (OK, FAIL)
        )
        axes.text(
            -0.012, row - 0.13, series.name, transform=axes.get_yaxis_transform(), ha="right", va="center",
            fontsize=_NORMAL_FONT, color=_probe_colour(row), fontweight="bold",
        )  # fmt: skip
        axes.text(
            -0.012, row + 0.24, caption, ha="right",
            transform=axes.get_yaxis_transform(), va="center", fontsize=7, color=_colour("soft"),
        )  # fmt: skip
    axes.set_ylim(len(chart.series) - 0.4, -0.6)
    axes.set_yticks([])
    axes.tick_params(labelbottom=False)


def _merge_equal_outcomes(points: Sequence[ChartPoint]) -> list[tuple[float, float, str]]:
    """Merge consecutive requests with the same outcome into (start, end, outcome), to keep the SVG small."""
    ordered = sorted(points, key=lambda point: point.t)
    if not ordered:
        return []
    intervals = sorted(later.t - earlier.t for earlier, later in pairwise(ordered))
    median_interval = intervals[len(intervals) // 2] if intervals else 0.0
    runs: list[tuple[float, float, str]] = []
    for point in ordered:
        if runs and runs[-1][2] == point.outcome and point.t - runs[-1][1] <= median_interval * _MAX_GAP_INTERVALS:
            runs[-1] = (runs[-1][0], point.t + median_interval, point.outcome)
        else:
            runs.append((point.t, point.t + median_interval, point.outcome))
    return runs


def _draw_latency(axes: Axes, chart: FailoverChart) -> None:
    """Plot the highest latency in each half second. Failed requests count only if the chart has a latency limit."""
    limit = chart.latency_limit
    slowest = max(0.1, limit or 0.0)
    for row, series in enumerate(chart.series):
        bins: dict[int, float] = {}
        for point in series.points:
            if point.outcome != OK and not limit:
                continue
            index = math.floor(point.t / _BIN_S)
            bins[index] = max(bins.get(index, 0.0), point.latency)
            slowest = max(slowest, point.latency)
        line = []
        for index in sorted(bins):
            line.append(((index + 0.5) * _BIN_S, bins[index]))
            if index + 1 not in bins:  # an empty bin leaves a gap in the line
                line.append((math.nan, math.nan))
        axes.plot(
            [t for t, _ in line], [y for _, y in line], color=_probe_colour(row), linewidth=1.3, solid_joinstyle="round"
        )
    if limit:
        axes.axhline(limit, color=_colour("limit"), linewidth=1.2, linestyle=(0, (4, 2)))
        axes.text(
            1, limit, f"a response is promised within {limit:g} s", transform=axes.get_yaxis_transform(), ha="right",
            va="bottom", fontsize=_SMALL_FONT, color=_colour("limit"),
        )  # fmt: skip
    axes.set_yscale("log")
    axes.set_ylim(0.001, max(slowest * 1.5, 1.0))
    ticks = [tick for tick in (0.001, 0.01, 0.1, 1.0, 10.0) if tick <= max(slowest * 1.5, 1.0)]
    axes.set_yticks(ticks, ["1 ms", "10 ms", "100 ms", "1 s", "10 s"][: len(ticks)])
    axes.minorticks_off()
    axes.grid(axis="y", color=_colour("line"), linewidth=0.6)
    axes.tick_params(labelbottom=False)
    axes.text(
        -0.07, 0.5, "slowest\nresponse" if limit else "slowest\nsuccess", transform=axes.transAxes, ha="right",
        va="center", fontsize=_SMALL_FONT, color=_colour("soft"),
    )  # fmt: skip


Bracket = tuple[str, str, ChartInterval, str]  # the row's name, its colour, its interval, and the label after it


def _duration_brackets(chart: FailoverChart) -> list[Bracket]:
    """Return the durations to draw below each other for comparison: the measured outages, then their limits."""
    brackets: list[Bracket] = []
    for outage in chart.bounds:
        span = outage.upper if math.isfinite(outage.upper.end) else outage.lower
        brackets.append((outage.name, INFO, span, outage.label))
    start = chart.bounds[0].upper.start if chart.bounds else 0.0
    if chart.allowed_by_settings is not None:
        allowed = ChartInterval(start, start + chart.allowed_by_settings)
        brackets.append(("its settings allow", "bar", allowed, f"{chart.allowed_by_settings:g} s"))
    if chart.limit is not None:
        brackets.append(("promised at most", "limit", ChartInterval(start, start + chart.limit), f"{chart.limit:g} s"))
    return brackets


def _draw_durations(axes: Axes, brackets: Sequence[Bracket], outages: Sequence[ChartOutage]) -> None:
    """Draw each duration as a bracket on the time axis.

    The first brackets are the upper bounds of the outages. Their lower bounds are drawn as filled bars inside them.
    """
    for row, outage in enumerate(outages):
        axes.broken_barh(
            [(outage.lower.start, outage.lower.length)], (row - 0.17, 0.34), color=_colour(FAIL), lw=0, zorder=3
        )
    for row, (name, colour, span, text) in enumerate(brackets):
        text_colour = _colour("ink" if row < len(outages) else colour)
        axes.plot([span.start, span.end], [row, row], color=_colour(colour), linewidth=2.2, solid_capstyle="butt")
        for end in (span.start, span.end):
            axes.plot([end, end], [row - 0.24, row + 0.24], color=_colour(colour), linewidth=2.2, solid_capstyle="butt")
        axes.annotate(
            text, (span.end, row), (6, 0), textcoords="offset points", va="center", fontsize=_NORMAL_FONT,
            color=text_colour, fontweight="bold", annotation_clip=False,
        )  # fmt: skip
        axes.text(
            -0.012, row, name, transform=axes.get_yaxis_transform(), ha="right", va="center", fontsize=_NORMAL_FONT,
            color=text_colour,
        )  # fmt: skip
    axes.set_ylim(max(len(brackets), 1) - 0.4, -0.6)
    axes.set_yticks([])
    axes.set_xlabel("seconds from the fault", fontsize=_SMALL_FONT, color=_colour("soft"), labelpad=4)


def _draw_fault(panels: Sequence[Axes], chart: FailoverChart) -> None:
    """Mark the fault and other events with vertical lines in every panel, and label them above the first."""
    for axes in panels:
        axes.axvline(0, color=_colour(FAIL), linewidth=1.4)
        if chart.fault_until is not None:
            axes.axvspan(0, chart.fault_until, color=_colour("shade"), linewidth=0, zorder=0)
        for at, _ in chart.marks:
            axes.axvline(at, color=_colour("soft"), linewidth=1, linestyle=(0, (3, 2)))
    left, right = panels[0].get_xlim()
    label_ends = [-math.inf, -math.inf]  # where the last label ends in each of the two lines
    for at, text in sorted(((0.0, chart.fault), *chart.marks)):
        line = 0 if at >= label_ends[0] else 1
        label_ends[line] = at + len(text) * _CHAR_WIDTH * (right - left)
        panels[0].annotate(
            text, (at, 1), (3 if at else 0, 4 + 11 * line), xycoords=("data", "axes fraction"),
            textcoords="offset points", fontsize=_SMALL_FONT, color=_colour("soft" if at else FAIL), ha="left",
            va="bottom", annotation_clip=False,
        )  # fmt: skip


def _draw_titles(figure: Any, chart: FailoverChart) -> None:
    """Draw the title, the names of the old and the new primary, and the legend."""
    height = figure.get_figheight()
    leaders = []
    if chart.leader_before:
        leaders.append(f"primary before: {chart.leader_before}")
    if chart.leader_after:
        leaders.append(f"primary now: {chart.leader_after}")
    title = textwrap.shorten(chart.title, _MAX_TITLE_CHARS, placeholder=" ...")
    figure.text(
        0.02, 1 - 0.3 / height, title, fontsize=_LARGE_FONT, fontweight="bold", color=_colour("ink"), va="center"
    )
    figure.text(0.02, 1 - 0.58 / height, ", ".join(leaders), fontsize=_NORMAL_FONT, color=_colour("soft"), va="center")
    outcomes = {OK, FAIL}
    for series in chart.series:
        outcomes.update(point.outcome for point in series.points)
    right = 0.975
    for outcome, label in reversed(_OUTCOME_LABELS.items()):
        if outcome in outcomes:
            figure.text(
                right,
                1 - 0.58 / height,
                f"■ {label}",
                fontsize=_SMALL_FONT,
                color=_colour(outcome),
                va="center",
                ha="right",
            )
            right -= (len(label) + 4) * _CHAR_WIDTH * 0.85


def _probe_colour(row: int) -> str:
    return _PROBE_COLOURS[row % len(_PROBE_COLOURS)][0]


def _add_dark_mode(svg: str) -> str:
    """Replace the light colours in an SVG with CSS variables that change in dark mode."""
    colours = [*_COLOURS.values(), *_PROBE_COLOURS]
    for number, (light, _) in enumerate(colours):
        svg = svg.replace(light, f"var(--i{number})")
    light_page = ";".join(f"--i{number}:{light}" for number, (light, _) in enumerate(colours))
    dark_page = ";".join(f"--i{number}:{dark}" for number, (_, dark) in enumerate(colours))
    style = f"<style>svg{{{light_page}}}@media(prefers-color-scheme:dark){{svg{{{dark_page}}}}}</style>"
    head, mark, rest = svg.partition("<defs>")
    return f"{head}{style}{mark}{rest}"


def preload_matplotlib() -> None:
    """Import matplotlib in a background thread, so that the first chart does not delay a verdict by a second."""
    if "matplotlib" not in sys.modules:
        threading.Thread(target=import_module, args=["matplotlib.figure"], name="charts").start()
