"""The content of `results.json`. support/docs/cli.md lists its keys; within a format they are only ever added."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import UTC, datetime
from typing import Any

from holdfast.base.explanation import Suggestion
from holdfast.report.changes import Changes, Point
from holdfast.report.issues import Issue, issues
from holdfast.report.model import OF_STATUS, Check, Promised, Run, headline
from holdfast.report.outages import Failure, PublishedOutage
from holdfast.report.restores import RestoreFigure
from holdfast.report.verdict import RunVerdict

Json = dict[str, Any]
FORMAT = 1


def document_of(run: Run, changes: Changes, *, finished: bool) -> Json:
    """What the first page says of this run."""
    return {
        "format": FORMAT,
        "finished": finished,
        "green": run.verdict.green,
        "headline": headline(run.verdict),
        "notes": [*run.verdict.stops, *run.caveats],
        "run": run.id or None,
        "context": run.context or None,
        "versions": dict(run.versions),
        "started": _moment(run.started) if run.started else None,
        "time": _moment(run.ended or datetime.now(UTC)),
        "subjects": [
            {"id": one.id, "name": one.name, "kind": one.kind, "images": list(one.images)}
            for one in run.subjects.values()
        ],
        "promises": [_promise(one) for one in run.promises],
        "checks": [_check(one, changes) for one in run.checks],
        "issues": [_issue(one) for status in ("failed", "broken") for one in issues(run.verdict, status)],
        "changes": [{"subject": one.result.subject, "text": one.words, "worse": one.worse} for one in changes.found],
    }


def document_without_results(words: str, *, finished: bool) -> Json:
    """Of a run that was refused, or has not ended; `words` say why."""
    return document_of(Run(RunVerdict([]), {}, [], []), Changes(), finished=finished) | {"notes": [words]}


def _promise(one: Promised) -> Json:
    return {
        "id": one.promise.id,
        "subject": one.subject.id,
        "title": one.promise.title,
        "limit": None if one.promise.limit in ("", "none") else one.promise.limit,
        "agreed": one.agreed or None,
        "verdict": one.verdict,
        "why": one.why or None,
    }


def _check(check: Check, changes: Changes) -> Json:
    result = check.result
    return {
        "id": result.history,
        "subject": result.subject,
        "feature": result.feature,
        "scenario": result.name,
        "promises": list(result.promises),
        "verdict": check.verdict,
        "why": result.first_line or None,
        "fault": check.fault or None,
        "writes_confirmed": check.writes.confirmed if check.writes else None,
        "writes_lost": check.writes.lost if check.writes else None,
        "outages": [_outage(*pair) for pair in zip(check.outages, changes.trends(check.outages), strict=True)],
        "restore": {one.what: _restore(one) for one in check.restores} or None,
        "inferred": [str(inference) for inference in check.inferences],
    }


def _restore(one: RestoreFigure) -> Json:
    return {**_bounds(one), "limit_s": one.promised, "verdict": one.verdict, "inferred_from": one.inferred_from or None}


def _outage(failure: Failure, trend: Sequence[Point]) -> Json:
    return {
        "fault": failure.what,
        "way_in": failure.outage.who,
        **_bounds(failure.outage),
        "limit_s": failure.outage.promised,
        "verdict": failure.verdict,
        "risk": failure.outage.risk or None,
        "trend": [
            {"started": _moment(datetime.fromtimestamp(one.run / 1000, UTC)), **_bounds(one.outage)} for one in trend
        ],
    }


def _bounds(seen: PublishedOutage | RestoreFigure) -> Json:
    return {"lower_s": seen.least, "upper_s": seen.most}


def _suggestion(suggestion: Suggestion) -> Json:
    return {"text": suggestion.text, "copy": suggestion.copy}


def _issue(issue: Issue) -> Json:
    explanation = issue.results[0].explanation
    codes = {finding.code for finding in explanation.findings}
    for change in issue.advice.changes:
        codes.update(change.codes)
    return {
        "subject": issue.results[0].subject,
        "promises": sorted({promise for one in issue.results for promise in one.promises or [one.own] if promise}),
        "verdict": OF_STATUS[issue.results[0].status],
        "text": issue.words,
        "causes": list(issue.causes),
        "observations": list(explanation.observations),
        "findings": sorted(codes),
        "change": [_suggestion(change) for change in issue.advice.changes],
        "look_at": [_suggestion(place) for place in issue.advice.look_at],
        "prove": issue.advice.prove or None,
    }


def _moment(moment: datetime) -> str:
    return f"{moment:%Y-%m-%dT%H:%M:%SZ}"
