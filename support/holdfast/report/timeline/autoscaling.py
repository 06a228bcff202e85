"""Draws a load spike as SVG: the request rates, the replicas and the latency."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from holdfast.facts.attach import attach_svg
from holdfast.facts.timeline import AutoscalingTimeline, RequestLane
from holdfast.report.timeline.canvas import ROW_PX, Canvas, draw_axis, draw_event_labels, draw_latency

_TITLE = "Load, replicas and latency"
_RATE_PX = 48
_MIN_FAILURE_PX = 3  # so that one failure among thousands is visible
_REPLICAS_PX = 80


def attach_autoscaling(timeline: AutoscalingTimeline) -> None:
    """Show the chart on the running scenario's page."""
    attach_svg(_TITLE, draw_autoscaling(timeline))


def draw_autoscaling(timeline: AutoscalingTimeline) -> str:
    """Return the chart as a standalone SVG."""
    canvas = Canvas(*_time_range(timeline))
    line_tops = draw_event_labels(canvas, timeline.events)
    for lane in timeline.lanes:
        _draw_request_rate(canvas, lane)
    _draw_replicas(canvas, timeline)
    for lane in timeline.lanes:
        draw_latency(canvas, lane, f"Latency ({lane.name})", None)
    draw_axis(canvas, line_tops)
    return canvas.to_svg(_TITLE, standalone=True)


def _time_range(timeline: AutoscalingTimeline) -> tuple[float, float]:
    times = [0.0, 1.0, *(event.at for event in timeline.events), *(counts.at for counts in timeline.replicas)]
    for lane in timeline.lanes:
        times += [lane.buckets[0].start, lane.buckets[-1].start + lane.bucket_s]
    margin = (max(times) - min(times)) / 50
    return min(times) - margin, max(times) + margin


def _draw_request_rate(canvas: Canvas, lane: RequestLane) -> None:
    """Draw each bucket's successes as a bar, with its failures on top."""
    busiest = max(bucket.succeeded + bucket.failed for bucket in lane.buckets)
    failed = sum(bucket.failed for bucket in lane.buckets)
    canvas.title(f"{lane.name.capitalize()}: up to {busiest / lane.bucket_s:.0f}/s, {failed:,} failed")
    floor = canvas.bottom + 8 + _RATE_PX
    successes = failures = ""
    for bucket in lane.buckets:
        left, right = canvas.x_of(bucket.start), canvas.x_of(bucket.start + lane.bucket_s)
        top = floor - round(_RATE_PX * bucket.succeeded / busiest)
        successes += f"M{left:g} {floor:g}V{top:g}H{right:g}V{floor:g}z"
        if bucket.failed:
            height = max(_MIN_FAILURE_PX, round(_RATE_PX * bucket.failed / busiest))
            failures += f"M{left:g} {top:g}v{-height}H{right:g}V{top:g}z"
    canvas.horizontal(floor, "grid")
    canvas.path(successes, "successes")
    canvas.path(failures, "failures")
    canvas.bottom = floor + 4


def _draw_replicas(canvas: Canvas, timeline: AutoscalingTimeline) -> None:
    """Draw the ready, desired and needed replicas as steps, and the autoscaler's bounds as lines."""
    lines: dict[str, list[tuple[float, int | None]]] = {
        "ready": [(counts.at, counts.ready) for counts in timeline.replicas],
        "desired": [(counts.at, counts.desired) for counts in timeline.replicas],
        "needed": [(counts.at, counts.needed) for counts in timeline.replicas],
    }
    # A need far above the maximum would squeeze the other lines, so it is drawn at the top edge.
    highest = max([timeline.max_replicas, *(counts.ready for counts in timeline.replicas)]) + 1
    canvas.title("Replicas")
    floor = canvas.bottom + ROW_PX + _REPLICAS_PX

    def y_of(count: int) -> float:
        return floor - round(_REPLICAS_PX * min(count, highest) / highest)

    canvas.horizontal(floor, "grid")
    for name, count in (("minimum", timeline.min_replicas), ("maximum", timeline.max_replicas)):
        canvas.horizontal(y_of(count), "grid")
        canvas.text(0, y_of(count) - 5, f"{name} {count}", "scale")
    for position, (name, points) in enumerate(lines.items()):
        canvas.text(60 + 20 * position, canvas.bottom, name, name, "end")
        canvas.path(_steps(canvas, points, y_of), f"replicas {name}")
    canvas.bottom = floor + 4


def _steps(canvas: Canvas, points: Sequence[tuple[float, int | None]], y_of: Callable[[int], float]) -> str:
    """Return a path that keeps each count until the next point. A count of None leaves a gap."""
    commands = ""
    previous = None
    for at, count in points:
        if previous is not None:
            commands += f"H{canvas.x_of(at):g}"
        if count is not None:
            commands += f"M{canvas.x_of(at):g} {y_of(count):g}" if previous is None else f"V{y_of(count):g}"
        previous = count
    return commands
