"""Decides whether the change that a watch has measured can be released. Every output shows this one decision."""

from __future__ import annotations

from dataclasses import dataclass
from enum import StrEnum

from holdfast.base.explanation import CAUSE, MEANWHILE, Detail
from holdfast.facts.existing_data import WATCH_FOLDER
from holdfast.report.issues import Issue
from holdfast.report.model import RunReport


class Answer(StrEnum):
    """The answer to "can we release?". Only `PROMOTE` goes with the exit code 0."""

    PROMOTE = "Promote"
    DO_NOT_PROMOTE = "Do not promote"
    COULD_NOT_TELL = "Could not tell"


@dataclass(frozen=True, slots=True)
class ReleaseDecision:
    """The answer, its reason in a sentence or two, and the first cause. Its texts are not escaped."""

    answer: Answer
    reason: str
    cause: str = ""  # with its label, which says whether it is proved or only coincided


def decide_release(run: RunReport) -> ReleaseDecision | None:
    """Return the decision of a watch, or None for any other run."""
    if not run.is_watch:
        return None
    answer, reason = _answer(run)
    if not run.issues:
        return ReleaseDecision(answer, reason or f"{run.verdict.headline}.")
    issue = min(run.issues, key=lambda issue: (not _has_lost_data(run, issue), _most_telling_first(issue)))
    sentences = [reason, _as_sentence(issue.headline)]
    if (
        sum(bool(check.requests and check.requests.failed) for check in run.checks) > 1
    ):  # a headline covers one scenario
        sentences.append(f"In all scenarios, {_count_failures(run)}")
    return ReleaseDecision(answer, " ".join(filter(None, sentences)), _first_cause(issue))


def _answer(run: RunReport) -> tuple[Answer, str]:
    """Return the answer with its reason. The reason is empty if it lies in a scenario's result."""
    if run.was_interrupted:
        return Answer.COULD_NOT_TELL, "The watch was interrupted."
    for command in run.team_commands:
        if command.outcome == "failed":
            return Answer.DO_NOT_PROMOTE, f'The command "{command.name}" failed.'
        if command.outcome != "succeeded":
            return Answer.COULD_NOT_TELL, f'The command "{command.name}" was {command.outcome}.'
    if run.verdict.green:
        return Answer.PROMOTE, f"The change kept every limit. {_count_failures(run)}".rstrip()
    return Answer.DO_NOT_PROMOTE if run.verdict.outcome == "broken" else Answer.COULD_NOT_TELL, ""


def _count_failures(run: RunReport) -> str:
    figures = [check.requests for check in run.checks if check.requests]
    sent, failed = sum(figure.sent for figure in figures), sum(figure.failed for figure in figures)
    if not sent:
        return ""
    return f"{failed:,} of {sent:,} requests failed." if failed else f"None of {sent:,} requests failed."


def _has_lost_data(run: RunReport, issue: Issue) -> bool:
    """Return whether an issue is about lost data. It comes first, because a rollback does not bring the data back."""
    result = issue.results[0]
    lost_writes = any(check.writes and check.writes.lost for check in run.checks if check.result.uuid == result.uuid)
    return result.status == "failed" and (lost_writes or result.folder == WATCH_FOLDER)


def _most_telling_first(issue: Issue) -> tuple[bool, bool]:
    """Sort failures first, and among them those with a cause. Scenarios that only gave up for another come last."""
    if issue.results[0].status == "failed":
        return False, not issue.likely_causes
    return True, not (issue.symptoms or issue.advice.changes)


def _as_sentence(headline: str) -> str:
    text = headline.removeprefix("Inconclusive: ").removesuffix(".")
    return f"{text}." if text.startswith("holdfast") else f"{text[:1].upper()}{text[1:]}."


def _first_cause(issue: Issue) -> str:
    if issue.likely_causes:
        return Detail(CAUSE, issue.likely_causes[0]).inline()
    return Detail(MEANWHILE, issue.meanwhile[0]).inline() if issue.meanwhile else ""
