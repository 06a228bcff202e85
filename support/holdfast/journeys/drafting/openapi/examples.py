"""Values for a request: the document's examples and defaults, else the least that its schema allows."""

from __future__ import annotations

import json
import math
import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any

from holdfast.journeys.drafting.draft import ID, NAMES, TEXTS, Object, Unusable, listed, literal, mapping, text
from holdfast.journeys.drafting.openapi.files import Document
from holdfast.observer.agent.journeys import exact

_ID_LETTERS = 19
_MOST_LEVELS = 8
_MOST_VALUES = 300  # of one request: a schema that branches and refers to itself has no end
_FORMATS = {
    "uuid": "{uuid}",
    "email": "{id}@example.org",
    "uri": "https://example.org/{id}",
    "url": "https://example.org/{id}",
    "hostname": "{id}.example.org",
    "date": "2030-01-01",
    "date-time": "2030-01-01T12:00:00Z",
    "time": "12:00:00",
    "duration": "PT1H",
    "ipv4": "192.0.2.1",
    "ipv6": "2001:db8::1",
    "byte": "aGY=",
    "decimal": "1",
}


def flat(document: Document, given: Any, merged: list[Any] | None = None) -> Object:
    """A schema with its `allOf` merged in, and of `oneOf` and `anyOf` the first that is not null. Raises Unusable."""
    merged = [] if merged is None else merged
    if any(given is one for one in merged):
        return {}
    merged.append(given)
    schema = document.at(given)
    choices = (one for key in ("oneOf", "anyOf") for one in listed(schema.get(key)))
    chosen = next(([one] for one in choices if mapping(one).get("type", "") not in ("null", None)), [])
    found: Object = {"properties": {}, "required": []}
    parts = [*listed(schema.get("allOf")), *chosen] if len(merged) < _MOST_VALUES else []
    for part in (*(flat(document, one, merged) for one in parts), schema):
        properties = found["properties"] | mapping(part.get("properties"))
        required = [*found["required"], *map(text, listed(part.get("required")))]
        found |= {**part, "properties": properties, "required": required}
    kinds = [one for one in listed(found.get("type")) or [found.get("type")] if text(one) not in ("", "null")]
    guessed = "object" if found["properties"] else "array" if "items" in found else ""
    return found | {"type": kinds[0] if kinds else guessed}


def properties(document: Document, schema: Any) -> dict[str, Object]:
    """Those that can be understood."""
    found = {}
    with suppress(Unusable):
        for name, one in flat(document, schema)["properties"].items():
            with suppress(Unusable):
                found[name] = flat(document, one)
    return found


def takes_id(schema: Object) -> bool:
    """Whether a field is a free text with room for {id}."""
    bound = any(key in schema for key in ("enum", "const", "pattern", "format")) or schema.get("readOnly") is True
    fits = _number(schema, "minLength", 0) <= _ID_LETTERS <= _number(schema, "maxLength", _ID_LETTERS)
    return schema["type"] == "string" and fits and not bound


def _as_number(given: Any) -> Any:
    """Some generators write every number as a text."""
    return json.loads(given) if isinstance(given, str) and exact.NUMBER.fullmatch(given) else given


def _number(schema: Object, key: str, usual: float) -> Any:
    given = _as_number(schema.get(key))
    return given if isinstance(given, int | float) and not isinstance(given, bool) and abs(given) < 1e15 else usual


@dataclass(slots=True)
class Examples:
    """The values of one request."""

    document: Document
    guessed: list[str] = field(default_factory=list)  # fields whose value is unlikely to be accepted
    _made: int = 0

    def given(self, holder: Object) -> Any:
        """What the document itself offers for a parameter or a body; None if nothing."""
        schema = flat(self.document, holder.get("schema"))
        for part in (holder, schema):
            if (found := next((one for one in self._offered(part) if one is not None), None)) is not None:
                return literal(_as_number(found) if schema["type"] in ("integer", "number") else found)
        return None

    def _offered(self, part: Object) -> Iterator[Any]:
        yield from (part.get(key) for key in ("const", "example", "x-example"))
        yield from (self.document.at(one).get("value") for one in mapping(part.get("examples")).values())
        yield from (*listed(part.get("examples")), part.get("default"), *listed(part.get("enum")))

    def made(self, holder: Object, name: str = "", level: int = 0) -> Any:
        """The given value, else one with the required fields; where none is required, those with an example."""
        self._made += 1
        if (found := self.given(holder)) is not None:
            return found
        schema = flat(self.document, holder.get("schema"))
        deeper = level < _MOST_LEVELS and self._made < _MOST_VALUES
        match schema["type"]:
            case "array":
                items = flat(self.document, schema.get("items"))
                least = int(_number(schema, "minItems", int(level < 3 or items["type"] != "object")))
                return [self.made({"schema": items}, name, level + 1) for _ in range(min(least, 10) if deeper else 0)]
            case "integer" | "number":
                self.guessed += [name] * bool(re.search(r"(^|_)ids?$|Ids?$", name))
                return _least(schema)
            case "boolean":
                return False
            case "string":
                return self._string(schema, name)
            case "" if level and not schema["required"]:
                return ID
        return self._fields(schema, level) if deeper else {}

    def _fields(self, schema: Object, level: int) -> Object:
        found = {}
        shown = [name for name, one in properties(self.document, schema).items() if {"example", "examples"} & set(one)]
        for name in dict.fromkeys(schema["required"] or shown):
            given = schema["properties"].get(name)
            if not name or flat(self.document, given).get("readOnly") is True:
                continue
            found[literal(name)] = None if self._ends(given) else self.made({"schema": given}, name, level + 1)
        return {name: {} if one is None else one for name, one in found.items()} if len(found) == 1 else found

    def _ends(self, given: Any) -> bool:
        """Whether a field is an object that may be null, as is the way out of a schema that requires itself."""
        schema = self.document.at(given)
        kinds = [mapping(one).get("type") for key in ("oneOf", "anyOf") for one in listed(schema.get(key))]
        nullable = schema.get("nullable") is True or "null" in (*kinds, *listed(schema.get("type")))
        return nullable and flat(self.document, given)["type"] == "object"

    def _string(self, schema: Object, name: str) -> str:
        if schema.get("format") == "binary":
            raise Unusable("it takes a file, which an action cannot send")
        self.guessed += [name] * ("pattern" in schema or bool(re.search(r"_ids?$|Ids?$", name)))
        if known := _FORMATS.get(text(schema.get("format"))):
            return known
        least, most = int(_number(schema, "minLength", 1)), int(_number(schema, "maxLength", 1000))
        return ID + "x" * (min(least, 1000) - _ID_LETTERS) if most >= _ID_LETTERS else "x" * min(max(least, 1), most)

    def marked(self, body: Any, schema: Any, key: str = "") -> Any:
        """A new record's body: with {id} in the field `key` or in one that names it, and without an example's id."""
        if not isinstance(body, dict):
            return body
        fields, required = properties(self.document, schema), flat(self.document, schema)["required"]
        ours = {name for name, one in fields.items() if one.get("readOnly") is True} | ({"id"} - set(required))
        body = {name: one for name, one in body.items() if name not in ours}
        free = [name for name, one in fields.items() if takes_id(one) and name not in ours]
        free += [name for name, one in body.items() if name not in fields and isinstance(one, str)]
        named = [name for name in (key, *NAMES, *TEXTS) if name and name in free]
        chosen = [name for name in named if name == key or name in body] or ([] if ID in str(body) else named)
        return body | {literal(name): ID for name in chosen[:1]}


def _least(schema: Object) -> float:
    """1, if the bounds allow it. `exclusiveMinimum` is a switch until OpenAPI 3.0, and a number since 3.1."""
    whole = schema["type"] == "integer"
    low = max(_number(schema, "minimum", -math.inf), _number(schema, "exclusiveMinimum", -math.inf))
    high = min(_number(schema, "maximum", math.inf), _number(schema, "exclusiveMaximum", math.inf))
    step = 1 if whole else min(1, (high - low) / 2)
    low += step * (schema.get("exclusiveMinimum", False) is not False)
    high -= step * (schema.get("exclusiveMaximum", False) is not False)
    value = min(max(1, low), high)
    if (factor := _number(schema, "multipleOf", 0)) >= 1:
        value = math.ceil(value / factor) * factor
    return 1 if not math.isfinite(value) else math.ceil(value) if whole else value
