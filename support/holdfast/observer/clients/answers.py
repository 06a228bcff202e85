"""Explains a failed HTTP response."""

from __future__ import annotations

from holdfast.observer.clients.http import HttpResponse


def cause_of(response: HttpResponse) -> str:
    """Return why a request failed, as far as its response says."""
    return response.describe_error()
