"""Matchers for HTTP responses."""

from __future__ import annotations

from holdfast import ComplaintMatcher, HttpResponse, without_complaints


def wrong_status(answer: HttpResponse) -> str:
    """Describe a response that has an unexpected status."""
    return f"{answer.method} {answer.path} was answered {answer.status or 'not at all'}: {answer.describe_error()}"


def answered(status: int, *others: int) -> ComplaintMatcher[HttpResponse]:
    """Match a response with one of these statuses, however long it took."""
    expected = (status, *others)

    def complaints(response: HttpResponse) -> list[str]:
        return [] if response.status in expected else [wrong_status(response)]

    return without_complaints(f"an answer {' or '.join(map(str, expected))}", complaints)
