"""Restricts a recorded delete request to a single record, because clean-up sends it hundreds of times."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

from holdfast.journeys.drafting import wording
from holdfast.journeys.drafting.draft import Draft, Object
from holdfast.journeys.drafting.recording import value_sources
from holdfast.journeys.drafting.recording.exchange import VERBS
from holdfast.profiles.actions import placeholders

_REQUEST_PARTS = ("query", "form", "json", "variables")
_BULK_FIELD = re.compile(
    r"\b(all|every(thing)?|across|bulk|cascade|recursive(ly)?|related|similar|following|series|children|older|before)\b"
)
_HARMLESS_FIELD = re.compile(
    r"\b(force|confirm(ed|ation)?|sure|post|permanent(ly)?|hard|soft|only|single|commit|submit|ajax|format|method"
    r"|version|rev(ision)?|reason|locale|lang|next|redirect|return|utf8)\b"
)
_ON, _OFF = ("true", "yes", "on"), ("false", "no", "off", "0", "", "none")


def restrict_to_one_record(undo: Draft, noun: str) -> None:
    """Disable the fields of a delete action that could make it delete other records too, such as `cascade`.

    Add notes that list those fields, and any unrecognised fields that are still sent. `noun` is the kind of record.
    """
    names_by_kind: dict[str, list[str]] = {"bulk": [], "unknown": []}
    for part in _REQUEST_PARTS:
        if not isinstance(undo.action.get(part), dict):
            continue
        for kind, name in _disable_bulk_fields(undo.action[part], noun):
            names_by_kind[kind].append(name)
        if not undo.action[part] and part != "json":
            del undo.action[part]
    if bulk := names_by_kind["bulk"]:
        undo.notes.append(
            f"these recorded fields are disabled, since they may remove other records too: {', '.join(bulk)}"
        )
    if unknown := names_by_kind["unknown"]:
        undo.notes.append(f"check that it removes only this record, although it sends {', '.join(unknown)}")


def _disable_bulk_fields(fields: Object, noun: str) -> Iterator[tuple[str, str]]:
    """Remove, in place, the fields that could widen a deletion.

    Yield ("bulk" or "unknown", name) for each suspect field. A JSON `true` is set to `false` instead, because the field
    may be required.
    """
    for name, value in list(fields.items()):
        if isinstance(value, dict):
            yield from _disable_bulk_fields(value, noun)
        elif kind := _classify_field(name, value, noun):
            yield kind, name
            if kind == "bulk" and value is True:
                fields[name] = False
            elif kind == "bulk":
                del fields[name]


def _classify_field(name: str, value: Any, noun: str) -> str:
    """Classify a field of a delete request as "bulk" (it may delete other records), "unknown", or "" (harmless).

    Harmless fields identify the record, authenticate the user, or confirm the deletion.
    """
    words, text = wording.split_words(name), str(value).lower()
    if name == "query" or text in _OFF or value == [] or any(placeholders(value)):
        return ""
    if _BULK_FIELD.search(" ".join(words)) or text in ("all", "*", "everything", "following", "series", "future"):
        return "bulk"
    if _HARMLESS_FIELD.search(" ".join(words)) or (words and words[0] in VERBS and not words[1:]) or name == "action":
        return ""
    resource_words = {wording.singular(word) for word in words[:-1]}
    names_another_record = value_sources.is_id_field(name) and resource_words <= {noun, "other", "also"}
    return "bulk" if text in _ON or names_another_record else "unknown"
