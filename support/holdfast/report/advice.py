"""Combines advice, so that a reader gets each change only once."""

from __future__ import annotations

from dataclasses import replace

from holdfast.base.explanation import Advice, Explanation, Suggestion

IN_THE_REPORT = "in the report: "  # begins a suggestion that names attachments


def add_advice(explanation: Explanation, advice: Advice) -> Explanation:
    """Add advice after any that the explanation has. A new change replaces an earlier one for the same findings."""
    fixed_codes: set[str] = set()
    for change in advice.changes:
        fixed_codes.update(change.codes)
    earlier_changes = []
    for change in explanation.advice.changes:
        is_replaced = change.codes and fixed_codes.issuperset(change.codes)
        if not is_replaced:
            earlier_changes.append(change)
    earlier = replace(explanation.advice, changes=tuple(earlier_changes))
    return replace(explanation, advice=earlier + advice)


def refer_back(change: Suggestion, where: str) -> Suggestion:
    """Return a reference to a change that was shown before, or the change itself if it has no code to find it by."""
    if not change.codes:
        return change
    return Suggestion(f"[{change.codes[0]}] The same as {where}.", codes=change.codes[:1])
