"""Matchers for the status, response time and JSON fields of the shop's HTTP responses."""

from holdfast import ComplaintMatcher, HttpResponse, without_complaints
from holdfast_examples.common.binding.responses import describe_wrong_status


def has_status_within(status: int, seconds: float) -> ComplaintMatcher[HttpResponse]:
    """Match a response that has this HTTP status and took at most `seconds`."""

    def complaints(response: HttpResponse) -> list[str]:
        if response.status != status:
            return [describe_wrong_status(response)]
        return [f"the response took {response.seconds:.2f} s"] if response.seconds > seconds else []

    return without_complaints(f"a {status} response within {seconds:g} s", complaints)


def has_json_fields(**expected: object) -> ComplaintMatcher[HttpResponse]:
    """Match a 2xx response whose JSON fields have the given values."""

    def complaints(response: HttpResponse) -> list[str]:
        if not 200 <= response.status < 300:
            return [describe_wrong_status(response)]
        return [
            f"{name} is {response.json_field(name)!r} instead of {value!r}"
            for name, value in expected.items()
            if response.json_field(name) != value
        ]

    return without_complaints(", ".join(f"{name} {value}" for name, value in expected.items()), complaints)
