"""The parts that all drawings with a time axis share.

Horizontal positions are percentages and vertical ones are pixels, so a drawing fits any width and its text keeps its
size.
"""

from __future__ import annotations

import html
import math
import textwrap
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from holdfast.facts.redaction import redact, replace_control_characters
from holdfast.facts.timeline import RequestLane, TimelineEvent, format_offset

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
.timeline .ready{color:var(--good)}.timeline .desired{color:var(--link)}.timeline .needed{color:var(--open)}
.timeline path.replicas{fill:none;stroke:currentColor;stroke-width:1.5;vector-effect:non-scaling-stroke}
.timeline path.ready{stroke-width:5;opacity:.5}.timeline path.needed{stroke-dasharray:2 3}
.timeline .starts{stroke:var(--link)}.timeline .stops{stroke:var(--open)}
"""

ROW_PX = 16  # a line of text
_LATENCY_PX = 48
_CHAR_PERCENT = 2.3  # the width of a character on a phone
_CHAR_PX = 6.5
_TITLE_CHARS = 48
_MAX_LABEL_ROWS = 4
_MAX_TICKS = 6
_TICK_STEPS_S = (1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 900, 1800)
_MIN_LATENCY_S = 0.001


@dataclass(slots=True)
class Canvas:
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
            self.texts.append(f'<rect y="{self.bottom + 4:g}" width="{len(line) * _CHAR_PX}" height="{ROW_PX}"/>')
            self.bottom += ROW_PX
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

    def to_svg(self, summary: str, *, standalone: bool) -> str:
        """Return the drawing. Unless it is `standalone`, its page must define the colours and `TIMELINE_STYLE`."""
        style = ""
        if standalone:
            colours = f":root{{{LIGHT_COLOURS}}}@media(prefers-color-scheme:dark){{:root{{{DARK_COLOURS}}}}}"
            style = f"<style>{colours}{TIMELINE_STYLE}</style>"
        return (
            f'<svg xmlns="http://www.w3.org/2000/svg" class="timeline" width="100%" height="{self.bottom:g}" '
            f'role="img" aria-label="{_escape(summary)}">{style}{"".join(self.shapes)}{"".join(self.texts)}</svg>'
        )


def draw_event_labels(canvas: Canvas, events: Sequence[TimelineEvent]) -> dict[TimelineEvent, float]:
    """Put each label into the first row with room for it, and return the height at which each event's line begins.

    Faults, takeovers and limits are placed first. An event for which no row has room gets only its line.
    """
    rows: list[list[tuple[float, float]]] = [[] for _ in range(_MAX_LABEL_ROWS)]
    line_tops: dict[TimelineEvent, float] = dict.fromkeys(events, _MAX_LABEL_ROWS * ROW_PX)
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
            top = line_tops[event] = number * ROW_PX
            if fits_on_the_right:
                canvas.text(x + 1, top + 12, label, event.kind)
            else:
                canvas.text(x - 1, top + 12, label, event.kind, "end")
            canvas.bottom = max(canvas.bottom, top + ROW_PX)
            break
    return line_tops


def draw_latency(canvas: Canvas, lane: RequestLane, title: str, limit_s: float | None) -> None:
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


def draw_axis(canvas: Canvas, line_tops: Mapping[TimelineEvent, float]) -> None:
    """Draw the time axis at the bottom, and each event's line down to it."""
    canvas.bottom += 6
    for event, top in line_tops.items():
        if event.at <= canvas.end:
            canvas.vertical(canvas.x_of(event.at), top, canvas.bottom, event.kind)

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
        canvas.text(x, canvas.bottom + ROW_PX + 1, label, "scale", anchor)
    canvas.bottom += ROW_PX + 6


def _format_latency(seconds: float) -> str:
    return f"{seconds * 1000:.0f} ms" if seconds < 1 else f"{round(seconds, 2):g} s"


def _escape(text: str) -> str:
    return html.escape(replace_control_characters(redact(text)))
