"""Formats names and values for use in messages."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping

# A profile calls a workload by one of these nouns, by a phrase, or by the name of its Deployment or StatefulSet.
_NOUNS = {
    *("agent", "api", "app", "application", "backend", "broker", "cache", "database", "frontend", "gateway"),
    *("monolith", "proxy", "queue", "scheduler", "server", "service", "site", "store", "website", "worker"),
}


def the(word: str, article: str = "the") -> str:
    """Put an article before a workload's name, unless it is a proper name: "the database", but "orders-db"."""
    return f"{article} {word}" if " " in word or word in _NOUNS else word


def counted(count: int, noun: str) -> str:
    """Put a number before a noun whose plural ends in "s": "1 record", "1,200 records"."""
    return f"1 {noun}" if count == 1 else f"{count:,} {noun}s"


def singular(phrase: str) -> str:
    """Drop the plural "s" from the first word of a phrase: "records of a test" becomes "record of a test"."""
    noun, space, rest = phrase.partition(" ")
    return noun.removesuffix("s") + space + rest


def format_value(value: object) -> str:
    """Format a value for a message, without Python's brackets and quotes: `["a", "b"]` becomes `a, b`."""
    if isinstance(value, Mapping):
        parts = [f"{key}: {_format_item(item)}" for key, item in value.items()]
    elif _is_collection(value):
        assert isinstance(value, Collection)
        parts = [_format_item(item) for item in value]
    else:
        return "none" if value is None else str(value)
    if isinstance(value, set | frozenset):
        parts.sort()
    return ", ".join(parts) or "none"


def _is_collection(value: object) -> bool:
    """Return whether the value is a collection other than a string or bytes."""
    return isinstance(value, Collection) and not isinstance(value, str | bytes)


def _format_item(value: object) -> str:
    """Format an item of a collection, in parentheses if it is a collection itself."""
    return f"({format_value(value)})" if _is_collection(value) else format_value(value)


def without_markup(text: str) -> str:
    """Return the excerpt of an error page on one line, and without its HTML tags unless it has nothing else."""
    return " ".join(re.sub(r"<[!/\w][^>]*>?", " ", text).split() or text.split())
