"""Lets --name select a scenario by what the report or `profile check` shows for it, and by the step of its fault."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from typing import Any

from holdfast.report.labels import name_of
from holdfast.runner.order import disruption_level_of


def extra_patterns(names: Sequence[str], features: Iterable[Any]) -> list[str]:
    """Return a --name pattern for each scenario that these values select, and that behave alone would miss.

    The text of a fault's step counts only if the values match no scenario's name.
    """
    scenarios: list[Any] = []
    for feature in features:
        scenarios += feature.walk_scenarios()
    selected = [scenario for scenario in scenarios if any(_is_displayed_as(name, scenario) for name in names)]
    if not selected:
        selected = [scenario for scenario in scenarios if any(matches(name, faults_of(scenario)) for name in names)]
    missed = [scenario for scenario in selected if not any(re.search(name, scenario.name) for name in names)]
    return list(dict.fromkeys(f"^{re.escape(scenario.name)}$" for scenario in missed))


def _is_displayed_as(name: str, scenario: Any) -> bool:
    """Return whether a value matches a scenario's name, or is the whole line that `profile check` has for it."""
    if matches(name, [name_of(scenario), scenario.name]):
        return True
    promise_ids, _, step_text = name.strip().partition(": ")
    return step_text in faults_of(scenario) and not set(promise_ids.split()).isdisjoint(scenario.effective_tags)


def matches(name: str, texts: Iterable[str]) -> bool:
    """Return whether a --name value matches any of these texts, as a substring or as a regular expression."""
    return any(name in text or re.search(name, text) for text in texts)


def faults_of(scenario: Any) -> list[str]:
    """Return the texts of a disruptive scenario's When steps, or none for a harmless scenario."""
    if not disruption_level_of(set(map(str, scenario.effective_tags))):
        return []
    return [step.name for step in scenario.steps if step.step_type == "when"]
