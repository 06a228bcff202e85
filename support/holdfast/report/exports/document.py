"""The content of `results.json`. `holdfast docs ci` lists its keys; within a format they are only ever added."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import asdict
from datetime import UTC, datetime
from typing import Any

from holdfast.base.explanation import Suggestion
from holdfast.facts.outages import PublishedOutage
from holdfast.facts.restores import RestoreMeasurement
from holdfast.report.changes import RunComparison, TrendPoint
from holdfast.report.issues import Issue, issues_with_status
from holdfast.report.model import VERDICT_BY_STATUS, PromiseReport, RunReport, ScenarioReport, headline
from holdfast.report.outages import FaultOutage
from holdfast.report.verdict import RunVerdict

Json = dict[str, Any]
FORMAT = 1


def document_of(run: RunReport, changes: RunComparison, *, finished: bool) -> Json:
    """Return the content of `results.json`, which has the same facts as the report's first page."""
    all_issues = [*issues_with_status(run.verdict, "failed"), *issues_with_status(run.verdict, "broken")]
    return {
        "format": FORMAT,
        "finished": finished,
        "green": run.verdict.green,
        "headline": headline(run.verdict),
        "notes": [*run.verdict.stop_messages, *run.caveats],
        "run": run.id or None,
        "context": run.context or None,
        "versions": dict(run.versions),
        "started": _format_timestamp(run.started) if run.started else None,
        "time": _format_timestamp(run.ended or datetime.now(UTC)),
        "subjects": [
            {
                "id": subject.id,
                "name": subject.exported_name or subject.name,
                "kind": subject.kind,
                "images": list(subject.images),
            }
            for subject in run.subjects.values()
        ],
        "promises": [_promise_to_json(promise_report) for promise_report in run.promises],
        "checks": [_check_to_json(check, changes) for check in run.checks],
        "commands": [asdict(command) for command in run.team_commands],
        "issues": [_issue_to_json(issue) for issue in all_issues],
        "changes": [
            {"subject": change.result.subject, "text": change.message, "worse": change.worse}
            for change in changes.differences
        ],
    }


def document_without_results(reason: str, *, finished: bool) -> Json:
    """Return the content of `results.json` for a run that was rejected or has not finished."""
    return document_of(RunReport(RunVerdict([]), {}, [], []), RunComparison(), finished=finished) | {"notes": [reason]}


def _promise_to_json(promise_report: PromiseReport) -> Json:
    return {
        "id": promise_report.promise.id,
        "subject": promise_report.subject.id,
        "title": promise_report.promise.title,
        "limit": None if promise_report.promise.limit in ("", "none") else promise_report.promise.limit,
        "agreed": promise_report.overridden_limits or None,
        "verdict": promise_report.verdict,
        "why": promise_report.why or None,
    }


def _check_to_json(check: ScenarioReport, changes: RunComparison) -> Json:
    """Return the entry of `results.json` for one scenario, with its outages and their trends."""
    result = check.result
    return {
        "id": result.history_id,
        "subject": result.subject,
        "feature": result.feature,
        "scenario": result.name,
        "released_feature": result.stable_feature or result.feature,
        "released_scenario": result.stable_name or result.name,
        "promises": list(result.promises),
        "verdict": check.verdict,
        "why": result.first_line or None,
        "fault": check.fault or None,
        "writes_confirmed": check.writes.confirmed if check.writes else None,
        "writes_lost": check.writes.lost if check.writes else None,
        "requests": asdict(check.requests) if check.requests else None,
        "outages": [_outage_to_json(*pair) for pair in zip(check.outages, changes.trends(check.outages), strict=True)],
        "restore": {restore.what: _restore_to_json(restore) for restore in check.restores} or None,
        "inferred": [str(inference) for inference in check.inferences],
    }


def _restore_to_json(restore: RestoreMeasurement) -> Json:
    return {
        **_bounds_to_json(restore),
        "limit_s": restore.promised,
        "verdict": restore.verdict,
        "inferred_from": restore.inferred_from or None,
    }


def _outage_to_json(fault_outage: FaultOutage, trend: Sequence[TrendPoint]) -> Json:
    return {
        "fault": fault_outage.description,
        "released_fault": fault_outage.stable_description or fault_outage.description,
        "way_in": fault_outage.outage.who,
        **_bounds_to_json(fault_outage.outage),
        "limit_s": fault_outage.outage.promised,
        "verdict": fault_outage.verdict,
        "risk": fault_outage.outage.risk or None,
        "trend": [
            {
                "started": _format_timestamp(datetime.fromtimestamp(point.run_start_ms / 1000, UTC)),
                **_bounds_to_json(point.outage),
            }
            for point in trend
        ],
    }


def _bounds_to_json(measurement: PublishedOutage | RestoreMeasurement) -> Json:
    return {"lower_s": measurement.least, "upper_s": measurement.most}


def _suggestion_to_json(suggestion: Suggestion) -> Json:
    return {"text": suggestion.text, "copy": suggestion.copy}


def _issue_to_json(issue: Issue) -> Json:
    explanation = issue.results[0].explanation
    codes = {finding.code for finding in explanation.findings}
    for change in issue.advice.changes:
        codes.update(change.codes)
    promise_ids: set[str] = set()
    for result in issue.results:
        promise_ids.update(result.promises or [result.user_location])
    promise_ids.discard("")
    return {
        "subject": issue.results[0].subject,
        "promises": sorted(promise_ids),
        "verdict": VERDICT_BY_STATUS[issue.results[0].status],
        "text": issue.headline,
        "causes": list(issue.causes),
        "observations": list(explanation.observations),
        "findings": sorted(codes),
        "change": [_suggestion_to_json(change) for change in issue.advice.changes],
        "look_at": [_suggestion_to_json(place) for place in issue.advice.look_at],
        "prove": issue.advice.prove or None,
    }


def _format_timestamp(moment: datetime) -> str:
    return f"{moment:%Y-%m-%dT%H:%M:%SZ}"
