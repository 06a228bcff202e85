"""Optional programs: compiled when a run first needs them. One that cannot be had costs only its own scenarios.

A program that is in the cache counts as added: every later `up` puts it into the cluster or the system that uses it.
"""

from __future__ import annotations

import json
import os
from collections.abc import Callable, Collection, Iterable
from dataclasses import dataclass
from functools import partial

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.progress import Steps
from holdfast_lab.embedded import programs
from holdfast_lab.embedded.layout import Folders

# Set for child processes: program -> why it could not be had. A run tries each program once.
VARIABLE = "HOLDFAST_UNAVAILABLE"
METRICS_SERVER, VEGETA = "metrics-server", "vegeta"


@dataclass(frozen=True)
class Optional:
    """A program, and the tag of the scenarios that need it."""

    program: programs.Program
    tag: str = ""  # empty: a set-up consists of it, and is not delivered without


PROGRAMS = {
    METRICS_SERVER: Optional(programs.METRICS_SERVER, "needs.metrics"),
    VEGETA: Optional(programs.VEGETA, "needs.load_generator"),
    "jaeger": Optional(programs.JAEGER, "needs.traces"),
    "dapr": Optional(programs.DAPRD, "needs.own.dapr"),
    **{one.name: Optional(one) for one in programs.OPERATORS},
}
# What `holdfast up --add` takes. vegeta is installed nowhere: each run sends it to the pods that make load.
ADDABLE = [name for name, one in PROGRAMS.items() if one.tag and name != VEGETA]


def needed_by(scenarios: Collection[Collection[str]], *, also_for_smoke: bool = False) -> list[str]:
    """The programs that scenarios with these tags need; none for a run that has only @smoke scenarios."""
    if not also_for_smoke and all("smoke" in tags for tags in scenarios):
        return []
    return [name for name, one in PROGRAMS.items() if any(one.tag in tags for tags in scenarios)]


def is_added(name: str) -> bool:
    """Whether it has been built for this host."""
    return programs.path_of(PROGRAMS[name].program, Folders.of_user()).exists()


def add(names: Iterable[str], steps: Steps) -> None:
    """Build those that are not there. One that cannot be built is told at once, and noted for `unavailable`."""
    for name in names:
        attempt(name, partial(programs.build, PROGRAMS[name].program, Folders.of_user(), steps), steps)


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


def refusal_for(name: str) -> Refusal:
    """For a command that cannot do what was asked without this program."""
    return Refusal(unavailable(name), "Everything that does not need it works without it.", ExitCode.BUILD_FAILED)


def why_absent(name: str) -> str:
    """The reason for which a scenario is skipped on a cluster of ours that lacks the program."""
    if failure := unavailable(name):
        return f"needs {name}, which could not be had: {failure.rstrip('.')}"
    return f"needs {name}, which is not installed: `holdfast up --add {name}` adds it"


def _failures() -> dict[str, str]:
    return dict(json.loads(os.environ.get(VARIABLE) or "{}"))
