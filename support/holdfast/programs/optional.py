"""Builds optional programs on first use. If a build fails, only the scenarios that need it are skipped."""

from __future__ import annotations

import json
import os
from collections.abc import Callable, Collection, Mapping

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.progress import ProgressReporter

# Set for child processes: program -> why it is unavailable. A run tries each program once.
VARIABLE = "HOLDFAST_UNAVAILABLE"
VEGETA = "vegeta"  # the load generator


def needed_by(
    scenarios: Collection[Collection[str]], tag_of: Mapping[str, str], *, also_for_smoke: bool = False
) -> list[str]:
    """Return the optional programs that the scenarios need, given each scenario's tags and each program's tag.

    A run of only @smoke scenarios needs none, unless `also_for_smoke` is set.
    """
    if not also_for_smoke and all("smoke" in tags for tags in scenarios):
        return []
    return [name for name, tag in tag_of.items() if any(tag in tags for tags in scenarios)]


def try_build(name: str, build: Callable[[], object], progress: ProgressReporter) -> None:
    """Build an optional program, unless that has already failed in this run. Report and remember a build failure."""
    if build_error(name):
        return
    try:
        build()
    except Refusal as refusal:
        if refusal.exit_code not in (ExitCode.BUILD_FAILED, ExitCode.CONFLICT):
            raise
        progress.say(f"{refusal} Scenarios that need {name} are skipped.")
        os.environ[VARIABLE] = json.dumps(_failures() | {name: refusal.problem})


def build_error(name: str) -> str:
    """Return the error from this run's attempt to build a program, or "" if it succeeded or was not attempted."""
    return _failures().get(name, "")


def why_unavailable(name: str) -> str:
    """Return the reason to skip a scenario that needs this program, or "" if its build has not failed."""
    failure = build_error(name)
    return f"needs {name}, which is unavailable: {failure.rstrip('.')}" if failure else ""


def _failures() -> dict[str, str]:
    """Return the error message of each program that could not be built in this run, by its name."""
    return dict(json.loads(os.environ.get(VARIABLE) or "{}"))
