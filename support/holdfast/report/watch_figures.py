"""The figures of each scenario of a watch, for the console, the summary and the first page."""

from __future__ import annotations

import re
from pathlib import Path

from holdfast.facts.attach import read_attached
from holdfast.facts.change_summary import SUMMARY_ATTACHMENT
from holdfast.facts.outages import format_outage_duration
from holdfast.report.model import RunReport, ScenarioReport, describe_lost_writes
from holdfast.report.verdict import STATUS_LABELS, read_raw_results

FIGURE_NAMES = ("Verdict", "Downtime", "Failed requests", "Response time", "Confirmed writes")


def watched_checks(run: RunReport) -> dict[str, ScenarioReport]:
    """Return the scenarios of a watch by their titles, in the order of those. Other runs have none."""
    checks = {}
    for check in run.checks:
        if run.is_watch or check.requests:
            target = run.target_name_of(check.result)
            checks[f"{re.sub('^the ', 'The ', target)}: {check.result.name}"] = check
    return dict(sorted(checks.items()))


def figures_of(check: ScenarioReport) -> dict[str, str]:
    """Return the figures of one scenario by their names. Those that it has not measured are empty."""
    requests = check.requests
    values = (
        STATUS_LABELS[check.result.status],
        _describe_downtime(check),
        requests.describe_failures() if requests else "",
        requests.describe_latency() if requests else "",
        _describe_writes(check),
    )
    return dict(zip(FIGURE_NAMES, values, strict=True))


def watch_figures(run: RunReport) -> dict[str, dict[str, str]]:
    """Return each figure by its name, for each scenario of a watch by its title."""
    return {title: figures_of(check) for title, check in watched_checks(run).items()}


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
    if check.writes_inconclusive:
        return "inconclusive"
    return "not checked" if check.requests else ""


def _describe_downtime(check: ScenarioReport) -> str:
    measured = [fault_outage.outage for fault_outage in check.outages]
    outages = [outage for outage in (*measured, *check.doubtful_outages) if not outage.is_pause]
    if not outages:
        if measured:
            return f"none seen ({format_outage_duration(measured[0])} between two responses)"
        return "inconclusive" if check.requests else ""
    worst = max(outages, key=lambda outage: (outage.most is None, outage.least))
    duration = f"slow for {format_outage_duration(worst)}" if worst.is_stall else format_outage_duration(worst)
    return f"{duration} (the longest of {len(outages)})" if len(outages) > 1 else duration
