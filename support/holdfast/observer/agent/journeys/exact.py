"""Numbers that keep every digit on their way from a profile or an answer into a request.

Values travel as JSON between the suite and the agent. A number that Python would write differently, such as 19.90,
travels as an object with its digits under `DIGITS`. Answers and comparisons use Decimal.
"""

from __future__ import annotations

import json
import re
from decimal import Decimal
from typing import Any

DIGITS = "\ufdd0"  # a noncharacter, which Unicode sets aside for a program's internal use
NUMBER = re.compile(r"-?(0|[1-9][0-9]{0,999})(\.[0-9]+)?([eE][-+]?[0-9]{1,9})?")  # as JSON writes one

_OF_A_DOUBLE = 17  # digits with which C and PHP print one


class _Spelt(Decimal):
    """A number that is written differently from how Decimal writes it."""

    __slots__ = ("text",)
    text: str

    def __str__(self) -> str:
        return self.text


def decimal(text: str) -> Decimal:
    """Its `str` is the text. 19.949999999999999 equals 19.95: it is how some servers print that double."""
    number = Decimal(text)
    if len(text) > _OF_A_DOUBLE and f"{float(text):.17g}" == text:
        number = Decimal(repr(float(text)))
    if str(number) == text:
        return number
    spelt = _Spelt(number)
    spelt.text = text
    return spelt


def parsed(text: str) -> Any:
    """JSON with exact numbers. Raises ValueError."""
    try:
        return json.loads(text, parse_float=decimal)
    except (ArithmeticError, RecursionError) as error:
        raise ValueError("JSON beyond what can be read") from error


def written(text: str) -> Any:
    """The value of a `NUMBER`, in the form in which it travels."""
    value = json.loads(text)
    return value if json.dumps(value) == text else {DIGITS: text}


def digits(value: Any) -> str:
    """How a number of any form is written; empty for what is no number."""
    if isinstance(value, dict):
        return value[DIGITS] if len(value) == 1 and isinstance(value.get(DIGITS), str) else ""
    return str(value) if isinstance(value, Decimal) else json.dumps(value) if type(value) in (int, float) else ""


def for_travel(value: Any) -> Any:
    """A part of a `parsed` answer as a value."""
    if isinstance(value, dict):
        return {key: for_travel(one) for key, one in value.items()}
    if isinstance(value, list):
        return [for_travel(one) for one in value]
    return written(str(value)) if isinstance(value, Decimal) else value


def dumps(value: Any, *, ensure_ascii: bool = True) -> str:
    """As `json.dumps`, with each number in its own digits."""
    if number := digits(value):
        return number
    if isinstance(value, dict):
        pairs = (": ".join(dumps(one, ensure_ascii=ensure_ascii) for one in pair) for pair in value.items())
        return f"{{{', '.join(pairs)}}}"
    if isinstance(value, list):
        return f"[{', '.join(dumps(one, ensure_ascii=ensure_ascii) for one in value)}]"
    return json.dumps(value, ensure_ascii=ensure_ascii)
