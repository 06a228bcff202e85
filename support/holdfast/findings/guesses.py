"""Findings that rest on what the manifests do not say, such as a default that an image or a script may override."""

from __future__ import annotations

from holdfast.base.inferred import mark_inferred
from holdfast.findings.finding import Finding

MANIFESTS = "the manifests"
_UNMARKED_TEXT = "guess"  # key in the facts of a finding


def as_guess(finding: Finding, *, unless: bool = False) -> Finding:
    """Return the finding marked as inferred from the manifests. If `unless` is true, return it unchanged."""
    if unless:
        return finding
    marked = type(finding)(mark_inferred(finding, MANIFESTS))
    vars(marked).update(vars(finding))
    return marked.of(**{_UNMARKED_TEXT: str(finding)})


def as_confirmed(guess: Finding) -> Finding:
    """Return a guess without its mark, for when a running server has confirmed it."""
    confirmed = type(guess)(guess.facts[_UNMARKED_TEXT])
    vars(confirmed).update(vars(guess))
    confirmed.facts = {name: value for name, value in guess.facts.items() if name != _UNMARKED_TEXT}
    return confirmed


def is_guess(finding: Finding) -> bool:
    """Return whether the finding was marked by `as_guess`."""
    return _UNMARKED_TEXT in finding.facts
