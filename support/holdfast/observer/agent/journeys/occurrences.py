"""Where an answer has a record's name. A second copy repeats these places; a record that has grown adds others."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import Any

Text = tuple[str, str | None, int]  # of JSON: a text, its key or None if it is one, and its depth

# An {id}: the prefix, the attempt, perhaps an ingress address, and the action; or a {uuid}.
NAME = re.compile(r"hf[\da-f]{8}[\da-z]{6}(?:e\d)?\d{3}|[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}", re.ASCII)
_ANYWHERE = re.compile(f"(?=({NAME.pattern}))", re.ASCII)
_AROUND = 200  # characters before and after a name that are looked at
_BREAK = re.compile(r"""[\s<>"',;]""")
_TAG = re.compile(r"<(\w+)")


def names_in(text: str) -> Iterator[tuple[str, int]]:
    """Whatever has the form of a name, with its start."""
    return ((found[1], found.start()) for found in _ANYWHERE.finditer(text))


def texts_of(whole: Any) -> Iterator[Text]:
    left = [(whole, "", 0)]
    while left:
        part, key, depth = left.pop()
        if isinstance(part, dict):
            yield from ((one, None, depth) for one in part)
            left += [(value, one, depth + 1) for one, value in part.items()]
        elif isinstance(part, list):
            left += [(value, key, depth + 1) for value in part]
        elif isinstance(part, str):
            yield part, key, depth


def in_json(texts: Iterable[Text], name: str) -> Iterator[str]:
    """A place is a key at some depth."""
    for text, key, depth in (one for one in texts if name in one[0]):
        yield from [f"{depth} key"] if key is None else [f"{depth} {_general(key, name)}"] * text.count(name)


def in_page(text: str, name: str, start: int) -> str:
    """A place is a word in an HTML element."""
    end = start + len(name)
    before, after = text[max(0, start - _AROUND) : start], text[end : end + _AROUND]
    word = _BREAK.split(before)[-1] + name + _BREAK.split(after)[0]
    return f"{''.join(_TAG.findall(before)[-1:])} {_general(word, name)}"


def _general(word: str, name: str) -> str:
    """Without what differs from one record to the next: its name, and numbers, also hexadecimal ones."""
    return re.sub(r"[\da-f-]{8,}|\d+", "", word.replace(name, "*"))
