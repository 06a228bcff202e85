"""Finds where a test record's id occurs in a response, to detect duplicates.

A duplicate repeats the id in the same kinds of location. A record that has only gained fields adds new ones.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import Any

JsonString = tuple[str, str | None, int]  # a JSON string, its key (None if it is a key itself), and its depth

# An {id}: the prefix, the attempt, perhaps an ingress address, and the action; or a {uuid}.
RECORD_ID = re.compile(r"hf[\da-f]{8}[\da-z]{6}(?:e\d)?\d{3}|[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}", re.ASCII)
_ANYWHERE = re.compile(f"(?=({RECORD_ID.pattern}))", re.ASCII)
_CONTEXT_CHARS = 200  # how far to search before and after an id
_WORD_BOUNDARY = re.compile(r"""[\s<>"',;]""")
_TAG = re.compile(r"<(\w+)")


def find_record_ids(text: str) -> Iterator[tuple[str, int]]:
    """Yield (ID, offset) for each UUID in the text, and each ID of the form that holdfast gives its test records."""
    return ((match[1], match.start()) for match in _ANYWHERE.finditer(text))


def json_strings(document: Any) -> Iterator[JsonString]:
    """Yield (string, key, nesting depth) for every string in parsed JSON.

    `{"title": "x"}` gives `("x", "title", 1)` for the value, and `("title", None, 0)` for the key itself.
    """
    stack = [(document, "", 0)]
    while stack:
        part, key, depth = stack.pop()
        if isinstance(part, dict):
            yield from ((child_key, None, depth) for child_key in part)
            stack += [(value, child_key, depth + 1) for child_key, value in part.items()]
        elif isinstance(part, list):
            stack += [(value, key, depth + 1) for value in part]
        elif isinstance(part, str):
            yield part, key, depth


def json_locations(texts: Iterable[JsonString], record_id: str) -> Iterator[str]:
    """Yield a label for each place where a record's ID occurs in a JSON document.

    `texts` has the document's strings as (string, key, nesting depth). The label "2 title" means that the ID is in the
    field `title`, two levels deep.
    """
    for text, key, depth in texts:
        if record_id not in text:
            continue
        if key is None:
            yield f"{depth} key"
        else:
            yield from [f"{depth} {_generalize(key, record_id)}"] * text.count(record_id)


def html_location(text: str, record_id: str, start: int) -> str:
    """Describe where the id at offset `start` occurs in an HTML page, in a form that is the same for all records.

    The result is the preceding tag and the text that touches the id, with * for the id and without numbers. For
    example, `<a href="/orders/7/ID">` gives "a /orders//*".
    """
    end = start + len(record_id)
    before, after = text[max(0, start - _CONTEXT_CHARS) : start], text[end : end + _CONTEXT_CHARS]
    word = _WORD_BOUNDARY.split(before)[-1] + record_id + _WORD_BOUNDARY.split(after)[0]
    tags = _TAG.findall(before)
    tag = tags[-1] if tags else ""
    return f"{tag} {_generalize(word, record_id)}"


def _generalize(word: str, record_id: str) -> str:
    """Remove what differs between records from a word: replace the id with *, and drop decimal and hex numbers."""
    return re.sub(r"[\da-f-]{8,}|\d+", "", word.replace(record_id, "*"))
