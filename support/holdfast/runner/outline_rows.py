"""Keeps a selection intact when a hook adds rows to an outline: behave then rebuilds all rows, and selects them all."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from holdfast.base.errors import ExitCode, Refusal


def remember_selection(features: Iterable[Any]) -> None:
    """Note the lines of the selected rows on each outline that has deselected ones."""
    for feature in features:
        for outline in feature.iter_scenario_outlines():
            if any(row.should_skip for row in outline.scenarios):
                outline.selected_lines = {row.line for row in outline.scenarios if not row.should_skip}


def reason_to_skip(scenario: Any) -> str:
    """Return why a rebuilt row must not run, or an empty string.

    Raises Refusal in a worker, which was given one row and would now run all of them.
    """
    outline = scenario.parent
    if getattr(outline, "assigned_row", scenario) is not scenario:
        problem = f"{outline.location}: a hook has changed this outline's rows, so parallel workers would repeat them."
        raise Refusal(problem, "Use plain `behave`, or remove --jobs and --seed: they start workers.", ExitCode.USAGE)
    selected_lines = getattr(outline, "selected_lines", None)
    return "" if selected_lines is None or scenario.line in selected_lines else "this row was not selected"
