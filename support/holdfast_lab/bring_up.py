"""Starts a local cluster and deploys example systems to it, except those that need an unavailable program."""

from __future__ import annotations

import os
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor

from holdfast.base.progress import ProgressReporter
from holdfast.programs.optional import build_error
from holdfast_lab import delivery, optional
from holdfast_lab.provider import LabProvider
from holdfast_lab.systems import ExampleSystem


def up(
    get_systems: Callable[[], Sequence[ExampleSystem]],
    nodes: int,
    platform: LabProvider,
    steps: ProgressReporter,
    background_task: Callable[[], object] = lambda: None,
) -> None:
    """Start the cluster and deploy the systems whose required programs are available. Raises Refusal on failure.

    `get_systems` is called again once the cluster is up, because its result may depend on what is already deployed
    there. `background_task` runs in another thread while the systems start.
    """
    platform.up(nodes, lambda: delivery.archives(deployable_systems(get_systems(), steps), steps))
    with ThreadPoolExecutor(max_workers=1) as pool:
        background = pool.submit(background_task)
        delivery.deploy_all(deployable_systems(get_systems(), steps), platform, steps)
    background.result()


def can_install_programs() -> bool:
    """Return whether optional programs can be installed, which requires root.

    Without root, `holdfast up` fails anyway, so it should not spend time compiling first.
    """
    return os.geteuid() == 0


def build_optional_programs(names: Sequence[str], steps: ProgressReporter) -> None:
    """Build optional programs, such as metrics-server, for the next `up` to install. Does nothing without root."""
    if can_install_programs():
        optional.add(names, steps)


def deployable_systems(requested: Sequence[ExampleSystem], steps: ProgressReporter) -> Sequence[ExampleSystem]:
    """Build the programs that the systems require, and return the systems whose programs are all available.

    Raises Refusal if none of the requested systems can be deployed.
    """
    for system in requested:
        for name in system.required_programs:
            if not unavailable_program(system):  # do not compile for minutes if the system cannot be deployed anyway
                optional.add([name], steps)
    deployable = [system for system in requested if not unavailable_program(system)]
    if requested and not deployable:
        raise optional.refusal_for(unavailable_program(requested[0]))
    return deployable


def unavailable_program(system: ExampleSystem) -> str:
    """Return the name of a program that the system requires but that could not be built in this run, or "" if none."""
    return next(filter(build_error, system.required_programs), "")
