"""Starts a local cluster and deploys example systems to it, except those that need an unavailable program."""

from __future__ import annotations

import os
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor

from holdfast.base.progress import Steps
from holdfast.programs.optional import unavailable
from holdfast_lab import delivery, optional
from holdfast_lab.provider import LabProvider
from holdfast_lab.systems import ExampleSystem


def up(
    get_systems: Callable[[], Sequence[ExampleSystem]],
    nodes: int,
    platform: LabProvider,
    steps: Steps,
    background_task: Callable[[], object] = tuple,
) -> None:
    """Start the cluster and deploy the systems whose required programs are available. Raises Refusal on failure.

    `get_systems` is called again once the cluster is up, because its result may depend on what is already deployed
    there. `background_task` runs in another thread while the systems start.
    """
    platform.up(nodes, lambda: delivery.archives(deliverable(get_systems(), steps), steps))
    with ThreadPoolExecutor(max_workers=1) as pool:
        background = pool.submit(background_task)
        delivery.deliver_all(deliverable(get_systems(), steps), platform, steps)
    background.result()


def can_add() -> bool:
    """Return whether optional programs can be installed, which requires root.

    Without root, `holdfast up` fails anyway, so it should not spend time compiling first.
    """
    return os.geteuid() == 0


def add(names: Sequence[str], steps: Steps) -> None:
    """Build optional programs, such as metrics-server, for the next `up` to install. Does nothing without root."""
    if can_add():
        optional.add(names, steps)


def deliverable(requested: Sequence[ExampleSystem], steps: Steps) -> Sequence[ExampleSystem]:
    """Build the programs that the systems require, and return the systems whose programs are all available.

    Raises Refusal if none of the requested systems can be deployed.
    """
    for system in requested:
        for name in system.consists_of:
            if not unavailable_part(system):  # do not compile for minutes if the system cannot be deployed anyway
                optional.add([name], steps)
    deployable = [system for system in requested if not unavailable_part(system)]
    if requested and not deployable:
        raise optional.refusal_for(unavailable_part(requested[0]))
    return deployable


def unavailable_part(system: ExampleSystem) -> str:
    """Return the name of a program that the system requires but that could not be built in this run, or "" if none."""
    return next(filter(unavailable, system.consists_of), "")
