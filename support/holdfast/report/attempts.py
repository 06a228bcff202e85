"""Detects flaky scenarios: a pass after a failure counts only if something was changed in between."""
# allure-python has no annotations.
# mypy: disable-error-code="no-untyped-call"

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

from allure_commons.utils import md5

from holdfast.base.explanation import BEFORE, Detail, Explanation
from holdfast.report.folders import results_dir
from holdfast.report.labels import history_id_of
from holdfast.report.stored_explanation import explanation_in
from holdfast.report.verdict import RED, last_told

CIRCUMSTANCES = "circumstances"  # label that carries the digest from circumstances_of
SETTINGS = "settings"  # label of a result with something to change: what a change would alter
_UNSTABLE = "Unstable: it is green now, but was red before, and nothing has been changed."


def red_results(results: Path) -> dict[str, Mapping[str, Any]]:
    """The results in a folder whose last attempt was red, by history ID."""
    return {str(told["historyId"]): told for told in last_told(results) if told["status"] in RED}


def circumstances_of(scenario: Any, platform: str) -> str:
    """A digest of the scenario's steps and the system's configuration."""
    tables = [[row.cells for row in step.table] for step in scenario.all_steps if step.table]
    return str(md5(platform, *((step.name, step.text) for step in scenario.all_steps), tables))


def settings_before(scenario: Any) -> str | None:
    """The label SETTINGS of its last attempt in this run's folder, if that was red and has one."""
    labels = red_results(results_dir()).get(history_id_of(scenario), {}).get("labels", ())
    return next((str(one.get("value", "")) for one in labels if one["name"] == SETTINGS), None)


def contradiction(earlier: Mapping[str, Any] | None, circumstances: str) -> Explanation | str:
    """Explain why a pass after this red result is flaky. Return an empty string if something was changed in between.

    An attempt that ended before its digest was recorded does not count.
    """
    if earlier is None:
        return ""
    for label in earlier["labels"]:
        if label["name"] == CIRCUMSTANCES and label.get("value") == circumstances:
            return unstable_message(earlier)
    return ""


def unstable_message(earlier: Mapping[str, Any]) -> Explanation:
    """Explain a scenario that passes after this failed result, with nothing changed in between."""
    explanation = explanation_in(earlier)
    # If that attempt was itself unstable, it names the original failure.
    failures = explanation.texts(BEFORE) or [explanation.headline]
    return Explanation(_UNSTABLE, details=[Detail(BEFORE, failures[0])])
