"""Reads a step's table of mistakes, also one that was written for an earlier release."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Any

from holdfast import Unknown


def mistakes_of(table: Any, known: Collection[str]) -> list[str]:
    """Return the column `mistake`. Raises Unknown if the step has no table, or the table has an unknown mistake."""
    names = [str(row["mistake"]) for row in table] if table is not None else []
    if not names or set(names) - set(known):
        raise Unknown(f"the sentence needs a table of mistakes; known are {', '.join(known)}")
    return names


def reworded(table: Any, formerly: Mapping[str, str]) -> list[dict[str, str]]:
    """The rows of a table of mistakes, with each former wording replaced by today's."""
    return [{"mistake": formerly.get(row["mistake"], row["mistake"])} for row in table or ()]
