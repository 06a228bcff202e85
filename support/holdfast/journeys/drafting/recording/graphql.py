"""Identifies the operation of a recorded GraphQL request."""

from __future__ import annotations

import re
from typing import Any

from holdfast.journeys.drafting import wording
from holdfast.journeys.drafting.draft import dict_or_empty, str_or_empty
from holdfast.observer.agent.journeys.graphql import DOCUMENT

Operation = tuple[str, str]  # query or mutation, and its first field

_NOT_GRAPHQL: Operation = ("", "")
_TOKEN = re.compile(r'"""(?s:.*?)"""|"(?:\\.|[^"\\])*"|#.*|[(){}]|[^"#(){}]+')
_DEFINITION = re.compile(r"(?:^|\})[\s,]*(?:(query|mutation)\b\s*(\w*)[^{}]*)?\{[\s.]*(?:\w+\s*:\s*)?(\w+)")
_READ_VERBS = ("get", "list", "search", "find", "fetch", "load", "query")


def operation_of(body: Any) -> Operation:
    """Return a GraphQL request's operation type and first field, or ("", "") if the body is not GraphQL.

    For a batch, return its first mutation, or else its first query.
    """
    requests = body if isinstance(body, list) else [body]
    operations = [_selected_operation(dict_or_empty(request)) for request in requests]
    if _NOT_GRAPHQL in operations:
        return _NOT_GRAPHQL
    return min(operations, key=lambda operation: operation[0] != "mutation", default=_NOT_GRAPHQL)


def is_single_operation(body: Any) -> bool:
    """Return whether a request body has the text of exactly one GraphQL operation, unlike a batch or
    persisted query.
    """
    return len(_defined_operations(dict_or_empty(body))) == 1


def is_persisted(body: Any) -> bool:
    """Return whether a request body is a persisted query, which sends a hash instead of the query's text."""
    return "persistedQuery" in dict_or_empty(dict_or_empty(body).get("extensions")) and not body.get("query")


def _selected_operation(body: dict[str, Any]) -> Operation:
    """Return the type and first field of the operation that `operationName` selects, or else of the first one."""
    name, defined = str_or_empty(body.get("operationName")), _defined_operations(body)
    if is_persisted(body):  # only the name shows what it does, so assume a mutation when in doubt
        words = wording.split_words(name) or ["operation"]
        kind = "query" if words[0] in _READ_VERBS or words[-1] == "query" else "mutation"
        return kind, name or words[0]
    return defined.get(name) or next(iter(defined.values()), _NOT_GRAPHQL)


def _defined_operations(body: dict[str, Any]) -> dict[str, Operation]:
    """Return the type and first field of each operation in a request's GraphQL document, by operation name."""
    document = str_or_empty(body.get("query"))
    if not DOCUMENT.match(document):
        return {}
    outline = []  # the document without strings, comments, arguments and nested selections
    brace_depth = parenthesis_depth = 0
    for piece in _TOKEN.findall(document):
        if piece == "(":
            parenthesis_depth += 1
        elif piece == ")":
            parenthesis_depth -= 1
        if parenthesis_depth or piece[0] in '"#)':
            continue
        if piece == "{":
            brace_depth += 1
        outline.append(piece if brace_depth <= 1 else " ")
        if piece == "}":
            brace_depth -= 1
    return {name: (kind or "query", first) for kind, name, first in _DEFINITION.findall("".join(outline))}
