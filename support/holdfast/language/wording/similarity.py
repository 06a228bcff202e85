"""Compares steps by what their words mean, to find suggestions."""

from __future__ import annotations

import difflib
import re
from collections import Counter
from collections.abc import Collection
from functools import cache

from holdfast.language.wording.sentences import DURATION, PERCENT
from holdfast.language.wording.table import read_table
from holdfast.language.wording.tokens import stem, tokenize

_MIN_TYPO_SIMILARITY = 0.8  # one wrong letter in five
_COUNT = rf"(?!{DURATION}|{PERCENT})\d+(?!\S)"


def covering(step_type: str, written: str, texts: Collection[str]) -> list[str]:
    """Return the texts that have every idea of a step, those that add the fewest first.

    A further word may narrow a check, as in "no requests to the other pods fail". So a Then may add only a time limit.
    """
    wanted = ideas(written)
    found = [text for text in texts if wanted and wanted <= ideas(text)]
    if step_type == "then":
        found = [text for text in found if ideas(text) - wanted in (set(), ideas("within 1 second"))]
    return sorted(found, key=lambda text: len(ideas(text)))


def search_word(written: str, texts: Collection[str]) -> str:
    """Return the word of a step that the fewest of these texts have, or "" if they have none of its words."""
    words = set(re.findall(r"[a-z]{4,}", re.sub(DURATION, "", " ".join(tokenize(written)))))
    stems = {stem(word) for word in words - set(read_table("synonyms")["unimportant"])}
    found: Counter[str] = Counter()
    for text in texts:
        found.update(word for word in text.split() if stem(word) in stems)
    return min(found, key=lambda word: (found[word], word), default="")


def correct_typos(written: str, texts: Collection[str]) -> str:
    """Replace each word that is neither in these texts nor in the table by a very similar one that is."""
    known = set(re.findall(r"[a-z]+", f"{' '.join(texts).lower()} {DURATION} {read_table('synonyms')}"))
    stems = set(map(stem, known))

    def correct(match: re.Match[str]) -> str:
        word = match[0]
        if word.startswith('"') or stem(word) in stems:
            return word
        same_initial = [other for other in known if other[0] == word[0]]  # "unhealthy" is no typo of "healthy"
        return next(iter(difflib.get_close_matches(word, same_initial, n=1, cutoff=_MIN_TYPO_SIMILARITY)), word)

    return re.sub(r'"[^"]*"|(?<!\S)[a-z]+(?!\S)', correct, written)


def is_wider_fault(step_type: str, written: str, example: str) -> bool:
    """Return whether an example would hit every pod, although the author wrote nothing of the kind."""
    is_singular = set(tokenize(written)).isdisjoint(read_table("synonyms")["plurals"])
    return step_type == "when" and example.startswith("every ") and is_singular


def with_values_of(written: str, example: str) -> str:
    """Return an example with the durations, percentages and counts that the author wrote."""
    plain = " ".join(tokenize(written))
    for pattern in (DURATION, PERCENT, _COUNT):
        value_pattern = re.compile(rf"(?<!\S)({pattern})")
        pieces = value_pattern.split(example)
        for index, value in zip(range(1, len(pieces), 2), value_pattern.findall(plain), strict=False):
            pieces[index] = value
        example = "".join(pieces)
    return example


@cache
def ideas(text: str) -> frozenset[str]:
    """Return what the important words of a text stand for. Numbers are one idea, and so are durations."""
    plain = re.sub(r"(?<!\S)\d\S*", "number", re.sub(DURATION, "duration", " ".join(tokenize(text))))
    words = re.findall(r'"[^"]*"|[^\W\d][\w-]*|[%<>]', plain)
    return frozenset(_idea(word) for word in words if word not in read_table("synonyms")["unimportant"])


@cache
def _idea(word: str) -> str:
    """Return one stem for all forms of a word, and of the words related to it."""
    for idea, related in read_table("synonyms")["related"].items():
        if word in related or (idea != "no" and stem(word) in map(stem, related)):  # "notes" is no form of "not"
            return stem(idea)
    return stem(word)
