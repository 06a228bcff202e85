"""Draws a timeline as SVG.

Horizontal positions are percentages and vertical ones are pixels, so the drawing fits any width and its text keeps its
size. Successes rise above a line and failures hang below it, so they can be told apart without colour.
"""

from __future__ import annotations

import html
import math
import textwrap
from collections.abc import Sequence
from dataclasses import dataclass, field

from holdfast.report.redaction import redact, replace_control_characters
from holdfast.report.timeline.model import (
    ChangeLane,
    DowntimeSpan,
    FaultTimeline,
    RequestLane,
    TimelineEvent,
    format_offset,
)

LIGHT_COLOURS = """--paper:#fff;--shade:#f4f5f7;--ink:#1f242b;--soft:#5b6470;--line:#d9dde2;--good:#1e7a46;
--bad:#be2b20;--open:#8f5c00;--link:#1f5fa8;--served:#9bd4b2;--limit:#6b4fc8"""
DARK_COLOURS = """--paper:#1b1e24;--shade:#262a32;--ink:#e7e9ec;--soft:#a3abb6;--line:#3a404a;--good:#52c78e;
--bad:#ff7d73;--open:#eeb54b;--link:#86b9f2;--served:#2b6a4a;--limit:#b7a5f5"""
TIMELINE_STYLE = """
.timeline{font:12px system-ui,sans-serif;color:var(--ink);background:var(--paper)}
.timeline text{fill:currentColor;stroke:var(--paper);stroke-width:4px;stroke-linejoin:round;paint-order:stroke}
.timeline line{stroke:currentColor}.timeline .grid{color:var(--line)}.timeline rect{fill:var(--paper)}
.timeline .scale{color:var(--soft);font-size:11px}.timeline .key{stroke:none}
.timeline .successes{fill:var(--served)}.timeline .failures{fill:var(--bad)}.timeline .losses{fill:var(--ink)}
.timeline .latency{fill:none;stroke:var(--link);stroke-width:1.5;vector-effect:non-scaling-stroke}
.timeline .fault,.timeline .takeover,.timeline .limit{font-weight:600}.timeline line.fault{stroke-width:1.5}
.timeline .takeover{color:var(--link)}.timeline .limit{color:var(--limit)}.timeline .other{color:var(--soft)}
.timeline line.limit{stroke-width:2;stroke-dasharray:6 3}.timeline line.other{stroke-dasharray:2 3}
.timeline line.takeover{stroke-width:2;stroke-dasharray:2 2}.timeline .span{stroke-width:2}
.timeline .starts,.timeline .stops{stroke-width:3;vector-effect:non-scaling-stroke}
.timeline .starts{stroke:var(--link)}.timeline .stops{stroke:var(--open)}
"""

_ROW_PX = 16  # a line of text
_BAR_PX = 18  # a bucket in which all requests had the same outcome
_MIN_BAR_PX = 5  # so that one failure among thousands is visible
_LATENCY_PX = 48
_CHANGE_PX = 7
_CHAR_PERCENT = 2.3  # the width of a character on a phone
_CHAR_PX = 6.5
_TITLE_CHARS = 48
_MAX_LABEL_ROWS = 4
_MAX_TICKS = 6
_TICK_STEPS_S = (1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 900, 1800)
_MAX_STRETCH = 4  # a limit may make the axis this many times as long as the measurements
_MIN_LATENCY_S = 0.001


@dataclass(slots=True)
class _Canvas:
    """A drawing that grows downwards. Texts are kept apart from shapes, so that no line crosses them."""

    start: float
    end: float
    bottom: float = 0
    shapes: list[str] = field(default_factory=list)
    texts: list[str] = field(default_factory=list)

    def x_of(self, seconds: float) -> float:
        """Return the horizontal position of a time, in percent."""
        return round(100 * (seconds - self.start) / (self.end - self.start), 2)

    def text(self, x: float, y: float, text: str, css_class: str, anchor: str = "start") -> None:
        position = f'x="{x:g}%" y="{y:g}" text-anchor="{anchor}"'
        self.texts.append(f'<text class="{css_class}" {position}>{_escape(text)}</text>')

    def title(self, text: str) -> None:
        """Add a line of text at the bottom, wrapped for a phone, on a background that hides the events' lines."""
        for line in textwrap.wrap(redact(text), _TITLE_CHARS):
            self.texts.append(f'<rect y="{self.bottom + 4:g}" width="{len(line) * _CHAR_PX}" height="{_ROW_PX}"/>')
            self.bottom += _ROW_PX
            self.text(0, self.bottom, line, "key")

    def horizontal(self, y: float, css_class: str, left: float = 0, right: float = 100) -> None:
        self.shapes.append(f'<line class="{css_class}" x1="{left:g}%" x2="{right:g}%" y1="{y:g}" y2="{y:g}"/>')

    def vertical(self, x: float, top: float, bottom: float, css_class: str) -> None:
        self.shapes.append(f'<line class="{css_class}" x1="{x:g}%" x2="{x:g}%" y1="{top:g}" y2="{bottom:g}"/>')

    def path(self, commands: str, css_class: str) -> None:
        """Add a path. It cannot have percentages, so it goes into a box of 100 units that is stretched sideways."""
        if commands:
            self.shapes.append(
                '<svg viewBox="0 0 100 100" height="100" preserveAspectRatio="none" style="overflow:visible">'
                f'<path class="{css_class}" d="{commands}"/></svg>'
            )


def draw_timeline(timeline: FaultTimeline, *, standalone: bool = False) -> str:
    """Return the timeline as SVG. Unless it is `standalone`, its page must define the colours and `TIMELINE_STYLE`."""
    canvas = _Canvas(*_time_range(timeline))
    line_tops = _draw_event_labels(canvas, timeline.events)
    for lane in timeline.lanes:
        _draw_lane(canvas, lane)
    for span in timeline.downtimes:
        _draw_downtime(canvas, span)
    if judged_lanes := [lane for lane in timeline.lanes if lane.is_judged]:
        slowest = max(judged_lanes, key=lambda lane: max(bucket.slowest_s for bucket in lane.buckets))
        title = "Latency" if len(judged_lanes) == 1 else f"Latency ({endpoint_label(slowest.name)})"
        _draw_latency(canvas, slowest, title, timeline.latency_limit_s)
    _draw_changes(canvas, timeline.change_lanes)
    canvas.bottom += 6
    for event, top in line_tops.items():
        if event.at <= canvas.end:
            canvas.vertical(canvas.x_of(event.at), top, canvas.bottom, event.kind)
    _draw_axis(canvas)

    style = ""
    if standalone:
        colours = f":root{{{LIGHT_COLOURS}}}@media(prefers-color-scheme:dark){{:root{{{DARK_COLOURS}}}}}"
        style = f"<style>{colours}{TIMELINE_STYLE}</style>"
    titles = [*map(_lane_title, timeline.lanes), *(lane.title for lane in timeline.change_lanes)]
    summary = _escape(". ".join(["Timeline", *titles]))
    return (
        f'<svg xmlns="http://www.w3.org/2000/svg" class="timeline" width="100%" height="{canvas.bottom:g}" role="img" '
        f'aria-label="{summary}">{style}{"".join(canvas.shapes)}{"".join(canvas.texts)}</svg>'
    )


def _time_range(timeline: FaultTimeline) -> tuple[float, float]:
    """Return the start and the end of the axis. A distant limit is left out, because it would squeeze the rest."""
    times = [0.0, 1.0, *(event.at for event in timeline.events if event.kind != "limit")]
    for lane in timeline.lanes:
        times += [lane.buckets[0].start, lane.buckets[-1].start + lane.bucket_s]
    times += [span.end for span in timeline.downtimes]
    for changes in timeline.change_lanes:
        times += [*changes.starts, *changes.stops]
    start = min(times)
    furthest = start + _MAX_STRETCH * (max(times) - start)
    end = max([*times, *(event.at for event in timeline.events if event.at <= furthest)])
    margin = (end - start) / 50
    return min(start, -margin), end + margin


def _draw_event_labels(canvas: _Canvas, events: Sequence[TimelineEvent]) -> dict[TimelineEvent, float]:
    """Put each label into the first row with room for it, and return the height at which each event's line begins.

    Faults, takeovers and limits are placed first. An event for which no row has room gets only its line.
    """
    rows: list[list[tuple[float, float]]] = [[] for _ in range(_MAX_LABEL_ROWS)]
    line_tops: dict[TimelineEvent, float] = dict.fromkeys(events, _MAX_LABEL_ROWS * _ROW_PX)
    for event in sorted(events, key=lambda event: event.kind == "other"):
        label = event.label if event.at <= canvas.end else f"{event.label} →"
        x = min(100, canvas.x_of(event.at))
        width = (len(label) + 1) * _CHAR_PERCENT
        fits_on_the_right = x + width <= 100
        left = x if fits_on_the_right else x - width
        for number, taken in enumerate(rows):
            if any(left < taken_right and taken_left < left + width for taken_left, taken_right in taken):
                continue
            taken.append((left, left + width))
            top = line_tops[event] = number * _ROW_PX
            if fits_on_the_right:
                canvas.text(x + 1, top + 12, label, event.kind)
            else:
                canvas.text(x - 1, top + 12, label, event.kind, "end")
            canvas.bottom = max(canvas.bottom, top + _ROW_PX)
            break
    return line_tops


def endpoint_label(name: str) -> str:
    """Return what the report calls a stream of requests. The stored name is a key of the history, and cannot change."""
    return name.replace("looks at pages", "page requests")


def _lane_title(lane: RequestLane) -> str:
    failed = sum(bucket.failed for bucket in lane.buckets)
    label = endpoint_label(lane.name)
    name = label[:1].upper() + label[1:]
    return f"{name}: {failed:,} failed" if failed else f"{name}: none failed"


def _draw_lane(canvas: _Canvas, lane: RequestLane) -> None:
    """Draw the share of successes above a line, and the share of failures below it."""
    canvas.title(_lane_title(lane))
    if lost := sum(bucket.lost for bucket in lane.buckets):
        canvas.title(f"■ {lost:,} confirmed, and then lost")
    baseline = canvas.bottom + 6 + _BAR_PX
    successes = failures = losses = ""
    for bucket in lane.buckets:
        total = bucket.succeeded + bucket.failed + bucket.lost
        left, right = canvas.x_of(bucket.start), canvas.x_of(bucket.start + lane.bucket_s)
        successes += _bar(left, right, baseline, -bucket.succeeded / total)
        losses += _bar(left, right, baseline, -bucket.lost / total)
        failures += _bar(left, right, baseline, bucket.failed / total)
    canvas.horizontal(baseline, "grid")
    canvas.path(successes, "successes")
    canvas.path(losses, "losses")
    canvas.path(failures, "failures")
    canvas.text(0.5, baseline - 5, "ok", "key")
    canvas.bottom = baseline + 2
    if failures:
        canvas.text(0.5, baseline + 12, "failed", "scale")
        canvas.bottom += _BAR_PX


def _bar(left: float, right: float, baseline: float, share: float) -> str:
    """Return the path of a bar. It rises from the baseline if the share is negative."""
    if not share:
        return ""
    height = math.copysign(max(_MIN_BAR_PX, round(abs(share) * _BAR_PX)), share)
    return f"M{left:g} {baseline:g}v{height:g}H{right:g}V{baseline:g}z"


def _draw_downtime(canvas: _Canvas, span: DowntimeSpan) -> None:
    """Draw a downtime as a bracket below its label."""
    canvas.title(span.label)
    y = canvas.bottom + 10
    left, right = canvas.x_of(span.start), canvas.x_of(span.end)
    canvas.horizontal(y, "span", left, right)
    for x in (left, right):
        canvas.vertical(x, y - 5, y + 5, "")
    canvas.bottom = y + 5


def _draw_latency(canvas: _Canvas, lane: RequestLane, title: str, limit_s: float | None) -> None:
    """Draw the duration of each bucket's slowest request, successful or not, on a logarithmic scale."""
    durations = [max(_MIN_LATENCY_S, bucket.slowest_s) for bucket in lane.buckets]
    canvas.title(f"{title}: up to {_format_latency(max(durations))}")
    if limit_s:
        durations.append(limit_s)
    lowest_power = math.floor(math.log10(min(durations)))
    highest_power = max(lowest_power + 1, math.ceil(math.log10(max(durations))))
    floor = canvas.bottom + 14 + _LATENCY_PX

    def y_of(seconds: float) -> int:
        share = (math.log10(max(_MIN_LATENCY_S, seconds)) - lowest_power) / (highest_power - lowest_power)
        return round(floor - share * _LATENCY_PX)

    for power in range(lowest_power, highest_power + 1):
        canvas.horizontal(y_of(10**power), "grid")
    for power in (lowest_power, highest_power):
        canvas.text(0, y_of(10**power) + 3, _format_latency(10**power), "scale")
    commands = ""
    previous_start = -math.inf
    for bucket in lane.buckets:
        y = y_of(bucket.slowest_s)
        follows_a_gap = bucket.start - previous_start > 1.5 * lane.bucket_s
        commands += f"M{canvas.x_of(bucket.start):g} {y}" if follows_a_gap else f"V{y}"
        commands += f"H{canvas.x_of(bucket.start + lane.bucket_s):g}"
        previous_start = bucket.start
    canvas.path(commands, "latency")
    if limit_s:
        canvas.horizontal(y_of(limit_s), "limit")
        canvas.text(100, y_of(limit_s) - 4, f"limit {_format_latency(limit_s)}", "limit", "end")
    canvas.bottom = floor


def _draw_changes(canvas: _Canvas, lanes: Sequence[ChangeLane]) -> None:
    """Draw a tick above a line for whatever has started, and below it for whatever has stopped."""
    if not lanes:
        return
    canvas.bottom += _ROW_PX + 8
    canvas.text(0, canvas.bottom, "Changes: starts above each line, stops below it", "scale")
    for lane in lanes:
        canvas.title(lane.title)
        baseline = canvas.bottom + 6 + _CHANGE_PX
        canvas.horizontal(baseline, "grid")
        canvas.path("".join(f"M{canvas.x_of(at):g} {baseline:g}v{-_CHANGE_PX}" for at in lane.starts), "starts")
        canvas.path("".join(f"M{canvas.x_of(at):g} {baseline:g}v{_CHANGE_PX}" for at in lane.stops), "stops")
        canvas.bottom = baseline + _CHANGE_PX


def _draw_axis(canvas: _Canvas) -> None:
    shortest_step = (canvas.end - canvas.start) / _MAX_TICKS
    whole_hours = 3600 * math.ceil(shortest_step / 3600)
    step = next((step for step in _TICK_STEPS_S if step >= shortest_step), whole_hours)
    canvas.horizontal(canvas.bottom, "scale")
    for seconds in range(math.ceil(canvas.start / step) * step, math.ceil(canvas.end), step):
        x = canvas.x_of(seconds)
        label = f"{seconds // 60} min" if step >= 60 else format_offset(seconds)
        canvas.vertical(x, canvas.bottom, canvas.bottom + 4, "scale")
        anchor = "middle"
        if not 6 < x < 94:
            anchor = "start" if x < 50 else "end"
        canvas.text(x, canvas.bottom + _ROW_PX + 1, label, "scale", anchor)
    canvas.bottom += _ROW_PX + 6


def _format_latency(seconds: float) -> str:
    return f"{seconds * 1000:.0f} ms" if seconds < 1 else f"{round(seconds, 2):g} s"


def _escape(text: str) -> str:
    return html.escape(replace_control_characters(redact(text)))
