"""Renders a card for each issue: the scenario, what was expected and what happened, why, and how to fix it."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from holdfast.base.explanation import CAUSE, EXPECTED, FIX, KNOWN, LOOK_AT, MEANWHILE, RUN_AGAIN, SEEN, Suggestion
from holdfast.report.advice import IN_THE_REPORT
from holdfast.report.issues import Issue, shortened
from holdfast.report.model import VERDICT_BY_STATUS, RunReport, ScenarioReport, describe_lost_writes
from holdfast.report.outages import DOWNTIME
from holdfast.report.page.markup import (
    code_block,
    css_class_of,
    escape_text,
    folded,
    link,
    render_message,
    render_promise_ids,
    small,
    status_badge,
    status_symbol,
)
from holdfast.report.page.scenarios import render_downtime, render_origin, render_steps, render_timeline
from holdfast.report.verdict import ScenarioResult

_MAX_UNFOLDED_CHARS = 60  # a command that fits on one line of a card
_OVERVIEW_CHARS = 180


def render_overview(run: RunReport, issues: Sequence[Issue]) -> str:
    """Render a row for each issue, so that several fit on the first screen. Return "" unless there are several."""
    if len(issues) < 2:
        return ""
    rows = ""
    for issue in issues:
        result = issue.results[0]
        others = f" and {len(issue.results) - 1} more" if len(issue.results) > 1 else ""
        reason = f"{CAUSE}: {issue.likely_causes[0]}" if issue.likely_causes else "; ".join(issue.symptoms)
        # A button, because Allure takes every URL fragment for one of its own pages.
        rows += (
            f'<li class="{css_class_of(VERDICT_BY_STATUS[result.status])}">{status_symbol(result.status)}<div>'
            f'<button data-target="{_card_id(issue)}">{escape_text(result.name)}</button>{others}'
            f"{small(render_origin(run, result))}</div>"
            f"<div>{render_message(shortened(issue.headline, _OVERVIEW_CHARS))}"
            f"{small(render_message(shortened(reason, _OVERVIEW_CHARS)))}</div></li>"
        )
    return f'<ol class="overview">{rows}</ol>'


def render_cards(run: RunReport, issues: Iterable[Issue], status: str) -> Iterator[str]:
    """Yield an HTML card for each issue that has this Allure status."""
    for issue in issues:
        result, *alike = issue.results
        if result.status != status:
            continue
        check = run.report_of(result)
        rows = "".join(f"<dt>{label}</dt><dd>{value}</dd>" for label, value in _card_rows(issue, check, run) if value)
        others = "".join(_render_alike(run, other, result) for other in alike)
        yield (
            f'<article class="card {css_class_of(VERDICT_BY_STATUS[status])}" id="{_card_id(issue)}"><header>'
            f"<h3>{link(result, escape_text(result.name))}</h3><p>{status_badge(result)}"
            f"<span>{render_origin(run, result)}</span></p></header>"
            f'<div class="scenario">{render_steps(result)}</div><dl>{rows}</dl>{render_timeline(check)}'
            f"<footer>{others}</footer></article>"
        )


def _card_id(issue: Issue) -> str:
    """Return the id of an issue's card. One scenario has several cards if its promises fail in different ways."""
    result = issue.results[0]
    return escape_text("-".join(["card", result.page_id, *result.promises]))


def _render_alike(run: RunReport, result: ScenarioResult, first: ScenarioResult) -> str:
    """Render a further scenario that has ended with the same explanation as the first."""
    check = run.report_of(result)
    target = f" ({run.target_name_of(result)})" if result.subject != first.subject else ""
    evidence = f"<p>{link(result, 'Evidence')}</p>"
    content = render_steps(result) + render_downtime(check) + render_timeline(check) + evidence
    return folded(f"The same in: {escape_text(result.name + target)}", content)


def _card_rows(issue: Issue, check: ScenarioReport, run: RunReport) -> Iterator[tuple[str, str]]:
    """Yield the label and the HTML content of each row of an issue's card. The content may be empty."""
    result = issue.results[0]
    advice = issue.advice
    yield EXPECTED, render_message(shortened(_expectation(result)))
    symptoms = "".join(small(render_message(symptom)) for symptom in issue.symptoms)
    yield SEEN, f"<b>{render_message(issue.headline)}</b>{symptoms}"
    yield DOWNTIME, render_downtime(check)
    if check.writes and check.writes.lost:
        yield "Writes", f"<b>{describe_lost_writes(check.writes)}</b>"
    yield CAUSE, "".join(f"<p>{render_message(cause)}</p>" for cause in issue.likely_causes)
    yield KNOWN, "".join(f"<p>{render_message(reason.text)}</p>" for reason in issue.reasons if reason.label == KNOWN)
    yield MEANWHILE, "".join(f"<p>{render_message(event)}</p>" for event in issue.meanwhile)
    has_no_fix = result.status == "failed" and not advice.changes
    yield FIX, _render_suggestions(advice.changes)
    no_advice = f"holdfast knows no fix for this. {link(result, "The scenario's page")} has the evidence."
    yield LOOK_AT, _render_places(result, advice.look_at) or (no_advice if has_no_fix else "")
    yield RUN_AGAIN, _render_copy(advice.prove, "Show the command")
    if not run.is_watch:
        yield "Promise", _render_promises(issue, run)


def _expectation(result: ScenarioResult) -> str:
    """Return what the failed check has required, or else the words of its step. Return "" if no step has failed."""
    for detail in result.explanation.details:
        if detail.label == EXPECTED:
            return detail.text
    step = result.decisive_step
    return step.text.partition(" ")[2] if step else ""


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
                title += f" Set by the profile: {report.overridden_limits}."
            paragraphs.append(f"<p>{escape_text(title)}{render_promise_ids([report.promise.id])}</p>")
    return "".join(paragraphs)


def _render_places(result: ScenarioResult, places: Sequence[Suggestion]) -> str:
    """Render where to investigate, with links to the scenario's attachments."""
    paragraphs = ""
    for place in places:
        if place.text.startswith(IN_THE_REPORT):
            names = escape_text(place.text.removeprefix(IN_THE_REPORT))
            paragraphs += f'<p><a href="#{result.page_id}/attachments">{names}</a></p>'
        else:
            paragraphs += _render_suggestions((place,))
    return paragraphs


def _render_suggestions(suggestions: tuple[Suggestion, ...]) -> str:
    """Render advice. Its text is never folded or cut, because it may warn that the command loses data."""
    return "".join(
        f"<p>{render_message(suggestion.text)}</p>{_render_copy(suggestion.copy, 'Show what to copy')}"
        for suggestion in suggestions
    )


def _render_copy(text: str, summary: str) -> str:
    """Render a command or YAML, folded away unless it is one short line."""
    is_short = len(text) <= _MAX_UNFOLDED_CHARS and "\n" not in text
    return code_block(text) if is_short else folded(summary, code_block(text))
