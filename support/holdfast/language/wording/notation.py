"""Parses the notation in which `synonyms.yaml` lists wordings, such as "[the] <users> (is | keep~) browsing"."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache

from holdfast.language.wording.tokens import stem

PHRASE_NAME = re.compile(r"<([a-z][a-z ]*)>")
_SYMBOL = re.compile(r"<[a-z][a-z ]*>|[\[\]()|\n]|[^\s\[\]()|]+")


@dataclass(frozen=True, slots=True)
class Word:
    """One word, which has one of these spellings or is a form of one of these stems."""

    spellings: frozenset[str]
    stems: frozenset[str]

    def matches(self, token: str) -> bool:
        """Return whether a word of a step is this one."""
        return token in self.spellings or stem(token) in self.stems


@dataclass(frozen=True, slots=True)
class Phrase:
    """Any wording of the phrase with this name."""

    name: str


@dataclass(frozen=True, slots=True)
class Choice:
    """One of several sequences. An optional part is a choice with an empty sequence."""

    sequences: list[list[Word | Phrase | Choice]]


@cache
def parse_wordings(text: str) -> Choice:
    """Parse wordings that are separated by line breaks or by "|"."""
    return _parse_choice(iter(_SYMBOL.findall(text.strip().lower())))


def _parse_choice(symbols: Iterator[str]) -> Choice:
    """Consume symbols up to the closing bracket, or to the end."""
    sequences: list[list[Word | Phrase | Choice]] = [[]]
    for symbol in symbols:
        if symbol == ")":
            break
        if symbol == "]":
            return Choice([*sequences, []])
        if symbol in ("|", "\n"):
            sequences.append([])
        elif symbol in ("(", "["):
            sequences[-1].append(_parse_choice(symbols))
        elif phrase := PHRASE_NAME.fullmatch(symbol):
            sequences[-1].append(Phrase(phrase[1]))
        else:
            words = symbol.split("/")
            stems = [stem(word.removesuffix("~")) for word in words if word.endswith("~")]
            sequences[-1].append(Word(frozenset(words), frozenset(stems)))
    return Choice(sequences)
