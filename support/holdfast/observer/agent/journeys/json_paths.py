"""JSONPath with exact numbers, and with placeholders whose values keep their type."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from decimal import Decimal
from functools import cached_property
from typing import Any

import jsonpath
from jsonpath.filter import BaseExpression, FloatLiteral
from jsonpath.stream import TokenStream

from . import exact, occurrences, templates
from .json_index import JsonRowIndex

# A text in quotes, or a placeholder that a filter compares.
_OPERAND = re.compile(r""""(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|(?<=[=<>])\s*\{(\w+)\}|\{(\w+)\}(?=\s*[=!<>])""")
_JSON_KEYWORDS = ("true", "false", "null")  # a step's text passes them as strings


class _Parser(jsonpath.Parser):
    """A JSONPath parser that reads numbers as exact Decimals, where the library's parser uses floats."""

    def parse_integer_literal(self, stream: TokenStream) -> BaseExpression:
        """Parse a number in a JSONPath filter as an exact Decimal, so that no digits are lost to floating point."""
        return FloatLiteral(value=exact.parse_decimal(stream.next().value))  # type: ignore[arg-type]

    parse_float_literal = parse_integer_literal


class _Environment(jsonpath.JSONPathEnvironment):
    parser_class = _Parser


class _NumberOrText(Decimal):
    """A numeric string, such as an id from a header, that equals both the JSON number and the JSON string."""

    __slots__ = ("text",)
    text: str

    def __eq__(self, other: object) -> bool:
        return other == self.text if isinstance(other, str) else super().__eq__(other)

    __hash__ = Decimal.__hash__


_ENVIRONMENT = _Environment()


class IndexedMatches(list[Any]):
    """The cached matches of a path without placeholders, such as $[*].name, which are searched for many records."""

    def likely_equal(self, wanted: Any) -> list[Any]:
        """Return the values in this list that have the same text as `wanted`, or contain the same test record ID.

        This is a fast index lookup. The caller still has to compare the candidates exactly.
        """
        text = templates.as_text(wanted)
        name = occurrences.RECORD_ID.search(text)
        return self._by_text.get(name[0] if name else text, [])

    @cached_property
    def _by_text(self) -> dict[str, list[Any]]:
        """A lookup table for these JSONPath results. The keys are the test record IDs that a result contains.

        A result without such an ID has its whole text as the key.
        """
        index = dict[str, list[Any]]()
        for match in self:
            for part in match if isinstance(match, list) else [match]:
                text = templates.as_text(part)
                for key in {name for name, _ in occurrences.find_record_ids(text)} or [text]:
                    index.setdefault(key, []).append(match if part is match else [part])
        return index


@dataclass(slots=True)
class JsonPathCache:
    """The indexes and cached JSONPath results of a document that is searched for many records."""

    index: JsonRowIndex = field(default_factory=JsonRowIndex)
    matches_by_path: dict[str, IndexedMatches] = field(default_factory=dict)


def find(path: str, document: Any, values: Mapping[str, Any], cache: JsonPathCache | None = None) -> list[Any] | None:
    """Fill a JSONPath's placeholders from `values`, and return its matches in the document.

    Return None if the filled path is invalid, or if the document is a scalar and the path is not `$`. Raises `NoValue`
    if a placeholder has no value.
    """
    if not isinstance(document, dict | list):
        return [document] if path.strip() == "$" else None
    operands: dict[str, Any] = {}

    def bind_operand(match: re.Match[str]) -> str:
        """Replace a string placeholder in a comparison with a filter variable, so that it needs no quotes."""
        name = match[1] or match[2] or ""
        value = values.get(name)
        if not isinstance(value, str) or value in _JSON_KEYWORDS:
            return match[0]
        operands[name] = _to_operand(value)
        return f" _['{name}'] "  # the library's filter context

    query = templates.render_text(
        _OPERAND.sub(bind_operand, path), values, lambda text: re.sub(r"[\"'\\\x00-\x1f]", _escape_character, text)
    )
    try:
        if cache and query == path:
            if path not in cache.matches_by_path:
                cache.matches_by_path[path] = IndexedMatches(_ENVIRONMENT.findall(query, document))
            return cache.matches_by_path[path]
        compiled = _ENVIRONMENT.compile(query)
        if cache and (matches := cache.index.find(compiled, document, operands)) is not None:
            return matches
        return list(compiled.findall(document, filter_context=operands))
    except (jsonpath.JSONPathError, ArithmeticError):
        return None


def is_singular(path: str) -> bool:
    """Return whether a valid JSONPath without placeholders can match at most one value."""
    compiled = _ENVIRONMENT.compile(path)
    return isinstance(compiled, jsonpath.JSONPath) and compiled.singular_query()


def _to_operand(text: str) -> object:
    """Prepare a placeholder's value for comparison in a JSONPath filter.

    Numeric text such as "17" becomes an object that equals both 17 and "17". Other text is returned unchanged.
    """
    if not exact.NUMBER.fullmatch(text):
        return text
    number = _NumberOrText(exact.parse_decimal(text))
    number.text = text
    return number


def _escape_character(character: re.Match[str]) -> str:
    """Escape a character for a JSONPath string in single or double quotes."""
    return f"\\u{ord(character[0]):04x}" if character[0] in "\"'" else json.dumps(character[0])[1:-1]
