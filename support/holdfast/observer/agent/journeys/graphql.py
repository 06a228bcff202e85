"""Recognises a GraphQL request, and the errors that its answer reports under status 200."""

from __future__ import annotations

import contextlib
import json
import re
from collections.abc import Iterator, Mapping
from typing import Any
from urllib.parse import parse_qsl, quote

from . import templates

# How a document begins: with comments, and then an operation, a fragment or the braces of a query.
DOCUMENT = re.compile(
    r"(?:\s|#[^\n]*\n)*+(?:(?:query|mutation|subscription|fragment)\b[^{]*)?\{\s*+(?!\w+\s*[=!~])[A-Za-z_.#{]"
)
# What no other language of queries begins with: an operation, or a field with arguments or fields of its own.
_CERTAIN = re.compile(r"\s*+(?:query|mutation|fragment)\b[^{]*\{|\s*+\{\s*+\w+\s*[({]")
_DATA = re.compile(rb'"data"\s*:\s*\{|"errors"\s*:\s*\[\s*[^\s\]]')
_SIGNED_OUT = ("UNAUTHENTICATED", "invalid-jwt")  # the codes of Apollo and of Hasura


def errors_in(document: Any) -> list[Any]:
    """Those of one answer, or of a batch."""
    answers = document if isinstance(document, list) else [document]
    lists = (one.get("errors") for one in answers if isinstance(one, dict))
    return [error for errors in lists if isinstance(errors, list) for error in errors]


def asks_to_sign_in(errors: list[Any]) -> bool:
    extensions = (one.get("extensions") for one in errors if isinstance(one, dict))
    return any(isinstance(one, dict) and one.get("code") in _SIGNED_OUT for one in extensions)


def is_sent_by(step: Mapping[str, Any], values: Mapping[str, Any]) -> bool:
    """In any of the ways that servers take: in JSON, a form or the URL, as the whole body, or by its hash."""
    return any(
        DOCUMENT.match(str(one.get("query", ""))) or "persistedQuery" in str(one.get("extensions", ""))
        for one in _requests(step, values)
        if isinstance(one, dict)
    )


def is_unanswered(step: Mapping[str, Any], values: Mapping[str, Any], body: bytes) -> bool:
    """Whether something else than a GraphQL server has answered, such as the page that a wrong path leads to."""
    if step["expect"]["json"] or step["expect"]["contains"]:
        return False
    documents = (str(one.get("query", "")) for one in _requests(step, values) if isinstance(one, dict))
    return any(map(_CERTAIN.match, documents)) and not _DATA.search(body)


def _requests(step: Mapping[str, Any], values: Mapping[str, Any]) -> Iterator[Any]:
    body = templates.tree(step["json"], values)
    if step["text"]:
        body = {"query": templates.text(step["text"], values)}
        with contextlib.suppress(ValueError):
            body = json.loads(body["query"])
    yield from body if isinstance(body, list) else [body]
    yield dict(parse_qsl(templates.text(step["target"], values, quote).partition("?")[2]))
    for fields in (step["query"], step["form"]):
        yield (sent := {name: templates.text("".join(many), values) for name, many in fields.items()})
        with contextlib.suppress(ValueError):
            yield json.loads(sent.get("operations", ""))  # beside an upload
