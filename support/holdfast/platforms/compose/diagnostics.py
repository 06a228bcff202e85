"""Collects the state and the logs of a project's containers after a failed scenario."""

from __future__ import annotations

from collections.abc import Collection
from datetime import datetime, timedelta

from holdfast.base.waiting import Deadline
from holdfast.facts.attach import Attachment, table_attachment
from holdfast.facts.stored_secrets import OutputMasker
from holdfast.platforms.compose.credentials import stored_credentials
from holdfast.platforms.compose.docker import DockerError
from holdfast.platforms.compose.instances import describe_problem
from holdfast.platforms.compose.project import Container, Project

_PERIOD = timedelta(minutes=5)
_COLLECTING_S = 20.0
_MAX_LOG_LINES = 300
_MAX_LOG_CHARS = 40_000
_COLUMNS = ("container", "service", "status", "health", "restarts", "restart policy", "problem")


def collect_diagnostics(project: Project, services: Collection[str], now: datetime) -> list[Attachment]:
    """Return a table of all containers, and the recent logs of these services, without credentials.

    Raises DockerError, before anything is shown, if the credentials cannot be read.
    """
    masker = OutputMasker(value for _, value in stored_credentials(project))
    containers = sorted(project.containers(), key=lambda container: container.is_ready)
    rows = [
        (each.name, each.service, each.status, each.health, each.restarts, each.restart_policy, describe_problem(each))
        for each in containers
    ]
    attachments = [table_attachment("containers", _COLUMNS, rows)]
    deadline = Deadline(_COLLECTING_S)
    for container in containers:
        if container.service not in services:
            continue
        text = "left out, because collecting the logs took too long" if deadline.over else _log(project, container, now)
        if text:  # masked before it is cut, which could split a secret
            attachments.append(Attachment(f"log of {container.name}", masker.mask(text)[-_MAX_LOG_CHARS:]))
    return attachments


def _log(project: Project, container: Container, now: datetime) -> str:
    try:
        text = project.logs(container.id, since=now - _PERIOD, tail=_MAX_LOG_LINES, timestamps=True)
    except DockerError as error:
        text = f"could not be read: {error}"
    if container.health == "unhealthy":
        for check in (container.details["State"]["Health"].get("Log") or [])[-1:]:
            text += f"\nIts last health check exited with code {check['ExitCode']}: {check['Output']}"
    return text
