"""The stable names of a scenario, from which its history id and its metric labels are made.

A shipped scenario has a tag such as `@id.4`, and scenario_ids.yaml has the names for each id. Its feature can therefore
be reworded. The stable names of any other scenario are its titles.
"""

from __future__ import annotations

import os
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cache
from pathlib import Path
from typing import Any

from holdfast.base.paths import shipped_dir
from holdfast.base.yaml_files import read_shipped

TABLE = Path(__file__).with_suffix(".yaml")
ID_PREFIX = "id."
_ROW_SEPARATOR = " -- @"  # what behave puts between the name of an outline and the number of the row


@dataclass(frozen=True, slots=True)
class StableNames:
    """The texts that identify a scenario, or one row of an outline, across runs."""

    feature: str
    rule: str | None
    name: str
    row: Mapping[str, str] = field(default_factory=dict)  # cells by heading
    when: Sequence[str] = ()  # the When steps, which name the faults


@cache
def names_by_id() -> dict[str, StableNames]:
    """Return the stable names of all shipped scenarios."""
    names = {}
    for group in read_shipped(TABLE):
        for scenario_id, entry in group["scenarios"].items():
            names[scenario_id] = StableNames(group["feature"], group["rule"], **entry)
    return names


def id_of(scenario: Any) -> str:
    """Return a shipped scenario's id, such as "id.4", or "id.4/1.2" for a row of an outline.

    Return "" for any other scenario, including a team's copy of a shipped one.
    """
    tag = next((str(tag) for tag in scenario.tags if tag.startswith(ID_PREFIX)), "")
    if not tag or not _is_shipped(getattr(scenario.feature, "absolute_path", "") or os.path.abspath(scenario.filename)):
        return ""
    return tag if scenario._row is None else f"{tag}/{scenario._row.id}"


def stable_names_of(scenario: Any) -> StableNames:
    """Return a scenario's stable names. The feature's name keeps the suffix that a run adds, such as " (orders)"."""
    scenario_id = id_of(scenario)
    names = names_by_id().get(scenario_id) if scenario_id else None  # a team's own scenarios need no table
    if names is None:
        return titles_of(scenario)
    feature = scenario.feature
    suffix = feature.name.removeprefix(getattr(feature, "written_name", feature.name))
    return replace(names, feature=names.feature + suffix)


def titles_of(scenario: Any) -> StableNames:
    """Return the texts that a scenario has in its feature file."""
    rule = rule_of(scenario)
    row = dict(scenario._row.items()) if scenario._row else {}
    when = [step.name for step in when_steps(scenario)]
    return StableNames(scenario.feature.name, rule.name if rule else None, bare_name_of(scenario), row, when)


def when_steps(scenario: Any) -> list[Any]:
    """Return a scenario's When steps, with the And steps that continue them."""
    return [step for step in scenario.steps if step.step_type == "when"]


def rule_of(scenario: Any) -> Any:
    """Return the Gherkin rule that contains a scenario or its outline, or None if there is none."""
    ancestor = scenario.parent
    while ancestor is not None and ancestor.type != "rule":
        ancestor = ancestor.parent
    return ancestor


def bare_name_of(scenario: Any) -> str:
    """Return a scenario's name without the suffix that behave appends for a row of an outline."""
    name = str(scenario.name or scenario.keyword)
    return name if scenario._row is None else name.partition(_ROW_SEPARATOR)[0].rstrip()


@cache
def _is_shipped(feature_file: str) -> bool:
    return Path(feature_file).resolve().is_relative_to((shipped_dir() / "features").resolve())
