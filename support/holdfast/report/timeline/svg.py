"""Draws a timeline as SVG.

Successes rise above a line and failures hang below it, so they can be told apart without colour.
"""

from __future__ import annotations

import math
from collections.abc import Sequence

from holdfast.facts.timeline import (
    ChangeLane,
    DowntimeSpan,
    FaultTimeline,
    RequestLane,
)
from holdfast.report.timeline.canvas import ROW_PX, Canvas, draw_axis, draw_event_labels, draw_latency

_BAR_PX = 18  # a bucket in which all requests had the same outcome
_MIN_BAR_PX = 5  # so that one failure among thousands is visible
_CHANGE_PX = 7
_MAX_STRETCH = 4  # a limit may make the axis this many times as long as the measurements


def draw_timeline(timeline: FaultTimeline, *, standalone: bool = False) -> str:
    """Return the timeline as SVG. Unless it is `standalone`, its page must define the colours and `TIMELINE_STYLE`."""
    canvas = Canvas(*_time_range(timeline))
    line_tops = draw_event_labels(canvas, timeline.events)
    for lane in timeline.lanes:
        _draw_lane(canvas, lane)
    for span in timeline.downtimes:
        _draw_downtime(canvas, span)
    if judged_lanes := [lane for lane in timeline.lanes if lane.is_judged]:
        slowest = max(judged_lanes, key=lambda lane: max(bucket.slowest_s for bucket in lane.buckets))
        title = "Latency" if len(judged_lanes) == 1 else f"Latency ({endpoint_label(slowest.name)})"
        draw_latency(canvas, slowest, title, timeline.latency_limit_s)
    _draw_changes(canvas, timeline.change_lanes)
    draw_axis(canvas, line_tops)
    titles = [*map(_lane_title, timeline.lanes), *(lane.title for lane in timeline.change_lanes)]
    return canvas.to_svg(". ".join(["Timeline", *titles]), standalone=standalone)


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


def endpoint_label(name: str) -> str:
    """Return what the report calls a stream of requests. The stored name is a key of the history, and cannot change."""
    return name.replace("looks at pages", "page requests")


def _lane_title(lane: RequestLane) -> str:
    failed = sum(bucket.failed for bucket in lane.buckets)
    label = endpoint_label(lane.name)
    name = label[:1].upper() + label[1:]
    return f"{name}: {failed:,} failed" if failed else f"{name}: none failed"


def _draw_lane(canvas: Canvas, lane: RequestLane) -> None:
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


def _draw_downtime(canvas: Canvas, span: DowntimeSpan) -> None:
    """Draw a downtime as a bracket below its label."""
    canvas.title(span.label)
    y = canvas.bottom + 10
    left, right = canvas.x_of(span.start), canvas.x_of(span.end)
    canvas.horizontal(y, "span", left, right)
    for x in (left, right):
        canvas.vertical(x, y - 5, y + 5, "")
    canvas.bottom = y + 5


def _draw_changes(canvas: Canvas, lanes: Sequence[ChangeLane]) -> None:
    """Draw a tick above a line for whatever has started, and below it for whatever has stopped."""
    if not lanes:
        return
    canvas.bottom += ROW_PX + 8
    canvas.text(0, canvas.bottom, "Changes: starts above each line, stops below it", "scale")
    for lane in lanes:
        canvas.title(lane.title)
        baseline = canvas.bottom + 6 + _CHANGE_PX
        canvas.horizontal(baseline, "grid")
        canvas.path("".join(f"M{canvas.x_of(at):g} {baseline:g}v{-_CHANGE_PX}" for at in lane.starts), "starts")
        canvas.path("".join(f"M{canvas.x_of(at):g} {baseline:g}v{_CHANGE_PX}" for at in lane.stops), "stops")
        canvas.bottom = baseline + _CHANGE_PX
