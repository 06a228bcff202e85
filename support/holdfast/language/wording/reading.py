"""`Reading`: one way to understand a step."""

from __future__ import annotations

import re
from dataclasses import dataclass
from functools import cached_property
from typing import Any

PARAMETER = re.compile(r"\{(\w+)(?::(\w+))?\}")  # in a step's pattern; the groups are its name and its type


@dataclass(frozen=True)
class Reading:
    """A step definition, and a text that it matches."""

    definition: Any
    text: str

    @cached_property
    def arguments(self) -> list[Any]:
        """The arguments that behave finds in the text."""
        return list(self.definition.match(self.text).arguments or ())

    @property
    def values(self) -> dict[str, Any]:
        """The values that the step function receives, by name."""
        return {argument.name: argument.value for argument in self.arguments}

    def is_supported(self) -> bool:
        """Return False if the text names a fault that its target does not have."""
        if ":Victim}" not in self.definition.pattern:
            return True
        from holdfast.scenario.injection.victim import Victim, fault_words_in  # slow to import

        values = self.values
        victim = values.get("victim")
        return not (isinstance(victim, Victim) and victim.why_unsupported(*fault_words_in(values)))

    def match_for(self, written: str) -> Any:
        """Return behave's match, with the positions that its arguments have in the text as the author wrote it.

        Formatters highlight those positions. An argument that was written in other words gets an empty one.
        """
        match = self.definition.match(self.text)
        if written == self.text:
            return match
        position = 0
        for argument in match.arguments or ():
            start = written.find(argument.original, position) if argument.original else -1
            if start < 0:
                argument.start = argument.end = 0
            else:
                position = start + len(argument.original)
                argument.start, argument.end = start, position
        return match


def is_journey(definition: Any) -> bool:
    """Return whether a step definition performs the actions of a profile's website."""
    return ":SiteAction}" in definition.pattern
