"""Splits a step into words, in the plain forms that the table of synonyms is written in."""

from __future__ import annotations

import re
from functools import cache

from holdfast.language.spelling import normalize_units, spelling_variants
from holdfast.language.wording.table import read_table

Tokens = tuple[str, ...]

_MAX_WORDS = 50  # the longest wording in the table has about thirty
_MAX_CHARACTERS = 2000
_TOKEN = re.compile(r""""[^"]*"|'s\b|[<>]=?|(?:[\w.-]|(?<=\d),(?=\d))+|\S""")
_QUOTE_OR_PATH = re.compile(r'["\u201c\u201e][^"\u201d]*["\u201d]?|(?<!\S)(/[^\s"]*(?<![.,]))')
_WORD_BEFORE_UNIT = re.compile(r"(?<!\S)[a-z]+(?= (?:(?:millisecond|second|minute|hour)s?|percent)\b)")


def is_too_long(text: str) -> bool:
    """Return whether a step is too long to be a wording of the table. Matching it would take quadratic time."""
    return len(text) > _MAX_CHARACTERS or len(_TOKEN.findall(text)) > _MAX_WORDS


def tokenize(text: str) -> Tokens:
    """Return a step's words: "Users shouldn't wait 2s" has users, not, wait, 2 and seconds. A quote is one word."""
    text = _QUOTE_OR_PATH.sub(lambda match: f'"{match[1]}"' if match[1] else match[0], text)  # a path needs no quotes
    pieces = re.split(r'("[^"]*")', spelling_variants(text)[-1])
    pieces[::2] = map(_spell_out, pieces[::2])
    remaining = tuple(_TOKEN.findall("".join(pieces)))
    tokens: list[str] = []
    while remaining:
        written = plain = remaining[:1]
        for form, plain_form in _forms():
            if remaining[: len(form)] == form:
                written, plain = form, plain_form
                break
        tokens += plain
        remaining = remaining[len(written) :]
    return tuple(tokens)


def without_fillers(step_type: str, tokens: Tokens) -> Tokens:
    """Return a step's words without those that add nothing to its meaning, such as "by itself"."""
    fillers = [tuple(filler.split()) for filler in read_table("synonyms")["fillers"].get(step_type, ())]
    kept: list[str] = []
    while tokens:
        filler = next((filler for filler in fillers if tokens[: len(filler)] == filler), ())
        if not filler:
            kept.append(tokens[0])
        tokens = tokens[len(filler) or 1 :]
    return tuple(kept)


@cache
def stem(word: str) -> str:
    """Return what the regular forms of a word have in common: "stops", "stopped" and "stop" all give "stop"."""
    word = re.sub(r"(?<=\w\w)(?:ing|(?<!e)ed|es|(?<!s)s|e)$", "", word)
    return re.sub(r"(.)\1$", r"\1", word)


def _spell_out(text: str) -> str:
    """Write "n't" as a word of its own, and the number before a unit in digits."""
    numbers = read_table("synonyms")["numbers"]
    text = text.replace("won't", "will not").replace("can't", "cannot").replace("n't", " not")
    return normalize_units(_WORD_BEFORE_UNIT.sub(lambda match: numbers.get(match[0], match[0]), text))


@cache
def _forms() -> list[tuple[Tokens, Tokens]]:
    """Return each form with its plain form, such as "has been" with "is". The longest come first."""
    pairs: list[tuple[Tokens, Tokens]] = []
    for plain, forms in read_table("synonyms")["forms"].items():
        pairs.extend((tuple(form.split()), tuple(plain.split())) for form in forms)
    return sorted(pairs, key=lambda pair: -len(pair[0]))
