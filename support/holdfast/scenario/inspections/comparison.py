"""The result of comparing a confirmed record with what is stored."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Protocol

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.scenario.world import World


@dataclass(frozen=True, slots=True)
class Comparison:
    """The result of a comparison: `what` names the record, and `found` lists its differences, if any."""

    what: str
    found: Sequence[str]
    figure: str = ""  # the size of the difference, for the headline of a failure

    @property
    def changed(self) -> str:
        """The headline for a record that should have stayed the same."""
        headline = f"The {self.what} is not there any more as it was"
        return f"{headline}: {self.figure}" if self.figure else headline

    def __str__(self) -> str:
        return f"{self.what}: {'; '.join(self.found) or 'as it should be'}"


class Confirmed(Protocol):
    """Something that a system has confirmed to a client, such as an order."""

    def beside_stored(self, world: World) -> Comparison:
        """Compare what was confirmed with what is stored now. Raises Broken if nothing was confirmed."""


def has_no_differences() -> ComplaintMatcher[Comparison]:
    """Match a comparison that found no difference."""
    return without_complaints("no difference", lambda compared: compared.found)
