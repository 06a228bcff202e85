"""Replaces single words of a step by their synonyms, and leaves the rest of it as it is."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable
from functools import cache

from holdfast.language.wording.table import read_table

_MAX_REPLACEMENTS = 5  # in one step; this bounds the search


def rewordings(text: str, names: Collection[str] = ()) -> Iterable[list[str]]:
    """Yield all texts with one synonym replaced, then all with two, and so on. Quoted text and these names are kept."""
    replacements = _possible_replacements(text, names)
    # Each is the reworded beginning of the text, and the position from which the text is still unchanged.
    beginnings = [("", 0)]
    for _ in range(_MAX_REPLACEMENTS):
        longer = []
        for beginning, position in beginnings:
            for start, end, meaning in replacements:
                if start >= position:
                    longer.append((beginning + text[position:start] + meaning, end))
        beginnings = longer
        yield [beginning + text[position:] for beginning, position in beginnings]


def _possible_replacements(text: str, names: Collection[str]) -> list[tuple[int, int, str]]:
    """Return the start, the end and the meaning of each synonym in a text."""
    replacements: list[tuple[int, int, str]] = []
    for synonym, meaning in _synonyms():
        if synonym in text:
            at_risk = [name for name in names if name == synonym or name not in synonym or name not in meaning]
            masked = _phrase_pattern(at_risk).sub(lambda match: "_" * len(match[0]), text)
            replacements.extend((*match.span(), meaning) for match in _phrase_pattern([synonym]).finditer(masked))
    return replacements


@cache
def _synonyms() -> list[tuple[str, str]]:
    """Return every pair of a synonym and its meaning. The longest synonym comes first, and so wins."""
    pairs: list[tuple[str, str]] = []
    for meaning, synonyms in read_table("synonyms")["words"].items():
        pairs.extend((synonym, meaning) for synonym in synonyms)
    return sorted(pairs, key=lambda pair: -len(pair[0]))


def _phrase_pattern(phrases: Iterable[str]) -> re.Pattern[str]:
    """Return a pattern for quoted text, or one of these phrases as whole words. "pod" does not match "pod-1"."""
    any_phrase = "|".join(map(re.escape, sorted(phrases, key=len, reverse=True))) or "(?!)"
    return re.compile(rf'"[^"]*"|(?<![\w/-])(?:{any_phrase})(?![\w/-])')
