"""Waits for the preconditions of holdfast's test data. A timeout is inconclusive, and breaks no promise."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from holdfast.base.errors import Broken, Unknown
from holdfast.base.explanation import Complaint, Explanation
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Deadline, eventually


def await_no_problems(
    complaints: Callable[[Deadline], Sequence[Complaint]], within: float, reason: str, remedy: str = ""
) -> None:
    """Poll until `complaints` returns no problems. On a timeout, raise Unknown with `reason` and the problems."""
    last_complaints: list[Complaint] = []

    def poll(deadline: Deadline) -> list[Complaint]:
        nonlocal last_complaints
        last_complaints = list(complaints(deadline))
        return last_complaints

    is_ready: ComplaintMatcher[list[Complaint]] = without_complaints("nothing to wait for", list)
    try:
        eventually(poll, is_ready, within, reason)
    except Broken as timeout:
        headline = f"{reason}: {'; '.join(map(str, last_complaints))}"
        raise Unknown(Explanation(headline, remedies=[remedy] if remedy else [])) from timeout
