"""Translates a step that matches no definition into the wording of a shipped one."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from functools import cached_property
from itertools import chain, islice
from typing import Any

from holdfast.language.spelling import spelling_variants
from holdfast.language.wording.reading import Reading
from holdfast.language.wording.tokens import is_too_long, tokenize
from holdfast.language.wording.words import rewordings
from holdfast.profiles import Profile
lazy from holdfast.language.wording.names import profile_phrases, reserved_words
lazy from holdfast.language.wording.sentences import ONLY_SUGGESTED, StepGrammar

_MAX_REWORDINGS = 300  # enough for eight synonyms in one step; twenty would give 20,000


class Translator:
    """Finds what a step may mean, for these step definitions (by step type) and the names in these profiles."""

    def __init__(self, definitions: Mapping[str, Sequence[Any]], profiles: Sequence[Profile]) -> None:
        self.definitions = definitions
        self.profiles = profiles
        self.names: set[str] = set()
        for profile in profiles:
            self.names.update(profile.entries, profile.stores, profile.web)
        self._cache: dict[tuple[str, str], list[Reading]] = {}

    @cached_property
    def grammar(self) -> StepGrammar:
        """The grammar of whole sentences, with the names in the profiles."""
        return StepGrammar(profile_phrases(self.profiles), reserved_words(self.profiles))

    def readings(self, step_type: str, text: str) -> list[Reading]:
        """Return the meanings of a step: none if it is undefined, and several if it is ambiguous."""
        if is_too_long(text):
            return []
        key = (step_type, text)
        if key not in self._cache:
            self._cache[key] = self._read(step_type, text)
        return self._cache[key]

    def mentions_website(self, text: str) -> bool:
        """Return whether a step speaks of the website or its customers."""
        return self.grammar.mentions("about the website", tokenize(text))

    def _read(self, step_type: str, text: str) -> list[Reading]:
        """Return the meanings of a team's step, as a whole sentence or else word by word."""
        # The grammar takes any "users are looking at ..." for page traffic, but a system may define those very words.
        if step_type == "given" and (reworded := self._replace_words(step_type, text, self.names)):
            return reworded
        meanings = self.grammar.meanings(step_type, tokenize(text))
        meanings = [meaning for meaning in meanings if ONLY_SUGGESTED not in meaning]
        readings: list[Reading] = []
        for meaning in meanings:
            readings += self._replace_words(step_type, meaning)
        if len(meanings) > 1:
            # Even if only one of the meanings can run, the author may have meant another.
            return readings if len(readings) > 1 else []
        if readings:
            return readings
        for spelling in dict.fromkeys(spelling_variants(text)):
            if readings := self._replace_words(step_type, spelling, self.names):
                return readings
        return []

    def _replace_words(self, step_type: str, text: str, names: Collection[str] = ()) -> list[Reading]:
        """Return the reading that can run with the fewest words replaced, if there is one. These names are kept."""
        for rewording in chain([text], islice(chain.from_iterable(rewordings(text, names)), _MAX_REWORDINGS)):
            for definition in self.definitions[step_type]:
                if definition.match(rewording) and (reading := Reading(definition, rewording)).is_supported():
                    return [reading]
        return []
