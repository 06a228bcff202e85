"""The four figures of each traffic of a watch, for the console, the summary and the first page."""

from __future__ import annotations

from pathlib import Path

from holdfast.facts.attach import read_attached
from holdfast.facts.change_summary import SUMMARY_ATTACHMENT
from holdfast.facts.outages import format_outage_duration
from holdfast.report.model import RunReport, ScenarioReport, describe_lost_writes
from holdfast.report.verdict import read_raw_results, verdict_label

FIGURE_NAMES = ("Verdict", "Downtime", "Failed requests", "Latency", "Confirmed writes")


def watch_figures(run: RunReport) -> dict[str, dict[str, str]]:
    """Return each figure by its name, for each scenario of a watch by its title. Other runs have none."""
    figures = {}
    for check in run.checks:
        if check.requests:
            values = (
                verdict_label(check.verdict),
                _describe_downtime(check),
                check.requests.describe_failures(),
                check.requests.describe_latency(),
                _describe_writes(check),
            )
            figures[f"{check.result.subject}: {check.result.name}"] = dict(zip(FIGURE_NAMES, values, strict=True))
    return dict(sorted(figures.items()))


def watch_rows(run: RunReport) -> list[list[str]]:
    """Return the same figures as the rows of a table, each after its title."""
    return [[title, *figures.values()] for title, figures in watch_figures(run).items()]


def read_change_summary(results: Path) -> list[str]:
    """Return the lines of a run's summaries. Its scenarios have seen the same changes, so each line comes once."""
    lines: list[str] = []
    for result in read_raw_results(results):
        for summary in read_attached(result, results, SUMMARY_ATTACHMENT):
            lines += summary
    return list(dict.fromkeys(lines))


def _describe_writes(check: ScenarioReport) -> str:
    if check.writes:
        return describe_lost_writes(check.writes)
    return "inconclusive" if check.writes_inconclusive else "not checked"


def _describe_downtime(check: ScenarioReport) -> str:
    measured = [fault_outage.outage for fault_outage in check.outages]
    if not measured:
        return "inconclusive"
    outages = [outage for outage in measured if not outage.is_pause]
    if not outages:
        return f"none seen ({format_outage_duration(measured[0])} between two responses)"
    worst = max(outages, key=lambda outage: (outage.most is None, outage.least))
    count = f" (the longest of {len(outages)})" if len(outages) > 1 else ""
    return format_outage_duration(worst) + count
