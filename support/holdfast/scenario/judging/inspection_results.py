"""Base classes for the results of inspections: response times, and differences from the profile."""

from __future__ import annotations

from collections.abc import Sequence
from typing import ClassVar

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.clients.http import Answer


class Answers:
    """Responses received in this scenario: a page, a connection, a protocol greeting."""

    unserved: ClassVar[str] = "Not everybody was answered in time"  # for the owner, when one is missing or late

    @property
    def ids(self) -> frozenset[str]:
        """The request IDs by which they are found in logs; empty where none was sent."""
        return frozenset()

    def trouble(self, limit: float) -> Sequence[str]:
        """The responses that failed or took longer than `limit` seconds."""
        raise NotImplementedError


class Requests(Answers):
    """Answers to requests that were made one by one, each under a number of its own."""

    answers: Sequence[Answer]

    @property
    def ids(self) -> frozenset[str]:
        return frozenset(answer.request_id for answer in self.answers)


class Agreement:
    """Something that was agreed, beside what is there."""

    broken: ClassVar[str] = "Something is not as agreed"  # for the owner

    def differences(self) -> Sequence[str]:
        """What is missing, different or too much; empty when all is as agreed."""
        raise NotImplementedError


def come_within(limit: float) -> ComplaintMatcher[Sequence[str]]:
    return without_complaints(f"every answer within {limit:g} s", lambda trouble: trouble)


def is_as_agreed() -> ComplaintMatcher[Agreement]:
    return without_complaints("exactly what was agreed", lambda seen: seen.differences())
