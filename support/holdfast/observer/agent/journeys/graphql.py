"""Recognises GraphQL requests, and the errors that their responses report with status 200."""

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
_UNAMBIGUOUS_DOCUMENT = re.compile(r"\s*+(?:query|mutation|fragment)\b[^{]*\{|\s*+\{\s*+\w+\s*[({]")
_DATA = re.compile(rb'"data"\s*:\s*\{|"errors"\s*:\s*\[\s*[^\s\]]')
_SIGNED_OUT = ("UNAUTHENTICATED", "invalid-jwt")  # the codes of Apollo and of Hasura


def errors_in(document: Any) -> list[Any]:
    """Return the errors in a parsed GraphQL response, or in a batch of responses."""
    responses = document if isinstance(document, list) else [document]
    errors: list[Any] = []
    for response in responses:
        if isinstance(response, dict) and isinstance(response.get("errors"), list):
            errors += response["errors"]
    return errors


def has_auth_error(errors: list[Any]) -> bool:
    """Return whether any of these GraphQL errors says that the client is not authenticated."""
    extensions = (error.get("extensions") for error in errors if isinstance(error, dict))
    return any(isinstance(extension, dict) and extension.get("code") in _SIGNED_OUT for extension in extensions)


def is_graphql_step(step: Mapping[str, Any], values: Mapping[str, Any]) -> bool:
    """Return whether the step sends a GraphQL request: in JSON, a form, the URL, a raw body or as a persisted query."""
    return any(
        DOCUMENT.match(str(payload.get("query", ""))) or "persistedQuery" in str(payload.get("extensions", ""))
        for payload in _candidate_payloads(step, values)
        if isinstance(payload, dict)
    )


def lacks_graphql_response(step: Mapping[str, Any], values: Mapping[str, Any], body: bytes) -> bool:
    """Return whether a GraphQL request got a non-GraphQL response, such as an HTML page from a wrong path.

    A step with its own `json` or `contains` expectations is not checked.
    """
    if step["expect"]["json"] or step["expect"]["contains"]:
        return False
    documents = (
        str(payload.get("query", "")) for payload in _candidate_payloads(step, values) if isinstance(payload, dict)
    )
    return any(map(_UNAMBIGUOUS_DOCUMENT.match, documents)) and not _DATA.search(body)


def _candidate_payloads(step: Mapping[str, Any], values: Mapping[str, Any]) -> Iterator[Any]:
    """Yield each part of a step's request that could hold a GraphQL query: body, query string and form fields."""
    body = templates.render_json(step["json"], values)
    if step["text"]:
        body = {"query": templates.render_text(step["text"], values)}
        with contextlib.suppress(ValueError):
            body = json.loads(body["query"])
    yield from body if isinstance(body, list) else [body]
    yield dict(parse_qsl(templates.render_text(step["target"], values, quote).partition("?")[2]))
    for fields in (step["query"], step["form"]):
        rendered = {name: templates.render_text("".join(parts), values) for name, parts in fields.items()}
        yield rendered
        with contextlib.suppress(ValueError):
            yield json.loads(rendered.get("operations", ""))  # where a multipart upload has its query
