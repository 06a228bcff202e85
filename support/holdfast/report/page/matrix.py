"""Renders the matrix of promises and faults, with the verdict for each combination that was tested."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from math import ceil

from holdfast.report.model import VERDICT_BY_STATUS, VERDICTS, PromiseReport, RunReport
from holdfast.report.page.markup import (
    escape_capitalised,
    escape_text,
    link,
    render_promise_ids,
    small,
    table,
    verdict_badge,
)
from holdfast.report.verdict import ScenarioResult

_MAX_COLUMNS = 6  # so that the names of the faults fit on A4

Column = dict[str, list[ScenarioResult]]  # the results of one fault, by promise id


def render_matrices(run: RunReport, subject: str) -> Iterator[str]:
    """Yield a target's matrix of promises and faults, split into HTML tables of about equal width.

    Yield nothing if no fault was injected.
    """
    faults = {check.result.uuid: check.fault for check in run.checks if check.fault}
    promises = [report for report in run.promises if report.subject.id == subject]
    columns: dict[str, Column] = {}
    # A promise that many faults test comes last, so that the faults of each other promise are adjacent.
    for report in sorted(promises, key=lambda report: len(report.judged.results) > _MAX_COLUMNS):
        for result in report.judged.results:
            if result.uuid in faults:
                column = columns.setdefault(faults[result.uuid], {})
                column.setdefault(report.promise.id, []).append(result)
    names = list(columns)
    table_count = ceil(len(names) / _MAX_COLUMNS)
    for index in range(table_count):
        start = index * len(names) // table_count
        end = (index + 1) * len(names) // table_count
        yield _render_matrix(promises, {name: columns[name] for name in names[start:end]})


def _render_matrix(promises: Sequence[PromiseReport], columns: Mapping[str, Column]) -> str:
    """Render a table with a column for each fault, and a row for each promise that any of them tests."""
    rows = []
    for report in promises:
        row_results: list[ScenarioResult] = []
        cells = []
        for column in columns.values():
            results = column.get(report.promise.id, [])
            row_results += results
            cells.append(_render_worst_verdict(results))
        if row_results:
            rows.append([_render_row_title(report, row_results), *cells])
    return table("matrix", ["Promise", *map(escape_capitalised, columns)], rows)


def _render_row_title(report: PromiseReport, row_results: Sequence[ScenarioResult]) -> str:
    """Render a promise's title, and its overall verdict if no result in the row has that verdict.

    A row of passes must not hide that another scenario has broken the promise.
    """
    is_verdict_shown = report.verdict in {"kept in part", *(VERDICT_BY_STATUS[result.status] for result in row_results)}
    note = "" if is_verdict_shown else f"With its other checks: {verdict_badge(report.verdict)}"
    return escape_text(report.promise.title) + render_promise_ids([report.promise.id]) + small(note)


def _render_worst_verdict(results: Sequence[ScenarioResult]) -> str:
    """Render the worst verdict among these results as a link to that result, or return "" if there are none."""
    worst = min(results, key=lambda result: VERDICTS.index(VERDICT_BY_STATUS[result.status]), default=None)
    return link(worst, verdict_badge(VERDICT_BY_STATUS[worst.status])) if worst else ""
