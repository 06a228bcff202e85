"""A card for each red: what happened, why, what to change, and the command that proves it."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from holdfast.base.explanation import CHANGE, KNOWN, LOOK_AT, MEANWHILE, PROMISED, SEEN, WHY, Suggestion
from holdfast.report.issues import Issue
from holdfast.report.model import OF_STATUS, Run, lost_of
from holdfast.report.page.markup import capital, code, ids, link, mark, name, prose, style_of, text

_NO_ADVICE = "The evidence below: no change is known for this."


def cards(run: Run, issues: Iterable[Issue], status: str) -> Iterator[str]:
    """Of the issues with this status."""
    verdict = OF_STATUS[status]
    for issue in (one for one in issues if one.results[0].status == status):
        whose = f"<span>{name(run.name_of(issue.results[0]))}</span>"
        rows = "".join(f"<dt>{label}</dt><dd>{content}</dd>" for label, content in _rows(issue, run) if content)
        yield (
            f'<article class="card {style_of(verdict)}"><header><p>{mark(verdict)}{whose}</p>'
            f"<h3>{prose(issue.words)}</h3></header><dl>{rows}</dl></article>"
        )


def _rows(issue: Issue, run: Run) -> Iterator[tuple[str, str]]:
    uuids, advice = {result.uuid for result in issue.results}, issue.advice
    checks = [check for check in run.checks if check.result.uuid in uuids]
    yield "When", "".join(f"<p>{capital(fault)}.</p>" for fault in run.faults_behind(issue.results))
    yield PROMISED, _promised(issue, run)
    yield "Writes", "".join(f"<p>{lost_of(one.writes)}</p>" for one in checks if one.writes and one.writes.lost)
    for reason in issue.reasons:
        if reason.label in (WHY, KNOWN, SEEN, MEANWHILE):
            yield reason.label, prose(reason.text)
        else:
            yield SEEN, prose(reason.inline())
    unexplained = issue.results[0].status == "failed" and not advice.changes
    yield CHANGE, _items(advice.changes)
    yield LOOK_AT, _items(advice.look_at) or (_NO_ADVICE if unexplained else "")
    yield "Prove it" if advice.changes else "Run again", code(advice.prove)
    yield "Evidence", "".join(f"<p>{link(result, text(result.name))}</p>" for result in issue.results)


def _promised(issue: Issue, run: Run) -> str:
    broken = {(promise, one.subject) for one in issue.results for promise in one.promises}
    return "".join(
        f"<p>{text(one.promise.title + (f' Agreed here: {one.agreed}.' if one.agreed else ''))}"
        f"{ids([one.promise.id])}</p>"
        for one in run.promises
        if (one.promise.id, one.subject.id) in broken
    )


def _items(items: tuple[Suggestion, ...]) -> str:
    return "".join(f"<p>{prose(one.text)}</p>{code(one.copy)}" for one in items)
