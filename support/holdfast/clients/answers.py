"""Matchers for HTTP answers, which explain a failure from the answer's error fields."""

from __future__ import annotations

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.clients.http import Answer


def cause_of(answer: Answer) -> str:
    """Why an answer is not the good one, from what it says itself."""
    if answer.error:
        return f"no answer came ({answer.error}, after {answer.seconds:.1f} s)"
    if answer.told("error.code"):
        return f'{answer.told("error.code")} (customers read "{answer.told("error.message")}")'
    code = str(answer.told("error") or "")
    if code:
        reason = answer.told("reason")
        return code + (f' (the answer says "{reason}")' if reason else "")
    return f"the answer says {answer.text[:200]!r}"  # enough of any other refusal


def wrong_status(answer: Answer) -> str:
    return f"{answer.method} {answer.path} was answered {answer.status or 'not at all'}: {cause_of(answer)}"


def answered(status: int, *others: int) -> ComplaintMatcher[Answer]:
    """Matches an answer with one of these statuses, whatever it took."""
    wanted = (status, *others)

    def complaints(answer: Answer) -> list[str]:
        return [] if answer.status in wanted else [wrong_status(answer)]

    return without_complaints(f"an answer {' or '.join(map(str, wanted))}", complaints)
