"""Matchers for a diagnosis."""

from __future__ import annotations

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.checks.diagnosis import AreaDiagnosis

_LINES = 10  # a cause that stands further down is one that a person still searches for


def tells_how_it_is() -> ComplaintMatcher[AreaDiagnosis]:
    """Matches a diagnosis that says something, and its causes within the first ten lines."""

    def complaints(finding: AreaDiagnosis) -> list[str]:
        if not [line for line in finding.seen if line.strip()]:
            return [f"the diagnosis of the {finding.area} says nothing"]
        first = "\n".join(finding.lines()[:_LINES])
        return [f"not within the first {_LINES} lines: {cause}" for cause in finding.causes if cause not in first]

    return without_complaints(f"how it is, and every cause within {_LINES} lines", complaints)


def names_no_cause() -> ComplaintMatcher[AreaDiagnosis]:
    """Matches when nothing is wrong; otherwise the causes are what the reader sees."""
    return without_complaints("no cause of trouble", lambda finding: finding.causes)
