"""Renders the impact of each fault: its outages against their limits, their trend, and the lost writes."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence

from holdfast.facts.outages import PublishedOutage, describe_outage, format_outage_duration, verdict_of_bounds
from holdfast.report.changes import RunComparison, TrendPoint
from holdfast.report.model import RunReport, ScenarioReport, describe_lost_writes
from holdfast.report.outages import OUTAGE_VERDICT_LABELS, FaultOutage, format_outage_limit
from holdfast.report.page.markup import (
    css_class_of,
    escape_capitalised,
    escape_text,
    link,
    small,
    status_badge,
    table,
    verdict_badge,
)
from holdfast.report.timeline.svg import endpoint_label

_HEADINGS = ("Fault", "Downtime", "Over the runs", "Confirmed writes")
_LIMIT_POSITION_PERCENT = 60  # of a bar's full width
_TREND_STEP_PX = 10  # the width of one run in a trend
_TREND_HEIGHT_PX = 34  # the height of the largest value
MEASUREMENT_NOTE = """Downtime is measured with requests from the observer, and lies between two bounds. The solid
part of a bar is certain, the pale part is possible, and the line is the limit."""


def render_impact_table(run: RunReport, subject: str, changes: RunComparison) -> str:
    """Render a table of the downtime and lost writes that each fault caused on a target, or "" if none was measured."""
    rows: list[Sequence[str]] = []
    checks = [check for check in run.checks if check.result.subject == subject and (check.outages or check.writes)]
    title_counts = Counter(map(_fault_title, checks))
    for check in checks:
        title = link(check.result, escape_capitalised(_fault_title(check)))
        if title_counts[_fault_title(check)] > 1:
            title += small(escape_text(f"In the check: {check.result.name}"))
        if check.verdict != "kept" and check.verdict not in {fault_outage.verdict for fault_outage in check.outages}:
            step = check.result.decisive_step
            title += small(f"{status_badge(check.result)} {escape_text(step.text if step else '')}")
        outage_cells = []
        for fault_outage, points in zip(check.outages, changes.trends(check.outages), strict=True):
            outage_cells.append((_render_outage(fault_outage, check), _render_trend(points, check)))
        if not outage_cells:
            outage_cells.append((small("not measured"), ""))
        rows.append((title, *outage_cells[0], _render_lost_writes(check)))
        rows.extend(("", *cells, "") for cells in outage_cells[1:])
    used = [column for column in range(len(_HEADINGS)) if any(row[column] for row in rows)]
    rows = [[row[column] for column in used] for row in rows]
    return table("costs", [_HEADINGS[column] for column in used], rows)


def _fault_title(check: ScenarioReport) -> str:
    """Return the description of a scenario's fault, or else the scenario's name."""
    return check.fault or next((fault_outage.fault for fault_outage in check.outages), check.result.name)


def _render_outage(fault_outage: FaultOutage, check: ScenarioReport) -> str:
    """Render an outage's duration and how it was measured. If it has a limit, add its verdict and a bar."""
    outage, verdict = fault_outage.outage, fault_outage.verdict
    differs_from_title = fault_outage.fault != _fault_title(check)
    if outage.another:
        basis = "slow again" if outage.is_stall else "a further outage"
    elif outage.after:
        basis = f"counted from when {outage.after}"
    elif not verdict and any(other.outage.after and other.fault == fault_outage.fault for other in check.outages):
        basis = "the whole outage, counted from the failure"
    elif outage.successes_between:
        basis = "from the first failure to the last"
    else:
        basis = "" if verdict or outage.is_pause or outage.is_stall else "the longest time in which none was served"
    remarks = [", ".join(filter(None, [endpoint_label(outage.who), basis])), *fault_outage.remarks]
    if differs_from_title:
        remarks.insert(0, f"when {fault_outage.fault}")
    cell = f"<b>{describe_outage(outage)}</b>{format_outage_limit(outage)}"
    if verdict:
        badge = verdict_badge(verdict, label=OUTAGE_VERDICT_LABELS[verdict])
        cell += f" {badge}{_render_bar(outage, css_class_of(verdict))}"
    return cell + small(escape_capitalised("; ".join(remarks)))


def _render_bar(outage: PublishedOutage, css_class: str) -> str:
    """Render an outage's bounds as a bar. The limit is at the same position in every bar, unless it would overflow."""
    limit_s = outage.promised or 0.0
    upper_s = outage.least if outage.most is None else outage.most
    full_width_s = max(limit_s * 100 / _LIMIT_POSITION_PERCENT, upper_s) or 1.0
    lower, upper, limit = (f"{100 * seconds / full_width_s:.1f}%" for seconds in (outage.least, upper_s, limit_s))
    parts = f'<i class="most" style="width:{upper}"></i><i style="width:{lower}"></i><u style="left:{limit}"></u>'
    return f'<div class="bar {css_class}" aria-hidden="true">{parts}</div>'


def _render_trend(points: Sequence[TrendPoint], check: ScenarioReport) -> str:
    """Render an outage's history as a small SVG chart with a column for each run, and a caption."""
    if len(points) < 2:
        return small("did not pass in an earlier attempt" if check.failed_attempts else "")
    outages = [point.outage for point in points]
    previous = f"before: {format_outage_duration(outages[-2])}"
    if len(points) == 2:  # too few for a chart
        return small(previous)
    largest_s = max(max(outage.least, outage.most or 0, outage.promised or 0) for outage in outages) or 1.0
    scale = _TREND_HEIGHT_PX / largest_s
    columns = "".join(_render_column(point, index * _TREND_STEP_PX, scale) for index, point in enumerate(points))
    size = f'width="{len(points) * _TREND_STEP_PX}" height="{_TREND_HEIGHT_PX + 2}"'
    caption = f"{len(points)} runs"
    if over_limit := sum(verdict_of_bounds(outage) == "broken" for outage in outages):
        caption += f", {over_limit} over the limit"
    return f'<svg class="trend" {size} aria-hidden="true">{columns}</svg>{small(caption)}{small(previous)}'


def _render_column(point: TrendPoint, left: int, pixels_per_second: float) -> str:
    """Render one run of a trend chart as SVG: the outage's bounds, a line at its limit, and a tooltip."""
    outage = point.outage
    baseline = _TREND_HEIGHT_PX + 2
    shapes = f"<title>{point.run_date}: {format_outage_duration(outage)}{format_outage_limit(outage)}</title>"
    for bound, seconds in (("most", outage.most or outage.least), ("least", outage.least)):
        height = max(seconds * pixels_per_second, 1)
        shapes += f'<rect class="{bound}" x="{left + 2}" y="{baseline - height:.1f}" width="6" height="{height:.1f}"/>'
    if outage.promised is not None:
        limit_y = baseline - outage.promised * pixels_per_second
        shapes += f'<path d="M{left} {limit_y:.1f}h{_TREND_STEP_PX}"/>'
    css_class = css_class_of(verdict_of_bounds(outage) or "not run")
    return f'<g class="{css_class}">{shapes}</g>'


def _render_lost_writes(check: ScenarioReport) -> str:
    """Render how many confirmed writes were lost, in bold if any were. Return "" if none were read back."""
    if not check.writes:
        return ""
    description = escape_text(describe_lost_writes(check.writes))
    return f"<b>{description}</b>" if check.writes.lost else description
