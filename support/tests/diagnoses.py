"""Matchers for a diagnosis."""

from __future__ import annotations

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.checks.diagnosis import AreaDiagnosis

_LINES = 10  # a reader would have to search for a cause that is further down


def has_observations_and_causes_first() -> ComplaintMatcher[AreaDiagnosis]:
    """Match a diagnosis that has an observation and lists all its causes within the first ten lines."""

    def complaints(finding: AreaDiagnosis) -> list[str]:
        if not [line for line in finding.observations if line.strip()]:
            return [f"the diagnosis of the {finding.area} says nothing"]
        first = "\n".join(finding.lines()[:_LINES])
        return [f"not within the first {_LINES} lines: {cause}" for cause in finding.causes if cause not in first]

    return without_complaints(f"how it is, and every cause within {_LINES} lines", complaints)


def names_no_cause() -> ComplaintMatcher[AreaDiagnosis]:
    """Match a diagnosis that found no problem. A mismatch lists the causes."""
    return without_complaints("no cause of trouble", lambda finding: finding.causes)
