"""Preserves the exact digits of numbers that pass from a profile or a response into a request.

holdfast and the agent exchange values as JSON. In that wire format, a number that Python would write differently, such
as 19.90, is an object with its digits under the key `DIGITS`. Parsed responses and comparisons use Decimal.
"""

from __future__ import annotations

import json
import re
from decimal import Decimal
from typing import Any

DIGITS = "\ufdd0"  # a noncharacter, which Unicode sets aside for a program's internal use
NUMBER = re.compile(r"-?(0|[1-9][0-9]{0,999})(\.[0-9]+)?([eE][-+]?[0-9]{1,9})?")  # as JSON writes one

_DOUBLE_DIGITS = 17  # the precision with which C and PHP print a double


class _VerbatimDecimal(Decimal):
    """A number that is written differently from how Decimal writes it."""

    __slots__ = ("text",)
    text: str

    def __str__(self) -> str:
        return self.text


def parse_decimal(text: str) -> Decimal:
    """Parse a number into a Decimal that prints exactly as `text`, so that "19.90" keeps its trailing zero.

    For comparisons, floating-point noise is removed: some servers print 19.95 as 19.949999999999999, and the two
    compare equal.
    """
    number = Decimal(text)
    if len(text) > _DOUBLE_DIGITS and f"{float(text):.17g}" == text:
        number = Decimal(repr(float(text)))
    if str(number) == text:
        return number
    verbatim = _VerbatimDecimal(number)
    verbatim.text = text
    return verbatim


def parse_json(text: str) -> Any:
    """Parse JSON, with Decimals instead of floats. Raises ValueError."""
    try:
        return json.loads(text, parse_float=parse_decimal)
    except (ArithmeticError, RecursionError) as error:
        raise ValueError("the JSON is nested too deeply, or has a number that is out of range") from error


def number_to_wire(text: str) -> Any:
    """Convert a number's text to a value that keeps its exact digits when it is sent as JSON.

    "19.9" becomes a plain float. "19.90" would lose its zero, so it stays a string, wrapped as `{DIGITS: "19.90"}`.
    """
    value = json.loads(text)
    return value if json.dumps(value) == text else {DIGITS: text}


def number_text(value: Any) -> str:
    """Return a number as text with its exact digits, or an empty string if the value is not a number.

    Besides int, float and Decimal, this accepts `{DIGITS: "19.90"}`, the form in which holdfast sends exact numbers.
    """
    if isinstance(value, dict):
        return value[DIGITS] if len(value) == 1 and isinstance(value.get(DIGITS), str) else ""
    if isinstance(value, Decimal):
        return str(value)
    return json.dumps(value) if type(value) in (int, float) else ""


def to_wire_format(value: Any) -> Any:
    """Make parsed JSON serialisable again, by replacing each Decimal with a form that keeps its digits."""
    if isinstance(value, dict):
        return {key: to_wire_format(item) for key, item in value.items()}
    if isinstance(value, list):
        return [to_wire_format(item) for item in value]
    return number_to_wire(str(value)) if isinstance(value, Decimal) else value


def dumps(value: Any, *, ensure_ascii: bool = True) -> str:
    """Serialise a value like `json.dumps`, but write each number with its original digits."""
    if number := number_text(value):
        return number
    if isinstance(value, dict):
        pairs = (
            f"{dumps(key, ensure_ascii=ensure_ascii)}: {dumps(item, ensure_ascii=ensure_ascii)}"
            for key, item in value.items()
        )
        return "{" + ", ".join(pairs) + "}"
    if isinstance(value, list):
        return "[" + ", ".join(dumps(item, ensure_ascii=ensure_ascii) for item in value) + "]"
    return json.dumps(value, ensure_ascii=ensure_ascii)
