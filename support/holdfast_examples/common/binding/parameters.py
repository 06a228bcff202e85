"""The parameter types of the systems that sell."""

from __future__ import annotations

from decimal import Decimal

import parse


@parse.with_pattern(r"\d+ pieces?")  # type: ignore[untyped-decorator]
def _pieces(text: str) -> int:
    """Such as 2 pieces."""
    return int(text.split()[0])


@parse.with_pattern(r"\d+\.\d\d")  # type: ignore[untyped-decorator]
def _money(text: str) -> Decimal:
    """With its cents, such as 45.00."""
    return Decimal(text)


TYPES = {"Pieces": _pieces, "Money": _money}
