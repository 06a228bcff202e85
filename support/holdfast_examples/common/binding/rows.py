"""Compares records that come from SQL, from JSON and from the tables of a feature."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from datetime import date, datetime
from decimal import Decimal
from typing import Any

from holdfast import ComplaintMatcher, without_complaints
from holdfast.plugin.checks import Comparison
from holdfast.plugin.traffic import StoredRow, row_of_write

Row = Mapping[str, Any]


def differences(expected: Row, actual: Row, names: Sequence[str]) -> list[str]:
    """Describe each of these fields whose values differ. Notation does not count, so "1.50" equals 1.5."""
    return [
        f"{name} is {_describe(actual.get(name))} instead of {_describe(expected.get(name))}"
        for name in names
        if normalize_value(expected.get(name)) != normalize_value(actual.get(name))
    ]


def row_of_item(
    text: str, ledger: str, item: str, quantity: int, facts: Mapping[str, str] | None = None
) -> StoredRow | None:
    """Convert a stored sale to the row that the data-loss check compares with the write that created it.

    `text` is the marker that the write probe stored with the sale. Return None if it belongs to another ledger.
    `facts` holds the stored values that must match the response to the write, such as the total.
    """
    return row_of_write(text, ledger, {"item": item, "quantity": str(quantity)}, facts)


def is_identical() -> ComplaintMatcher[Comparison]:
    """Match a comparison that found no difference."""
    return without_complaints("no difference", lambda comparison: comparison.differences)


def normalize_value(value: Any) -> Any:
    """Normalize a value for comparison: numbers and numeric text become a Decimal, and dates ISO text."""
    if isinstance(value, bool) or value is None:
        return value
    if isinstance(value, (int, float, Decimal)):
        return Decimal(str(value)).normalize()
    if isinstance(value, (datetime, date)):
        return value.isoformat()
    text = str(value)
    looks_numeric = text.replace(".", "", 1).replace("-", "", 1).isdigit()
    try:
        return Decimal(text).normalize() if looks_numeric else text
    except ArithmeticError:  # such as "12-34"
        return text


def _describe(value: Any) -> str:
    """Format a value for a message, with "missing" for None and "empty" for an empty string."""
    if value is None:
        return "missing"
    return str(value) or "empty"
