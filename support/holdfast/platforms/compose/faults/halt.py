"""`holdfast halt` and `holdfast status` for a Compose project."""

from __future__ import annotations

import contextlib
from collections.abc import Mapping

from holdfast.base.errors import ExitCode, Refusal
from holdfast.faults.intents import ByDocker
from holdfast.platforms.compose.docker import DockerError, NoSuchObject
from holdfast.platforms.compose.faults import records, reverting
from holdfast.platforms.compose.faults.attached import OBSERVER_ROLE, running_for
from holdfast.platforms.compose.faults.lease import LEASE_ROLE
from holdfast.platforms.compose.project import Project


def halt(project: Project) -> tuple[list[str], bool]:
    """Stop every run, and revert every recorded fault. Return the lines of output, and whether all have ended."""
    recorded = records.read_all(project)  # first, because each janitor begins as soon as its lease is gone
    leases = running_for(project, LEASE_ROLE)
    lines = _stop_runs(project, leases)
    all_ended = True
    for record in recorded + [record for record in records.read_all(project) if record not in recorded]:
        try:
            done = records.revert(project, record)
        except DockerError as error:
            all_ended = False
            lines.append(f"{record}: could not be ended: {error}")
            continue
        if done or record.intent.kind != records.BASELINE:
            lines.append(f"{record}: {'; '.join(done) or 'it has ended'}")
    # A run with a lease stops by itself, and needs its observer to remove its test data.
    observers = {name: run for name, run in running_for(project, OBSERVER_ROLE).items() if run not in leases.values()}
    return list(dict.fromkeys([*lines, *_stop_runs(project, observers)])), all_ended


def _stop_runs(project: Project, run_by_container: Mapping[str, str]) -> list[str]:
    for name in run_by_container:
        with contextlib.suppress(NoSuchObject):
            project.docker.run("stop", "-t", "2", name)
    return [f"run {run} will stop, if it is still running" for run in run_by_container.values()]


def require_nothing_left_stopped(project: Project) -> None:
    """Raise Refusal if a run has died with its janitor and left a container stopped, which would break a promise."""
    recorded = records.read_all(project)
    leases = running_for(project, LEASE_ROLE)
    for record in recorded:
        for step in record.intent.remedies:
            if record.lease in leases or not (isinstance(step, ByDocker) and step.action == reverting.START):
                continue
            container = reverting.find_container(project, step.container)
            if container and container.status == "exited":
                problem = f"The run {record.intent.run} has died, and left {container.name} stopped."
                raise Refusal(problem, "Start it again with `holdfast halt`.", ExitCode.CONFLICT)


def describe_runs(project: Project) -> list[str]:
    """Return a line for each run in the project, and for each of their faults."""
    leases = running_for(project, LEASE_ROLE)
    runs = {*leases.values(), *running_for(project, OBSERVER_ROLE).values()}
    lines = [f"run {run} in {project.name}: active; `holdfast halt` stops it" for run in sorted(runs)]
    for record in records.read_all(project):
        intent = record.intent
        if intent.kind != records.BASELINE:
            lines.append(
                f"active fault of run {intent.run}: {intent.target} ({intent.kind}); `holdfast halt` reverts it"
            )
        elif record.lease not in leases:
            lines.append(f"run {intent.run} has died; `holdfast halt` starts any service that it has left stopped")
    return lines
