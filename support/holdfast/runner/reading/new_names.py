"""Decides when --name may select a reworded disruptive scenario by its new wording.

A --name is matched against the released names, so a pipeline's `--name node` gains no fault when "machine" becomes
"node". Today's wording counts only for a value that cannot stem from such a pipeline: it has several words, and it
matches nothing in the released wording or in the team's own features. Beside a value that does match there, it must
be a whole name.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from typing import Any

from holdfast.base.feature_files import features_that_may_run
from holdfast.base.former_names import (
    new_texts,
    released_name_of,
    released_text_of,
    renamed_scenarios,
    without_row_suffix,
)
from holdfast.report.labels import name_of
from holdfast.runner.earlier_selections import name_matches, patterns_for_former_names
from holdfast.runner.order import disruption_level_of

_MIN_WORDS = 3


def translate_to_released(names: Sequence[str], features: Iterable[Any]) -> list[str]:
    """Return a pattern for the released name of each scenario that these --name values select by today's wording."""
    candidates = [name for name in names if _is_specific(name) and _may_be_new_wording(name)]
    if not candidates:
        return []
    scenarios: list[Any] = []
    for feature in (*features, *(feature for _, feature in features_that_may_run())):
        scenarios += feature.walk_scenarios()
    released = [name for name in names if any(_matches_as_released(name, scenario) for scenario in scenarios)]
    worked_before = bool(released or patterns_for_former_names(names))
    selected: list[Any] = []
    for name in candidates:
        if name in released:
            continue
        for scenario in _select_by_current_wording(name, scenarios):
            if not worked_before or _is_whole_name(name, scenario):
                selected.append(scenario)
    return list(dict.fromkeys(map(released_name_pattern, selected)))


def translate_to_current(patterns: Sequence[str]) -> list[str]:
    """Return a pattern for today's name of each renamed scenario whose released name matches one of these patterns."""
    compiled = [re.compile(pattern) for pattern in patterns]
    current_patterns = []
    for current_name, released_name in renamed_scenarios():
        if any(pattern.search(released_name) for pattern in compiled):
            is_row = current_name != without_row_suffix(current_name)
            current_patterns.append(f"^{re.escape(current_name)}{' ' if is_row else '$'}")
    return current_patterns


def released_name_pattern(scenario: Any) -> str:
    """Return a pattern that matches only a scenario's released name."""
    return f"^{re.escape(released_name_of(scenario))}$"


def released_titles(scenario: Any) -> list[str]:
    """Return a scenario's released name as the report showed it, and as behave had it."""
    name = released_name_of(scenario)
    return [name_of(scenario) if name == scenario.name else without_row_suffix(name), name]


def released_faults(scenario: Any) -> list[str]:
    """Return the released texts of a disruptive scenario's When steps."""
    return [released_text_of(step, scenario) for step in _fault_steps(scenario)]


def was_displayed_as(name: str, scenario: Any) -> bool:
    """Return whether a --name value matches what the report or `profile check` showed for a released scenario."""
    if name_matches(name, released_titles(scenario)):
        return True
    return ": " in name and _is_listed_as(name, scenario, released_faults(scenario))


def _is_listed_as(name: str, scenario: Any, faults: Sequence[str]) -> bool:
    """Return whether `profile check` lists one of these faults by this name, as in "DB-111: one database crashes"."""
    ids, _, step_name = name.strip().partition(": ")
    return step_name in faults and not {*ids.split()}.isdisjoint(scenario.effective_tags)


def _is_whole_name(name: str, scenario: Any) -> bool:
    """Return whether a --name value spells out today's name of a scenario, or its line in `profile check`."""
    faults = [step.name for step in _fault_steps(scenario)]
    return without_row_suffix(scenario.name) in name.replace("\\", "") or _is_listed_as(name, scenario, faults)


def _is_specific(name: str) -> bool:
    """Return whether every alternative of a --name value has several words."""
    return all(len(re.findall(r"\w+", alternative)) >= _MIN_WORDS for alternative in name.split("|"))


def _may_be_new_wording(name: str) -> bool:
    """Return whether a --name value matches a new text and no former name. This needs no feature to be parsed."""
    if name_matches(name, (old for _, old in renamed_scenarios())) or patterns_for_former_names([name]):
        return False
    texts = list(new_texts())
    _, _, listed_fault = name.strip().partition(": ")
    return name_matches(name, texts) or listed_fault in texts or "@" in name  # "@" begins the number of a row


def _matches_as_released(name: str, scenario: Any) -> bool:
    """Return whether a --name value matches a scenario's released name or one of its released faults."""
    return was_displayed_as(name, scenario) or name_matches(name, released_faults(scenario))


def _select_by_current_wording(name: str, scenarios: Sequence[Any]) -> list[Any]:
    """Return the scenarios whose current name matches a --name value or, if there are none, whose fault does."""
    by_title, by_fault = [], []
    for scenario in scenarios:
        faults = [step.name for step in _fault_steps(scenario)]
        if name_matches(name, [name_of(scenario), scenario.name]) or _is_listed_as(name, scenario, faults):
            by_title.append(scenario)
        elif name_matches(name, faults):
            by_fault.append(scenario)
    return by_title or by_fault


def _fault_steps(scenario: Any) -> list[Any]:
    """Return a disruptive scenario's When steps, or none for a harmless scenario."""
    disruption_level = disruption_level_of(set(map(str, scenario.effective_tags)))
    return [step for step in scenario.steps if step.step_type == "when"] if disruption_level else []
