"""Detects flaky scenarios: a pass after a failure counts only if something was changed in between."""
# allure-python has no annotations.
# mypy: disable-error-code="no-untyped-call"

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

from allure_commons.utils import md5

from holdfast.base.explanation import BEFORE, Detail, Explanation
from holdfast.report.stored_explanation import explanation_in
from holdfast.report.verdict import RED, parse_result, read_raw_results

CONFIG_DIGEST_LABEL = "circumstances"  # the result label that holds the digest from `config_digest_of`
SETTINGS_LABEL = "settings"  # the result label that records the settings that a suggested fix would change
_UNSTABLE = "Unstable: the scenario passed now but not in an earlier attempt, although nothing was changed."


def read_failed_results(results: Path) -> dict[str, Mapping[str, Any]]:
    """Return the Allure results of the scenarios whose last attempt failed or was inconclusive, by history id."""
    return {str(result["historyId"]): result for result in read_raw_results(results) if result["status"] in RED}


def config_digest_of(scenario: Any, platform_config: str) -> str:
    """Return a digest of the scenario's steps and the platform's configuration, to detect changes between attempts."""
    tables = [[row.cells for row in step.table] for step in scenario.all_steps if step.table]
    return str(md5(platform_config, *((step.name, step.text) for step in scenario.all_steps), tables))


def has_config_digest(earlier: Mapping[str, Any] | None, config_digest: str) -> bool:
    """Return whether there is an `earlier` attempt with the same steps and platform.

    An attempt that ended before its digest was recorded does not count.
    """
    return earlier is not None and {"name": CONFIG_DIGEST_LABEL, "value": config_digest} in earlier["labels"]


def unstable_message(earlier: Mapping[str, Any]) -> Explanation:
    """Explain a scenario that passes after this failed result, with nothing changed in between."""
    explanation = explanation_in(earlier)
    # If that attempt was itself unstable, it names the original failure.
    failures = explanation.texts(BEFORE) or [explanation.headline]
    return Explanation(_UNSTABLE, details=[Detail(BEFORE, failures[0])])


def promises_passing_now(earlier: Mapping[str, Any], current: Mapping[str, Any]) -> list[str]:
    """Return the promises that pass in the current attempt of a scenario, but did not in the earlier one."""
    return sorted(_promises_with_status(earlier, *RED) & _promises_with_status(current, "passed"))


def _promises_with_status(raw_result: Mapping[str, Any], *statuses: str) -> set[str]:
    promises: set[str] = set()
    for part in parse_result(raw_result).split_by_promise():
        if part.status in statuses:
            promises.update(part.promises)
    return promises
