"""Finds the kinds of records: a POST to a collection, and the paths below it that name one of its items."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from holdfast.journeys.drafting import wording
from holdfast.journeys.drafting.draft import Object
from holdfast.journeys.drafting.openapi.examples import properties, takes_id
from holdfast.journeys.drafting.openapi.files import Document
from holdfast.journeys.drafting.openapi.operations import ApiOperation, answers
from holdfast.profiles.sentences import BUILT_IN


@dataclass(frozen=True, slots=True)
class RecordKind:
    created_by: ApiOperation
    items: dict[str, ApiOperation]  # by method
    value: str  # the name of the value that names the newest one; `id` where the customer chooses it
    keep: str | Object  # where that stands in the answer; empty for `id`
    field: str  # the field of the request that is its key, if it has one
    guessed: bool  # whether the document is silent on the answer


def kinds(document: Document, operations: Sequence[ApiOperation]) -> dict[tuple[str, ...], RecordKind]:
    """By the shape of an item's path."""
    by_shape: dict[tuple[str, ...], dict[str, ApiOperation]] = {}
    for one in operations:
        by_shape.setdefault(one.shape, {})[one.method] = one
    found: dict[tuple[str, ...], RecordKind] = {}
    for post in (one for one in operations if one.method == "post" and one.shape[-1:] != ("{}",)):
        items = by_shape.get((*post.shape, "{}"), {})
        taken = [*BUILT_IN, "token", *(one.value for one in found.values())]
        if {"get", "delete"} & items.keys() and (kind := _kind(document, post, items, taken)):
            found[(*post.shape, "{}")] = kind
    return found


def _kind(
    document: Document, post: ApiOperation, items: dict[str, ApiOperation], taken: Sequence[str]
) -> RecordKind | None:
    """None unless the key is known: with another field's value, the clean-up could delete somebody's record."""
    nouns = [wording.singular(one) for one in wording.nouns(post)] or ["item"]
    value = wording.unused(map(wording.identifier, (nouns[-1], " ".join(nouns[-2:]))), taken)
    own, noun = _plain((items.get("delete") or items["get"]).segments[-1]), _plain(nouns[-1])
    is_id = own in ("id", "pk", f"{noun}id") or wording.words(next(iter(items.values())).segments[-1])[-1:] == ["id"]
    keys = [own, own.removeprefix(noun), *(("id", f"{noun}id") if is_id else ())]
    sent = properties(document, post.body.get("schema"))
    field = _named(sent, keys)
    told = list(answers(document, post))
    shown = [properties(document, one["schema"]) for one in told]
    for fields in shown:
        wrappers = [name for name in fields if _plain(name) in ("data", "result", noun)]
        for path, inner in [("$", fields), *((f"$.{one}", properties(document, fields[one])) for one in wrappers)]:
            if key := _named(inner, keys):
                return RecordKind(
                    post, items, value, f"{path}.{key}" if key.isidentifier() else f"{path}['{key}']", field, False
                )
    if any(name.lower() == "location" for one in told for name in one["headers"]):
        return RecordKind(post, items, value, {"header": "Location", "regex": r"([^/?]+)/?(?:\?|$)"}, field, False)
    if field and field != "id" and takes_id(sent[field]):
        return RecordKind(post, items, "id", "", field, False)
    wrapped = any("data" in fields for fields in shown)
    if is_id and (wrapped or not any(shown)):
        return RecordKind(post, items, value, "$.data.id" if wrapped else "$.id", field, True)
    return None


def _plain(name: str) -> str:
    return "".join(wording.words(name))


def _named(fields: Iterable[str], keys: Iterable[str]) -> str:
    known = {_plain(name): name for name in fields if re.fullmatch(r"[\w-]+", name, re.ASCII)}
    return next((known[key] for key in keys if key in known), "")
