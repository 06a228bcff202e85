"""Decides whether a wording is released or new. A team's own step takes precedence over a new wording.

`released.yaml` lists the released wordings. Anything else counts as new, so additions need no entry there.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass

from holdfast.runner.wording.reading import PARAMETER, Reading
from holdfast.runner.wording.table import read_table
from holdfast.scenario.injection.disturbances import CUT_OFF
from holdfast.scenario.injection.victim import PACKET_FAULT_TEXT, fault_words_in


@dataclass(frozen=True, slots=True)
class ReleasedWordings:
    """The released wordings, for the profiles and plugins of one run."""

    names_by_placeholder: Mapping[str, Collection[str]]
    plugin_words: Collection[str]  # holdfast did not add these, so they never count as new

    def __contains__(self, reading: Reading) -> bool:
        released = read_table("released")
        if reading.definition.pattern not in released["patterns"]:
            return False
        types = dict(PARAMETER.findall(reading.definition.pattern))
        for argument in reading.arguments:
            type_name, word = types.get(argument.name), argument.original
            if word in self.plugin_words:
                continue
            if type_name == "Victim" and not self._had_fault(word, *fault_words_in(reading.values)):
                return False
            if type_name in released["words"] and word not in self._fill(released["words"][type_name]):
                return False
        return True

    def _had_fault(self, victim: str, loss: str, trouble: str) -> bool:
        """Return whether a target had this one-off fault (`loss`) or this timed one (`trouble`)."""
        faults: set[str] = set()
        for template, its_faults in read_table("released")["faults"].items():
            if victim in self._fill([template]):
                faults.update(its_faults)
        if "<network>" in faults and trouble.startswith((CUT_OFF, PACKET_FAULT_TEXT)):
            return True
        return (loss or f"{trouble} for") in faults

    def _fill(self, templates: Iterable[str]) -> set[str]:
        """Return the phrases that these templates stand for."""
        phrases = set(templates)
        for template in templates:
            for placeholder, names in self.names_by_placeholder.items():
                if placeholder in template:
                    phrases.update(template.replace(placeholder, name) for name in names)
        return phrases
