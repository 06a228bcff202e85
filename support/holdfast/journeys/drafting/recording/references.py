"""Finds the values by which a drafted action names records: numbers, UUIDs, slugs and their placeholders."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator
from itertools import pairwise

from holdfast.journeys.drafting import wording
from holdfast.journeys.drafting.draft import Object
from holdfast.journeys.drafting.recording import credentials, value_sources
from holdfast.journeys.drafting.recording.exchange import VERBS, Exchange, Leaf, is_plural, json_leaves, looks_like_id

_NO_RECORD = ("", "0", "-1", "null", "none", "new", "true", "false", "yes", "no", "on", "off")
_NOT_A_REFERENCE = re.compile(
    r"\b(next|redirect|return|referr?er|version|idempotency|(request|correlation|trace|mutation|form) id)\b"
)
_RELATIONS = ("parent", "owner", "author", "assignee", "target", "user", "uid", "nid", "pid", "rowid")
_FIXED_SEGMENT = re.compile(r"api|admin|v\d[\w.]*|search|query|autosave|bulk|batch|-")
_LINK_TO_RECORD = re.compile(r"(\w+://[^/\s]+)?(/[\w.-]+)*/\d+(/\S*)?")
# id: 7, "id": "a", ids: [7], id: {_eq: 7} and <id>7 in GraphQL, XML or JSON inside a text
_EMBEDDED_FIELD = re.compile(r"""(?<![$\w])(\w+)["']?\s?[:=>](?=\s*(?:\{\s*_?(?:eq|in):)?[\s\["']*(\{\w+\}|[\w-]+))""")


def path_references(action: Object) -> list[Leaf]:
    """Return the segments of an action's path that name a record. What follows a collection may be a slug."""
    path = re.sub(r"^\w+://[^/]+", "", next(iter(action.values())))
    references: list[Leaf] = []
    in_collection = False
    for previous, segment in pairwise(["", *filter(None, path.split("/"))]):
        is_fixed = _FIXED_SEGMENT.fullmatch(segment) or segment.partition("_")[0] in VERBS
        is_reference: bool = "{" in segment or looks_like_id(segment) or (in_collection and not is_fixed)
        if is_reference:
            references.append(Leaf("path", previous, segment))
        in_collection = (is_plural(segment) or segment == "wiki") and not is_reference
    return references


def field_references(exchange: Exchange, action: Object, nouns: Collection[str]) -> Iterator[Leaf]:
    """Yield the values in an action's query and body that name a record. `nouns` are the website's kinds of record."""
    for part in ("query", "form", "json", "variables", "graphql", "text"):
        for leaf in json_leaves(action.get(part)):
            if "persistedQuery" in leaf.steps or _NOT_A_REFERENCE.search(" ".join(wording.split_words(leaf.key))):
                continue
            any_number = part == "query" or exchange.may_remove or not leaf.key
            if _is_reference(leaf, nouns, any_number=any_number):
                yield leaf
            for name, value in _EMBEDDED_FIELD.findall(leaf.value):
                embedded = Leaf("body", name, value)
                if _is_reference(embedded, nouns, any_number=False):
                    yield embedded
            for step in leaf.steps:  # such as {"7": {"done": true}}
                if isinstance(step, str) and (step.isdecimal() or credentials.UUID.fullmatch(step)):
                    yield Leaf("body", "id", step)


def _is_reference(leaf: Leaf, nouns: Collection[str], *, any_number: bool) -> bool:
    """Return whether a field names a record. With `any_number`, a number does so under any name."""
    if leaf.value.lower() in _NO_RECORD or credentials.is_credential(leaf.key, leaf.value):
        return False
    *qualifiers, last_word = [wording.singular(word) for word in wording.split_words(leaf.key)] or [""]
    if last_word in ("number", "key") and qualifiers:  # an order number names a record, and a house number does not
        return qualifiers[-1] in nouns
    if value_sources.is_id_field(leaf.key) or credentials.UUID.fullmatch(leaf.value):
        return True
    if re.fullmatch(r"\w{4,}id", last_word) and leaf.value.isdecimal():  # such as postid
        return True
    if last_word in (*nouns, *_RELATIONS) and " " not in leaf.value:
        return True
    is_number = re.fullmatch(r"\d[\d,]*", leaf.value) and leaf.value != "1"  # 1 usually switches something on
    return bool((any_number and is_number) or _LINK_TO_RECORD.fullmatch(leaf.value))
