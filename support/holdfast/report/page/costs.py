"""What each failure cost: the bounds of its outages against their limits, their trend, and the writes lost."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence

from holdfast.report.changes import Changes, Point
from holdfast.report.model import Check, Run, lost_of
from holdfast.report.outages import Failure, PublishedOutage, figure_of, length_of, promise_of, verdict_of_bounds
from holdfast.report.page.markup import capital, link, mark, small, style_of, table, text

_HEADS = ("Failure", "Customers waited", "Over the runs", "Confirmed writes")
_LIMIT_AT = 60  # per cent of a bar's track
_STEP, _HIGH = 10, 34  # pixels of a trend: from run to run, and of the highest figure
HOW = """An observer inside the cluster tried again and again through each failure. A wait lies between two bounds: the
solid part of a bar is certain, the pale part is possible, and the line is the limit. Earlier runs stand to the left."""


def costs(run: Run, subject: str, changes: Changes) -> str:
    """A table; nothing where nothing was measured."""
    rows: list[Sequence[str]] = []
    checks = [one for one in run.checks if one.result.subject == subject and (one.outages or one.writes)]
    alike = Counter(map(_title, checks))
    for check in checks:
        trends = changes.trends(check.outages)
        lines = [(_wait(one, check), _trend(points, check)) for one, points in zip(check.outages, trends, strict=True)]
        title = link(check.result, capital(_title(check)))
        if alike[_title(check)] > 1:
            title += small(text(f"In the check: {check.result.name}"))
        if check.verdict != "kept" and check.verdict not in {one.verdict for one in check.outages}:
            title += small(f"For another reason than the wait:{mark(check.verdict)}")
        for number, line in enumerate(lines or [(small("not measured"), "")]):
            rows.append(("", *line, "") if number else (title, *line, _writes(check)))
    return table("costs", _HEADS, rows)


def _title(check: Check) -> str:
    return check.fault or next((one.fault for one in check.outages), check.result.name)


def _wait(failure: Failure, check: Check) -> str:
    """Only a wait with a limit has a bar and a verdict; each says what it counts."""
    seen, verdict = failure.outage, failure.verdict
    several = failure.fault != _title(check)
    if seen.another:
        counted = "a further outage"
    elif seen.after:
        counted = f"counted from when {seen.after}"
    elif not verdict and any(one.outage.after and one.fault == failure.fault for one in check.outages):
        counted = "the whole outage, counted from the failure"
    elif seen.successes_between:
        counted = "from the first failure to the last"
    else:
        counted = "" if verdict or seen.is_pause else "the longest time in which none was served"
    about = ", ".join(filter(None, [seen.who, counted]))
    notes = small(capital("; ".join([*([f"when {failure.fault}"] if several else []), about, *failure.remarks])))
    figure = f"<b>{figure_of(seen)}</b>, {promise_of(seen)}"
    return f"{figure} {mark(verdict)}{_bar(seen, style_of(verdict))}{notes}" if verdict else figure + notes


def _bar(seen: PublishedOutage, style: str) -> str:
    """The limit stands at the same place in every bar, unless the outage needs the room."""
    limit, most = seen.promised or 0.0, seen.least if seen.most is None else seen.most
    whole = max(limit * 100 / _LIMIT_AT, most) or 1.0
    least, upper, line = (f"{100 * one / whole:.1f}%" for one in (seen.least, most, limit))
    parts = f'<i class="most" style="width:{upper}"></i><i style="width:{least}"></i><u style="left:{line}"></u>'
    return f'<div class="bar {style}" aria-hidden="true">{parts}</div>'


def _trend(points: Sequence[Point], check: Check) -> str:
    """A column for each run below the line of its limit, and the same in words."""
    if len(points) < 2:
        return small("red in an earlier attempt" if check.red_before else "first measurement")
    top = max(max(one.outage.least, one.outage.most or 0, one.outage.promised or 0) for one in points) or 1.0
    drawn = "".join(_column(one, number * _STEP, _HIGH / top) for number, one in enumerate(points))
    size = f'width="{len(points) * _STEP}" height="{_HIGH + 2}"'
    over = sum(verdict_of_bounds(one.outage) == "broken" for one in points)
    runs, last = f"{len(points)} runs{f', {over} over the limit' if over else ''}", length_of(points[-2].outage)
    return f'<svg class="trend" {size} aria-hidden="true">{drawn}</svg>{small(runs)}{small(f"before: {last}")}'


def _column(point: Point, left: int, scale: float) -> str:
    seen, verdict = point.outage, verdict_of_bounds(point.outage)

    def box(style: str, seconds: float) -> str:
        high = max(seconds * scale, 1)
        return f'<rect class="{style}" x="{left + 2}" y="{_HIGH + 2 - high:.1f}" width="6" height="{high:.1f}"/>'

    limit = "" if seen.promised is None else f'<path d="M{left} {_HIGH + 2 - seen.promised * scale:.1f}h{_STEP}"/>'
    told = f"<title>{point.when}: {length_of(seen)}, {promise_of(seen)}</title>"
    boxes = box("most", seen.most or seen.least) + box("least", seen.least)
    return f'<g class="{style_of(verdict or "not run")}">{told}{boxes}{limit}</g>'


def _writes(check: Check) -> str:
    if not check.writes:
        return small("not counted")
    return f"<b>{text(lost_of(check.writes))}</b>" if check.writes.lost else text(lost_of(check.writes))
