"""Step parameter types for the examples that sell goods: quantities and amounts of money."""

from __future__ import annotations

from decimal import Decimal

import parse


@parse.with_pattern(r"\d+ pieces?")  # type: ignore[untyped-decorator]
def _parse_pieces(text: str) -> int:
    """A quantity, such as 2 pieces."""
    return int(text.split()[0])


@parse.with_pattern(r"\d+\.\d\d")  # type: ignore[untyped-decorator]
def _parse_money(text: str) -> Decimal:
    """An amount of money with two decimals, such as 45.00."""
    return Decimal(text)


TYPES = {"Pieces": _parse_pieces, "Money": _parse_money}
