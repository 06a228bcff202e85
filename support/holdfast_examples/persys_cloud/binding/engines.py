"""A client for the servers' container engines. It bypasses the platform, and calls the Docker API by pod exec."""

from __future__ import annotations

import json
import re
from collections.abc import Sequence
from dataclasses import dataclass
from itertools import product
from typing import Any, Protocol
from urllib.parse import urlencode

from holdfast import Installation, Pod, Unknown
from holdfast_examples.persys_cloud.binding.settings import AGENT, CloudSettings

_WORKLOAD_LABEL = "workloadId"
_REQUEST_TIMEOUT_S = 20.0  # an engine that is starting many containers is slow to list them
_STOP_GRACE_S = 1
# Higher ulimits, or protection from the OOM killer, would need a capability that the engine may lack.
_UNPRIVILEGED_LIMITS = {
    "Ulimits": [{"Name": name, "Soft": 1024, "Hard": 1024} for name in ("nofile", "nproc")],
    "OomScoreAdj": 1000,
}
_SUCCESS_STATUSES = (200, 201, 204, 304)  # 304: already in the requested state
# Podman cleans up after a container has stopped, and returns 500 if the platform has restarted it by then.
_STARTED_AGAIN = "is running or paused, refusing to clean up"
_API_URL = "http://engine/v1.41"
# Scenarios poll every engine several times a second. One exec per poll would use a whole core, so this loop stays open.
_READER_SCRIPT = r"""while read -r url; do curl -s --unix-socket "$1" -w ' %{http_code}' "$url"; printf '\0'; done"""
_READER_LIFETIME_S = "300"  # so that the loop ends even if holdfast is killed
_READ_TIMEOUT_S = 5.0
_READERS: dict[str, _Reader] = {}  # by pod UID
_IMAGES_FOUND: set[tuple[str, str]] = set()  # (pod UID, image), so that only a run's first scenario asks


class _Reader(Protocol):
    """A command that keeps running in a container, as `cluster.dialogue` returns it."""

    def ask(self, line: str, within: float, /) -> str | None:
        """Send a line to the command and return its output, or None if there is none in `within` seconds."""

    def close(self) -> None: ...


@dataclass(frozen=True, slots=True)
class Container:
    """A container on a server. `workload` is empty if the platform did not create it."""

    server: str
    id: str
    name: str
    workload: str
    running: bool
    exit_code: int | None = None
    ports: frozenset[int] = frozenset()  # published host ports


@dataclass(frozen=True, slots=True)
class ContainerEvent:
    """A container's `start` or `die` event, with its Unix time."""

    workload: str
    container: str
    action: str
    at: float


class Engines:
    """A client for all servers' container engines. Methods raise Unknown or ApiError if an engine does not respond."""

    def __init__(self, system: Installation, settings: CloudSettings) -> None:
        self._system, self._settings = system, settings
        self._is_podman: dict[str, bool] = {}  # by server

    def missing_images(self, *images: str) -> list[str]:
        """Return a message for each of these images that a server lacks."""
        missing = []
        for pod, image in product(self._agent_pods(), images):
            if (pod.uid, image) in _IMAGES_FOUND:
                continue
            if "Id" in json.loads(self._call_api(pod.name, "GET", f"/images/{image}/json", allowed_status=404)):
                _IMAGES_FOUND.add((pod.uid, image))
            else:
                missing.append(f"{pod.name} lacks {image}")
        return missing

    def servers(self) -> list[str]:
        """Return the names of the servers, which are those of the agent pods that are not terminating."""
        return [pod.name for pod in self._agent_pods()]

    def containers(self, prefix: str = "") -> list[Container]:
        """Return the running and stopped containers on all servers whose names start with `prefix`."""
        query = urlencode({"all": "true", "filters": json.dumps({"name": [prefix]} if prefix else {})})
        containers: list[Container] = []
        for server, text in self._get_from_all(f"/containers/json?{query}").items():
            containers.extend(_parse_container(server, entry) for entry in json.loads(text))
        return [container for container in containers if container.name.startswith(prefix)]  # engines match anywhere

    def events(self, since: float) -> list[ContainerEvent]:
        """Return all servers' container start and exit events since a Unix time, oldest first.

        An engine loses its events when it restarts.
        """
        query = urlencode({"since": int(since), "filters": json.dumps({"type": ["container"]})})
        events = []
        for pod in self._agent_pods():
            for line in self._get(pod, f"/events?{query}&{self._end_of_events(pod)}").splitlines():
                entry = json.loads(line)
                if entry["Action"] in ("start", "die"):
                    actor = entry["Actor"]
                    workload = actor["Attributes"].get(_WORKLOAD_LABEL, "")
                    events.append(ContainerEvent(workload, actor["ID"], entry["Action"], entry["timeNano"] / 1e9))
        return sorted(events, key=lambda event: event.at)

    def _end_of_events(self, pod: Pod) -> str:
        """Return the query parameter that makes an engine send its past events, and not wait for more.

        Docker ignores `stream`. With `until`, podman may stop before it has read its log.
        """
        if pod.name not in self._is_podman:
            self._is_podman[pod.name] = "Podman" in self._get(pod, "/version")
        return "stream=false" if self._is_podman[pod.name] else f"until={self._system.platform.timestamp():.3f}"

    def inspect(self, container: Container) -> Any:
        """Return the container's details, as `docker inspect` shows them."""
        return json.loads(self._call_api(container.server, "GET", f"/containers/{container.id}/json"))

    def volumes(self, prefix: str) -> list[tuple[str, str]]:
        """Return (server, volume name) for each volume whose name starts with `prefix`."""
        volumes = []
        for server, text in self._get_from_all("/volumes").items():
            for volume in json.loads(text)["Volumes"] or ():
                if volume["Name"].startswith(prefix):
                    volumes.append((server, volume["Name"]))
        return volumes

    def stop(self, container: Container) -> None:
        """Stop a container gracefully, as an administrator on the server would."""
        self._stop(container, _STOP_GRACE_S)

    def kill(self, container: Container) -> None:
        """Stop a container without a grace period.

        This avoids the API's `kill`, which waits to see the container stopped, and hangs if the platform restarts it
        first.
        """
        self._stop(container, 0)

    def _stop(self, container: Container, grace_s: int) -> None:
        """Stop a container. Ignore the error that podman returns if the platform has already restarted it."""
        try:
            self._call_api(container.server, "POST", f"/containers/{container.id}/stop?t={grace_s}")
        except Unknown as error:
            if _STARTED_AGAIN not in str(error):
                raise

    def delete(self, container: Container) -> None:
        """Delete a container even if it is running, and keep its volumes."""
        self._call_api(container.server, "DELETE", f"/containers/{container.id}?force=true", allowed_status=404)

    def delete_volume(self, server: str, name: str) -> None:
        """Delete an unused volume, if it exists."""
        self._call_api(server, "DELETE", f"/volumes/{name}", allowed_status=404)

    def run_unmanaged(self, server: str, name: str) -> None:
        """Start a web server container that the platform does not manage: it has none of the platform's labels."""
        self._call_api(
            server,
            "POST",
            f"/containers/create?name={name}",
            {"Image": self._settings.web_image, "HostConfig": _UNPRIVILEGED_LIMITS},
        )
        self._call_api(server, "POST", f"/containers/{name}/start")

    def disk_usage_kb(self) -> dict[str, int]:
        """Return the disk usage of each server's container engine, in kilobytes."""
        command = ["du", "-skx", self._settings.engine_storage]
        return {server: int(self._exec(server, command, check=False).split()[0]) for server in self.servers()}

    def _agent_pods(self) -> list[Pod]:
        """Return the agent pods that are not terminating, sorted by name."""
        return sorted((pod for pod in self._system.parts.pods(AGENT) if not pod.leaving), key=lambda pod: pod.name)

    def _get_from_all(self, target: str) -> dict[str, str]:
        """GET an API path from every container engine, and return the response bodies by server name."""
        return {pod.name: self._get(pod, target) for pod in self._agent_pods()}

    def _get(self, pod: Pod, target: str) -> str:
        """GET an API path from a pod's container engine through a long-lived exec session.

        If that fails, retry with a new exec, so that a broken session is not mistaken for a broken engine.
        """
        if not self._system.platform.is_kubernetes:  # only a cluster has such sessions
            return self._call_api(pod.name, "GET", target)
        if pod.uid not in _READERS:
            command = ["timeout", _READER_LIFETIME_S, "sh", "-c", _READER_SCRIPT, "sh", self._settings.engine_socket]
            _READERS[pod.uid] = self._system.cluster.dialogue(
                self._system.namespace, pod.name, command, self._settings.engine
            )
        output = _READERS[pod.uid].ask(_API_URL + target, _READ_TIMEOUT_S)
        if output and output.endswith(" 200"):
            return output.removesuffix(" 200")
        _READERS.pop(pod.uid).close()
        return self._call_api(pod.name, "GET", target)

    def _call_api(self, server: str, method: str, target: str, body: Any = None, allowed_status: int = 0) -> str:
        """Call a server's Docker API and return the response body. Raise Unknown if the status is an error."""
        body_args = ["--header", "content-type: application/json", "--data", json.dumps(body)] if body else []
        command = [
            "curl",
            "--silent",
            "--show-error",
            "--unix-socket",
            self._settings.engine_socket,
            "--request",
            method,
        ]
        output = self._exec(server, [*command, *body_args, "--write-out", "%{http_code}", _API_URL + target])
        text, status = output[:-3], int(output[-3:])  # a status has three digits
        if status not in (*_SUCCESS_STATUSES, allowed_status):
            path = target.partition("?")[0]
            raise Unknown(f"the container engine of {server} returned {status} for {method} {path}: {text.strip()}")
        return text

    def _exec(self, server: str, command: Sequence[str], *, check: bool = True) -> str:
        """Run a command in a server's engine container, and return its output.

        Raise Unknown if it prints nothing or, with `check`, exits with an error.
        """
        system = self._system
        result = system.platform.exec(
            system.namespace, server, command, container=self._settings.engine, within=_REQUEST_TIMEOUT_S
        )
        if not result.stdout or (check and result.code):
            raise Unknown(f"the container engine of {server} does not respond: {result.stderr.strip()}")
        return result.stdout


def _parse_container(server: str, entry: Any) -> Container:
    """Convert an entry of the Docker API's container list."""
    exited = re.match(r"Exited \((-?\d+)\)", entry["Status"])
    name = entry["Names"][0].lstrip("/")
    workload = (entry["Labels"] or {}).get(_WORKLOAD_LABEL, "")
    exit_code = int(exited[1]) if exited else None
    ports = frozenset(port.get("PublicPort") for port in entry.get("Ports") or ())
    return Container(server, entry["Id"], name, workload, entry["State"] == "running", exit_code, ports)
