"""Limits a run to the scenarios in the Allure test plan that ALLURE_TESTPLAN_PATH names."""

from __future__ import annotations

import json
import os
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from allure_behave.utils import get_fullname
from allure_commons.types import LabelType

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import path_in_workspace
from holdfast.report.labels import labels_of
from holdfast.report.scenario_ids import stable_names_of
from holdfast.runner import workspace

VARIABLE = "ALLURE_TESTPLAN_PATH"
_REMEDY = f'Write it as {{"version": "1.0", "tests": [{{"id": "7"}}, {{"selector": "..."}}]}}, or unset {VARIABLE}.'


@dataclass(frozen=True, slots=True)
class AllurePlanEntry:
    """One test in a plan. It has an id, a selector or both."""

    id: str | None
    selector: str | None


def _entries_for(scenario: Any, plan: list[AllurePlanEntry]) -> set[AllurePlanEntry]:
    """Return the plan's entries that match a scenario by `@allure.id`, "Feature: Scenario" or `file:line`."""
    ids = {label.value for label in labels_of(scenario) if label.name == LabelType.ID}
    stable = stable_names_of(scenario)
    names = {
        get_fullname(scenario),
        f"{stable.feature}: {stable.name}",
        f"{path_in_workspace(scenario.filename)}:{scenario.line}",
        str(scenario.location),
        workspace.display_location(scenario.location),
    }
    return {entry for entry in plan if entry.id in ids or entry.selector in names}


def plan_file() -> Path | None:
    """Return the file that ALLURE_TESTPLAN_PATH names, or None if it is not set."""
    path = os.environ.get(VARIABLE)
    return Path(path).absolute() if path else None


def read_plan(file: Path) -> list[AllurePlanEntry]:
    """Read a test plan. Raise Refusal if it is missing, invalid or empty."""
    try:
        document = json.loads(file.read_bytes())
    except FileNotFoundError as error:
        remedy = f"Create it, or unset {VARIABLE} to run without a plan."
        raise Refusal(f"The test plan {file} does not exist.", remedy, ExitCode.USAGE) from error
    except (OSError, ValueError) as error:
        raise Refusal(f"The test plan {file} cannot be read: {error}.", _REMEDY, ExitCode.USAGE) from error
    tests = document.get("tests") if isinstance(document, dict) else None
    if not isinstance(tests, list) or not all(isinstance(test, dict) for test in tests):
        raise Refusal(f'The test plan {file} has no list of objects under "tests".', _REMEDY, ExitCode.USAGE)
    if not tests:
        remedy = f"Add tests to it, or unset {VARIABLE} to run without a plan."
        raise Refusal(f"The test plan {file} lists no tests, so nothing was run.", remedy, ExitCode.NOTHING_RUN)
    return [AllurePlanEntry(_str_or_none(test.get("id")), _str_or_none(test.get("selector"))) for test in tests]


def _str_or_none(value: object) -> str | None:
    return None if value is None else str(value)


def deselect_unplanned(features: Iterable[Any], write: Callable[[str], object]) -> None:
    """Deselect every scenario that the test plan does not include."""
    file = plan_file()
    if file is None:
        return
    plan = read_plan(file)
    write(f"Running only the scenarios in the test plan {file}.\n")
    matched: set[AllurePlanEntry] = set()
    for feature in features:
        for scenario in feature.walk_scenarios():
            entries = _entries_for(scenario, plan)
            matched |= entries
            if not entries:
                scenario.mark_skipped()
        if all(scenario.should_skip for scenario in feature.walk_scenarios()):
            feature.mark_skipped()  # so that its hooks do not run either
    for entry in plan:
        if entry not in matched:
            write(f'Warning: no scenario matches "{entry.selector or entry.id}" in the test plan.\n')
