"""Finds the data that a restart erases from the containers of a Compose project: that on a tmpfs, or in memory.

No fault recreates a container. So its volumes and its own file system survive.
"""

from __future__ import annotations

import contextlib
from collections.abc import Collection, Sequence
from dataclasses import dataclass
from pathlib import PurePosixPath

from holdfast.base.errors import Unknown
from holdfast.faults.base import Fault
from holdfast.faults.effects import Effects
from holdfast.faults.means import effects_of
from holdfast.findings.finding import Finding, Rule, Stops
from holdfast.kube.data_mounts import LOG_OR_CACHE_FOLDER, is_scratch_folder, may_hold_data
from holdfast.observer.clients.sql import SqlError
from holdfast.platforms.compose.docker import DockerError
from holdfast.platforms.compose.faults.builder import containers_of
from holdfast.platforms.compose.project import Container, Project
from holdfast.profiles import Profile
from holdfast.scenario.guards.pod_data.data_folders import filled_folders_command, parse_filled_folders
from holdfast.scenario.guards.pod_data.evidence import REBUILT_FILE, PodData
from holdfast.scenario.guards.pod_data.scan import parse_scan, scan_command
from holdfast.scenario.guards.pod_data.settings import DATABASE_SUFFIXES, ContainerSettings
from holdfast.scenario.platform.workloads import Workload

_OPT_OUT = 'add `stateless: "<reason>"` to the workload in the profile.'
DATA_ON_TMPFS = Rule(
    "data-on-tmpfs",
    f"Copy the data out of the running container, and move it to a volume. If it is only a cache or a copy, {_OPT_OUT}",
    Stops.RESTART,
    summary="on Compose, an application keeps data on a tmpfs",
    promises=("WB-107",),
)
DATA_IN_MEMORY = Rule(
    "data-in-memory",
    "If the data is in memory, export it, and then move it to a volume or a database server. "
    f"If it is kept elsewhere, name that store under the website's `uses`, or {_OPT_OUT}",
    Stops.RESTART,
    summary="on Compose, a journey writes to a website with no store, no volume and no database file",
    promises=("WB-107",),
)
STORE_ON_TMPFS = Rule(
    "store-on-tmpfs",
    "Back the data up, and replace the service's tmpfs with a volume.",
    Stops.OUTAGE,
    summary="on Compose, a store keeps its data on a tmpfs",
)

_SHARED_MEMORY = "/dev/shm"  # noqa: S108 (every container has this tmpfs)
_STARTUP_S = 5  # files from that time come back with a restart
_SEARCH_S = 10.0


@dataclass(frozen=True, slots=True)
class ContainerDataLocator:
    """The `DataLocator` of a Compose project."""

    project: Project
    profile: Profile

    def assess(self, name: str) -> PodData:
        if self.profile.workloads[name].stateless:
            return PodData()
        findings = [DATA_ON_TMPFS.found(_describe(name, path)) for path in self._data_on_tmpfs(name)]
        return PodData(findings or self._journey_findings(name))

    def application_stops(
        self, fault: Fault, name: str, pods: Collection[str], nodes: Collection[str]
    ) -> Collection[Stops]:
        del nodes
        hit = [container for container in self._containers(name) if container.name in pods]
        return (Stops.RESTART,) if may_restart_any(effects_of(fault), hit) else ()

    def may_restart_store(self, fault: Fault, name: str) -> bool:
        return may_restart_any(effects_of(fault), self._containers(name))

    def restart_erases_store(self, fault: Fault, name: str, store: Workload) -> bool:
        if not self.may_restart_store(fault, name):
            return False
        empties_all_memory = bool(self.profile.stores[name].failover) and effects_of(fault).stops_server
        return empties_all_memory or bool(self.volatile_store_data(store))

    def volatile_store_data(self, store: Workload) -> list[Finding]:
        locator = ContainerDataLocator(self.project, store.system.profile)  # which may call the store by another name
        folders: list[str] = []
        for pod in store.ready_pods()[:1]:
            with contextlib.suppress(Unknown, SqlError):  # the account may lack the privilege; then search
                folders = store.data_folders(pod)
        paths = locator._data_on_tmpfs(store.name, folders)
        return [STORE_ON_TMPFS.found(_describe(store.name, path)) for path in paths]

    def _containers(self, name: str) -> list[Container]:
        return containers_of(self.project, self.profile, name)

    def _data_on_tmpfs(self, name: str, known_folders: Sequence[str] = ()) -> list[str]:
        """Return the mount points of each tmpfs that holds data, or is meant for it and cannot be searched."""
        found: set[str] = set()
        for container in self._containers(name):
            mounts = self._mounts(container)
            tmpfs = [path for path, is_tmpfs in mounts.items() if is_tmpfs]
            settings = _settings(container)
            paths = [*known_folders, *settings.database_files()]
            if not known_folders:
                paths += [*settings.data_folders(), *self._search(container, tmpfs)]
            for path in paths:
                holders = [mount for mount in mounts if PurePosixPath(path).is_relative_to(mount)]
                if holders and mounts[max(holders, key=len)] and not REBUILT_FILE.search(path):
                    found.add(max(holders, key=len))
        return sorted(found)

    def _mounts(self, container: Container) -> dict[str, bool]:
        """Return each mount point of a container, and whether it is a tmpfs."""
        mounts = {_SHARED_MEMORY: True}
        for mount in container.mounts:
            mounts[mount["Destination"]] = self.project.is_in_memory(mount)
        return mounts | dict.fromkeys(container.details["HostConfig"].get("Tmpfs") or (), True)

    def _search(self, container: Container, tmpfs: Sequence[str]) -> list[str]:
        """Return the database files and the folders with data on these mounts."""
        mounted = [path for path in tmpfs if path != _SHARED_MEMORY]
        if not mounted:
            return []
        data_folders = [path for path in mounted if may_hold_data({"name": "", "mountPath": path})]
        filled = parse_filled_folders(self._output(container, filled_folders_command(data_folders)))
        startup_end = int(container.started_at.timestamp()) + _STARTUP_S
        scanned = parse_scan(self._output(container, scan_command(mounted, (), startup_end))) or {}
        return [
            *(path for path in data_folders if filled.get(path, True)),
            *(path for path in scanned if not (path.endswith("/") and is_scratch_folder(path, None))),
        ]

    def _output(self, container: Container, command: Sequence[str]) -> str:
        """Return a command's output, or "" if it may not or cannot be run."""
        if self.profile.lacks.exec:
            return ""
        try:
            return self.project.docker.run("exec", container.id, *command, within=_SEARCH_S, check=False).stdout
        except DockerError:
            return ""

    def _journey_findings(self, name: str) -> list[Finding]:
        """Return a finding if the workload serves a website that accepts writes, and seems to keep them in memory."""
        for site_name, site in self.profile.web.items():
            writes = site.has_write or any(action.confirmed_by for action in site.actions.values())
            if name not in site.workloads or not writes or self.profile.stores_used_by(site):
                continue
            containers: list[Container] = []
            for workload in site.workloads:
                containers += self._containers(workload)
            other_hosts = [address.host for address in self.profile.addresses_used_by(site)]
            is_proxy = any(_settings(container).names_backend(other_hosts) for container in self._containers(name))
            if not (is_proxy or any(map(self._has_storage, containers))):
                message = f"a journey writes to {site_name}, which uses no known store, volume or database file"
                return [DATA_IN_MEMORY.found(f"{message}, so its data is presumably lost in a restart")]
        return []

    def _has_storage(self, container: Container) -> bool:
        """Return whether a container seems to keep data in a store, on a volume, or in a database file of its own."""
        if _settings(container).names_store(store.name for store in self.profile.stores.values()):
            return True
        is_tmpfs = self._mounts(container)
        for mount in container.mounts:
            path = mount["Destination"]
            # A bind mount more often holds code or settings.
            holds_data = mount["Type"] == "volume" or may_hold_data({"name": "", "mountPath": path})
            if holds_data and mount.get("RW") and not is_tmpfs[path] and not LOG_OR_CACHE_FOLDER.search(path):
                return True
        changes = self.project.docker.get(f"containers/{container.id}/changes") or []
        return any(change["Path"].rpartition(".")[2] in DATABASE_SUFFIXES for change in changes)


def may_restart_any(effects: Effects, containers: Sequence[Container]) -> bool:
    """Return whether a fault may restart one of the containers.

    Docker restarts no unhealthy container. But a health check may kill its server, or another service may act on it.
    """
    if not effects.harms_pod:
        return False
    return any(container.health or not effects.silences_server for container in containers)


def _settings(container: Container) -> ContainerSettings:
    lines = [*container.command, *(f"{name}={value}" for name, value in container.environment.items())]
    working_directory = container.details["Config"].get("WorkingDir") or "/"
    return ContainerSettings(container.environment, "\n".join(lines), working_directory)


def _describe(name: str, path: str) -> str:
    return f'{path} of "{name}" is a tmpfs that may hold data, which a restart erases'
