"""Compares steps by what their words mean, to rank suggestions."""

from __future__ import annotations

import difflib
import math
import re
from collections import Counter
from collections.abc import Collection
from functools import cache

from holdfast.runner.wording.sentences import DURATION, PERCENT
from holdfast.runner.wording.table import read_table
from holdfast.runner.wording.tokens import Tokens, stem, tokenize

_MIN_SIMILARITY = 0.35
_MIN_TYPO_SIMILARITY = 0.8  # one wrong letter in five
_COUNT = rf"(?!{DURATION}|{PERCENT})\d+(?!\S)"


def most_similar(tokens: Tokens, texts: Collection[str]) -> list[str]:
    """Return the texts that share enough ideas with a step, the closest first. A rare idea counts for more."""
    frequency: Counter[str] = Counter()
    for text in texts:
        frequency.update(_ideas(text))

    def weight(ideas: frozenset[str]) -> float:
        return math.fsum(math.log(1 + len(texts) / (1 + frequency[idea])) for idea in ideas)

    wanted = _ideas(" ".join(tokens))
    scores = {}
    for text in texts:
        if shared := wanted & _ideas(text):
            scores[text] = 2 * weight(shared) / (weight(wanted) + weight(_ideas(text)))
    return sorted((text for text in scores if scores[text] >= _MIN_SIMILARITY), key=lambda text: -scores[text])


def correct_typos(tokens: Tokens, texts: Collection[str]) -> Tokens:
    """Replace each word that is neither in these texts nor in the table by a very similar one that is."""
    known = set(re.findall(r"[a-z]+", f"{' '.join(texts).lower()} {DURATION} {read_table('synonyms')}"))
    stems = set(map(stem, known))
    corrected: list[str] = []
    for token in tokens:
        close = []
        if token.isalpha() and stem(token) not in stems:
            same_initial = [word for word in known if word[0] == token[0]]  # "unhealthy" is no typo of "healthy"
            close = difflib.get_close_matches(token, same_initial, n=1, cutoff=_MIN_TYPO_SIMILARITY)
        corrected += close or [token]
    return tuple(corrected)


def are_opposites(step_type: str, first: str, second: str) -> bool:
    """Return whether one step expects what the other rules out."""
    if step_type == "then":
        return _expects_harm(first) != _expects_harm(second)
    return _has_word(first, "negations") and not _has_word(second, "negations")


def is_wider_fault(step_type: str, written: str, example: str) -> bool:
    """Return whether an example would hit every pod, although the author wrote nothing of the kind."""
    return step_type == "when" and example.startswith("every ") and not _has_word(written, "plurals")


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


def _expects_harm(text: str) -> bool:
    """Return True for "requests fail" and "no request is served", and False for "no requests fail"."""
    if _has_any(text, "harms"):
        return _has_word(text, "negations") == _has_any(text, "limits")
    return _has_word(text, "negations")


def _has_word(text: str, word_list: str) -> bool:
    """Return whether a text has a word from this list of the table, as it stands: "notes" is no form of "not"."""
    return not set(tokenize(text)).isdisjoint(read_table("synonyms")[word_list])


def _has_any(text: str, word_list: str) -> bool:
    """Return whether a text has a word from this list of the table, or a related one."""
    return not set(map(_idea, tokenize(text))).isdisjoint(map(_idea, read_table("synonyms")[word_list]))


@cache
def _ideas(text: str) -> frozenset[str]:
    """Return what the important words of a text stand for."""
    words = re.findall(r"[^\W\d][\w-]*|%", re.sub(DURATION, "duration", " ".join(tokenize(text))))
    return frozenset(_idea(word) for word in words if word not in read_table("synonyms")["unimportant"])


@cache
def _idea(word: str) -> str:
    """Return one stem for all forms of a word, and of the words related to it."""
    for idea, related in read_table("synonyms")["related"].items():
        if stem(word) in map(stem, related):
            return stem(idea)
    return stem(word)
