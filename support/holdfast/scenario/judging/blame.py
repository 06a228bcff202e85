"""Connects findings with a failing step: which ones a check blames or cites, and their fixes as advice."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from holdfast.base.explanation import Complaint, Explanation, Suggestion
from holdfast.findings.finding import Finding
from holdfast.findings.printing import ordered_changes
from holdfast.scenario.world import World


def record_causes(world: World, causes: Sequence[Complaint]) -> list[Complaint]:
    """Remember which of a failure's possible causes are `Finding` objects, and return all the causes unchanged.

    If the step fails, the report suggests their fixes. Each finding must name its workload: see `attribute_to`.
    """
    for cause in causes:
        if isinstance(cause, Finding):
            world.blamed_findings.append(cause)
    return list(causes)


def attribute_to(workload: str, causes: Iterable[Complaint]) -> list[Complaint]:
    """Return the causes of a failure, with `workload` set as the subject of each `Finding` that has none."""
    result: list[Complaint] = []
    for cause in causes:
        if isinstance(cause, Finding) and not cause.about:
            result.append(cause.of(workload))
        else:
            result.append(cause)
    return result


def is_cited(finding: Finding, explanation: Explanation) -> bool:
    """Return whether a failure's message mentions this finding, or an equal one from an earlier check."""
    if any(cited.code == finding.code and cited.text == finding.text for cited in explanation.findings):
        return True
    # A check may have put the finding's text into a sentence of its own.
    texts = [explanation.headline, *(entry.text for entry in explanation.entries())]
    return any(finding.text in text for text in texts)


def suggested_fixes(findings: Iterable[Finding]) -> tuple[Suggestion, ...]:
    """Return the changes that fix the findings, each once, in the order in which to make them."""
    suggestions = []
    for change, fixed_findings in ordered_changes(findings):
        codes = tuple(dict.fromkeys(finding.code for finding in fixed_findings))
        suggestions.append(Suggestion(change.text, change.copy, codes))
    return tuple(suggestions)
