"""Reads a step's table of invalid inputs ("mistakes")."""

from __future__ import annotations

from collections.abc import Collection
from typing import Any

from holdfast import Unknown


def read_mistakes(table: Any, known: Collection[str]) -> list[str]:
    """Return the column `mistake`. Raises Unknown if the step has no table, or the table has an unknown mistake."""
    names = [str(row["mistake"]) for row in table] if table is not None else []
    if not names or set(names) - set(known):
        raise Unknown(f"the step needs a table of mistakes, with values from this list: {', '.join(known)}")
    return names
