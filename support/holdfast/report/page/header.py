"""Renders the top of the first page: the verdict or the release decision, and what was not checked."""

from __future__ import annotations

from collections.abc import Mapping

from holdfast.base.terminal import format_elapsed
from holdfast.report.model import VERDICT_SYMBOLS, PromiseVerdict, RunReport
from holdfast.report.outages import format_utc_date
from holdfast.report.page.markup import (
    bullets,
    css_class_of,
    escape_text,
    folded,
    render_message,
    render_promise_ids,
    small,
    verdict_badge,
)
from holdfast.report.release import Answer, ReleaseDecision, decide_release
from holdfast.report.unchecked import describe_unchecked, unchecked_promises

HISTORY_ID = "earlier-runs"
# The button is not a link, because Allure takes every URL fragment for one of its own pages.
_NAVIGATION = (
    f'<nav><a href="#/">All results and evidence</a><button data-target="{HISTORY_ID}">Earlier runs</button>'
    '<a href="catalogue.html">Catalogue of promises</a></nav>'
)
_VERDICT_BY_ANSWER: Mapping[Answer, PromiseVerdict] = {
    Answer.PROMOTE: "kept",
    Answer.DO_NOT_PROMOTE: "broken",
    Answer.COULD_NOT_TELL: "not known",
}


def render_header(run: RunReport) -> str:
    """Render the date, the links, the headline, and what a reader must know beside it."""
    profiles = dict.fromkeys(subject.profile for subject in run.subjects.values())
    byline = ["<b>holdfast</b>", escape_text(", ".join(profiles))]
    if run.started and run.ended:
        byline += [format_utc_date(run.started), format_elapsed((run.ended - run.started).total_seconds())]
    decision = decide_release(run)
    headline = _render_decision(decision) if decision else _render_verdict(run)
    notices = "".join(f"<p>{render_message(stop)}.</p>" for stop in run.verdict.stop_messages)
    for command in run.team_commands:
        notices += f"<p>{escape_text(str(command))}{small(escape_text(command.command_line))}</p>"
    if run.rerun_notice:
        notices += f"<p><b>{run.rerun_notice}</b></p>"
    top = f'<div class="top"><p>{" · ".join(filter(None, byline))}</p>{_NAVIGATION}</div>'
    return top + headline + notices + _render_unchecked(run)


def _render_headline(verdict: PromiseVerdict, text: str, remark: str = "") -> str:
    symbol = f'<i aria-hidden="true">{VERDICT_SYMBOLS[verdict]}</i>'
    return f'<div class="verdict"><h1 class="{css_class_of(verdict)}">{symbol}{text}</h1>{small(remark)}</div>'


def _render_verdict(run: RunReport) -> str:
    outcome = run.verdict.outcome
    verdict: PromiseVerdict = "not run" if outcome == "not checked" else outcome
    return _render_headline(verdict, run.verdict.headline, run.verdict.coverage)


def _render_decision(decision: ReleaseDecision) -> str:
    cause = f"<p>{render_message(decision.cause)}</p>" if decision.cause else ""
    reason = f'<div class="reason"><p><b>{render_message(decision.reason)}</b></p>{cause}</div>'
    return _render_headline(_VERDICT_BY_ANSWER[decision.answer], decision.answer) + reason


def _render_unchecked(run: RunReport) -> str:
    lines = "".join(f"<p><b>{label}:</b> {escape_text(names)}</p>" for label, names in describe_unchecked(run))
    items = []
    for report in unchecked_promises(run):
        target = f" ({report.subject.name})" if len(run.subjects) > 1 else ""
        title = escape_text(report.promise.title + target) + render_promise_ids([report.promise.id])
        items.append(f"{title} {verdict_badge(report.verdict)}")
    return f'<div class="unchecked">{lines}{folded("Each of these promises", bullets(items))}</div>' if lines else ""
