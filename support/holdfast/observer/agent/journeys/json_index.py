"""Answers a JSONPath's filter from an index of the rows, where it asks for one text or number in a field."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from decimal import Decimal
from typing import Any

from jsonpath import JSONPath, JSONPathMatch
from jsonpath import filter as filters
from jsonpath.selectors import Filter, WildcardSelector

from . import occurrences

_Rows = list[tuple[int, Any]]  # each with its place


@dataclass(slots=True)
class Index:
    """Of one document. It only narrows the rows down: the library's filter decides."""

    _rows: dict[tuple[str, str], dict[Any, _Rows]] = field(default_factory=dict)  # by path to the rows, and field

    def find(self, path: object, document: Any, operands: Mapping[str, Any]) -> list[Any] | None:
        """None if its first filter is of another kind."""
        if not isinstance(path, JSONPath):  # a union of several
            return None
        filtering = (at for at, one in enumerate(path.segments) if any(isinstance(s, Filter) for s in one.selectors))
        if (at := next(filtering, None)) is None or len((segment := path.segments[at]).selectors) > 1:
            return None
        chosen = segment.selectors[0]
        assert isinstance(chosen, Filter)
        if "#" in str(chosen) or not (asked := list(_asked(chosen.expression.expression, operands))):  # # is the place
            return None
        every = type(segment)(
            env=path.env, token=segment.token, selectors=(WildcardSelector(env=path.env, token=segment.token),)
        )
        rows = JSONPath(env=path.env, segments=[*path.segments[:at], every], pseudo_root=path.pseudo_root)
        fewest = min(
            ([index.get(key, []) for key in keys] for way, keys in asked for index in [self._of(rows, way, document)]),
            key=lambda lists: sum(map(len, lists)),
        )
        few = [row for _, row in sorted(dict(pair for some in fewest for pair in some).items())]
        node = JSONPathMatch(filter_context=operands, obj=few, parent=None, path="$", parts=(), root=document)
        matches: Iterable[JSONPathMatch] = chosen.resolve(node)
        for later in path.segments[at + 1 :]:
            matches = later.resolve(matches)
        return [one.obj for one in matches]

    def _of(self, rows: JSONPath, way: JSONPath, document: Any) -> dict[Any, _Rows]:
        if (name := (str(rows), str(way))) not in self._rows:
            index = dict[Any, _Rows]()
            for place, row in enumerate(rows.findall(document)):
                for value in way.findall(row) if isinstance(row, dict | list) else [row]:
                    for key in _keys_of(value):
                        index.setdefault(key, []).append((place, row))
            self._rows[name] = index
        return self._rows[name]


def _keys_of(value: Any) -> Iterator[Any]:
    """Itself, and as (name,) each record's name within it."""
    if isinstance(value, str | int | Decimal):
        yield value
    texts = [one for one in value if isinstance(one, str)] if isinstance(value, dict | list) else [str(value)]
    yield from {(name,) for text in texts for name, _ in occurrences.names_in(text)}


def _asked(part: filters.BaseExpression, operands: Mapping[str, Any]) -> Iterator[tuple[JSONPath, list[Any]]]:
    """For conditions that must all hold: the way to a field, and keys of which that must have one."""
    if isinstance(part, filters.FunctionExtension) and part.name in ("match", "search"):
        way, wanted = part.args[0], _value(part.args[1], operands)
        is_plain = isinstance(wanted, str) and not set(wanted.replace(".*", "")) & set("|?*{[(\\")
        if is_plain and isinstance(way, filters.RelativeFilterQuery):
            yield from ((way.path, [(name,)]) for name, _ in occurrences.names_in(wanted))
    elif isinstance(part, filters.InfixExpression) and part.operator == "&&":
        yield from (*_asked(part.left, operands), *_asked(part.right, operands))
    elif isinstance(part, filters.InfixExpression):
        for way, other, within in ((part.left, part.right, "contains"), (part.right, part.left, "in")):
            wanted = _value(other, operands)
            if not (isinstance(way, filters.RelativeFilterQuery) and way.path.singular_query()):
                continue
            if part.operator == "==" and isinstance(wanted, str | Decimal):
                yield way.path, [wanted, getattr(wanted, "text", wanted)]  # digits may be a number or a text
            elif part.operator == within and isinstance(wanted, str):
                yield from ((way.path, [(name,)]) for name, _ in occurrences.names_in(wanted))


def _value(part: filters.BaseExpression, operands: Mapping[str, Any]) -> Any:
    if isinstance(part, filters.FilterContextPath):
        return next(iter(part.path.findall(operands)), None)
    return part.value if isinstance(part, filters.StringLiteral | filters.FloatLiteral) else None
