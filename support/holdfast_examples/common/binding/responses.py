"""Matchers for HTTP responses."""

from __future__ import annotations

from holdfast import ComplaintMatcher, HttpResponse, without_complaints


def describe_status(response: HttpResponse) -> str:
    """Return the outcome of a request as a verb phrase: "returned 503" or "got no response"."""
    return f"returned {response.status}" if response.status else "got no response"


def describe_wrong_status(response: HttpResponse) -> str:
    """Describe a response that has an unexpected status."""
    return f"{response.method} {response.path} {describe_status(response)}: {response.describe_error()}"


def has_http_status(status: int, *others: int) -> ComplaintMatcher[HttpResponse]:
    """Match a response with one of these statuses, however long it took."""
    expected = (status, *others)

    def complaints(response: HttpResponse) -> list[str]:
        return [] if response.status in expected else [describe_wrong_status(response)]

    statuses = " or ".join(map(str, expected))
    return without_complaints(f"a response with status {statuses}", complaints)
