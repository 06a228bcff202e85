"""Renders the report's first page, for product owners and auditors: what has failed, why, and what to fix.

The page overlays Allure's own pages in the same HTML file, and links to them. All its content comes from the results.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from datetime import UTC, datetime

from holdfast.base.terminal import format_elapsed
from holdfast.facts.outages import format_outage_duration
from holdfast.report.changes import RunComparison
from holdfast.report.issues import shortened, shown_issues
from holdfast.report.model import (
    VERDICT_SYMBOLS,
    PromiseReport,
    PromiseVerdict,
    RunReport,
)
from holdfast.report.outages import format_utc_date
from holdfast.report.page.issue_cards import render_cards, render_overview
from holdfast.report.page.markup import (
    bullets,
    code_block,
    css_class_of,
    escape_target_name,
    escape_text,
    folded,
    link,
    render_message,
    render_promise_ids,
    section,
    small,
    table,
    verdict_badge,
)
from holdfast.report.page.matrix import render_matrices
from holdfast.report.page.scenarios import render_other_passes, render_survived_faults
from holdfast.report.page.scripts import render_scripts
from holdfast.report.page.style import STYLE
from holdfast.report.watch_figures import FIGURE_NAMES, watch_rows
lazy from holdfast.facts.metrics import LatencyStats, RunUsage
lazy from holdfast.report.page import fault_impact, measurements

# Allure changes the URL without a `hashchange` event, so only this page's links and going back show or hide the page.
# The page has a fragment of its own, because Allure replaces an empty one.
_SCRIPT = """
if(!location.hash)history.replaceState(null,'','#summary');
const first=()=>document.documentElement.classList.toggle('first',location.hash==='#summary');
addEventListener('hashchange',first);first();
document.querySelectorAll('#first [data-card]').forEach(button=>
button.onclick=()=>document.getElementById(button.dataset.card).scrollIntoView());
addEventListener('beforeprint',()=>document.querySelectorAll('#first details').forEach(fold=>fold.open=true))
"""
_LINKS = (
    '<a href="#/">All results and evidence</a>',
    '<a href="#/charts">Earlier runs</a>',
    '<a href="catalogue.html">Catalogue of promises</a>',
)
_NEAR_LIMIT_RATIO = 0.8  # an outage that exceeds this fraction of its limit gets a recommendation
_FORMULA = re.compile(r" \([^()]* \+ [^()]*\)$")  # how a recovery time adds up; the attachments show it
_NOT_RECORDED = "not recorded"
_PARTIAL_RUN_NOTE = """Not every check was selected. A full run adds those that fit this platform, skips the others,
and injects faults."""
_VERDICT_LEGEND = """<b>Kept</b>: every check of the promise passed. <b>Partly checked</b>: those that ran passed;
others did not run. <b>Broken</b>: a check showed that it does not hold. <b>Inconclusive</b>: a check could not tell.
<b>Skipped</b> and <b>not run</b>: nothing was checked."""
_DISCLAIMER = """This report records what was observed in one run, on this system, under these failures. It is no
certificate, and it does not state that any law, standard or contract is complied with."""


def render(
    run: RunReport,
    changes: RunComparison | None = None,
    latencies: Sequence[LatencyStats] = (),
    usage: RunUsage | None = None,
) -> str:
    """Return the first page as an HTML fragment to insert into the body of the Allure report."""
    changes = changes or RunComparison()
    issues = shown_issues(run.verdict)
    parts = [
        _render_header(run),
        section("During the change", [_render_watch(run)]),
        render_overview(run, issues),
        *render_cards(run, issues, "failed"),
        *render_cards(run, issues, "broken"),
        section("Notes", [bullets(map(render_message, run.caveats))]),
        section("What passed", [render_survived_faults(run), render_other_passes(run)]),
        section("Test scripts", _render_per_target(run, lambda subject: render_scripts(run, subject))),
        section("Downtime of each fault", _render_downtime(run, changes)),
        section("Restore of the backup: time and data loss", [measurements.render_restores(run)]),
        section("What has changed since the last run", [_render_changes(run, changes)]),
        section("Recommendations", _render_recommendations(run)),
        section("What was skipped, and why", _render_per_target(run, lambda subject: _render_skipped(run, subject))),
        section("Coverage", _render_per_target(run, lambda subject: _render_coverage(run, subject))),
        section("Response times", [measurements.render_latencies(latencies)]),
        section("CPU and memory", [measurements.render_usage(usage or RunUsage())]),
        section(
            "About this run",
            [_render_run_details(run), f'<p class="soft">{_VERDICT_LEGEND}</p>', f'<p class="soft">{_DISCLAIMER}</p>'],
        ),
    ]
    show_first_page = "document.documentElement.classList.add('first')"
    return (
        f'<style>{STYLE}</style><a id="to-first" href="#summary" onclick="{show_first_page}">First page</a>'
        f'<main id="first"><div>{"".join(parts)}</div></main><script>{_SCRIPT}</script>'
    )


def render_without_results(reason: str) -> str:
    """Return a complete HTML page that explains why a run has checked nothing."""
    return (
        '<!doctype html><html lang="en" class="first"><meta charset="utf-8"><title>Nothing was checked</title>'
        f'<meta name="viewport" content="width=device-width"><style>{STYLE}</style>'
        f'<main id="first"><div><h1>This run has no results</h1><p>{escape_text(reason)}</p></div></main></html>'
    )


def _render_header(run: RunReport) -> str:
    """Render the top of the page: the date, the links, the verdict on what was run, and below it the coverage."""
    outcome = run.verdict.outcome
    verdict: PromiseVerdict = "not run" if outcome == "not checked" else outcome
    profiles = dict.fromkeys(subject.profile for subject in run.subjects.values())
    byline = ["<b>holdfast</b>", escape_text(", ".join(profiles))]
    if run.started and run.ended:
        byline += [format_utc_date(run.started), format_elapsed((run.ended - run.started).total_seconds())]
    notices = "".join(f"<p>{render_message(stop)}.</p>" for stop in run.verdict.stop_messages)
    for command in run.team_commands:
        notices += f"<p><b>{escape_text(str(command))}</b>{small(escape_text(command.command_line))}</p>"
    if run.rerun_notice:
        notices += f"<p><b>{run.rerun_notice}</b></p>"
    return (
        f'<div class="top"><p>{" · ".join(filter(None, byline))}</p><nav>{"".join(_LINKS)}</nav></div>'
        f'<div class="verdict"><h1 class="{css_class_of(verdict)}"><i aria-hidden="true">{VERDICT_SYMBOLS[verdict]}</i>'
        f"{run.verdict.headline}</h1>{small(run.verdict.coverage)}</div>{notices}"
    )


def _render_watch(run: RunReport) -> str:
    """Render the figures of a watch, or nothing for another run."""
    return table("numbers", ("Traffic", *FIGURE_NAMES), [list(map(escape_text, row)) for row in watch_rows(run)])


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


def _render_downtime(run: RunReport, changes: RunComparison) -> list[str]:
    """Render the downtime table of each target, or the reason why no downtime was measured."""
    if tables := _render_per_target(run, lambda subject: fault_impact.render_impact_table(run, subject, changes)):
        return [f'<p class="soft">{fault_impact.MEASUREMENT_NOTE}</p>', *tables]
    if any(result.is_disruptive for result in run.verdict.checks):
        return ["<p>Not measured: no customers were observed through a failure in this run.</p>"]
    return ["<p>Not measured: no fault was injected in this run.</p>"]


def _render_changes(run: RunReport, changes: RunComparison) -> str:
    """Render the changes since the previous run, and the scenarios that failed in an earlier attempt of this run."""
    items = []
    for change in changes.differences:
        target = f", of {run.target_name_of(change.result)}" if len(run.subjects) > 1 else ""
        baseline = small(escape_text(f"Compared with {change.previous_run_date}{target}"))
        items.append(link(change.result, escape_text(shortened(change.message))) + baseline)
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
    return bullets(items) or f"<p>{escape_text(changes.no_changes_message)}</p>"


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
    rows = [_promise_cells(report) for report in run.promises if report.subject.id == subject]
    return table("promises", ("Promise", "Limit", "Verdict"), rows)


def _promise_cells(report: PromiseReport) -> Sequence[str]:
    """Return the HTML cells of a promise's table row: its title, its limit and its verdict."""
    promise = report.promise
    limit = escape_text(promise.shown_limit)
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
