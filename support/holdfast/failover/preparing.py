"""Waits for what a store's own test data needs. That it does not come breaks no promise."""

from __future__ import annotations

from collections.abc import Callable

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Broken, Deadline, Unknown, eventually


def await_none(complaints: Callable[[Deadline], list[str]], within: float, reason: str, remedy: str = "") -> None:
    """Polls until there are no complaints. Raises Unknown, never Broken, with the reason and the last of them."""
    seen: list[str] = []

    def look(deadline: Deadline) -> list[str]:
        seen[:] = complaints(deadline)
        return list(seen)

    none: ComplaintMatcher[list[str]] = without_complaints("nothing to wait for", list)
    try:
        eventually(look, none, within, reason)
    except Broken as late:
        raise Unknown(f"{reason}: {'; '.join(seen)}" + (f"\nRemedy:    {remedy}" if remedy else "")) from late
