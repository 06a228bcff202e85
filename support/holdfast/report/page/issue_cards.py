"""Renders a card for each issue: what happened, why, how to fix it, and the command that verifies the fix."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from holdfast.base.explanation import CHANGE, KNOWN, LOOK_AT, MEANWHILE, PROMISED, SEEN, WHY, Suggestion
from holdfast.report.issues import Issue
from holdfast.report.model import VERDICT_BY_STATUS, RunReport, describe_lost_writes
from holdfast.report.page.markup import (
    code_block,
    css_class_of,
    escape_capitalised,
    escape_target_name,
    escape_text,
    link,
    render_message,
    render_promise_ids,
    verdict_badge,
)

_NO_ADVICE = "holdfast knows no fix for this. See the evidence below."


def render_cards(run: RunReport, issues: Iterable[Issue], status: str) -> Iterator[str]:
    """Yield an HTML card for each issue that has this Allure status."""
    verdict = VERDICT_BY_STATUS[status]
    for issue in issues:
        if issue.results[0].status != status:
            continue
        target = f"<span>{escape_target_name(run.target_name_of(issue.results[0]))}</span>"
        rows = "".join(f"<dt>{label}</dt><dd>{content}</dd>" for label, content in _card_rows(issue, run) if content)
        yield (
            f'<article class="card {css_class_of(verdict)}"><header><p>{verdict_badge(verdict)}{target}</p>'
            f"<h3>{render_message(issue.headline)}</h3></header><dl>{rows}</dl></article>"
        )


def _card_rows(issue: Issue, run: RunReport) -> Iterator[tuple[str, str]]:
    """Yield the label and the HTML content of each row of an issue's card. The content may be empty."""
    uuids = {result.uuid for result in issue.results}
    advice = issue.advice
    checks = [check for check in run.checks if check.result.uuid in uuids]
    yield "When", "".join(f"<p>{escape_capitalised(fault)}.</p>" for fault in run.faults_behind(issue.results))
    yield PROMISED, _render_promises(issue, run)
    losses = [check.writes for check in checks if check.writes and check.writes.lost]
    yield "Writes", "".join(f"<p>{describe_lost_writes(writes)}</p>" for writes in losses)
    for reason in issue.reasons:
        if reason.label in (WHY, KNOWN, SEEN, MEANWHILE):
            yield reason.label, render_message(reason.text)
        else:
            yield SEEN, render_message(reason.inline())
    has_no_fix = issue.results[0].status == "failed" and not advice.changes
    yield CHANGE, _render_suggestions(advice.changes)
    yield LOOK_AT, _render_suggestions(advice.look_at) or (_NO_ADVICE if has_no_fix else "")
    yield "Prove it" if advice.changes else "Run again", code_block(advice.prove)
    yield "Evidence", "".join(f"<p>{link(result, escape_text(result.name))}</p>" for result in issue.results)


def _render_promises(issue: Issue, run: RunReport) -> str:
    """Render the promises that an issue affects, with any limits that the profile overrides."""
    affected: set[tuple[str, str]] = set()
    for result in issue.results:
        affected.update((promise_id, result.subject) for promise_id in result.promises)
    paragraphs = []
    for report in run.promises:
        if (report.promise.id, report.subject.id) in affected:
            title = report.promise.title
            if report.overridden_limits:
                title += f" Agreed here: {report.overridden_limits}."
            paragraphs.append(f"<p>{escape_text(title)}{render_promise_ids([report.promise.id])}</p>")
    return "".join(paragraphs)


def _render_suggestions(suggestions: tuple[Suggestion, ...]) -> str:
    return "".join(
        f"<p>{render_message(suggestion.text)}</p>{code_block(suggestion.copy)}" for suggestion in suggestions
    )
