"""Writes the result of a scenario or run whose process died before it could."""
# allure-python has no annotations.
# mypy: disable-error-code="no-untyped-call"

from __future__ import annotations

from pathlib import Path
from typing import Any

import allure_commons

from holdfast.report.folders import results_dir
from holdfast.report.labels import WHOLE
from holdfast.report.listener import HoldfastListener, RedactingLogger
from holdfast.report.outcome import BROKEN, Outcome


def report_lost(config: Any, scenario: Any, words: str) -> None:
    """Writes the result that the scenario's own process did not live to write."""
    listener, logger = HoldfastListener(config), RedactingLogger(results_dir())
    allure_commons.plugin_manager.register(logger)
    try:
        listener.start_scenario(scenario)
        listener.close_scenario(scenario, Outcome(BROKEN, words))
    finally:
        allure_commons.plugin_manager.unregister(logger)


def report_run(config: Any, results: Path, words: str) -> None:
    """Writes a red result for the run as a whole."""
    logger = RedactingLogger(results)
    allure_commons.plugin_manager.register(logger)
    try:
        HoldfastListener(config).report_around(WHOLE, Outcome(BROKEN, words))
    finally:
        allure_commons.plugin_manager.unregister(logger)
