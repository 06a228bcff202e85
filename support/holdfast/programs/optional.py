"""Optional programs are built when a run first needs them. One that cannot be had costs only its own scenarios."""

from __future__ import annotations

import json
import os
from collections.abc import Callable, Collection, Mapping

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.progress import Steps

# Set for child processes: program -> why it could not be had. A run tries each program once.
VARIABLE = "HOLDFAST_UNAVAILABLE"
VEGETA = "vegeta"  # the load generator


def needed_by(
    scenarios: Collection[Collection[str]], tag_of: Mapping[str, str], *, also_for_smoke: bool = False
) -> list[str]:
    """Names the programs in `tag_of` whose tag one of the scenarios has; none for a run of @smoke scenarios only."""
    if not also_for_smoke and all("smoke" in tags for tags in scenarios):
        return []
    return [name for name, tag in tag_of.items() if any(tag in tags for tags in scenarios)]


def attempt(name: str, build: Callable[[], object], steps: Steps) -> None:
    """Call what builds a program, unless that has failed in this run before."""
    if unavailable(name):
        return
    try:
        build()
    except Refusal as refusal:
        if refusal.exit_code not in (ExitCode.BUILD_FAILED, ExitCode.IN_THE_WAY):
            raise
        steps.say(f"{refusal} Scenarios that need {name} are skipped.")
        os.environ[VARIABLE] = json.dumps(_failures() | {name: refusal.sentence})


def unavailable(name: str) -> str:
    """Why this run could not get a program; empty when it has it, or has not tried."""
    return _failures().get(name, "")


def why_unavailable(name: str) -> str:
    """Gives the reason for skipping a scenario whose program this run could not get; else empty."""
    return f"needs {name}, which could not be had: {failure.rstrip('.')}" if (failure := unavailable(name)) else ""


def _failures() -> dict[str, str]:
    return dict(json.loads(os.environ.get(VARIABLE) or "{}"))
