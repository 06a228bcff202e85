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
from holdfast.report.labels import labels_of
from holdfast.runner import workspace

VARIABLE = "ALLURE_TESTPLAN_PATH"
_REMEDY = f'Write it as {{"version": "1.0", "tests": [{{"id": "7"}}, {{"selector": "..."}}]}}, or unset {VARIABLE}.'


@dataclass(frozen=True, slots=True)
class Plan:
    """The ids and selectors of the tests in a plan."""

    ids: frozenset[str]
    selectors: frozenset[str]

    def includes(self, scenario: Any) -> bool:
        """Match by `@allure.id`, by allure-behave's "Feature: Scenario", or by the `file:line` of our results."""
        ids = {label.value for label in labels_of(scenario) if label.name == LabelType.ID}
        names = {get_fullname(scenario), str(scenario.location), workspace.shown(scenario.location)}
        return bool(ids & self.ids or names & self.selectors)


def plan_file() -> Path | None:
    """Return the file that the variable names, or None if it is not set."""
    path = os.environ.get(VARIABLE)
    return Path(path).absolute() if path else None


def read_plan(file: Path) -> Plan | None:
    """Read a test plan. A missing file or an empty list means no plan, as it does in allure-behave."""
    try:
        document = json.loads(file.read_bytes())
    except FileNotFoundError:
        return None
    except (OSError, ValueError) as error:
        raise Refusal(f"The test plan {file} cannot be read: {error}.", _REMEDY, ExitCode.USAGE) from error
    tests = document.get("tests") if isinstance(document, dict) else None
    if not isinstance(tests, list) or not all(isinstance(test, dict) for test in tests):
        raise Refusal(f'The test plan {file} has no list of objects under "tests".', _REMEDY, ExitCode.USAGE)
    if not tests:
        return None
    return Plan(
        ids=frozenset(str(test["id"]) for test in tests if "id" in test),
        selectors=frozenset(str(test["selector"]) for test in tests if "selector" in test),
    )


def deselect_unplanned(features: Iterable[Any], write: Callable[[str], object]) -> None:
    """Deselect every scenario that the test plan does not include."""
    file = plan_file()
    if file is None:
        return
    plan = read_plan(file)
    if plan is None:
        write(f"The test plan {file} is missing or lists no tests, so it does not limit this run.\n")
        return
    write(f"Running only the scenarios in the test plan {file}.\n")
    for feature in features:
        scenarios = feature.walk_scenarios()
        unplanned = [scenario for scenario in scenarios if not plan.includes(scenario)]
        for scenario in unplanned:
            scenario.mark_skipped()
        if len(unplanned) == len(scenarios):
            feature.mark_skipped()  # so that its hooks do not run either
