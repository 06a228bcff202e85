"""Matchers built from a function that returns complaints: one message per problem, and none if the promise is kept."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Sequence

from hamcrest.core.base_matcher import BaseMatcher
from hamcrest.core.description import Description
from hamcrest.core.matcher import Matcher
from hamcrest.core.string_description import StringDescription

from holdfast.base.english import format_value
from holdfast.base.explanation import (
    EXPECTED,
    Complaint,
    Detail,
    Explanation,
    findings_among,
    starts_with_slow_settings,
)


class PlainDescription(StringDescription):
    """A description that makes Hamcrest's matchers say "was 3, 4" instead of "was <[3, 4]>"."""

    def append_description_of(self, value: object) -> Description:
        """Append a value without Python's brackets. A string keeps its quotes, because it may be empty."""
        if isinstance(value, str) or hasattr(value, "describe_to"):
            return super().append_description_of(value)
        return self.append_text(str(value).lower() if isinstance(value, bool) else format_value(value))


class ComplaintMatcher[T](BaseMatcher[T]):
    """The Hamcrest matcher that `without_complaints` returns. It accepts a value if `complaints(value)` is empty."""

    def __init__(self, promise: str, complaints: Callable[[T], Sequence[Complaint]]) -> None:
        self._promise = promise
        self.check = complaints  # its findings and `Final` complaints keep their class

    def complaints(self, item: T) -> list[str]:
        """Return the text of each complaint about a value."""
        return [str(complaint) for complaint in self.check(item)]

    def _matches(self, item: T) -> bool:
        return not self.check(item)

    def describe_to(self, description: Description) -> None:
        """Append the promise, which says what this matcher expects."""
        description.append_text(self._promise)

    def describe_mismatch(self, item: T, mismatch_description: Description) -> None:
        """Describe what is wrong, worst first."""
        mismatch_description.append_text("; ".join(_count_duplicates(self.complaints(item))))


def without_complaints[T](promise: str, complaints: Callable[[T], Sequence[Complaint]]) -> ComplaintMatcher[T]:
    """Return a matcher that accepts a value if `complaints(value)` returns no messages.

    `promise` describes the expected state, and is shown when the value does not match.
    """
    return ComplaintMatcher(promise, complaints)


def mismatch[T](matcher: Matcher[T], value: T) -> str:
    """Return what a matcher says about a value that it does not accept."""
    description = PlainDescription()
    matcher.describe_mismatch(value, description)
    return str(description)


def promised_by[T](matcher: Matcher[T]) -> Detail:
    """Return what a matcher expects, as a detail for an explanation."""
    description = PlainDescription()
    matcher.describe_to(description)
    return Detail(EXPECTED, str(description))


def explain_mismatch[T](headline: str, matcher: Matcher[T], value: T) -> Explanation:
    """Explain why a matcher does not accept a value, with one observation for each complaint."""
    describes_complaints = type(matcher).describe_mismatch is ComplaintMatcher.describe_mismatch
    if isinstance(matcher, ComplaintMatcher) and describes_complaints:
        complaints = list(matcher.check(value))
    else:
        complaints = [mismatch(matcher, value)]
    return Explanation(
        headline,
        observations=_count_duplicates(complaints),
        findings=findings_among(complaints),
        blames_settings=starts_with_slow_settings(complaints),
        details=[promised_by(matcher)],
    )


def _count_duplicates(complaints: Sequence[Complaint]) -> list[str]:
    """Return the text of each complaint once, with a count if it is repeated."""
    counts = Counter(str(complaint) for complaint in complaints)
    return [text if count == 1 else f"{text} ({count} times)" for text, count in counts.items()]
