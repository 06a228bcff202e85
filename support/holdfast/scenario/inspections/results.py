"""Base classes for the results of inspections: response times, and differences from the profile."""

from __future__ import annotations

from collections.abc import Sequence
from typing import ClassVar

lazy from holdfast.base.matchers import ComplaintMatcher, without_complaints
lazy from holdfast.observer.clients.http import HttpResponse


class TimedResponses:
    """Base class for responses whose time a step judges, such as pages, connections or protocol greetings."""

    late_headline: ClassVar[str] = "Not every request got a response in time"

    @property
    def ids(self) -> frozenset[str]:
        """The request IDs to search for in logs; empty if the requests had none."""
        return frozenset()

    def late_or_failed(self, limit: float) -> Sequence[str]:
        """Describe each response that failed or took longer than `limit` seconds."""
        raise NotImplementedError


class HttpResponses(TimedResponses):
    """Base class for HTTP responses, each to a request with its own ID."""

    answers: Sequence[HttpResponse]

    @property
    def ids(self) -> frozenset[str]:
        """The request ID of each response, to search for in logs."""
        return frozenset(answer.request_id for answer in self.answers)


class Inspection:
    """Base class for an observation of the platform that is compared with its profile."""

    mismatch_headline: ClassVar[str] = "The platform does not match its profile"

    def differences(self) -> Sequence[str]:
        """Describe everything that is missing, different or unexpected."""
        raise NotImplementedError


def all_respond_within(limit: float) -> ComplaintMatcher[Sequence[str]]:
    """Match an empty list of responses that failed or took longer than `limit` seconds."""
    return without_complaints(f"every response within {limit:g} s", lambda problems: problems)


def conforms_to_profile() -> ComplaintMatcher[Inspection]:
    """Match if the inspected part of the platform is as its profile specifies."""
    return without_complaints("exactly what the profile specifies", lambda inspection: inspection.differences())
