"""Waits for the preconditions of holdfast's test data. A timeout is inconclusive, and breaks no promise."""

from __future__ import annotations

from collections.abc import Callable

from holdfast.base.errors import Broken, Unknown
from holdfast.base.explanation import Explanation, complaint_text
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Deadline, eventually


def await_no_problems(
    complaints: Callable[[Deadline], list[str]], within: float, reason: str, remedy: str = ""
) -> None:
    """Poll until `complaints` returns no problems. On a timeout, raise Unknown with `reason` and the problems."""
    last_complaints: list[str] = []

    def poll(deadline: Deadline) -> list[str]:
        nonlocal last_complaints
        last_complaints = list(complaints(deadline))
        return last_complaints

    is_ready: ComplaintMatcher[list[str]] = without_complaints("nothing to wait for", list)
    try:
        eventually(poll, is_ready, within, reason)
    except Broken as timeout:
        headline = f"{reason}: {'; '.join(map(complaint_text, last_complaints))}"
        raise Unknown(Explanation(headline, remedies=[remedy] if remedy else [])) from timeout
