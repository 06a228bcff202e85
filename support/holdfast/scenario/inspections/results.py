"""Base classes for the results of inspections: response times, and differences from the profile."""

from __future__ import annotations

from collections.abc import Sequence
from typing import ClassVar

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.clients.http import HttpResponse


class TimedResponses:
    """Base class for responses whose time a step judges, such as pages, connections or protocol greetings."""

    unserved: ClassVar[str] = "Not everybody was answered in time"  # the headline if a response is missing or late

    @property
    def ids(self) -> frozenset[str]:
        """The request IDs to search for in logs; empty if the requests had none."""
        return frozenset()

    def trouble(self, limit: float) -> Sequence[str]:
        """Describe each response that failed or took longer than `limit` seconds."""
        raise NotImplementedError


class HttpResponses(TimedResponses):
    """Base class for HTTP responses, each to a request with its own ID."""

    answers: Sequence[HttpResponse]

    @property
    def ids(self) -> frozenset[str]:
        return frozenset(answer.request_id for answer in self.answers)


class Inspection:
    """Base class for an observation of the platform that is compared with its profile."""

    broken: ClassVar[str] = "Something is not as agreed"  # the headline if there are differences

    def differences(self) -> Sequence[str]:
        """Describe everything that is missing, different or unexpected."""
        raise NotImplementedError


def come_within(limit: float) -> ComplaintMatcher[Sequence[str]]:
    """Match an empty result of `Answers.trouble`."""
    return without_complaints(f"every answer within {limit:g} s", lambda trouble: trouble)


def is_as_agreed() -> ComplaintMatcher[Inspection]:
    """Match an inspection that found no difference."""
    return without_complaints("exactly what was agreed", lambda inspection: inspection.differences())
