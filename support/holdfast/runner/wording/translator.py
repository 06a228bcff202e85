"""Translates a step that matches no definition into the wording of a shipped one."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from holdfast.profiles import Profile
from holdfast.runner.reading.spelling import spelling_variants
from holdfast.runner.wording.reading import Reading
from holdfast.runner.wording.words import rewordings


class Translator:
    """Finds what a step may mean, for these step definitions (by step type) and the names in these profiles."""

    def __init__(self, definitions: Mapping[str, Sequence[Any]], profiles: Sequence[Profile]) -> None:
        self.definitions = definitions
        self.profiles = profiles
        self.names: set[str] = set()
        for profile in profiles:
            self.names.update(profile.entries, profile.stores, profile.web)
        self._cache: dict[tuple[str, str, bool], list[Reading]] = {}

    def readings(self, step_type: str, text: str, *, shipped: bool = False) -> list[Reading]:
        """Return the meanings of a step: none if it is undefined, and several if it is ambiguous.

        The words of a `shipped` feature mean the same whatever names the profile uses.
        """
        key = (step_type, text, shipped)
        if key not in self._cache:
            self._cache[key] = self._replace_words(step_type, text, shipped=shipped)
        return self._cache[key]

    def _replace_words(self, step_type: str, text: str, *, shipped: bool) -> list[Reading]:
        """Return the reading that needs the fewest words replaced, if there is one."""
        for spelling in dict.fromkeys(spelling_variants(text)):
            for texts in rewordings(spelling, () if shipped else self.names):
                for reading in self.match(step_type, texts):
                    if reading.is_supported():
                        return [reading]
        return []

    def match(self, step_type: str, texts: Iterable[str]) -> list[Reading]:
        """Return a reading for each of these texts that a definition matches as it stands."""
        readings = []
        for text in texts:
            for definition in self.definitions[step_type]:
                if definition.match(text):
                    readings.append(Reading(definition, text))
                    break
        return readings
