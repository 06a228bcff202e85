"""Builds example values for a request, from the document's examples and defaults or else from its schema."""

from __future__ import annotations

import json
import math
import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any

from holdfast.journeys.drafting.draft import (
    ID,
    NAME_FIELDS,
    TEXT_FIELDS,
    Object,
    UnsupportedRequest,
    dict_or_empty,
    escape_placeholders,
    list_or_empty,
    str_or_empty,
)
from holdfast.journeys.drafting.openapi.files import OpenApiDocument
from holdfast.observer.agent.journeys import exact

_ID_LENGTH = 19
_MAX_DEPTH = 8
_MAX_VALUES = 300  # per request, because a recursive schema can branch without end
_EXAMPLE_BY_FORMAT = {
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


def flatten_schema(document: OpenApiDocument, raw_schema: Any, visited: list[Any] | None = None) -> Object:
    """Return a schema with `$ref` resolved, and with `allOf` and the first non-null `oneOf` or `anyOf` merged in.

    The result always has `type`, `properties` and `required`. Raises UnsupportedRequest for a broken reference.
    """
    if visited is None:
        visited = []
    if any(raw_schema is other for other in visited):
        return {}
    visited.append(raw_schema)
    schema = document.resolve(raw_schema)
    choices = [
        choice for choice in _alternatives(schema) if dict_or_empty(choice).get("type", "") not in ("null", None)
    ]
    subschemas = [*list_or_empty(schema.get("allOf")), *choices[:1]] if len(visited) < _MAX_VALUES else []
    flattened = [flatten_schema(document, subschema, visited) for subschema in subschemas]
    merged: Object = {"properties": {}, "required": []}
    for part in (*flattened, schema):
        properties = merged["properties"] | dict_or_empty(part.get("properties"))
        required = [*merged["required"], *map(str_or_empty, list_or_empty(part.get("required")))]
        merged |= {**part, "properties": properties, "required": required}
    return merged | {"type": _infer_type(merged)}


def _alternatives(schema: Object) -> list[Any]:
    """Return the subschemas under `oneOf` and `anyOf`."""
    return [*list_or_empty(schema.get("oneOf")), *list_or_empty(schema.get("anyOf"))]


def _infer_type(schema: Object) -> str:
    """Return the schema's first non-null type. If it declares none, guess from its other keys, or return ""."""
    for declared in list_or_empty(schema.get("type")) or [schema.get("type")]:
        if str_or_empty(declared) not in ("", "null"):
            return str_or_empty(declared)
    if schema["properties"]:
        return "object"
    return "array" if "items" in schema else ""


def properties(document: OpenApiDocument, schema: Any) -> dict[str, Object]:
    """Return the flattened schema of each property of an object schema, skipping those with broken references."""
    schemas = {}
    with suppress(UnsupportedRequest):
        for name, property_schema in flatten_schema(document, schema)["properties"].items():
            with suppress(UnsupportedRequest):
                schemas[name] = flatten_schema(document, property_schema)
    return schemas


def can_hold_id(schema: Object) -> bool:
    """Return whether a field is a writable, free-form string whose length limits allow a generated {id}."""
    constrained = any(key in schema for key in ("enum", "const", "pattern", "format")) or schema.get("readOnly") is True
    fits = (
        _numeric_constraint(schema, "minLength", 0)
        <= _ID_LENGTH
        <= _numeric_constraint(schema, "maxLength", _ID_LENGTH)
    )
    return schema["type"] == "string" and fits and not constrained


def _as_number(value: Any) -> Any:
    """Convert a numeric string to a number, and return other values unchanged. Some generators quote every number."""
    return json.loads(value) if isinstance(value, str) and exact.NUMBER.fullmatch(value) else value


def _numeric_constraint(schema: Object, key: str, default: float) -> Any:
    """Return a schema's numeric keyword, such as `minLength`, or `default` if it is missing, invalid or huge."""
    value = _as_number(schema.get(key))
    return value if isinstance(value, int | float) and not isinstance(value, bool) and abs(value) < 1e15 else default


@dataclass(slots=True)
class Examples:
    """Generates the example values for one request."""

    document: OpenApiDocument
    guessed: list[str] = field(default_factory=list)  # fields whose value is unlikely to be accepted
    _generated_count: int = 0

    def documented_example(self, definition: Object) -> Any:
        """Return the example or default that the document gives for a parameter or body, or None if it has none."""
        schema = flatten_schema(self.document, definition.get("schema"))
        for source in (definition, schema):
            for value in self._documented_values(source):
                if value is not None:
                    return escape_placeholders(_as_number(value) if schema["type"] in ("integer", "number") else value)
        return None

    def _documented_values(self, definition: Object) -> Iterator[Any]:
        """Yield a definition's constant, examples, default and enum values, best first. Missing ones are None."""
        for key in ("const", "example", "x-example"):
            yield definition.get(key)
        for example in dict_or_empty(definition.get("examples")).values():
            yield self.document.resolve(example).get("value")
        yield from list_or_empty(definition.get("examples"))
        yield definition.get("default")
        yield from list_or_empty(definition.get("enum"))

    def generate(self, definition: Object, name: str = "", depth: int = 0) -> Any:
        """Return the documented example for a parameter or body, or else generate a minimal value from its schema."""
        self._generated_count += 1
        if (example := self.documented_example(definition)) is not None:
            return example
        schema = flatten_schema(self.document, definition.get("schema"))
        may_recurse = depth < _MAX_DEPTH and self._generated_count < _MAX_VALUES
        match schema["type"]:
            case "array":
                items = flatten_schema(self.document, schema.get("items"))
                default_length = 1 if depth < 3 or items["type"] != "object" else 0
                min_length = int(_numeric_constraint(schema, "minItems", default_length))
                length = min(min_length, 10) if may_recurse else 0
                return [self.generate({"schema": items}, name, depth + 1) for _ in range(length)]
            case "integer" | "number":
                if re.search(r"(^|_)ids?$|Ids?$", name):
                    self.guessed.append(name)
                return _generate_number(schema)
            case "boolean":
                return False
            case "string":
                return self._generate_string(schema, name)
            case "" if depth and not schema["required"]:
                return ID
        return self._generate_object(schema, depth) if may_recurse else {}

    def _generate_object(self, schema: Object, depth: int) -> Object:
        """Generate an object with the schema's required fields or, if none is required, those that have an example."""
        values = {}
        fields = properties(self.document, schema)
        with_example = [name for name in fields if {"example", "examples"} & set(fields[name])]
        for name in dict.fromkeys(schema["required"] or with_example):
            field_schema = schema["properties"].get(name)
            if not name or flatten_schema(self.document, field_schema).get("readOnly") is True:
                continue
            is_null = self._is_nullable_object(field_schema)
            values[escape_placeholders(name)] = (
                None if is_null else self.generate({"schema": field_schema}, name, depth + 1)
            )
        if len(values) == 1:
            return {name: {} if value is None else value for name, value in values.items()}
        return values

    def _is_nullable_object(self, raw_schema: Any) -> bool:
        """Return whether a field is an object that may be null. Using null there ends a recursive schema."""
        schema = self.document.resolve(raw_schema)
        types = [dict_or_empty(choice).get("type") for choice in _alternatives(schema)]
        nullable = schema.get("nullable") is True or "null" in (*types, *list_or_empty(schema.get("type")))
        return nullable and flatten_schema(self.document, raw_schema)["type"] == "object"

    def _generate_string(self, schema: Object, name: str) -> str:
        """Generate a string of the schema's format and length, with {id} if it fits.

        Raises UnsupportedRequest for a file.
        """
        if schema.get("format") == "binary":
            raise UnsupportedRequest("it takes a file upload, which cannot be drafted from OpenAPI")
        if "pattern" in schema or re.search(r"_ids?$|Ids?$", name):
            self.guessed.append(name)
        if example := _EXAMPLE_BY_FORMAT.get(str_or_empty(schema.get("format"))):
            return example
        min_length = int(_numeric_constraint(schema, "minLength", 1))
        max_length = int(_numeric_constraint(schema, "maxLength", 1000))
        if max_length >= _ID_LENGTH:
            return ID + "x" * (min(min_length, 1000) - _ID_LENGTH)
        return "x" * min(max(min_length, 1), max_length)

    def insert_id(self, body: Any, schema: Any, key_field: str = "") -> Any:
        """Return the body for a new record, with {id} in `key_field` or else in a name or text field.

        Fields that the server assigns, such as the example's `id`, are removed.
        """
        if not isinstance(body, dict):
            return body
        fields = properties(self.document, schema)
        server_assigned = {name for name in fields if fields[name].get("readOnly") is True}
        if "id" not in flatten_schema(self.document, schema)["required"]:
            server_assigned.add("id")
        body = {name: value for name, value in body.items() if name not in server_assigned}
        free_text = [name for name in fields if can_hold_id(fields[name]) and name not in server_assigned]
        free_text += [name for name, value in body.items() if name not in fields and isinstance(value, str)]
        candidates = [name for name in (key_field, *NAME_FIELDS, *TEXT_FIELDS) if name and name in free_text]
        preferred = [name for name in candidates if name == key_field or name in body]
        if preferred:
            body[escape_placeholders(preferred[0])] = ID
        elif candidates and ID not in str(body):
            body[escape_placeholders(candidates[0])] = ID
        return body


def _generate_number(schema: Object) -> float:
    """Return 1, or a nearby number if the schema's bounds or `multipleOf` do not allow 1."""
    is_integer = schema["type"] == "integer"
    low = max(
        _numeric_constraint(schema, "minimum", -math.inf), _numeric_constraint(schema, "exclusiveMinimum", -math.inf)
    )
    high = min(
        _numeric_constraint(schema, "maximum", math.inf), _numeric_constraint(schema, "exclusiveMaximum", math.inf)
    )
    step = 1 if is_integer else min(1, (high - low) / 2)
    # These keywords are booleans up to OpenAPI 3.0, and numbers since 3.1.
    steps_up = 0 if schema.get("exclusiveMinimum", False) is False else 1
    steps_down = 0 if schema.get("exclusiveMaximum", False) is False else 1
    low += step * steps_up
    high -= step * steps_down
    value: float = min(max(1, low), high)
    if (factor := _numeric_constraint(schema, "multipleOf", 0)) >= 1:
        value = math.ceil(value / factor) * factor
    if not math.isfinite(value):
        return 1
    return math.ceil(value) if is_integer else value
