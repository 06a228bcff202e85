"""Tables of mistakes that were written for an earlier release."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any


def reworded(table: Any, formerly: Mapping[str, str]) -> list[dict[str, str]]:
    """The rows of a table of mistakes, with each former wording replaced by today's."""
    return [{"mistake": formerly.get(row["mistake"], row["mistake"])} for row in table or ()]
