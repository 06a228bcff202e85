"""Matchers for the shop's HTTP answers: how long one took, and what its fields say."""

from holdfast import ComplaintMatcher, HttpResponse, without_complaints
from holdfast_examples.common.binding.responses import wrong_status


def answered_within(status: int, seconds: float) -> ComplaintMatcher[HttpResponse]:
    """Matches an answer with this status that came in time."""

    def complaints(answer: HttpResponse) -> list[str]:
        if answer.status != status:
            return [wrong_status(answer)]
        return [f"the answer took {answer.seconds:.2f} s"] if answer.seconds > seconds else []

    return without_complaints(f"an answer {status} within {seconds:g} s", complaints)


def tells(**wanted: object) -> ComplaintMatcher[HttpResponse]:
    """Matches a good answer whose fields have these values."""

    def complaints(answer: HttpResponse) -> list[str]:
        if not 200 <= answer.status < 300:  # the statuses that mean "done"
            return [wrong_status(answer)]
        return [
            f"{name} is {answer.json_field(name)!r} instead of {value!r}"
            for name, value in wanted.items()
            if answer.json_field(name) != value
        ]

    return without_complaints(", ".join(f"{name} {value}" for name, value in wanted.items()), complaints)
