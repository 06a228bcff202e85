"""Matches a whole step against the sentences in `synonyms.yaml`, and returns everything that it may mean.

Every word of the step must be matched, so a negation, a number or a qualifier cannot be overlooked.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from decimal import Decimal

from holdfast.language.wording.names import ProfilePhrase
from holdfast.language.wording.notation import PHRASE_NAME, Choice, Phrase, Word, parse_wordings
from holdfast.language.wording.table import read_table
from holdfast.language.wording.tokens import Tokens, without_fillers

# Marks a meaning that is merely close to what the author wrote. The table's "?" could also be part of a quote.
ONLY_SUGGESTED = "\0"
DURATION = r"\d+(?:\.\d+)? (?:millisecond|second|minute|hour)s?"
PERCENT = r"\d+(?:\.\d+)? %"
_BUILT_IN = {
    "duration": DURATION,
    "percent": PERCENT,
    "rest": PERCENT,
    "percentile": r"p(\d\d(?:\.\d+)?)|(\d\d(?:\.\d+)?)(?:th|st|nd|rd) percentile|median",
    "status": r"200 ok|[1-5]\d\d",
}
_ONE_WORD = {"word": r".+", "quote": r'".+"', "path": r'"/.*"', "count": r"\d+", "plain word": r"[a-z]+(?<!ly)"}
BUILT_IN_PHRASES = (*_BUILT_IN, *_ONE_WORD)

_Found = tuple[int, str]  # the position after a phrase, and its meaning
_Progress = tuple[int, Mapping[str, str]]  # a position, and the meanings of the phrases before it by name


@dataclass(frozen=True, slots=True)
class StepGrammar:
    """The table's sentences, with the phrases that the profiles supply."""

    profile_phrases: Mapping[str, ProfilePhrase]
    reserved_words: frozenset[str]  # those that <plain word> does not match

    def meanings(self, step_type: str, tokens: Tokens) -> list[str]:
        """Return the step texts that these words may mean, in the table's order."""
        meanings = self._match_step(step_type, tokens)
        shorter = without_fillers(step_type, tokens)
        if shorter != tokens and all(ONLY_SUGGESTED in meaning for meaning in meanings):
            meanings += self._match_step(step_type, shorter)
        return meanings

    def _match_step(self, step_type: str, tokens: Tokens) -> list[str]:
        """Return the meaning of each sentence that matches all of these words."""
        if tokens[:1] == ("within",):  # the table has "within 30 seconds" at the end
            tokens = tokens[3:] + tokens[:3]
        parser = _Parser(self.profile_phrases, self.reserved_words, tokens)
        found = parser.match_entries(read_table("synonyms").get(step_type, {}), 0)
        return list(dict.fromkeys(meaning for end, meaning in found if end == len(tokens)))

    def mentions(self, phrase: str, tokens: Tokens) -> bool:
        """Return whether these words contain a wording of the named phrase, such as "customers"."""
        parser = _Parser(self.profile_phrases, self.reserved_words, tokens)
        return any(list(parser.match_entries({phrase: f"<{phrase}>"}, start)) for start in range(len(tokens)))

    def words_after(self, phrase: str, tokens: Tokens) -> Tokens:
        """Return the rest of a step that begins with the named phrase, or nothing if it begins otherwise."""
        found = _Parser(self.profile_phrases, self.reserved_words, tokens).match_entries({phrase: f"<{phrase}>"}, 0)
        return tokens[max((end for end, _ in found), default=len(tokens)) :]


@dataclass(slots=True)
class _Parser:
    """Tries every way to match the words of one step."""

    profile_phrases: Mapping[str, ProfilePhrase]
    reserved_words: frozenset[str]
    tokens: Tokens
    cache: dict[tuple[str, int], list[_Found]] = field(default_factory=dict)

    def match_entries(self, wordings_by_meaning: Mapping[str, str], start: int) -> Iterator[_Found]:
        """Yield each match of these entries of the table at a position."""
        for template, wordings in wordings_by_meaning.items():
            for end, meanings in self._match(parse_wordings(wordings), (start, {})):
                for meaning in self._fill(template, meanings):
                    yield end, meaning

    def _match(self, element: Word | Phrase | Choice, progress: _Progress) -> Iterator[_Progress]:
        """Yield the progress after each possible match of one element of a wording."""
        position, meanings = progress
        if isinstance(element, Word):
            if position < len(self.tokens) and element.matches(self.tokens[position]):
                yield position + 1, meanings
        elif isinstance(element, Phrase):
            key = (element.name, position)
            if key not in self.cache:
                self.cache[key] = list(dict.fromkeys(self._match_phrase(element.name, position)))
            for end, meaning in self.cache[key]:
                yield end, {**meanings, element.name: meaning}
        else:
            for sequence in element.sequences:
                yield from self._match_sequence(sequence, progress)

    def _match_sequence(self, sequence: list[Word | Phrase | Choice], progress: _Progress) -> Iterator[_Progress]:
        """Yield the progress after each possible match of these elements, in order."""
        if not sequence:
            yield progress
            return
        for after_first in self._match(sequence[0], progress):
            yield from self._match_sequence(sequence[1:], after_first)

    def _match_phrase(self, name: str, start: int) -> Iterator[_Found]:
        """Yield each match of a named phrase at a position."""
        if name in _BUILT_IN:
            if match := re.match(rf"(?:{_BUILT_IN[name]})(?!\S)", " ".join(self.tokens[start:])):
                yield start + len(match[0].split()), _built_in_meaning(name, match)
        elif name in _ONE_WORD:
            word = self.tokens[start] if start < len(self.tokens) else ""
            word = read_table("synonyms")["numbers"].get(word, word)
            if re.fullmatch(_ONE_WORD[name], word) and not (name == "plain word" and word in self.reserved_words):
                yield start + 1, word
        elif name in self.profile_phrases:
            for wording, meaning in self.profile_phrases[name].wordings:
                if self.tokens[start : start + len(wording)] == wording:
                    yield start + len(wording), meaning
        else:
            entries = read_table("synonyms")["phrases"][name]
            yield from self.match_entries({name: entries} if isinstance(entries, str) else entries, start)

    def _fill(self, template: str, meanings: Mapping[str, str]) -> list[str]:
        """Put the meanings of phrases into a key of the table. One that the author left out may give several texts."""
        texts = [template.replace("?", ONLY_SUGGESTED)]
        for name in PHRASE_NAME.findall(template):
            filled: list[str] = []
            for meaning in [meanings[name]] if name in meanings else self._implied(name):
                filled.extend(text.replace(f"<{name}>", meaning) for text in texts)
            texts = filled
        return texts

    def _implied(self, name: str) -> list[str]:
        """Return what a phrase may mean if the author left it out."""
        if name in self.profile_phrases:
            return self.profile_phrases[name].implied
        meanings = []
        for template in read_table("synonyms")["phrases"][name]:
            meanings += self._fill(template, {})
        return meanings


def _built_in_meaning(name: str, match: re.Match[str]) -> str:
    """Return the meaning of a built-in phrase, such as "95 %" for the percentile "p95"."""
    if name == "rest":
        return f"{100 - Decimal(match[0].removesuffix(' %'))} %"
    if name == "percentile":
        return f"{match[1] or match[2] or 50} %"
    if name == "status":
        return match[0].removesuffix(" ok")
    return match[0]
