"""`holdfast halt` and `holdfast status` for the profiles that name no cluster."""

from __future__ import annotations

from collections.abc import Callable

from holdfast.base.errors import ExitCode, Refusal
from holdfast.platforms.compose.docker import Docker, DockerError
from holdfast.platforms.compose.faults import halt
from holdfast.platforms.compose.project import Project

Echo = Callable[[str], object]


def halt_project(name: str, echo: Echo) -> None:
    """Stop all runs in a Compose project, and revert their faults. Raises Refusal if one may still be active."""
    message = f'Faults may still be active in the Compose project "{name}"'
    try:
        lines, all_ended = halt.halt(_connect(name))
    except DockerError as error:
        raise Refusal(
            f"{message}: {str(error).rstrip('.')}.", "Run `holdfast halt` again.", ExitCode.NO_PLATFORM
        ) from error
    for line in lines or [f'no fault is active in the Compose project "{name}"']:
        echo(line)
    if not all_ended:
        raise Refusal(f"{message}.", "Fix the cause above, and run `holdfast halt` again.", ExitCode.PLATFORM_FAILED)


def print_project_status(name: str, echo: Echo) -> bool:
    """Print a Compose project's containers, runs and active faults. Return whether any of its containers runs."""
    project = _connect(name)
    containers = project.containers()
    running = [container for container in containers if container.status == "running"]
    echo(f'the Compose project "{name}": {len(running)} of {len(containers)} containers are running')
    for container in containers:
        echo(f"  {container.name}  {container.status}  {container.health if container in running else ''}".rstrip())
    for line in halt.describe_runs(project):
        echo(f"  {line}")
    return bool(running)


def _connect(name: str) -> Project:
    docker = Docker()
    docker.require_daemon()
    return Project(docker, name)
