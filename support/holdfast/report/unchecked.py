"""Names what a run has not checked, so that a pass is not read as more than it is."""

from __future__ import annotations

from collections import Counter

from holdfast.base.english import counted
from holdfast.report.model import PromiseReport, RunReport

_MAX_TITLES = 3  # more promises are named by their capabilities


def unchecked_promises(run: RunReport) -> list[PromiseReport]:
    """Return the promises that were skipped, not selected, or only partly checked."""
    return [report for report in run.promises if report.verdict in ("kept in part", "skipped", "not run")]


def describe_unchecked(run: RunReport) -> list[tuple[str, str]]:
    """Return a label and a text for what was not checked at all, and for what was checked only in part."""
    by_label: dict[str, list[PromiseReport]] = {"Not checked": [], "Partly checked": []}
    for report in unchecked_promises(run):
        by_label["Partly checked" if report.verdict == "kept in part" else "Not checked"].append(report)
    return [(label, _name_promises(run, reports)) for label, reports in by_label.items() if reports]


def _name_promises(run: RunReport, reports: list[PromiseReport]) -> str:
    def with_target(name: str, report: PromiseReport) -> str:
        return f"{name} of {report.subject.name}" if len(run.subjects) > 1 else name

    if len(reports) <= _MAX_TITLES and len(run.subjects) == 1:
        return " ".join(f"{report.promise.title.removesuffix('.')}." for report in reports)
    counts = Counter(with_target(report.promise.capability, report) for report in reports)
    return "; ".join(f"{name} ({counted(count, 'promise')})" for name, count in counts.items()) + "."
