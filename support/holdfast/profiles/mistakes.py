"""Turns pydantic's validation errors into messages that name the key, a likely correction, and what is expected."""

from __future__ import annotations

import difflib
from collections.abc import Mapping, Sequence
from types import NoneType, UnionType
from typing import Any, Union, get_args, get_origin

from pydantic import BaseModel, ValidationError

from holdfast.profiles.section import accepted_keys, section_of

ErrorLocation = tuple[int | str, ...]  # keys and names from the top of the file

MAX_REPORTED_ERRORS = 50  # mistakes reported for one file: more do not help, and each takes time to explain

_MISSING_KEY, _UNKNOWN_KEY, _VALIDATOR_ERROR, _INVALID_VALUE = "missing", "extra_forbidden", "value_error", "value"
# These replace pydantic's messages, which quote regular expressions or use a parser's terms.
_PLAIN_MESSAGES = {
    "string_pattern_mismatch": "the value has the wrong format",
    "date_from_datetime_parsing": "write a date such as 2027-03-31",
    "date_from_datetime_inexact": "write a date such as 2027-03-31",
    "string_type": "the value must be a string; put a number, true or false in quotes",
}


def describe_errors(error: ValidationError, model: type[BaseModel], parent_key: str = "") -> list[str]:
    """Return one readable message for each invalid key. `parent_key` is the key under which `model` is nested.

    A required key is not reported as missing if a misspelling of it is reported.
    """
    errors = [
        _collapse_union_error(*_parse_error(details), model) for details in error.errors()[: 4 * MAX_REPORTED_ERRORS]
    ]
    misspelt = {(location[:-1], _closest_key(location, model)) for kind, location, _ in errors if kind == _UNKNOWN_KEY}
    messages = {
        location: _format_error(kind, location, message, model, parent_key)
        for kind, location, message in reversed(errors)
    }
    redundant = [
        location for kind, location, _ in errors if kind == _MISSING_KEY and (location[:-1], location[-1]) in misspelt
    ]
    return [text for location, text in reversed(messages.items()) if location not in redundant]


def _parse_error(error: Mapping[str, Any]) -> tuple[str, ErrorLocation, str]:
    """Return the type, key path and message of a pydantic error, with a better message for common YAML mistakes."""
    kind, value = error["type"], error["input"]
    if kind.endswith("_type") and kind != "model_type" and value in ({}, None):
        return _INVALID_VALUE, error["loc"], "it has no value; text that begins with # needs quotes"
    if kind not in (_MISSING_KEY, _UNKNOWN_KEY) and isinstance(value, str) and "${" in value:
        return (
            _INVALID_VALUE,
            error["loc"],
            "it contains a variable, which is replaced only if it is listed under `variables`",
        )
    return kind, error["loc"], error["msg"]


def _collapse_union_error(
    kind: str, location: ErrorLocation, message: str, model: type[BaseModel]
) -> tuple[str, ErrorLocation, str]:
    """Report an error inside a union at the key itself: at `replicas`, not at `replicas.int`."""
    for end in range(1, len(location)):
        section = _section_at(model, location[: end - 1])
        field = section.model_fields.get(str(location[end - 1])) if section else None
        if field and _is_union(field.annotation):
            return _INVALID_VALUE, location[:end], "the value is not valid"
    return kind, tuple(key for key in location if key != "[key]"), message


def _is_union(annotation: Any) -> bool:
    """Return whether the annotation is a union of at least two types other than None."""
    return (
        get_origin(annotation) in (UnionType, Union)
        and len([member for member in get_args(annotation) if member is not NoneType]) > 1
    )


def _closest_key(location: ErrorLocation, model: type[BaseModel]) -> str:
    """Return the valid key that most resembles the misspelt last key of `location`, or ""."""
    section = _section_at(model, location[:-1])
    return next(iter(difflib.get_close_matches(str(location[-1]), accepted_keys(section) if section else (), n=1)), "")


def _format_error(kind: str, location: ErrorLocation, message: str, model: type[BaseModel], parent_key: str) -> str:
    """Return the message for one validation error, with the key's path and a description of what is expected."""
    if not location and kind == _VALIDATOR_ERROR:
        return f"{message.removeprefix('Value error, ')}."
    if not location:
        return f"it has no keys: at least `{'`, `'.join(_required_keys(model))}` is needed."
    *path, key = location
    section = _section_at(model, path)
    section_path = ".".join(map(str, [parent_key, *path] if parent_key else path)) or "the profile"
    if kind == _UNKNOWN_KEY and section:
        if meant := _closest_key(location, model):
            description = _key_description(section, meant)
            return f"{section_path} has no key {key!r}. Did you mean {meant!r}? Expected: {description}."
        hint = " That key belongs at the top level." if key in model.model_fields and not parent_key else ""
        return f"{section_path} has no key {key!r}; it may have {', '.join(accepted_keys(section))}.{hint}"
    if kind == _MISSING_KEY and section:
        return f"{section_path} lacks {key!r}: {_key_description(section, str(key))}."
    key_path = ".".join(map(str, [parent_key, *location] if parent_key else location)) or "the profile"
    description = _key_description(section, str(key)) if section else ""
    reason = _PLAIN_MESSAGES.get(kind, message.removeprefix("Value error, "))
    if kind == "model_type" and (inner := _section_at(model, location)):
        needed = _required_keys(inner) or list(inner.model_fields)[:1]
        example = ", ".join(f"{name}: ..." for name in needed)
        reason = f"write it as a mapping, such as {{{example}}}"
    expected = f"; expected: {description}" if description else ""
    return f"{key_path}: {reason[:1].lower()}{reason[1:]}{expected}."


def _required_keys(model: type[BaseModel]) -> list[str]:
    return [name for name, field in model.model_fields.items() if field.is_required()]


def _key_description(section: type[BaseModel], key: str) -> str:
    """Return a key's description on one line, or "" if the section has no such key."""
    field = section.model_fields.get(key)
    return " ".join((field.description or "").split()) if field else ""


def _section_at(model: type[BaseModel], path: Sequence[int | str]) -> type[BaseModel] | None:
    """Return the model of the section at a key path. Entry names and list indexes in the path are skipped."""
    section: type[BaseModel] | None = model
    for key in path:
        field = section.model_fields.get(str(key)) if section else None
        if field:
            section = _model_in(field.annotation) or section
    return section


def _model_in(annotation: Any) -> type[BaseModel] | None:
    """Return the model in a field's annotation, also inside a dict, list or optional, or None."""
    return section_of(annotation) or next(filter(None, map(_model_in, get_args(annotation))), None)
