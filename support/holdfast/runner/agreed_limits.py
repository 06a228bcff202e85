"""Applies what a platform's owner has accepted in the profile: custom limits and known defects."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass
from datetime import date
from typing import Any

from holdfast.language.own_steps import meaning_of
from holdfast.language.spelling import normalize_units
from holdfast.profiles import Profile
from holdfast.profiles.limit_checks import then_steps, whole_words
from holdfast.profiles.overrides import ChangedLimit


@dataclass(frozen=True)
class AgreedLimit:
    """How the profile has changed the limits of one of a scenario's promises."""

    promise: str
    changes: str  # such as "60 seconds instead of 30 seconds"
    reason: str


def apply_limits(feature: Any, limits: Mapping[str, ChangedLimit]) -> None:
    """Put the profile's custom limits into a feature's steps, and record them as each scenario's `agreed_limits`."""
    if not limits:
        return
    for scenario in feature.walk_scenarios():
        for promise in sorted(limits.keys() & set(map(str, scenario.effective_tags))):
            if changes := _replace_limits(scenario, limits[promise].words):
                agreed = AgreedLimit(promise, ", ".join(changes), limits[promise].reason)
                scenario.agreed_limits = [*getattr(scenario, "agreed_limits", ()), agreed]


def _replace_limits(scenario: Any, new_by_old: Mapping[str, str]) -> list[str]:
    """Replace limits in a scenario's step texts. Return the changes, such as "60 seconds instead of 30 seconds"."""
    replacements: dict[str, str] = {}
    for old, new in new_by_old.items():
        replacements[old] = normalize_units(new)
        replacements[normalize_units(old)] = normalize_units(new)  # the units in steps are normalised in the same way
    replaced: list[str] = []
    for step in then_steps(scenario):
        if not whole_words(replacements).search(step.name) and whole_words(replacements).search(meaning_of(step)):
            step.name = meaning_of(step)  # its author wrote the limit in other words, such as "half a minute"
        replaced += whole_words(replacements).findall(step.name)
        step.name = whole_words(replacements).sub(lambda match: replacements[match[0]], step.name)
    return [f"{replacements[old]} instead of {old}" for old in dict.fromkeys(replaced)]


def known_defects(profile: Profile, tags: Collection[str], today: date) -> list[str]:
    """Return a message for each promise in `tags` that the profile expects to fail, unless that entry has expired."""
    return [
        f"{promise} is known to be broken, until {defect.until}: {defect.reason}"
        for promise, defect in profile.expected.items()
        if promise in tags and today <= defect.until
    ]
