"""A Compose project as the daemon knows it. Compose labels each container, so this needs no Compose file."""

from __future__ import annotations

import contextlib
import threading
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any

from holdfast.platforms.compose.docker import Docker, NoSuchObject

PROJECT_LABEL = "com.docker.compose.project"
SERVICE_LABEL = "com.docker.compose.service"
CONFIG_LABEL = "com.docker.compose.config-hash"
# `docker compose run` makes one-off containers. An image that Compose has built has the two labels above, and passes
# them on to any container of it, but it lacks this one.
_REPLICA = "com.docker.compose.oneoff=False"
_IN_MEMORY = ("tmpfs", "ramfs")


@dataclass(frozen=True, slots=True, repr=False)
class Container:
    """One container at one moment. `details` is what `docker inspect` prints, including secrets."""

    details: Mapping[str, Any]

    def __repr__(self) -> str:
        return f"Container({self.name})"

    @property
    def id(self) -> str:
        return str(self.details["Id"])

    @property
    def name(self) -> str:
        return str(self.details["Name"]).removeprefix("/")

    @property
    def labels(self) -> Mapping[str, str]:
        return self.details["Config"].get("Labels") or {}

    @property
    def service(self) -> str:
        return self.labels.get(SERVICE_LABEL, "")

    @property
    def revision(self) -> str:
        """A short text that changes with the service's definition and with its image."""
        return self.labels.get(CONFIG_LABEL, "")[:6] + str(self.details["Image"]).removeprefix("sha256:")[:6]

    @property
    def environment(self) -> dict[str, str]:
        pairs = (text.partition("=") for text in self.details["Config"].get("Env") or [])
        return {name: value for name, _, value in pairs}

    @property
    def command(self) -> list[str]:
        """The entrypoint with its arguments."""
        return [self.details["Path"], *(self.details.get("Args") or [])]

    @property
    def status(self) -> str:
        """One of created, running, paused, restarting, removing, exited and dead."""
        return str(self.details["State"]["Status"])

    @property
    def health(self) -> str:
        """One of starting, healthy and unhealthy, or "" without a health check."""
        return str((self.details["State"].get("Health") or {}).get("Status", ""))

    @property
    def is_ready(self) -> bool:
        """Whether it runs, and passes its health check if it has one."""
        return self.status == "running" and self.health in ("", "healthy")

    @property
    def restart_policy(self) -> str:
        """One of no, always, unless-stopped and on-failure."""
        return str(self.details["HostConfig"]["RestartPolicy"]["Name"] or "no")

    @property
    def restarts(self) -> int:
        """How often its restart policy has restarted it. A manual start resets the count."""
        return int(self.details["RestartCount"])

    @property
    def finished_at(self) -> datetime:
        """When it last exited. That is in the year 1 if it never has."""
        return datetime.fromisoformat(self.details["State"]["FinishedAt"])

    @property
    def started_at(self) -> datetime:
        return datetime.fromisoformat(self.details["State"]["StartedAt"])

    @property
    def network_mode(self) -> str:
        """A network's name, or else host, none or container:<id>."""
        return str(self.details["HostConfig"]["NetworkMode"])

    @property
    def networks(self) -> Mapping[str, Mapping[str, Any]]:
        """Its endpoints by network name. There are none if it shares another container's network."""
        return self.details["NetworkSettings"].get("Networks") or {}

    @property
    def published_ports(self) -> dict[int, set[int]]:
        """The ports of Docker's host that lead to it, by its own port."""
        ports: dict[int, set[int]] = {}
        for own, bindings in (self.details["NetworkSettings"].get("Ports") or {}).items():
            for binding in bindings or ():
                ports.setdefault(int(own.partition("/")[0]), set()).add(int(binding["HostPort"]))
        return ports

    @property
    def mounts(self) -> list[Mapping[str, Any]]:
        return list(self.details.get("Mounts") or [])


class Project:
    """Reads the containers of one project. Its methods raise DockerError."""

    def __init__(self, docker: Docker, name: str) -> None:
        self.docker = docker
        self.name = name
        self._healthy_at: dict[str, datetime] = {}
        self._networks: dict[str, Mapping[str, Any]] = {}

    def containers(self, service: str = "") -> list[Container]:
        """Return the containers of one service or of all, by name. Stopped ones count, and one-off ones do not."""
        labels = [f"{PROJECT_LABEL}={self.name}", _REPLICA]
        if service:
            labels.append(f"{SERVICE_LABEL}={service}")
        containers = []
        for listed in self.docker.get("containers/json", all=True, filters={"label": labels}):
            with contextlib.suppress(NoSuchObject):  # it has just been removed
                containers.append(self._inspect(listed["Id"]))
        return sorted(containers, key=lambda container: container.name)

    def container(self, name_or_id: str) -> Container:
        """Return a container of this project. Raises NoSuchObject for any other."""
        container = self._inspect(name_or_id)
        label, _, value = _REPLICA.partition("=")
        if container.labels.get(PROJECT_LABEL) != self.name or container.labels.get(label) != value:
            raise NoSuchObject(f"{name_or_id} is not a container of the Compose project {self.name}")
        return container

    def network_owner(self, container: Container) -> Container:
        """Return the container whose network this one shares, as with `network_mode: service:NAME`, or else itself."""
        mode, _, other = container.network_mode.partition(":")
        if mode == "container":
            with contextlib.suppress(NoSuchObject):
                return self._inspect(other)
        return container

    def network(self, name: str) -> Mapping[str, Any]:
        """Return what `docker network inspect` printed when it was first asked, or {} if there is no such network."""
        if name not in self._networks:
            with contextlib.suppress(NoSuchObject):
                self._networks[name] = self.docker.get(f"networks/{name}")
        return self._networks.get(name, {})

    def is_in_memory(self, mount: Mapping[str, Any]) -> bool:
        """Return whether one of a container's `mounts` is a tmpfs, which a named volume can be too."""
        if mount["Type"] == "volume":
            return (self.docker.get(f"volumes/{mount['Name']}").get("Options") or {}).get("type") in _IN_MEMORY
        return bool(mount["Type"] == "tmpfs")

    def follow_health(self) -> None:
        """From now on, note when each container becomes healthy. Docker itself keeps no record of that."""
        filters = {"label": [f"{PROJECT_LABEL}={self.name}"], "event": ["health_status"]}
        events = self.docker.stream("events", filters=filters)

        def note_events() -> None:
            for event in events:
                if event["Action"] == "health_status: healthy":
                    self._healthy_at[event["Actor"]["ID"]] = datetime.fromtimestamp(event["timeNano"] / 1e9, UTC)

        threading.Thread(target=note_events, name="container health", daemon=True).start()

    def ready_since(self, container: Container) -> datetime:
        """Return when a ready container became so, or its start if that was before `follow_health`."""
        return max(container.started_at, self._healthy_at.get(container.id, container.started_at))

    def logs(
        self,
        container_id: str,
        *,
        since: datetime | None = None,
        until: datetime | None = None,
        tail: int | None = None,
        timestamps: bool = False,
    ) -> str:
        """Return what a container has printed on both streams, in order. The log goes on across its restarts."""
        options = [f"--{name}={time.isoformat()}" for name, time in (("since", since), ("until", until)) if time]
        result = self.docker.run("logs", "--timestamps", f"--tail={tail or 'all'}", *options, container_id)
        lines = sorted(filter(None, f"{result.stdout}\n{result.stderr}".split("\n")), key=lambda line: line[:30])
        return "".join(f"{line if timestamps else line.partition(' ')[2]}\n" for line in lines)

    def _inspect(self, name_or_id: str) -> Container:
        return Container(self.docker.get(f"containers/{name_or_id}/json"))
