"""Reads a step's table of invalid inputs ("mistakes"), including tables in the wording of an earlier release."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Any

from holdfast import Unknown


def read_mistakes(table: Any, known: Collection[str]) -> list[str]:
    """Return the column `mistake`. Raises Unknown if the step has no table, or the table has an unknown mistake."""
    names = [str(row["mistake"]) for row in table] if table is not None else []
    if not names or set(names) - set(known):
        raise Unknown(f"the step needs a table of mistakes, with values from this list: {', '.join(known)}")
    return names


def with_current_wording(table: Any, current_by_former: Mapping[str, str]) -> list[dict[str, str]]:
    """Return the rows of a step's `mistake` table, with each outdated wording replaced by the current one."""
    return [{"mistake": current_by_former.get(row["mistake"], row["mistake"])} for row in table or ()]
