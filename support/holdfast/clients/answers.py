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


def _wrong_status(answer: Answer) -> str:
    return f"{answer.method} {answer.path} was answered {answer.status or 'not at all'}: {cause_of(answer)}"


def answered(status: int, *others: int) -> ComplaintMatcher[Answer]:
    """Matches an answer with one of these statuses, whatever it took."""
    wanted = (status, *others)

    def complaints(answer: Answer) -> list[str]:
        return [] if answer.status in wanted else [_wrong_status(answer)]

    return without_complaints(f"an answer {' or '.join(map(str, wanted))}", complaints)


def answered_within(status: int, seconds: float) -> ComplaintMatcher[Answer]:
    """Matches an answer with this status that came in time."""

    def complaints(answer: Answer) -> list[str]:
        if answer.status != status:
            return [_wrong_status(answer)]
        return [f"the answer took {answer.seconds:.2f} s"] if answer.seconds > seconds else []

    return without_complaints(f"an answer {status} within {seconds:g} s", complaints)


def tells(**wanted: object) -> ComplaintMatcher[Answer]:
    """Matches a good answer whose fields have these values."""

    def complaints(answer: Answer) -> list[str]:
        if not 200 <= answer.status < 300:  # the statuses that mean "done"
            return [_wrong_status(answer)]
        return [
            f"{name} is {answer.told(name)!r} instead of {value!r}"
            for name, value in wanted.items()
            if answer.told(name) != value
        ]

    return without_complaints(", ".join(f"{name} {value}" for name, value in wanted.items()), complaints)
