"""Clears a folder of Allure results, and exports it to the folder that a team's own Allure reads."""

from __future__ import annotations

import json
import os
import shutil
from pathlib import Path

from holdfast.base.errors import ExitCode, Refusal
from holdfast.report.environment import read_environment, write_environment
lazy from holdfast.report import allure_view

_ALLURE_FILES = ("*-attachment*", "*-container.json", "*-globals.json", "*-result.json")
_RUN_NOTES = (
    "environment.properties",
    ".in-history",
    "run.stopped",
    "run.unreached",
    "run.command-*",
    "run.overloaded-*",
    "*.faults",
    "*.red",
)


def clear(results: Path) -> None:
    """Delete the last run's files. Other files, such as Allure's categories.json and history/, stay."""
    for pattern in (*_ALLURE_FILES, *_RUN_NOTES):
        for file in filter(Path.is_file, results.glob(pattern)):
            file.unlink()


def prepare_export(target: Path) -> None:
    """Create the target folder, so that a wrong path is rejected before the run rather than after it."""
    try:
        target.mkdir(parents=True, exist_ok=True)
        problem = "" if os.access(target, os.W_OK) else "Permission denied"
    except OSError as error:
        problem = str(error.strerror)
    if problem:
        message = f"Allure results cannot be written to {target}: {problem}."
        raise Refusal(message, "Name a writable folder with -o.", ExitCode.USAGE)


def export(results: Path, target: Path) -> None:
    """Add a run's results to the target folder. Like allure-behave, this keeps what the folder already holds."""
    if target.resolve() == results.resolve():
        return
    prepare_export(target)  # a hook may have removed it
    for pattern in _ALLURE_FILES:
        for file in filter(Path.is_file, results.glob(pattern)):
            if file.name.endswith("-result.json"):
                _export_result(file, target)
            else:
                shutil.copyfile(file, target / file.name)
    if not (categories := target / "categories.json").exists():
        categories.write_text(json.dumps(allure_view.categories(), indent=2), encoding="utf-8")
    write_environment(target, read_environment(results))


def _export_result(file: Path, target: Path) -> None:
    """Copy a result to the target folder, shaped so that its steps come near the top of its page."""
    result = json.loads(file.read_text(encoding="utf-8"))
    allure_view.move_description_to_attachment(result, target)
    allure_view.shape(result)
    (target / file.name).write_text(json.dumps(result), encoding="utf-8")
