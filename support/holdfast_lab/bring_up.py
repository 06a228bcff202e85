"""Starts a local cluster and deploys example systems to it, except those that need an unavailable program."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor

from holdfast.base.english import counted
from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.progress import ProgressReporter
from holdfast.programs.optional import build_error
from holdfast_lab import delivery, optional
from holdfast_lab.embedded.platform import DEFAULT_NODES
from holdfast_lab.provider import LabProvider
from holdfast_lab.systems import ExampleSystem


def up(
    get_systems: Callable[[], Sequence[ExampleSystem]],
    nodes: int | None,
    platform: LabProvider,
    steps: ProgressReporter,
    background_task: Callable[[], object] = lambda: None,
) -> None:
    """Start the cluster and deploy the systems whose required programs are available. Raises Refusal on failure.

    `get_systems` is called again once the cluster is up, because its result may depend on what is already deployed
    there. If `nodes` is None, an existing cluster keeps its size. `background_task` runs in another thread while the
    systems start.
    """
    platform.up(
        _cluster_size(nodes, platform), lambda: delivery.images(deployable_systems(get_systems(), steps), steps)
    )
    with ThreadPoolExecutor(max_workers=1) as pool:
        background = pool.submit(background_task)
        delivery.deploy_all(deployable_systems(get_systems(), steps), platform, steps)
    background.result()


def start_cluster(nodes: int | None, platform: LabProvider, steps: ProgressReporter) -> None:
    """Create or repair the cluster, and leave whatever is deployed there as it is. Raises Refusal on failure."""
    platform.up(_cluster_size(nodes, platform), lambda: delivery.images([], steps))


def _cluster_size(requested: int | None, platform: LabProvider) -> int:
    """Return the number of nodes to start. Raises Refusal if the existing cluster has another size than requested."""
    existing = len(platform.nodes())
    if requested and existing and requested != existing:
        raise Refusal(
            f"The cluster has {counted(existing, 'node')}, and must be recreated to have {requested}.",
            "Nothing was deleted. Leave out --nodes to keep the cluster, or delete it with `holdfast down`.",
            ExitCode.CONFLICT,
        )
    return requested or existing or DEFAULT_NODES


def build_optional_programs(names: Sequence[str], platform: LabProvider, steps: ProgressReporter) -> None:
    """Build optional programs, such as metrics-server, for the next `up` to install.

    Raises Refusal at once if this host cannot run the platform, instead of after minutes of compiling.
    """
    if names:
        platform.require_host()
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
