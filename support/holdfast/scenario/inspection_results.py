"""What every look at a system has in common: whether its answers came in time, and whether it is as agreed."""

from __future__ import annotations

from collections.abc import Sequence
from typing import ClassVar

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.clients.http import Answer


class Answers:
    """Answers that somebody was given in this scenario: a page, a connection, a greeting."""

    unserved: ClassVar[str] = "Not everybody was answered in time"  # for the owner, when one is missing or late

    @property
    def ids(self) -> frozenset[str]:
        """Under which the requests are found in logs; empty where nobody has made one with an id."""
        return frozenset()

    def trouble(self, limit: float) -> Sequence[str]:
        """Who was not answered well within so many seconds; empty when everybody was."""
        raise NotImplementedError


class Requests(Answers):
    """Answers to requests that were made one by one, each under a number of its own."""

    answers: Sequence[Answer]

    @property
    def ids(self) -> frozenset[str]:
        """See Answers."""
        return frozenset(answer.request_id for answer in self.answers)


class Agreement:
    """Something that was agreed, beside what is there."""

    broken: ClassVar[str] = "Something is not as agreed"  # for the owner

    def differences(self) -> Sequence[str]:
        """What is missing, different or too much; empty when all is as agreed."""
        raise NotImplementedError


def come_within(limit: float) -> ComplaintMatcher[Sequence[str]]:
    """Matches when there is no trouble with any answer."""
    return without_complaints(f"every answer within {limit:g} s", lambda trouble: trouble)


def is_as_agreed() -> ComplaintMatcher[Agreement]:
    """Matches when nothing is missing, different or too much."""
    return without_complaints("exactly what was agreed", lambda seen: seen.differences())
