"""Compares something confirmed with what it should be, or with what is stored."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import date, datetime
from decimal import Decimal
from typing import Any, Protocol

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.scenario.world import World


@dataclass(frozen=True, slots=True)
class Compared:
    """Something beside what it should be; empty `found` means equal."""

    what: str
    found: Sequence[str]
    figure: str = ""  # of the difference, for the first line of a failure

    @property
    def changed(self) -> str:
        """The first line of a failure, where it should have been kept."""
        return f"The {self.what} is not there any more as it was" + (f": {self.figure}" if self.figure else "")

    def __str__(self) -> str:
        return f"{self.what}: {'; '.join(self.found) or 'as it should be'}"


class Confirmed(Protocol):
    """Something that a system has confirmed to a client, such as an order."""

    def beside_stored(self, world: World) -> Compared:
        """What was confirmed beside what is stored now. Raises Broken when nothing was confirmed."""


def has_no_differences() -> ComplaintMatcher[Compared]:
    return without_complaints("no difference", lambda compared: compared.found)


def plain(value: Any) -> Any:
    """A value in a form in which the database, JSON and a person's text can be compared: numbers as numbers."""
    if isinstance(value, bool) or value is None:
        return value
    if isinstance(value, (int, float, Decimal)):
        return Decimal(str(value)).normalize()
    if isinstance(value, (datetime, date)):
        return value.isoformat()
    text = str(value)
    try:
        return Decimal(text).normalize() if text.replace(".", "", 1).replace("-", "", 1).isdigit() else text
    except ArithmeticError:
        return text


def _told(value: Any) -> str:
    return "missing" if value is None else str(value) or "empty"


def differences(wanted: Mapping[str, Any], seen: Mapping[str, Any], names: Sequence[str]) -> list[str]:
    """One text per field whose values differ, compared as what they mean and not as how they are written."""
    return [
        f"{name} is {_told(seen.get(name))} instead of {_told(wanted.get(name))}"
        for name in names
        if plain(wanted.get(name)) != plain(seen.get(name))
    ]
