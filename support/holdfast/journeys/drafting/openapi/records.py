"""Finds an API's resources: a POST to a collection, together with the operations on one item of that collection."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from holdfast.journeys.drafting import wording
from holdfast.journeys.drafting.draft import Object
from holdfast.journeys.drafting.openapi.examples import can_hold_id, properties
from holdfast.journeys.drafting.openapi.files import OpenApiDocument
from holdfast.journeys.drafting.openapi.operations import ApiOperation, success_responses
from holdfast.profiles.sentences import BUILT_IN


@dataclass(frozen=True, slots=True)
class RecordKind:
    """A type of record that the API can create, and then read or delete by its key."""

    created_by: ApiOperation
    item_operations: dict[str, ApiOperation]  # the operations on one record, by HTTP method
    key_placeholder: str  # the placeholder for the newest record's key; "id" if the client chooses the key
    keep: str | Object  # where the key is in the response; empty if the client chooses it
    field: str  # the request field that holds the key, if any
    guessed: bool  # whether `keep` is a guess, because the response is not documented


def find_record_kinds(
    document: OpenApiDocument, operations: Sequence[ApiOperation]
) -> dict[tuple[str, ...], RecordKind]:
    """Return the API's record types, keyed by the path segments of one record, such as ("orders", "{}")."""
    by_shape: dict[tuple[str, ...], dict[str, ApiOperation]] = {}
    for operation in operations:
        by_shape.setdefault(operation.shape, {})[operation.method] = operation
    record_kinds: dict[tuple[str, ...], RecordKind] = {}
    for operation in operations:
        if operation.method != "post" or operation.shape[-1:] == ("{}",):
            continue
        item_shape = (*operation.shape, "{}")
        items = by_shape.get(item_shape, {})
        taken = [*BUILT_IN, "token", *(other.key_placeholder for other in record_kinds.values())]
        if {"get", "delete"} & items.keys() and (kind := _infer_record_kind(document, operation, items, taken)):
            record_kinds[item_shape] = kind
    return record_kinds


def _infer_record_kind(
    document: OpenApiDocument, post: ApiOperation, items: dict[str, ApiOperation], taken_names: Sequence[str]
) -> RecordKind | None:
    """Work out how to get the key of a record that `post` creates, for use in the `items` operations.

    Return None if that is unclear: with the value of a wrong field, clean-up could delete a real user's record.
    """
    nouns = [wording.singular(noun) for noun in wording.resource_names(post)] or ["item"]
    placeholder = wording.first_unused_name(map(wording.identifier, (nouns[-1], " ".join(nouns[-2:]))), taken_names)
    parameter = _normalise_name((items.get("delete") or items["get"]).segments[-1])
    noun = _normalise_name(nouns[-1])
    first_item = next(iter(items.values()))
    is_id = parameter in ("id", "pk", f"{noun}id") or wording.split_words(first_item.segments[-1])[-1:] == ["id"]
    key_names = [parameter, parameter.removeprefix(noun)]
    if is_id:
        key_names += ["id", f"{noun}id"]
    request_fields = properties(document, post.body.get("schema"))
    key_field = _find_field(request_fields, key_names)
    responses = list(success_responses(document, post))
    response_fields = [properties(document, response["schema"]) for response in responses]
    for fields in response_fields:
        if path := _find_key_path(document, fields, key_names, noun):
            return RecordKind(post, items, placeholder, path, key_field, guessed=False)
    for response in responses:
        if any(name.lower() == "location" for name in response["headers"]):
            selector = {"header": "Location", "regex": r"([^/?]+)/?(?:\?|$)"}
            return RecordKind(post, items, placeholder, selector, key_field, guessed=False)
    if key_field and key_field != "id" and can_hold_id(request_fields[key_field]):
        return RecordKind(post, items, "id", "", key_field, guessed=False)
    wrapped = any("data" in fields for fields in response_fields)
    if is_id and (wrapped or not any(response_fields)):
        return RecordKind(post, items, placeholder, "$.data.id" if wrapped else "$.id", key_field, guessed=True)
    return None


def _find_key_path(document: OpenApiDocument, fields: dict[str, Object], key_names: Sequence[str], noun: str) -> str:
    """Return the JSONPath of a record's key among a response's fields or inside a wrapper such as `data`, or ""."""
    fields_by_path = {"$": fields}
    for name, schema in fields.items():
        if _normalise_name(name) in ("data", "result", noun):
            fields_by_path[f"$.{name}"] = properties(document, schema)
    for path, candidates in fields_by_path.items():
        if key := _find_field(candidates, key_names):
            return f"{path}.{key}" if key.isidentifier() else f"{path}['{key}']"
    return ""


def _normalise_name(name: str) -> str:
    """Return the name in lowercase without separators, so that orderId and order_id compare equal."""
    return "".join(wording.split_words(name))


def _find_field(fields: Iterable[str], normalised_names: Iterable[str]) -> str:
    """Return the field that matches the earliest of the names, ignoring case and separators, or "" if none does."""
    by_name = {_normalise_name(name): name for name in fields if re.fullmatch(r"[\w-]+", name, re.ASCII)}
    return next((by_name[name] for name in normalised_names if name in by_name), "")
