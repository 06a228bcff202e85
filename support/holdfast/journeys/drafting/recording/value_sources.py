"""Traces a value in a request, such as an id or a token, back to the earlier response that provided it."""

from __future__ import annotations

import re
from collections.abc import Sequence
from functools import lru_cache
from typing import Any
from urllib.parse import unquote

from holdfast.journeys.drafting import wording
from holdfast.journeys.drafting.draft import NAME_FIELDS, escape_placeholders
from holdfast.journeys.drafting.recording import credentials
from holdfast.journeys.drafting.recording.exchange import VERBS, Exchange, JsonSteps, Leaf, json_path, looks_like_id

_ID_WORDS = ("id", "ids", "pk", "uuid", "guid", "key", "slug", "number", "selected")
_GENERIC_WORDS = {*VERBS, "data", "result", "item", "node", "input", "variable", "action", "value"}
_WRAPPER_WORDS = ("payload", "response", "body", "record", "row", "doc", "object", "created", "inserted", "returning")
_MIN_UNIQUE_LENGTH = 8  # from this length on, equal values are not a coincidence
_CACHE_SIZE = 4096  # each request is compared with all earlier ones, so what they hold is worked out only once
_IGNORED_HEADERS = ("date", "content-length", "location", "link", "referer")


def is_id_field(field_name: str) -> bool:
    """Return whether a field's name suggests that it holds an identifier, as order_id and slug do."""
    words = wording.split_words(field_name)
    return bool(words) and (words[-1] in _ID_WORDS or words[0] == "selected")


def is_own_id(write: Exchange, leaf: Leaf) -> bool:
    """Return whether a value in a write's response is the id of what was written, and not of its parent or owner."""
    own_words = {*" ".join(write.nouns).split(), *_ID_WORDS, *_GENERIC_WORDS, *_WRAPPER_WORDS}
    if not write.graphql_operation[1]:
        own_words -= set(write.nouns[:-1]) - set(write.nouns[-1].split())
    words = wording.split_words(" ".join(step for step in leaf.steps if isinstance(step, str)))
    return (is_id_field(leaf.key) or not words) and {wording.singular(word) for word in words} <= own_words


def is_unique(value: str) -> bool:
    """Return whether a value is so random or long that it would not occur twice by coincidence."""
    return credentials.is_random(value) or (
        len(value) >= _MIN_UNIQUE_LENGTH and looks_like_id(value) and " " not in value
    )


@lru_cache(maxsize=_CACHE_SIZE)
def identified_resources(exchange: Exchange, leaf: Leaf) -> set[str]:
    """Return the kinds of record that a value may identify, such as {"order"} for order_id. Empty if it is no id."""
    if leaf.place != "path" and not is_id_field(leaf.key) and (leaf.key or leaf.steps):
        return set()
    parent_keys = [step for step in leaf.steps if isinstance(step, str)][-2:-1]
    for key in (leaf.key, *parent_keys):
        nouns = {wording.singular(word) for word in wording.split_words(key) if word not in _ID_WORDS} - _GENERIC_WORDS
        if nouns:
            return nouns
    return set(" ".join(exchange.nouns if exchange.graphql_operation[1] else exchange.nouns[-1:]).split())


@lru_cache(maxsize=_CACHE_SIZE)
def ids_by_resource(exchange: Exchange) -> dict[str, set[str]]:
    """Return the ids in a request and in its JSON response, by the kind of record that they may identify."""
    ids: dict[str, set[str]] = {}
    for leaf in (*exchange.leaves, *exchange.response_leaves):
        for noun in identified_resources(exchange, leaf):
            ids.setdefault(noun, set()).add(leaf.value)
    return ids


def find_source(exchange: Exchange, leaf: Leaf, earlier: Sequence[Exchange]) -> tuple[Exchange, Any] | None:
    """Return the earlier exchange whose response provided a request's value, and a selector to extract it, or None.

    A short id such as 7 matches only an id of the same kind of record.
    """
    is_token = len(leaf.value) >= _MIN_UNIQUE_LENGTH and credentials.is_credential(leaf.key, leaf.value)
    nouns = identified_resources(exchange, leaf) if leaf.place != "path" or looks_like_id(leaf.value) else set()
    if credentials.is_password(leaf.key, leaf.value) or not (is_token or nouns or credentials.is_random(leaf.value)):
        return None
    unique = is_token or is_unique(leaf.value)
    candidates = list(reversed(earlier))
    if not is_token:  # an id is best taken from the write that created it
        candidates.sort(key=lambda candidate: not candidate.writes)
    for source in candidates:
        may_have_it = leaf.value in source.response_values or source.location
        if not (may_have_it or (unique and _find_token_selector(source, leaf.value))):
            continue
        sent_headers = str(source.headers) if unique else ""
        is_echo = any(sent.value == leaf.value for sent in source.leaves) or leaf.value in sent_headers
        is_return = not unique and _was_requested(source.location, earlier[: earlier.index(source)])
        if not (is_echo or is_return) and (selector := find_selector(source, leaf.value, None if unique else nouns)):
            return source, selector
    return None


def _was_requested(path: str, exchanges: Sequence[Exchange]) -> bool:
    return bool(path) and any(exchange.path == path for exchange in exchanges)


def find_selector(source: Exchange, value: str, nouns: set[str] | None) -> Any:
    """Return a selector (for `keep`) that extracts the value from the exchange's response, or None if it is not there.

    With `nouns`, the value must appear as the id of one of these kinds of record.
    """
    matches = [
        leaf
        for leaf in source.response_leaves
        if leaf.value == value and (nouns is None or nouns & identified_resources(source, leaf))
    ]
    if matches:
        return escape_placeholders(json_path(min(matches, key=lambda leaf: len(leaf.steps)).steps))
    if selector := find_location_selector(source, value, nouns):
        return selector
    return _find_token_selector(source, value) if nouns is None else None


def find_location_selector(source: Exchange, value: str, nouns: set[str] | None) -> Any:
    """Return a selector that extracts a path segment from the response's Location header, or None."""
    prefix, in_location, _ = f"{unquote(source.location)}/".partition(f"/{value}/")
    collection = prefix.rpartition("/")[2]
    if in_location and (nouns is None or nouns & {wording.singular(word) for word in wording.split_words(collection)}):
        return {
            "header": "Location",
            "regex": rf"/{escape_regex(collection)}/([^/?#]+)" if collection else r"([^/?#]+)/?$",
        }
    return None


def select_row_by_name(source: Exchange, value: str, path: str) -> str:
    """Rewrite a JSONPath to select a list's row by its name instead of its index, which may change.

    For example, $[2].id becomes $[?@.name == 'Books'].id. Return "" if the row has no simple, unique name.
    """
    steps = next(
        (
            leaf.steps
            for leaf in source.response_leaves
            if leaf.value == value and _escaped_json_path(leaf.steps) == path
        ),
        (),
    )
    row_depth = max((depth for depth, step in enumerate(steps) if isinstance(step, int)), default=-1)
    if row_depth < 0:
        return ""
    for key in ("slug", *NAME_FIELDS):
        names = {leaf.steps: leaf.value for leaf in source.response_leaves if key in leaf.steps[row_depth + 1 :][-1:]}
        name_steps = (*steps[:-1], key)
        name = names.get(name_steps, "")
        is_plain = re.fullmatch(r"[\w .,:()/&+-]+", name) and not (name.isdecimal() or credentials.is_random(name))
        if is_plain and list(names.values()).count(name) == 1:
            list_path = re.sub(r"\[\d+\]", "[*]", _escaped_json_path(steps[:row_depth]))
            name_path = _escaped_json_path(name_steps[row_depth + 1 :], "@")
            value_path = _escaped_json_path(steps[row_depth + 1 :], "")
            return f"{list_path}[?{name_path} == '{name}']{value_path}"
    return ""


def _escaped_json_path(steps: JsonSteps, start: str = "$") -> str:
    """Return the JSONPath for these keys and indexes, escaped so that no part of it is read as a placeholder."""
    return str(escape_placeholders(json_path(steps, start)))


@lru_cache(maxsize=_CACHE_SIZE)
def _find_token_selector(source: Exchange, token: str) -> Any:
    """Return a selector that extracts a token from a response's cookies, headers, HTML fields or text, or None."""
    for name, value in source.set_cookies.items():
        if token in (value, unquote(value)):
            return {"cookie": escape_placeholders(name)}
    for name, value in source.response_headers.items():
        if name not in _IGNORED_HEADERS and token in (value, value.partition(" ")[2]):
            return {"header": name} if value == token else {"header": name, "regex": r" (\S+)"}
    if token in source.response_body or not token.isalnum():
        for name, value in source.page.values_by_name.items():
            if name and value == token:
                return {"field": escape_placeholders(name)}
    if regex := _build_token_regex(source.response_headers.get("location", ""), token):
        return {"header": "Location", "regex": regex}
    if regex := _build_token_regex(source.response_body, token):
        return {"regex": regex}
    return None


def _build_token_regex(text: str, token: str) -> str:
    """Return a regular expression that finds the token in the text by the label before it, or "" if none does."""
    start = text.find(token)
    if start > 0 and (label := re.search(r"[A-Za-z_-]{3,30}\W{1,8}\Z", text[max(0, start - 40) : start])):
        regex = rf"{escape_regex(label[0])}([\w.~%+=-]+)"
        match = re.search(regex, text)
        if match and match[1] == token:
            return regex
    return ""


def escape_regex(text: str) -> str:
    """Escape text for a regular expression. This escapes fewer characters than `re.escape`, to stay readable."""
    return re.sub(r"[.^$*+?{}\[\]\\|()]", r"\\\g<0>", text)
