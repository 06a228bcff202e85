"""The base class of the enums that select a fault, such as `PodLoss` and `NodeFailure`."""

from __future__ import annotations

from collections.abc import Iterable
from enum import Enum, StrEnum
from typing import Self

from holdfast.base.errors import Unknown
from holdfast.base.explanation import Explanation


class FaultChoice(StrEnum):
    """One of a fixed set of faults.

    Each member equals the string that earlier releases used for it, because teams' steps still pass those strings and
    plugins still compare with them.
    """

    @classmethod
    def parse(cls, value: str) -> Self:
        """Return the member for a member or its string. Raise Unknown for any other value: a fault is never guessed."""
        try:
            return cls(value)
        except ValueError:
            raise unknown_choice(value, cls) from None


def unknown_choice(value: object, choices: Iterable[Enum]) -> Unknown:
    """Return the error for a value that selects no fault."""
    members = list(choices)
    enum = type(members[0])
    names = ", ".join(f"{enum.__name__}.{member.name}" for member in members)
    return Unknown(
        Explanation(
            f'A step asked for a fault with the unsupported value "{value}", so the fault was not injected.',
            remedies=[f"Pass one of {names}."],
        )
    )
