"""Builds the optional programs for a local cluster, such as metrics-server and Jaeger.

A program that is in the cache counts as added: every later `up` puts it into the cluster or the system that uses it.
"""

from __future__ import annotations

from collections.abc import Iterable
from functools import partial

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.progress import ProgressReporter
from holdfast.programs.optional import build_error, try_build
from holdfast_lab import METRICS_SERVER, programs
from holdfast_lab.embedded import system_images
from holdfast_lab.folders import Folders

PROGRAMS = {
    METRICS_SERVER: programs.METRICS_SERVER,
    "jaeger": programs.JAEGER,
    "dapr": programs.DAPRD,
    **{operator.name: operator for operator in programs.OPERATORS},  # required by the set-ups that use them
}
NAMES = (*PROGRAMS, *system_images.CONDA_PROGRAMS)


def is_added(name: str) -> bool:
    """Return whether an optional program has been compiled or downloaded on this host."""
    if name in system_images.CONDA_PROGRAMS:
        return system_images.environment_of(name).is_installed()
    return programs.path_of(PROGRAMS[name], Folders.for_current_user()).exists()


def add(names: Iterable[str], steps: ProgressReporter) -> None:
    """Compile or download the optional programs that are not cached.

    A failure does not raise. It is printed immediately, and recorded for `build_error`.
    """
    for name in names:
        try_build(name, partial(_download_or_compile, name, steps), steps)


def _download_or_compile(name: str, steps: ProgressReporter) -> None:
    if name in system_images.CONDA_PROGRAMS:
        system_images.environment_of(name).install(steps)
    else:
        programs.build(PROGRAMS[name], Folders.for_current_user(), steps)


def refusal_for(name: str) -> Refusal:
    """Return the error for a command that cannot continue because this optional program is unavailable."""
    return Refusal(
        build_error(name), "You can still run everything that does not need this program.", ExitCode.BUILD_FAILED
    )
