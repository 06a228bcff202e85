"""Renders the report's first page, for product owners and auditors: what has failed, why, and what to fix.

The page overlays Allure's own pages in the same HTML file, and links to them. All its content comes from the results.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from datetime import UTC, datetime

from holdfast.facts.outages import format_outage_duration
from holdfast.report.changes import RunComparison
from holdfast.report.earlier_runs import EarlierRun
from holdfast.report.issues import shortened
from holdfast.report.model import (
    VERDICT_BY_STATUS,
    PromiseReport,
    RunReport,
)
from holdfast.report.outages import format_utc_date
from holdfast.report.page.behaviour import SCRIPT
from holdfast.report.page.header import HISTORY_ID, render_header
from holdfast.report.page.issue_cards import render_cards, render_overview
from holdfast.report.page.markup import (
    bullets,
    code_block,
    escape_target_name,
    escape_text,
    folded,
    link,
    render_message,
    render_promise_ids,
    section,
    small,
    status_badge,
    table,
    verdict_badge,
)
from holdfast.report.page.matrix import render_matrices
from holdfast.report.page.scenarios import render_other_passes, render_survived_faults
from holdfast.report.page.scripts import render_scripts
from holdfast.report.page.style import STYLE, VIEWPORT
from holdfast.report.verdict import STATUS_LABELS
from holdfast.report.watch_figures import FIGURE_NAMES, figures_of, watched_checks
lazy from holdfast.facts.metrics import NORMAL, LatencyStats, RunUsage
lazy from holdfast.report.page import fault_impact, measurements

_NEAR_LIMIT_RATIO = 0.8  # an outage that exceeds this fraction of its limit gets a recommendation
_FORMULA = re.compile(r" \([^()]* \+ [^()]*\)$")  # how a recovery time adds up; the attachments show it
_NOT_RECORDED = "not recorded"
_PARTIAL_RUN_NOTE = """Not every check was selected. A full run adds those that fit this platform, skips the others,
and injects faults."""
_LEGEND = """<p class="soft"><b>Kept</b>: every check of the promise passed. <b>Partly checked</b>: those that ran
passed; others did not run. <b>Broken</b>: a check showed that it does not hold. <b>Inconclusive</b>: a check could not
tell. <b>Skipped</b> and <b>not run</b>: nothing was checked.</p>"""
_DISCLAIMER = """<p class="soft">This report records what was observed in one run, on this system, under these failures.
It is no certificate, and it does not state that any law, standard or contract is complied with.</p>"""


def render(
    run: RunReport,
    changes: RunComparison | None = None,
    latencies: Sequence[LatencyStats] = (),
    usage: RunUsage | None = None,
    earlier_runs: Sequence[EarlierRun] = (),
) -> str:
    """Return the first page as an HTML fragment to insert into the body of the Allure report."""
    changes = changes or RunComparison()
    issues = run.issues
    cards = [*render_cards(run, issues, "failed"), *render_cards(run, issues, "broken")]
    notes = section("Notes", [bullets(map(render_message, run.notes))])
    passes = section("What passed", [render_survived_faults(run), render_other_passes(run)])
    history = (
        f'<div id="{HISTORY_ID}">{section("What has changed since the last run", [_render_changes(run, changes)])}'
        f"{section('Earlier runs', [_render_earlier_runs(earlier_runs)])}</div>"
    )
    if run.is_watch:
        # The table of the watch has the response times during the change. These merge traffic, and would differ.
        baseline = [stats for stats in latencies if stats.when == NORMAL]
        parts = [
            section("During the change", [_render_watch(run)]),
            notes,
            section("What went wrong", cards),
            passes,
            section("Downtime in detail", _render_impact_tables(run, changes)),
            history,
            section("Response times before the change", [measurements.render_latencies(baseline)] if baseline else []),
        ]
    else:
        parts = [
            render_overview(run, issues),
            *cards,
            notes,
            passes,
            section("Test scripts", _render_per_target(run, lambda subject: render_scripts(run, subject))),
            section("Downtime of each fault", _render_impact_tables(run, changes) or [_explain_no_downtime(run)]),
            section("Restore of the backup: time and data loss", [measurements.render_restores(run)]),
            history,
            section("Recommendations", _render_recommendations(run)),
            section(
                "What was skipped, and why", _render_per_target(run, lambda subject: _render_skipped(run, subject))
            ),
            section("Coverage", [*_render_per_target(run, lambda subject: _render_coverage(run, subject)), _LEGEND]),
            section("Response times", [measurements.render_latencies(latencies)]),
        ]
    parts += [
        section("CPU and memory", [measurements.render_usage(usage or RunUsage())]),
        section("About this run", [_render_run_details(run), _render_inferences(run), _DISCLAIMER]),
    ]
    return (
        f'<style>{STYLE}</style><a id="to-first" href="#summary">First page</a>'
        f'<main id="first" tabindex="-1"><div>{render_header(run)}{"".join(parts)}</div></main>'
        f"<script>{SCRIPT}</script>"
    )


def render_without_results(reason: str, headline: str = "") -> str:
    """Return a complete HTML page that explains why a run has checked nothing."""
    return (
        '<!doctype html><html lang="en" class="first"><meta charset="utf-8"><title>Nothing was checked</title>'
        f'{VIEWPORT}<style>{STYLE}</style><main id="first"><div><h1>{headline or "This run has no results"}</h1>'
        f"<p>{escape_text(reason)}</p></div></main></html>"
    )


def _render_watch(run: RunReport) -> str:
    """Render a table with the figures of each scenario of a watch."""
    rows = []
    for title, check in watched_checks(run).items():
        _, *figures = figures_of(check).values()
        rows.append([link(check.result, escape_text(title)), status_badge(check.result), *map(escape_text, figures)])
    return table("watch", ("Check", *FIGURE_NAMES), rows)


def _render_earlier_runs(runs: Sequence[EarlierRun]) -> str:
    """Render how many scenarios of each earlier run have passed, failed or were inconclusive."""
    rows = []
    for run in runs:
        counts = []
        for status, label in STATUS_LABELS.items():
            if count := run.statuses[status]:
                counts.append(verdict_badge(VERDICT_BY_STATUS[status], count, label))
        rows.append((format_utc_date(run.started), escape_text(run.name), f'<p class="counts">{"".join(counts)}</p>'))
    return table("runs", ("Began", "Tested", "Scenarios"), rows)


def _render_inferences(run: RunReport) -> str:
    """Render what the verdicts rely on although it was not measured."""
    items = []
    for check in run.checks:
        origin = small(escape_text(check.result.name))
        items += [escape_text(str(inference)) + origin for inference in check.inferences]
    return folded("What was inferred, and not measured", bullets(items))


def _render_coverage(run: RunReport, subject: str) -> str:
    """Render how many of a target's promises have each verdict, with the tables of them folded away."""
    badges = "".join(verdict_badge(verdict, count) for verdict, count in run.counts(subject).items() if count)
    return (
        f'<p class="counts"><span>Promises:</span>{badges}{small(run.inconclusive_checks_note(subject))}</p>'
        + folded("Each promise with its limit and verdict", _render_promises(run, subject))
        + folded("Promises against faults", "".join(render_matrices(run, subject)))
    )


def _render_per_target(run: RunReport, render_target: Callable[[str], str]) -> list[str]:
    """Call `render_target` with each target's id, and return the HTML blocks that are not empty.

    If the run has several targets, each block gets the target's name as a heading.
    """
    blocks = []
    for subject in run.subjects.values():
        if content := render_target(subject.id):
            heading = f"<h3>{escape_target_name(subject.name)}</h3>" if len(run.subjects) > 1 else ""
            blocks.append(heading + content)
    return blocks


def _render_impact_tables(run: RunReport, changes: RunComparison) -> list[str]:
    """Render the downtime table of each target, or nothing if no downtime was measured."""
    tables = _render_per_target(run, lambda subject: fault_impact.render_impact_table(run, subject, changes))
    return [f'<p class="soft">{fault_impact.MEASUREMENT_NOTE}</p>', *tables] if tables else []


def _explain_no_downtime(run: RunReport) -> str:
    if any(check.doubtful_outages for check in run.checks):
        return "<p>Inconclusive: the scenarios above say what was seen.</p>"
    if any(result.is_disruptive for result in run.verdict.checks):
        return "<p>Not measured: no customers were observed through a failure in this run.</p>"
    return "<p>Not measured: no fault was injected in this run.</p>"


def _render_changes(run: RunReport, changes: RunComparison) -> str:
    """Render the changes since the previous run, and the scenarios that failed in an earlier attempt of this run."""
    items = []
    for change in changes.differences:
        target = f", of {run.target_name_of(change.result)}" if len(run.subjects) > 1 else ""
        baseline = small(escape_text(f"Compared with {change.previous_run_date}{target}"))
        items.append(link(change.result, escape_text(change.title)) + baseline)
    for check in run.checks:
        if not check.failed_attempts:
            continue
        result = check.result
        target = f" ({run.target_name_of(result)})" if len(run.subjects) > 1 else ""
        status = "Passed now, but not" if check.verdict == "kept" else "Did not pass now, nor"
        item = link(result, escape_text(f"{status} in an earlier attempt: {result.name}{target}"))
        item += render_promise_ids(result.promises)
        for attempt in check.failed_attempts:
            ended = format_utc_date(datetime.fromtimestamp(attempt.stop / 1000, UTC))
            item += small(render_message(shortened(f"{ended}: {attempt.first_line}")))
        items.append(item)
    return bullets(dict.fromkeys(items)) or f"<p>{escape_text(changes.no_changes_message)}</p>"


def _render_recommendations(run: RunReport) -> Iterator[str]:
    """Yield HTML advice about risky settings, outages close to their limit, and scenarios that were not selected."""
    faults_by_advice: dict[str, list[str]] = {}
    for fault_outage in run.outages:
        outage = fault_outage.outage
        limit = outage.promised
        if outage.risk:
            warning = ", or the promise is kept only by luck" if fault_outage.verdict == "kept" else ""
            advice = f"{_FORMULA.sub('', outage.risk)}. Lower these settings{warning}."
        elif outage.most is not None and limit and _NEAR_LIMIT_RATIO * limit < outage.most <= limit:
            endpoint = f" ({outage.who})" if outage.one_of_several else ""
            advice = (
                f"customers wait {format_outage_duration(outage)}{endpoint}. That is close to the {limit:g} s promised."
            )
        else:
            continue
        target = f" ({run.target_name_of(fault_outage.result)})" if len(run.subjects) > 1 else ""
        faults_by_advice.setdefault(advice, []).append(fault_outage.description + target)
    items = []
    for advice, faults in faults_by_advice.items():
        conditions = ", or when ".join(dict.fromkeys(faults))
        items.append(escape_text(f"When {conditions}, {advice}"))
    yield bullets(items)
    if any(len(judged.results) < judged.scenario_count for judged in run.verdict.judged):
        yield f"<p>{_PARTIAL_RUN_NOTE}</p>{code_block(run.command)}"


def _render_skipped(run: RunReport, subject: str) -> str:
    """Render a table of one target's skipped scenarios, grouped by the reason."""
    by_reason: dict[str, list[str]] = {}
    for result in run.skipped:
        if result.subject == subject:
            by_reason.setdefault(result.first_line, []).append(
                f"<p>{escape_text(result.name)}{render_promise_ids(result.promises)}</p>"
            )
    rows = [("".join(scenarios), render_message(reason)) for reason, scenarios in by_reason.items()]
    return table("skips", ("Check", "Why"), rows)


def _render_promises(run: RunReport, subject: str) -> str:
    """Render a table of one target's promises, with their limits and verdicts."""
    rows = [_promise_cells(run, report) for report in run.promises if report.subject.id == subject]
    return table("promises", ("Promise", "Limit", "Verdict"), rows)


def _measured_limits(run: RunReport, report: PromiseReport) -> str:
    """Describe the limits on downtime that the steps of a promise's scenarios have checked."""
    uuids = {result.uuid for result in report.judged.results}
    limits = set()
    for fault_outage in run.outages:
        belongs = fault_outage.result.uuid in uuids and fault_outage.promise in ("", report.promise.id)
        if belongs and fault_outage.outage.promised is not None:
            limits.add(fault_outage.outage.promised)
    return ", ".join(f"{limit:g} s" for limit in sorted(limits))


def _promise_cells(run: RunReport, report: PromiseReport) -> Sequence[str]:
    """Return the HTML cells of a promise's table row: its title, its limit and its verdict."""
    promise = report.promise
    limit = escape_text(promise.shown_limit or _measured_limits(run, report))
    if report.overridden_limits:
        default_limit = small(f"Default: {limit}") if limit else ""
        agreed_limit = escape_text(f"Set by the profile: {report.overridden_limits}.")
        limit = f"<b>{agreed_limit}</b>{default_limit}"

    statuses = [result.status for result in report.judged.results]
    total = max(report.judged.scenario_count, len(statuses))
    note = ""
    if not total:
        note = "it has no test yet"
    elif total > 1 and any(status != "skipped" for status in statuses):
        verb = "ran" if report.verdict == "kept in part" else "passed"
        note = f"{statuses.count('passed')} of {total} checks {verb}"
    return (
        escape_text(promise.title) + render_promise_ids([promise.id]),
        limit,
        verdict_badge(report.verdict) + small(note),
    )


def _render_run_details(run: RunReport) -> str:
    """Render a table with the run's times, id, cluster, versions and container images."""
    times = {"Began": run.started, "Ended": run.ended}
    rows = [(title, format_utc_date(moment)) for title, moment in times.items() if moment]
    rows += [("Run", run.id), ("Cluster (context)", run.context)]
    for product in ("holdfast", "Kubernetes"):
        rows.append((f"Version of {product}", run.versions.get(product, "")))
    for subject in run.subjects.values():
        rows.append((f"Images of {subject.name}", ", ".join(subject.images)))
    return table(
        "facts", ("", ""), ((escape_text(title), escape_text(value or _NOT_RECORDED)) for title, value in rows)
    )
