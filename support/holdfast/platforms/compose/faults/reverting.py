"""Carries out the revert steps of recorded faults. The run, its janitor and `holdfast halt` share this."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Mapping

from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.faults.intents import ByDocker, ByItself, InContainer, Remedy
from holdfast.platforms.compose.docker import DockerError, NoSuchObject
from holdfast.platforms.compose.faults import recreating
from holdfast.platforms.compose.faults.attached import running_for
from holdfast.platforms.compose.faults.helper import END_HELPER, HELPER_ROLE
from holdfast.platforms.compose.project import Container, Project

START = "start"
_DEFAULT_GRACE_S = 10.0  # Docker's
_LONGEST_GRACE_S = 600.0  # in place of an unlimited one
_KILL_S = 3.0  # from the end of the grace period until Docker reports the exit
_POLL_S = 0.1


def grace_period_s(container: Container) -> float:
    """Return how long `docker stop` waits for the container before it sends SIGKILL."""
    seconds = container.details["Config"].get("StopTimeout")
    if seconds is None:
        return _DEFAULT_GRACE_S
    return float(seconds) if seconds >= 0 else _LONGEST_GRACE_S


def start_after_stop(container: Container) -> ByDocker:
    """Return the revert step for `docker stop` of this running container."""
    return ByDocker(START, container.id, {"started_at": container.started_at.isoformat()})


def apply(project: Project, step: Remedy) -> str:
    """Carry out one revert step, and return what was done, or "" if nothing was needed. Raises DockerError."""
    if isinstance(step, ByDocker) and step.action in _ACTIONS:
        return _ACTIONS[step.action](project, step)
    if isinstance(step, InContainer):
        return _run_command(project, step)
    if isinstance(step, ByItself):
        return ""
    raise DockerError(f"this version of holdfast does not know the revert step {step.data()}")


def find_container(project: Project, container_id: str) -> Container | None:
    """Return a container of the project, or None if it is gone. Any fault in it has then ended too."""
    try:
        return project.container(container_id)
    except NoSuchObject:
        return None


def _start(project: Project, step: ByDocker) -> str:
    """Start a container that has exited.

    The daemon completes a stop whose client has died. So if one may be under way, wait for it first.
    """
    container = find_container(project, step.container)
    deadline = Deadline(grace_period_s(container) + _KILL_S if container else 0)
    while container and _may_be_stopping(container, step) and not deadline.over:
        SYSTEM_CLOCK.sleep(_POLL_S)
        container = find_container(project, step.container)
    if container is None or container.status != "exited":
        return ""
    project.docker.run("start", container.id)
    return f"started {container.name}"


def _may_be_stopping(container: Container, step: ByDocker) -> bool:
    return container.status == "running" and container.started_at.isoformat() == step.arguments.get("started_at")


def _end_helper(project: Project, step: ByDocker) -> str:
    if step.container not in running_for(project, HELPER_ROLE):
        return ""
    with contextlib.suppress(NoSuchObject):
        project.docker.run("stop", step.container)
    return f"stopped the helper {step.container}"


def _run_command(project: Project, step: InContainer) -> str:
    container = find_container(project, step.uid)
    if container is None or container.status != "running":
        return ""
    project.docker.run("exec", container.id, *step.command)
    return f"reverted in {container.name}"


_ACTIONS: Mapping[str, Callable[[Project, ByDocker], str]] = {
    START: _start,
    END_HELPER: _end_helper,
    recreating.RECREATE: recreating.restore,
}
