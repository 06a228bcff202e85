"""Tells which operation a recorded GraphQL request asks for."""

from __future__ import annotations

import re
from typing import Any

from holdfast.journeys.drafting import wording
from holdfast.journeys.drafting.draft import mapping, text
from holdfast.observer.agent.journeys.graphql import DOCUMENT

Operation = tuple[str, str]  # query or mutation, and its first field

_NONE: Operation = ("", "")
_PIECE = re.compile(r'"""(?s:.*?)"""|"(?:\\.|[^"\\])*"|#.*|[(){}]|[^"#(){}]+')
_DEFINITION = re.compile(r"(?:^|\})[\s,]*(?:(query|mutation)\b\s*(\w*)[^{}]*)?\{[\s.]*(?:\w+\s*:\s*)?(\w+)")
_READING = ("get", "list", "search", "find", "fetch", "load", "query")


def operation_of(sent: Any) -> Operation:
    """Of a batch: its first mutation, if it has one. Empty texts for what is not GraphQL."""
    found = [_chosen(mapping(one)) for one in (sent if isinstance(sent, list) else [sent])]
    return _NONE if _NONE in found else min(found, key=lambda one: one[0] != "mutation", default=_NONE)


def is_plain(sent: Any) -> bool:
    """Whether its document and variables say all: it is no batch, no mere hash, and no choice among operations."""
    return len(_defined(mapping(sent))) == 1


def is_persisted(sent: Any) -> bool:
    """Whether it names its document only by a hash."""
    return "persistedQuery" in mapping(mapping(sent).get("extensions")) and not sent.get("query")


def _chosen(sent: dict[str, Any]) -> Operation:
    name, defined = text(sent.get("operationName")), _defined(sent)
    if is_persisted(sent):  # only its name tells what it does, so in doubt it writes
        words = wording.words(name) or ["operation"]
        return "query" if words[0] in _READING or words[-1] == "query" else "mutation", name or words[0]
    return defined.get(name) or next(iter(defined.values()), _NONE)


def _defined(sent: dict[str, Any]) -> dict[str, Operation]:
    """The operations of its document, by name."""
    document, outline, braces, parentheses = text(sent.get("query")), [], 0, 0
    for piece in _PIECE.findall(document) if DOCUMENT.match(document) else ():
        parentheses += (piece == "(") - (piece == ")")
        if not parentheses and piece[0] not in '"#)':
            braces += piece == "{"
            outline.append(piece if braces <= 1 else " ")
            braces -= piece == "}"
    return {name: (kind or "query", first) for kind, name, first in _DEFINITION.findall("".join(outline))}
