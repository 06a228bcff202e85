"""The result of comparing a confirmed record with what is stored."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from holdfast.base.explanation import Complaint
from holdfast.base.matchers import ComplaintMatcher, without_complaints


@dataclass(frozen=True, slots=True)
class Comparison:
    """How a stored record differs from what was confirmed to a client. Without differences, it is intact."""

    name: str  # of the record, such as "order 1042"
    differences: Sequence[Complaint]
    figure: str = ""  # the size of the difference, for the headline of a failure

    @property
    def headline(self) -> str:
        """The first line of the failure message for a record that is missing or has changed."""
        headline = f"The {self.name} is missing or has changed"
        return f"{headline}: {self.figure}" if self.figure else headline

    def __str__(self) -> str:
        return f"{self.name}: {'; '.join(map(str, self.differences)) or 'intact'}"


def has_no_differences() -> ComplaintMatcher[Comparison]:
    """Match a comparison that found no difference."""
    return without_complaints("no difference", lambda compared: compared.differences)
