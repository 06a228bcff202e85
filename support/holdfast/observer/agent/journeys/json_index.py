"""Speeds up JSONPath filters that look for one string or number in a field, by indexing the rows."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from decimal import Decimal
from itertools import chain
from typing import Any

from jsonpath import JSONPath, JSONPathMatch
from jsonpath import filter as filters
from jsonpath.selectors import Filter, WildcardSelector

from . import occurrences

_Rows = list[tuple[int, Any]]  # (position, row)


@dataclass(slots=True)
class JsonRowIndex:
    """The indexes of one JSON document. They only select candidate rows, to which the real filter is then applied."""

    _rows: dict[tuple[str, str], dict[Any, _Rows]] = field(default_factory=dict)  # by path to the rows, and field

    def find(self, path: object, document: Any, operands: Mapping[str, Any]) -> list[Any] | None:
        """Evaluate a compiled JSONPath such as `$[?@.name == "x"]` with an index, instead of scanning every item.

        Return the selected values. None means that no index fits this path, and the caller must evaluate it normally.
        `operands` has the values of the variables in the filter.
        """
        if not isinstance(path, JSONPath):  # a union of several
            return None
        for position, segment in enumerate(path.segments):  # noqa: B007 (both are used after the loop)
            if any(isinstance(candidate, Filter) for candidate in segment.selectors):
                break
        else:
            return None
        if len(segment.selectors) > 1:
            return None
        selector = segment.selectors[0]
        assert isinstance(selector, Filter)
        if "#" in str(selector):  # it refers to a row's position, which differs among the candidates
            return None
        conditions = list(_indexable_conditions(selector.expression.expression, operands))
        if not conditions:
            return None
        wildcard = type(segment)(
            env=path.env, token=segment.token, selectors=(WildcardSelector(env=path.env, token=segment.token),)
        )
        rows = JSONPath(env=path.env, segments=[*path.segments[:position], wildcard], pseudo_root=path.pseudo_root)
        hits_by_condition: list[list[_Rows]] = []
        for field_path, keys in conditions:
            index = self._index_by_field(rows, field_path, document)
            hits_by_condition.append([index.get(key, []) for key in keys])
        fewest_hits = min(hits_by_condition, key=lambda hits: sum(map(len, hits)))
        rows_by_position = dict(chain.from_iterable(fewest_hits))
        candidates = [row for _, row in sorted(rows_by_position.items())]
        node = JSONPathMatch(filter_context=operands, obj=candidates, parent=None, path="$", parts=(), root=document)
        matches: Iterable[JSONPathMatch] = selector.resolve(node)
        for later in path.segments[position + 1 :]:
            matches = later.resolve(matches)
        return [match.obj for match in matches]

    def _index_by_field(self, rows: JSONPath, field_path: JSONPath, document: Any) -> dict[Any, _Rows]:
        """Return a lookup table for a JSON list, from a field's value to the (position, item) pairs that have it.

        `rows` selects the items in the document, and `field_path` selects the field in an item. The table is cached.
        """
        if (name := (str(rows), str(field_path))) not in self._rows:
            index = dict[Any, _Rows]()
            for position, row in enumerate(rows.findall(document)):
                for value in field_path.findall(row) if isinstance(row, dict | list) else [row]:
                    for key in _index_keys(value):
                        index.setdefault(key, []).append((position, row))
            self._rows[name] = index
        return self._rows[name]


def _index_keys(value: Any) -> Iterator[Any]:
    """Yield the dictionary keys under which a JSON value is stored in a search index.

    A string or number is its own key, for equality searches. Each test record ID inside the value is also a key, for
    substring searches. Those IDs are wrapped in 1-tuples, to keep the two kinds apart.
    """
    if isinstance(value, str | int | Decimal):
        yield value
    texts = [item for item in value if isinstance(item, str)] if isinstance(value, dict | list) else [str(value)]
    keys: set[tuple[str]] = set()
    for text in texts:
        for record_id, _ in occurrences.find_record_ids(text):
            keys.add((record_id,))
    yield from keys


def _indexable_conditions(
    expression: filters.BaseExpression, operands: Mapping[str, Any]
) -> Iterator[tuple[JSONPath, list[Any]]]:
    """Yield the conditions of a JSONPath filter that an index can answer, as (field path, keys to look up).

    For `@.name == "x" && @.age > 3`, that is the path of `name` with the key "x". `operands` has the values of the
    filter's variables.
    """
    if isinstance(expression, filters.FunctionExtension) and expression.name in ("match", "search"):
        field_path, wanted = expression.args[0], _constant_value(expression.args[1], operands)
        is_plain = isinstance(wanted, str) and not set(wanted.replace(".*", "")) & set("|?*{[(\\")
        if is_plain and isinstance(field_path, filters.RelativeFilterQuery):
            yield from ((field_path.path, [(name,)]) for name, _ in occurrences.find_record_ids(wanted))
    elif isinstance(expression, filters.InfixExpression) and expression.operator == "&&":
        yield from (
            *_indexable_conditions(expression.left, operands),
            *_indexable_conditions(expression.right, operands),
        )
    elif isinstance(expression, filters.InfixExpression):
        for field_path, other, membership in (
            (expression.left, expression.right, "contains"),
            (expression.right, expression.left, "in"),
        ):
            wanted = _constant_value(other, operands)
            if not (isinstance(field_path, filters.RelativeFilterQuery) and field_path.path.singular_query()):
                continue
            if expression.operator == "==" and isinstance(wanted, str | Decimal):
                yield field_path.path, [wanted, getattr(wanted, "text", wanted)]  # digits may be a number or a text
            elif expression.operator == membership and isinstance(wanted, str):
                yield from ((field_path.path, [(name,)]) for name, _ in occurrences.find_record_ids(wanted))


def _constant_value(expression: filters.BaseExpression, operands: Mapping[str, Any]) -> Any:
    """Return the value of a literal or a placeholder in a filter, or None for any other expression."""
    if isinstance(expression, filters.FilterContextPath):
        return next(iter(expression.path.findall(operands)), None)
    return expression.value if isinstance(expression, filters.StringLiteral | filters.FloatLiteral) else None
