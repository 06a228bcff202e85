"""Writes the result of a scenario or run whose process died before it could."""
# allure-python has no annotations.
# mypy: disable-error-code="no-untyped-call"

from __future__ import annotations

from pathlib import Path
from typing import Any

import allure_commons

from holdfast.facts.folders import results_dir
from holdfast.report.labels import RUN_ERROR_NAME
from holdfast.report.listener import HoldfastListener, RedactingLogger
from holdfast.report.outcome import BROKEN, AllureOutcome


def report_lost_scenario(config: Any, scenario: Any, message: str) -> None:
    """Write an inconclusive result for a scenario whose process died before it could write one."""
    listener = HoldfastListener(config)
    logger = RedactingLogger(results_dir())
    allure_commons.plugin_manager.register(logger)
    try:
        listener.start_scenario(scenario)
        listener.close_scenario(scenario, AllureOutcome(BROKEN, message))
    finally:
        allure_commons.plugin_manager.unregister(logger)


def report_run_failure(config: Any, results: Path, message: str) -> None:
    """Write an Allure result for an error that affects the whole run rather than one scenario."""
    logger = RedactingLogger(results)
    allure_commons.plugin_manager.register(logger)
    try:
        HoldfastListener(config).report_outside_scenario(RUN_ERROR_NAME, AllureOutcome(BROKEN, message))
    finally:
        allure_commons.plugin_manager.unregister(logger)
