"""Keeps a --name or --tags that was written for an old release from injecting more faults than it did then.

Throughout this module, "the old release" is commit 15a9604. Scenarios have since been renamed, merged and added.
A "released" name is the later one that base/former_names.py records.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import cache
from pathlib import Path
from typing import Any

from holdfast.base.catalogue import promises
from holdfast.base.former_names import released_name_of, released_text_of, without_row_suffix
from holdfast.base.yaml_files import read_shipped
from holdfast.profiles.names import GENERAL_FOLDERS
from holdfast.report.labels import system_of
from holdfast.runner.order import disruption_level_of, selected_scenarios


def deselect_newer_faults(features: Iterable[Any], config: Any, write: Callable[[str], object]) -> None:
    """Deselect each shipped scenario with a fault that the same --name or --tags did not select in the old release."""
    for scenario in selected_scenarios(features, config):
        if not disruption_level_of(scenario.effective_tags):
            continue
        if reason := _why_renamed_fault_is_left_out(scenario, config) or _why_newer_fault_is_left_out(scenario, config):
            scenario.mark_skipped()
            write(f'Left out: "{without_row_suffix(scenario.name)}", since {reason}.\n')


def _why_newer_fault_is_left_out(scenario: Any, config: Any) -> str:
    if system_of(str(scenario.filename)) not in GENERAL_FOLDERS:
        return ""
    tags = set(map(str, scenario.effective_tags))
    old_tags = {old for new, old in _load_old_release()["tags"].items() if new in tags}
    if not config.tag_expression.check(tags | old_tags):
        return "--tags excludes " + " or ".join(f"@{tag}" for tag in sorted(old_tags))
    if config.name and _has_unselected_fault(scenario, config):
        return "--name is too general. To include it, pass the whole name"
    return ""


def _why_renamed_fault_is_left_out(scenario: Any, config: Any) -> str:
    if not config.name:
        return ""
    released_name = released_name_of(scenario)
    patterns = getattr(config, "released_patterns", config.name)
    matching = [pattern for pattern in patterns if re.search(pattern, released_name)]
    if released_name == scenario.name or not all(_excludes(pattern, scenario.name) for pattern in matching):
        return ""
    reason = "excludes its new name" if matching else "matches only its new name"
    return f"--name {reason}. To include it, pass the whole name"


def _excludes(pattern: str, name: str) -> bool:
    """Return whether a pattern such as `^(?!.*node)` rules this name out, and does not merely miss it.

    Such a pattern matches the released name, which has "machine". Its author still does not want that fault.
    """
    without_exclusions = pattern.replace("(?!", "(?=|")  # a lookahead with an empty alternative always holds
    return not re.search(pattern, name) and bool(re.search(without_exclusions, name))


def patterns_for_former_names(names: Sequence[str]) -> list[str]:
    """Return a pattern for the released name of each scenario whose former name matches one of these --name values."""
    patterns = []
    for promise in promises().values():
        for old, new in promise.formerly.items():
            if any(name_matches(name, [old]) for name in names):
                patterns.append(rf"^{re.escape(new)}(?: -- @.*)?$")
    return patterns


def name_matches(name: str, titles: Iterable[str]) -> bool:
    """Return whether a --name matches any of these titles, as a substring or as a regular expression."""
    pattern = re.compile(name)
    return any(name in title or pattern.search(title) for title in titles)


def _has_unselected_fault(scenario: Any, config: Any) -> bool:
    """Return whether a scenario has a fault that --name did not select in the old release."""
    title, names = released_name_of(scenario), getattr(config, "released_names", config.name)
    old_names: list[str] = []
    for promise in promises().values():
        old_names.extend(old for old, new in promise.formerly.items() if new == title)
    if old_names and not _is_selected_by_name(title, old_names, names):
        return True
    # A scenario that is new since then can also be requested by its promise id.
    selected_by_id = not old_names and any(tag in promises() and tag in str(config.tags) for tag in scenario.tags)
    for step in scenario.steps:
        old_scenarios = _load_old_release()["outages"].get(released_text_of(step, scenario))
        if old_scenarios is not None and not selected_by_id and not _is_selected_by_name(title, old_scenarios, names):
            return True
    return False


def _is_selected_by_name(title: str, old_titles: Sequence[str], names: Iterable[str]) -> bool:
    """Return whether a --name value selects a renamed or new scenario on purpose.

    A match with one of its `old_titles` counts. A match with its current `title` counts only if the value matched no
    scenario in the old release, because it may have been written for that scenario instead.
    """
    return any(
        name_matches(name, old_titles)
        or (name_matches(name, [title]) and not name_matches(name, _load_old_release()["names"]))
        for name in names
    )


@cache
def _load_old_release() -> Mapping[str, Any]:
    """Load the scenario names, tags and outage steps of the old release from the YAML file next to this module."""
    table: Mapping[str, Any] = read_shipped(Path(__file__).with_suffix(".yaml"))
    return table
