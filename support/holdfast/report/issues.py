"""Groups a run's failed and inconclusive results by their explanation, and selects what a summary shows of each."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace

from holdfast.base.explanation import (
    AFTERWARDS,
    CAUSE,
    EXPECTED,
    FIX,
    KNOWN,
    MEANWHILE,
    SEEN,
    Advice,
    Detail,
    Explanation,
    Suggestion,
)
from holdfast.report.advice import refer_back
from holdfast.report.verdict import RED, RunVerdict, ScenarioResult
lazy from holdfast.findings.rules import SLOW_FAILOVER

_LINE_LENGTH = 400  # the result has the whole message
_MAX_OBSERVATIONS = 3
_MAX_MEANWHILE = 2


@dataclass(frozen=True, slots=True)
class Issue:
    """The failed or inconclusive results that have the same explanation."""

    headline: str
    reasons: Sequence[Detail]  # the most useful causes or observations, each shortened to a line
    results: Sequence[ScenarioResult]
    advice: Advice
    # A card shows these two apart.
    likely_causes: Sequence[str] = ()  # diagnosed causes, and the settings that the check has blamed
    symptoms: Sequence[str] = ()  # what else it has observed
    meanwhile: Sequence[str] = ()  # what happened at the same time, and may be unrelated

    @property
    def lines(self) -> list[str]:
        """The causes or observations, followed by what happened at the same time."""
        reasons = [reason for reason in self.reasons if reason.label != MEANWHILE]
        coincidences = [_fit_on_one_line(Detail(MEANWHILE, event)) for event in self.meanwhile]
        return [reason.inline() for reason in (*reasons, *coincidences)]

    @property
    def causes(self) -> list[str]:
        """The causes of the failure as lines of text, or the observations if no cause is known."""
        return [reason.inline() for reason in self.reasons]


def issues_with_status(verdict: RunVerdict, status: str, *, across_targets: bool = False) -> list[Issue]:
    """Group the results that have this Allure status by target and explanation. Issues with a known fix come first."""
    groups: dict[tuple[str, str], list[ScenarioResult]] = {}
    for result in (*verdict.split_results, *verdict.other_errors):
        if result.status == status:
            explanation = result.explanation
            without_proof = replace(explanation, advice=replace(explanation.advice, prove=""))  # it names the scenario
            target = "" if across_targets else result.subject
            groups.setdefault((target, str(without_proof)), []).append(result)
    return sorted(map(_build_issue, groups.values()), key=lambda issue: not issue.advice.changes)


def shown_issues(verdict: RunVerdict, *, across_targets: bool = False) -> list[Issue]:
    """Return all issues for display, broken promises first. A repeated fix only refers to its first mention."""
    ordered = []
    shown_changes: set[Suggestion] = set()
    failed, inconclusive = (issues_with_status(verdict, status, across_targets=across_targets) for status in RED)
    for issue in (*failed, *inconclusive):
        changes = []
        for change in issue.advice.changes:
            changes.append(refer_back(change, "above") if change in shown_changes else change)
        shown_changes.update(issue.advice.changes)
        advice = replace(issue.advice, changes=tuple(dict.fromkeys(changes)))
        ordered.append(replace(issue, advice=advice))
    return ordered


def shortened(line: str, length: int = _LINE_LENGTH) -> str:
    """Cut a line that is too long for a page: after a sentence if that keeps half of it, or else between words."""
    if len(line) <= length:
        return line
    sentences, _, _ = line[:length].rpartition(". ")
    if len(sentences) >= length / 2:
        return f"{sentences}."
    ellipsis = " ..."
    return line[: length - len(ellipsis)].rsplit(" ", 1)[0] + ellipsis


def _build_issue(results: Sequence[ScenarioResult]) -> Issue:
    """Combine results that have the same explanation into one issue, with the commands that rerun them."""
    first = results[0]
    explanation = first.explanation
    observations = list(explanation.observations) or explanation.texts(SEEN)[:1]  # or those of a quoted error
    remedies = replace(explanation, advice=Advice()).texts(FIX)  # also those of a quoted error

    reasons = dict.fromkeys(_fit_on_one_line(reason) for reason in _reasons(explanation, observations))
    commands = dict.fromkeys(result.explanation.advice.prove or result.rerun_command for result in results)
    advice = Advice(
        changes=(*explanation.advice.changes, *map(Suggestion, remedies)),
        prove=" &&\n".join(command for command in commands if command),
        look_at=explanation.advice.look_at,
    )
    causes = _likely_causes(explanation, observations)
    symptoms = _symptoms(explanation, [observation for observation in observations if observation not in causes])
    return Issue(
        first.first_line or first.name,
        list(reasons),
        results,
        advice,
        likely_causes=causes,
        symptoms=[shortened(symptom) for symptom in symptoms],
        meanwhile=explanation.meanwhile,
    )


def _likely_causes(explanation: Explanation, observations: Sequence[str]) -> list[str]:
    """Return the observations that blame a setting, and then the diagnosed causes."""
    blamed = list(observations[:1]) if _blames_slow_settings(explanation) else []
    for observation in observations:
        # A long finding may have been split into several observations.
        if any(
            finding.text and (observation in finding.text or finding.text in observation)
            for finding in explanation.findings
        ):
            blamed.append(observation)
    return list(dict.fromkeys([*blamed[:_MAX_OBSERVATIONS], *explanation.texts(CAUSE)]))


def _symptoms(explanation: Explanation, observations: Sequence[str]) -> list[str]:
    """Return what adds to the headline: the request or error, the main observations, and later failures."""
    context = explanation.context if explanation.texts(SEEN) else explanation.body()
    symptoms = [entry.inline() for entry in context[:1] if entry.label not in (FIX, EXPECTED, CAUSE)]
    if new_observations := [text for text in observations if text not in explanation.headline]:
        symptoms.append("; ".join(_pick_varied_observations(new_observations)))
    symptoms += [note.inline() for note in explanation.notes if note.label == AFTERWARDS]
    return list(dict.fromkeys(symptoms))


def _reasons(explanation: Explanation, observations: Sequence[str]) -> list[Detail]:
    """Return the causes of a failure, or what was observed if no cause is known."""
    new_observations = [
        observation for observation in dict.fromkeys(observations) if observation not in explanation.headline
    ]
    observed = [Detail(SEEN, "; ".join(_pick_varied_observations(new_observations)))] if new_observations else []
    known = [Detail(KNOWN, defect) for defect in explanation.texts(KNOWN)]
    causes = [Detail(CAUSE, cause) for cause in explanation.texts(CAUSE)]

    if causes:
        # The diagnosis may only have found what the fault did, or what went wrong after it.
        if explanation.texts(AFTERWARDS) or _blames_slow_settings(explanation):
            return [*observed, *known, *causes]
        return [*known, *causes]

    if not explanation.texts(SEEN):
        first_entry = replace(explanation, advice=Advice()).entries()[:1]
        observed = [entry for entry in first_entry if entry.label not in (KNOWN, FIX)]
    meanwhile = [Detail(MEANWHILE, event) for event in explanation.meanwhile[:_MAX_MEANWHILE]]
    return [*known, *observed, *meanwhile]


def _pick_varied_observations(observations: Sequence[str]) -> list[str]:
    """Choose the observations to show, so that many about one subject do not crowd out one about another."""
    first_by_subject: dict[str, str] = {}
    for observation in observations:
        first_by_subject.setdefault(observation.partition(": ")[0], observation)
    by_priority = list(dict.fromkeys([*first_by_subject.values(), *observations]))
    return sorted(by_priority[:_MAX_OBSERVATIONS], key=observations.index)


def _blames_slow_settings(explanation: Explanation) -> bool:
    """Return whether the failure is attributed to settings that make a failover slower than its limit."""
    return explanation.blames_settings or any(finding.code == SLOW_FAILOVER.code for finding in explanation.findings)


def _fit_on_one_line(reason: Detail) -> Detail:
    """Collapse a reason's whitespace, and shorten it so that it fits on one line with its label."""
    max_length = _LINE_LENGTH - (len(reason.inline()) - len(reason.text))
    return Detail(reason.label, shortened(" ".join(reason.text.split()), max_length))
