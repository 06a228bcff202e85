"""Finds the containers that a fault would hit along with its target, because they share one of its namespaces."""

from __future__ import annotations

import contextlib

from holdfast.observer.install import ROLE
from holdfast.platforms.compose.docker import NoSuchObject
from holdfast.platforms.compose.faults.helper import HELPER_ROLE
from holdfast.platforms.compose.project import Container, Project

_NAMESPACES = {"NetworkMode": "network", "PidMode": "PID", "IpcMode": "IPC"}


def why_cannot_end(project: Project, container: Container) -> str:
    """Return why the container must not be stopped, crashed or restarted, or "" if it may be."""
    if container.details["HostConfig"].get("AutoRemove"):
        return f"Docker would remove {container.name} with its files as soon as it stops"
    for other, namespace in _sharers(project, container):
        return f"{other} shares the {namespace} namespace of {container.name}, and would lose it when that stops"
    return ""


def why_cannot_disturb_network(project: Project, container: Container) -> str:
    """Return why the container's packets must not be dropped or delayed, or "" if they may be."""
    if container.network_mode == "host":
        return f"{container.name} uses the host's network, which holdfast never changes"
    if container.network_mode == "none":
        return f"{container.name} has no network"
    if container.network_mode.startswith("container:"):
        return f"{container.name} uses the network of {project.network_owner(container).name}, which would be hit too"
    for other, namespace in _sharers(project, container):
        if namespace == "network":
            return f"{other} uses the network of {container.name}, and would be hit too"
    return ""


def _sharers(project: Project, container: Container) -> list[tuple[str, str]]:
    """Return each running container, of any project, that has joined one of this one's namespaces, and which."""
    sharers = []
    for listed in project.docker.get("containers/json"):
        if (listed.get("Labels") or {}).get(ROLE) == HELPER_ROLE:
            continue
        with contextlib.suppress(NoSuchObject):
            other = Container(project.docker.get(f"containers/{listed['Id']}/json"))
            for key, namespace in _NAMESPACES.items():
                mode, _, owner = str(other.details["HostConfig"].get(key, "")).partition(":")
                if mode == "container" and (owner == container.name or container.id.startswith(owner)):
                    sharers.append((other.name, namespace))
    return sharers
