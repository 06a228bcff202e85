"""Remembers the texts that masking must not alter: the words of features, paths, and commands to copy.

A password may be an ordinary word. Masking "editor" in "Given the editor signs in" would spoil the step, and would
tell every reader the password. So the words around a match decide whether it is a quotation or a leak.

A feature protects only ordinary words and names. A password such as "hunter22" is masked there as anywhere else.
"""

from __future__ import annotations

import re
from functools import lru_cache

_WORD = re.compile(r"[^\W_]+")
_NAME_CONTINUES = re.compile(r"[a-z]|-[a-z0-9]")  # as in "editors" and "editor-0"
_PASSWORD_ARGUMENT = re.compile(r"(?:pass(?:word|wd)?|auth|token|(?<!\w)-a)\W+\w+", re.IGNORECASE)
_LONGEST_WORD = 14  # letters; anything longer is more likely a password
_PASSWORD_FOLLOWS = re.compile(r"""(?:password|passphrase|token)(?:=|(?: is|:)? ["'])$""", re.IGNORECASE)
# What the patterns for credentials match in prose, as in "Forgotten password: a link is sent", and in placeholders.
_PROSE = re.compile(r"[^\W\d]+:(?: [^\W\d_]+[,.]?)+")
_PLACEHOLDER = re.compile(r"""secret:[\w.{}-]+/.*|[\w.-]+[ :=]+(?:[A-Za-z]+ )?["']?(?:\{.+\}|<.+>|\$\w+)["']?""")
_NEIGHBOURS = 2  # words around a match that make it a quotation; one alone, as in "editor is", agrees by chance


def is_ordinary_word(text: str) -> bool:
    """Return whether a text could be a word of a sentence, such as "editor", and unlike "hunter22" or "xKqzPw"."""
    has_plain_case = text in (text.lower(), text.capitalize(), text.upper())
    return text.isalpha() and has_plain_case and len(text) <= _LONGEST_WORD


class PublicText:
    """The texts of a run that are no secret."""

    def __init__(self) -> None:
        self._written: set[str] = set()
        self._from_features: set[str] = set()
        self._generated: set[str] = set()
        self._texts_with = lru_cache(maxsize=256)(self._find_texts_with)

    def __contains__(self, text: object) -> bool:
        return text in self._written or (text in self._from_features and is_ordinary_word(str(text)))

    def add(self, *texts: str) -> None:
        """Add texts that are public in full, such as paths and the names of workloads and users."""
        self._written.update(texts)
        self._texts_with.cache_clear()

    def add_from_feature(self, *texts: str) -> None:
        """Add the lines of a feature. Their ordinary words and names are public, but a credential in them is not."""
        self._from_features.update(texts)
        self._texts_with.cache_clear()

    def is_from_feature(self, text: str) -> bool:
        return text in self._from_features

    def is_called_password(self, word: str) -> bool:
        """Return whether a feature uses this word as a password, as in: signs in with the password "letmein"."""
        return any(_PASSWORD_FOLLOWS.search(text.rpartition(word)[0]) for text in self._texts_with(word))

    def add_generated(self, text: str) -> str:
        """Add a text that holdfast has built, such as a command, and return it.

        It may include a secret, so it protects only words that another text has too, and no password argument.
        """
        self._generated.update(_PASSWORD_ARGUMENT.split(text))
        self._texts_with.cache_clear()
        return text

    def mentions(self, part: str) -> bool:
        """Return whether a public text contains this part."""
        return bool(self._texts_with(part))

    def is_quoted(self, before: str, part: str, after: str) -> bool:
        """Return whether a part of some output quotes a public text, judging by what stands before and after it."""
        texts = self._texts_with(part)
        if not texts or _PASSWORD_FOLLOWS.search(before):
            return False
        if part.isalpha() and not before[-1:].isalpha() and _NAME_CONTINUES.match(after):
            return True
        phrases = _phrases_around(before, part, after)
        for text, words in texts.items():
            head, _, tail = text.partition(part)
            if (head + tail).strip() and before.endswith(head) and after.startswith(tail):
                return True
            if any(phrase in words for phrase in phrases):  # a quotation may be wrapped, cut off or escaped
                return True
        return False

    def _find_texts_with(self, part: str) -> dict[str, str]:
        """Return the texts that contain this part, each with its words between single spaces."""
        texts = [text for text in self._written.copy() if part in text]  # another thread may add to the set
        if is_ordinary_word(part) or part in self._written or _PROSE.fullmatch(part) or _PLACEHOLDER.fullmatch(part):
            texts += [text for text in self._from_features.copy() if part in text]
        if texts:
            texts += [text for text in self._generated.copy() if part in text]
        return {text: _join_words(_WORD.findall(text)) for text in texts}


def _phrases_around(before: str, part: str, after: str) -> list[str]:
    """Return each run of words that consists of the part and two of its neighbours."""
    words = list(_WORD.finditer(before + part + after))
    first = sum(word.end() <= len(before) for word in words)
    end = sum(word.start() < len(before + part) for word in words)
    length = end - first + _NEIGHBOURS
    phrases = []
    for start in range(max(0, first - _NEIGHBOURS), min(first, len(words) - length) + 1):
        phrases.append(_join_words([word[0] for word in words[start : start + length]]))
    return phrases


def _join_words(words: list[str]) -> str:
    return f" {' '.join(words)} "


PUBLIC_TEXT = PublicText()
