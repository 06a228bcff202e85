"""Findings that rest on what the manifests do not say, such as a default that an image or a script may override."""

from __future__ import annotations

from holdfast.base.inferred import mark_inferred
from holdfast.findings.finding import Finding

MANIFESTS = "the manifests"
_SOURCE_FACT = "inferred_from"


def as_guess(finding: Finding, *, unless: bool = False) -> Finding:
    """Return the finding marked as inferred from the manifests. With `unless`, it was read and stays as it is."""
    if unless:
        return finding
    marked = type(finding)(mark_inferred(finding, MANIFESTS))
    vars(marked).update(vars(finding))
    return marked.of(**{_SOURCE_FACT: MANIFESTS})


def is_guess(finding: Finding) -> bool:
    """Return whether the finding was marked by `as_guess`."""
    return _SOURCE_FACT in finding.facts
