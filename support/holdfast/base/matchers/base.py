"""The form that our matchers share: a list of complaints, empty when the promise is kept."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Sequence
from typing import Generic, TypeVar

from hamcrest.core.base_matcher import BaseMatcher
from hamcrest.core.description import Description
from hamcrest.core.string_description import StringDescription

from holdfast.base.english import plainly

T = TypeVar("T")


class Final(str):
    """A complaint that waiting cannot mend, such as one about a setting."""

    __slots__ = ()

    @property
    def text(self) -> str:
        """The complaint as a plain string."""
        return str(self)


class PlainDescription(StringDescription):
    """Has hamcrest's own matchers say "was 3, 4" in place of "was <[3, 4]>"."""

    def append_description_of(self, value: object) -> Description:
        """A text keeps its quotes, since it may be empty."""
        if isinstance(value, str) or hasattr(value, "describe_to"):
            return super().append_description_of(value)
        return self.append_text(str(value).lower() if isinstance(value, bool) else plainly(value))


class ComplaintMatcher(BaseMatcher[T], Generic[T]):
    """Matches when `complaints` finds none; the mismatch is the complaints themselves."""

    def __init__(self, promise: str, complaints: Callable[[T], Sequence[str]]) -> None:
        self._promise, self.complaints = promise, complaints

    def _matches(self, item: T) -> bool:
        return not self.complaints(item)

    def describe_to(self, description: Description) -> None:
        """The promise in the reader's words."""
        description.append_text(self._promise)

    def describe_mismatch(self, item: T, mismatch_description: Description) -> None:
        """What is wrong, worst first; the same words once, with how often they apply."""
        found = [
            text if times == 1 else f"{text} ({times} times)" for text, times in Counter(self.complaints(item)).items()
        ]
        mismatch_description.append_text("; ".join(found))


def without_complaints(promise: str, complaints: Callable[[T], Sequence[str]]) -> ComplaintMatcher[T]:
    """A matcher from a promise and the function that finds what speaks against it."""
    return ComplaintMatcher(promise, complaints)
