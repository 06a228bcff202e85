"""Keeps a recorded deletion to its one record, since clean-up sends it for each of hundreds."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

from holdfast.journeys.drafting import wording
from holdfast.journeys.drafting.draft import Draft, Object
from holdfast.journeys.drafting.recording import answers
from holdfast.journeys.drafting.recording.exchange import VERBS
from holdfast.profiles.actions import placeholders

_PARTS = ("query", "form", "json", "variables")
_WIDE = re.compile(
    r"\b(all|every(thing)?|across|bulk|cascade|recursive(ly)?|related|similar|following|series|children|older|before)\b"
)
_NEEDED = re.compile(
    r"\b(force|confirm(ed|ation)?|sure|post|permanent(ly)?|hard|soft|only|single|commit|submit|ajax|format|method"
    r"|version|rev(ision)?|reason|locale|lang|next|redirect|return|utf8)\b"
)
_ON, _OFF = ("true", "yes", "on"), ("false", "no", "off", "0", "", "none")


def narrow(undo: Draft, noun: str) -> None:
    """Takes out what may reach other records, and notes what else stays as it was recorded."""
    found = {"wide": list[str](), "other": list[str]()}
    for part in (one for one in _PARTS if isinstance(undo.action.get(one), dict)):
        for kind, name in list(_narrowed(undo.action[part], noun)):
            found[kind].append(name)
        if not undo.action[part] and part != "json":
            del undo.action[part]
    if found["wide"]:
        undo.notes.append(f"not sent as recorded, since it may remove other records too: {', '.join(found['wide'])}")
    if found["other"]:
        undo.notes.append(f"check that it removes only this record, although it sends {', '.join(found['other'])}")


def _narrowed(fields: Object, noun: str) -> Iterator[tuple[str, str]]:
    """JSON's true becomes false, as the field may be required."""
    for name, value in list(fields.items()):
        if isinstance(value, dict):
            yield from _narrowed(value, noun)
        elif kind := _kind(name, value, noun):
            yield kind, name
            if kind == "wide" and value is True:
                fields[name] = False
            elif kind == "wide":
                del fields[name]


def _kind(name: str, value: Any, noun: str) -> str:
    """Empty for what names the record, proves who asks, or confirms."""
    words, text = wording.words(name), str(value).lower()
    if name == "query" or text in _OFF or value == [] or any(placeholders(value)):
        return ""
    if _WIDE.search(" ".join(words)) or text in ("all", "*", "everything", "following", "series", "future"):
        return "wide"
    if _NEEDED.search(" ".join(words)) or (words and words[0] in VERBS and not words[1:]) or name == "action":
        return ""
    names_another = answers.is_id(name) and {wording.singular(one) for one in words[:-1]} <= {noun, "other", "also"}
    return "wide" if text in _ON or names_another else "other"
