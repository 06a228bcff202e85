"""The table of promises and their verdicts that is printed at the end of a run."""

from __future__ import annotations

from collections.abc import Sequence
from math import inf
from typing import Any, TextIO

from holdfast.base.terminal import is_interactive_terminal, write
from holdfast.facts.outages import PublishedOutage, describe_outage, format_outage_duration
from holdfast.report.model import VERDICTS, PromiseReport, RunReport, ScenarioReport
from holdfast.report.outages import FaultOutage
from holdfast.report.verdict import verdict_label
from holdfast.runner.console.screen import colourize, fit_to_width, is_coloured, terminal_size_of

_COLOURS = {"broken": "red", "not known": "yellow", "kept": "green", "kept in part": "green"}
_MAX_ROWS = 20  # beyond these, kept promises are only counted
_LOG_WIDTH = 140  # columns, if the output is not a terminal
_MIN_TITLE_WIDTH = 30  # columns; with fewer, the measurements are left out


def print_table(run: RunReport, stream: TextIO, config: Any) -> None:
    """Print the checked promises, grouped by target, with the broken and inconclusive ones first."""
    positions: dict[str, list[int]] = {}  # in `run.checks`, by the result's uuid
    for position, check in enumerate(run.checks):
        positions.setdefault(check.result.uuid, []).append(position)
    rows = []
    for report in run.promises:
        if report.verdict in _COLOURS:
            own_positions = {*positions.get(result.uuid, ()) for result in report.judged.results}
            checks = [run.checks[position] for position in sorted(own_positions)]
            rows.append((report, _describe_restores(checks) or _describe_outage(checks, report)))
    rows.sort(key=lambda row: (VERDICTS.index(row[0].verdict), not row[1]))
    not_kept_count = sum(_COLOURS[report.verdict] != "green" for report, _ in rows)
    shown = rows[: max(_MAX_ROWS, not_kept_count)]
    if not shown:
        return
    width = terminal_size_of(stream).columns - 1 if is_interactive_terminal(stream) else _LOG_WIDTH
    coloured = is_coloured(stream, config)
    cells = [
        (_verdict_label(report), _displayed_id(report), _with_coverage(report, measurement))
        for report, measurement in shown
    ]
    widths = [max(map(len, column)) for column in zip(*cells, strict=True)]
    if width - sum(widths) < _MIN_TITLE_WIDTH:
        widths.pop()
    lines = [""]
    for target in run.subjects.values():
        listed = [
            (report, row) for (report, _), row in zip(shown, cells, strict=True) if report.subject.id == target.id
        ]
        omitted = sum(report.subject.id == target.id for report, _ in rows) - len(listed)
        if listed or omitted:
            is_named_after_features = not target.entry and target.id and target.name != target.id
            heading = target.name if is_named_after_features else f"Promises of {target.name}"
            lines.append(fit_to_width(f"{heading}:", width, stream))
        for report, row in listed:
            padded = [cell.ljust(cell_width) for cell, cell_width in zip(row, widths, strict=False) if cell_width]
            line = fit_to_width("  ".join(["", *padded, report.promise.title]), width, stream)
            if coloured:
                label = _verdict_label(report)
                line = line.replace(label, colourize(label, _COLOURS[report.verdict]), 1)
            lines.append(line)
        if omitted:
            count = f"{omitted} more" if listed else str(omitted)
            lines.append(f"  {count} passed")
    write(stream, "\n".join([*lines, "", ""]))


def _verdict_label(report: PromiseReport) -> str:
    """Return a promise's verdict as the console spells it. "passed" says nothing of scenarios that did not run."""
    return "passed" if report.verdict == "kept in part" else verdict_label(report.verdict)


def _with_coverage(report: PromiseReport, measurement: str) -> str:
    """Add to a promise's measurement how many of its scenarios ran, unless all did."""
    if report.verdict != "kept in part":
        return measurement
    results = report.judged.results
    ran = sum(result.status != "skipped" for result in results)
    coverage = f"{ran} of its {max(report.judged.scenario_count, len(results))} scenarios ran"
    return f"{measurement}; {coverage}" if measurement else coverage


def _displayed_id(report: PromiseReport) -> str:
    """Return a promise's id, or "" for a user's own scenario, which has only a file and line as its id."""
    if any(result.user_location == report.promise.id for result in report.judged.results):
        return ""
    return report.promise.id


def _describe_restores(checks: Sequence[ScenarioReport]) -> str:
    """Return the measurements of a promise's backup restore tests, or "" if it has none.

    Downtime says nothing about such a test, because it never disturbs the live database.
    """
    measurements: list[str] = []
    for check in checks:
        measurements.extend(restore.brief for restore in check.restores)
    return ", ".join(dict.fromkeys(measurements))


def _describe_outage(checks: Sequence[ScenarioReport], report: PromiseReport) -> str:
    """Describe the longest outage in a promise's scenarios, with its limit. Return "" if there is none to show.

    An outage with a different verdict is ignored, because it belongs to another promise of the same scenario.
    """
    verdict = "kept" if report.verdict == "kept in part" else report.verdict
    records = [*check.outages for check in checks]
    same_verdict = [record for record in records if (record.verdict or "kept") == verdict]
    same_promise = [record for record in same_verdict if record.promise == report.promise.id]
    outages = [record.outage for record in same_promise or same_verdict]
    if not outages:
        return ""
    longest = max(outage.least for outage in outages)
    other_verdict = [record for record in records if record.verdict not in (None, verdict)]
    if not same_promise and any(record.outage.least > longest for record in other_verdict):
        return ""  # the shorter outage would be read as the worst one
    if all(outage.is_pause for outage in outages) and verdict == "kept":
        return "no request failed"
    outages = [outage for outage in outages if not outage.is_pause] or outages
    worst = max(outages, key=lambda outage: (outage.promised is not None, _upper_bound(outage)))
    limit = "" if worst.promised is None else f", limit {worst.promised:g} s"
    if worst.after and worst.most is not None:
        return _describe_recovery(worst, records) + limit
    return describe_outage(worst, "down for ") + limit


def _describe_recovery(recovery: PublishedOutage, records: Sequence[FaultOutage]) -> str:
    """Describe a time that counts from the end of a fault. The whole outage comes first, if it was measured."""
    text = f"recovery {format_outage_duration(recovery)}"
    unlimited = [record.outage for record in records if record.outage.promised is None]
    total_outages = [outage for outage in unlimited if not outage.after and not outage.is_pause]
    if not total_outages:
        return text
    return f"outage {format_outage_duration(max(total_outages, key=_upper_bound))}; {text}"


def _upper_bound(outage: PublishedOutage) -> float:
    return inf if outage.most is None else outage.most
