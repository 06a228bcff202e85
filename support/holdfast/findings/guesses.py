"""Findings that rest on what the manifests do not say, such as a default that an image or a script may override."""

from __future__ import annotations

from dataclasses import replace

from holdfast.base.inferred import mark_inferred
from holdfast.findings.finding import Finding

MANIFESTS = "the manifests"
_UNMARKED_TEXT = "guess"  # key in the facts of a finding


def as_guess(finding: Finding, *, unless: bool = False) -> Finding:
    """Return the finding marked as inferred from the manifests. If `unless` is true, return it unchanged."""
    if unless:
        return finding
    marked = finding.with_text(mark_inferred(finding.text, MANIFESTS))
    return marked.of(**{_UNMARKED_TEXT: finding.text})


def as_confirmed(guess: Finding) -> Finding:
    """Return the finding without its "inferred" remark, for when a running server has confirmed it."""
    facts = {name: value for name, value in guess.facts.items() if name != _UNMARKED_TEXT}
    return replace(guess, text=guess.facts[_UNMARKED_TEXT], facts=facts)


def is_guess(finding: Finding) -> bool:
    """Return whether the finding was only inferred from the manifests, and not confirmed by a running server."""
    return _UNMARKED_TEXT in finding.facts
