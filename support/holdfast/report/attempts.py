"""Detects flaky scenarios: a pass after a failure counts only if something was changed in between."""
# allure-python has no annotations.
# mypy: disable-error-code="no-untyped-call"

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

from allure_commons.utils import md5

from holdfast.report.folders import results_dir
from holdfast.report.labels import history_id_of
from holdfast.report.verdict import RED, last_told

CIRCUMSTANCES = "circumstances"  # label that carries the digest from circumstances_of
SETTINGS = "settings"  # label of a result with something to change: what a change would alter
_UNSTABLE = "Unstable: it is green now, but was red before, and nothing has been changed."
_AT_FIRST = "Before:    "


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


def contradiction(earlier: Mapping[str, Any] | None, circumstances: str) -> str:
    """The message for a pass after this red result; empty when something was changed in between.

    An attempt that ended before its digest was recorded does not count.
    """
    if earlier is None or (CIRCUMSTANCES, circumstances) not in [
        (one["name"], one.get("value")) for one in earlier["labels"]
    ]:
        return ""
    return unstable_message(earlier)


def unstable_message(earlier: Mapping[str, Any]) -> str:
    """Return the message for a scenario that passes after this failed result, with nothing changed in between."""
    lines = earlier["statusDetails"]["message"].splitlines()
    first = next((line for line in lines if line.startswith(_AT_FIRST)), f"{_AT_FIRST}{lines[0]}")
    return f"{_UNSTABLE}\n{first}"
