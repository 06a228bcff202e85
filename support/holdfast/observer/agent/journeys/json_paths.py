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
from .json_index import Index

# A text in quotes, or a placeholder that a filter compares.
_OPERAND = re.compile(r""""(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|(?<=[=<>])\s*\{(\w+)\}|\{(\w+)\}(?=\s*[=!<>])""")
_WORDS = ("true", "false", "null")  # a sentence gives them as texts


class _Parser(jsonpath.Parser):
    """The library's own reads every number as a float."""

    def parse_integer_literal(self, stream: TokenStream) -> BaseExpression:
        return FloatLiteral(value=exact.decimal(stream.next().value))  # type: ignore[arg-type]

    parse_float_literal = parse_integer_literal


class _Environment(jsonpath.JSONPathEnvironment):
    parser_class = _Parser


class _NumberOrText(Decimal):
    """Digits that were kept as a text, as from a header: the answer may have them as either."""

    __slots__ = ("text",)
    text: str

    def __eq__(self, other: object) -> bool:
        return other == self.text if isinstance(other, str) else super().__eq__(other)

    __hash__ = Decimal.__hash__


_ENVIRONMENT = _Environment()


class Found(list[Any]):
    """What a path finds that is the same for every record, such as $[*].name."""

    def like(self, wanted: Any) -> list[Any]:
        """Those that are this text or number, or have the record's name that is in it: the first to compare."""
        name = occurrences.NAME.search(text := templates.as_text(wanted))
        return self._by_text.get(name[0] if name else text, [])

    @cached_property
    def _by_text(self) -> dict[str, list[Any]]:
        found = dict[str, list[Any]]()
        for one in self:
            for part in one if isinstance(one, list) else [one]:
                text = templates.as_text(part)
                for key in {name for name, _ in occurrences.names_in(text)} or [text]:
                    found.setdefault(key, []).append(one if part is one else [part])
        return found


@dataclass(slots=True)
class Memory:
    """Of one document, which is asked about many records."""

    index: Index = field(default_factory=Index)
    found: dict[str, Found] = field(default_factory=dict)  # by path


def find(path: str, document: Any, values: Mapping[str, Any], memory: Memory | None = None) -> list[Any] | None:
    """None when it cannot be asked: of a bare value only `$` can, and a value may not fit its place. Raises NoValue."""
    if not isinstance(document, dict | list):
        return [document] if path.strip() == "$" else None
    operands: dict[str, Any] = {}

    def compared(found: re.Match[str]) -> str:
        value = values.get(name := found[1] or found[2] or "")
        if not isinstance(value, str) or value in _WORDS:
            return found[0]
        operands[name] = _operand(value)
        return f" _['{name}'] "  # the library's filter context

    query = templates.text(_OPERAND.sub(compared, path), values, lambda one: re.sub(r"[\"'\\\x00-\x1f]", _escaped, one))
    try:
        if memory and query == path:
            if path not in memory.found:
                memory.found[path] = Found(_ENVIRONMENT.findall(query, document))
            return memory.found[path]
        compiled = _ENVIRONMENT.compile(query)
        if memory and (found := memory.index.find(compiled, document, operands)) is not None:
            return found
        return list(compiled.findall(document, filter_context=operands))
    except (jsonpath.JSONPathError, ArithmeticError):
        return None


def _operand(text: str) -> object:
    if not exact.NUMBER.fullmatch(text):
        return text
    number = _NumberOrText(exact.decimal(text))
    number.text = text
    return number


def _escaped(character: re.Match[str]) -> str:
    """For a text of a JSONPath, in either kind of quotes."""
    return f"\\u{ord(character[0]):04x}" if character[0] in "\"'" else json.dumps(character[0])[1:-1]
