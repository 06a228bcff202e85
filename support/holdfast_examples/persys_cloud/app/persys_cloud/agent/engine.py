"""A client for this server's container engine. The platform identifies its containers only by their labels."""

import contextlib
import json
import struct
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

import httpx
from ref_common.errors import ServiceError
from ref_common.sabotage import sabotaged

from persys_cloud.orders import Program, Resources

MANAGED, WORKLOAD, SPEC, SERVICES = "persys.managed", "workloadId", "persys.spec", "persys.services"
_DOCKER, _PODMAN = "/v1.41", "/v4.0.0/libpod"  # API prefixes; podman's native list is cheaper, and has exit codes
_REQUEST_TIMEOUT_S = 60.0
_PING_TIMEOUT_S = 0.8  # the agent's readiness probe times out after one second
_STOP_GRACE_S = 2
_FRAME_HEADER = struct.Struct(">4xI")  # precedes each chunk of a log: the stream type and the length
# Higher ulimits, or protection from the OOM killer, would need a capability that the engine may lack.
_UNPRIVILEGED_LIMITS = {
    "Ulimits": [{"Name": "nofile", "Soft": 1024, "Hard": 1024}, {"Name": "nproc", "Soft": 4096, "Hard": 4096}],
    "OomScoreAdj": 1000,
}


class ImageNotFound(Exception):
    """The container engine does not have the requested image. The message is the image's name."""


@dataclass(frozen=True)
class Container:
    """A container on this server. `services` is the number of containers that its workload should have."""

    id: str
    name: str
    workload_id: str
    spec: str
    services: int
    image: str
    state: str
    exit_code: int


def _parse_container(entry: Any) -> Container:
    """Convert an entry of podman's container list."""
    labels = entry["Labels"] or {}
    return Container(
        id=entry["Id"],
        name=entry["Names"][0],
        workload_id=labels.get(WORKLOAD, ""),
        spec=labels.get(SPEC, ""),
        services=int(labels.get(SERVICES, 1)),
        image=entry["Image"],
        state=entry["State"],
        exit_code=entry["ExitCode"],
    )


def _demultiplex(output: bytes) -> Iterator[bytes]:
    """Yield the payload of each frame in Docker's multiplexed log stream."""
    offset = 0
    while offset + _FRAME_HEADER.size <= len(output):
        (length,) = _FRAME_HEADER.unpack_from(output, offset)
        offset += _FRAME_HEADER.size + length
        yield output[offset - length : offset]


class Engine:
    """A client for the container engine. Methods raise `ServiceError` if it does not respond or returns an error."""

    def __init__(self, socket: str) -> None:
        # Keep-alive is off, so that the next request reaches an engine that has restarted.
        transport = httpx.AsyncHTTPTransport(uds=socket, limits=httpx.Limits(max_keepalive_connections=0))
        self._client = httpx.AsyncClient(
            transport=transport, base_url="http://engine", timeout=_REQUEST_TIMEOUT_S, trust_env=False
        )

    async def ping(self) -> bool:
        """Return whether the container engine responds to a ping."""
        try:
            await self._request("GET", "/_ping", timeout=_PING_TIMEOUT_S)
        except ServiceError:
            return False
        return True

    async def containers(self, workload_id: str = "") -> list[Container]:
        """Return the containers of a workload, or of all workloads if no id is given."""
        filters = {"label": [f"{MANAGED}=true"]}
        if workload_id:
            filters["label"].append(f"{WORKLOAD}={workload_id}")
        if workload_id and sabotaged("name-fragment"):
            filters = {"name": [workload_id]}
        return await self.list_containers(filters)

    async def list_containers(self, filters: dict[str, list[str]]) -> list[Container]:
        """Return the running and stopped containers that match podman's `filters`, sorted by name."""
        query = {"all": "true", "filters": json.dumps(filters)}
        response = await self._request("GET", f"{_PODMAN}/containers/json", params=query)
        return sorted(map(_parse_container, response.json()), key=lambda container: container.name)

    async def create(self, name: str, program: Program, labels: dict[str, str], limits: Resources | None) -> str:
        """Create a container and its volumes without starting it, and return its id.

        Raise `ImageNotFound` if the image is missing.
        """
        if sabotaged("ignore-details"):
            program, limits = Program(image=program.image, command=program.command), None
        labels = {MANAGED: "true", **labels}
        volumes = [f"{labels[WORKLOAD]}_{volume}" for volume in program.volumes]
        for volume in volumes:
            await self._request(
                "POST", f"{_DOCKER}/volumes/create", json={"Name": volume.split(":")[0], "Labels": labels}
            )
        ports: dict[str, list[dict[str, str]]] = {}
        for mapping in program.ports:
            host_port, container_port = mapping.split(":")
            ports.setdefault(f"{container_port}/tcp", []).append({"HostPort": host_port})
        host_config = {**_UNPRIVILEGED_LIMITS, "Binds": volumes, "PortBindings": ports, "RestartPolicy": {"Name": "no"}}
        if limits:
            memory = limits.memory_usage * 2**20  # bytes
            host_config |= {"Memory": memory, "MemorySwap": memory, "NanoCpus": round(limits.cpu_usage * 10**9)}
        body = {
            "Image": program.image,
            "Cmd": program.command or None,
            "Env": [f"{variable}={value}" for variable, value in program.environment.items()],
            "Labels": labels,
            "HostConfig": host_config,
        }
        response = await self._request(
            "POST", f"{_DOCKER}/containers/create", missing_ok=True, params={"name": name}, json=body
        )
        if response.is_error:
            raise ImageNotFound(program.image)
        return str(response.json()["Id"])

    async def pull(self, image: str) -> None:
        """Pull an image and ignore errors.

        Engines report them inconsistently, and `create` detects a missing image.
        """
        with contextlib.suppress(ServiceError):
            await self._request("POST", f"{_DOCKER}/images/create", params={"fromImage": image})

    async def start(self, container: str) -> None:
        """Start a container, unless it is already running."""
        await self._request("POST", f"{_DOCKER}/containers/{container}/start")

    async def stop(self, container: str) -> None:
        """Stop a container gracefully, if it exists."""
        await self._request(
            "POST", f"{_DOCKER}/containers/{container}/stop", missing_ok=True, params={"t": _STOP_GRACE_S}
        )

    async def remove(self, container: str) -> None:
        """Stop and delete a container, if it exists."""
        await self.stop(container)
        await self._request("DELETE", f"{_DOCKER}/containers/{container}", missing_ok=True, params={"force": "true"})

    async def remove_volumes(self, workload_id: str) -> None:
        """Delete all volumes of a workload."""
        filters = json.dumps({"label": [f"{WORKLOAD}={workload_id}"]})
        response = await self._request("GET", f"{_DOCKER}/volumes", params={"filters": filters})
        for volume in response.json()["Volumes"] or ():
            await self._request("DELETE", f"{_DOCKER}/volumes/{volume['Name']}", missing_ok=True)

    async def output(self, container: str, lines: int) -> list[str]:
        """Return the last lines of a container's stdout and stderr."""
        query = {"stdout": "true", "stderr": "true", "tail": lines}
        response = await self._request("GET", f"{_DOCKER}/containers/{container}/logs", params=query)
        return b"".join(_demultiplex(response.content)).decode(errors="replace").splitlines()

    async def _request(self, method: str, path: str, missing_ok: bool = False, **options: Any) -> httpx.Response:
        """Call the engine's API. Raise `ServiceError` on any error, except for a 404 with `missing_ok`."""
        try:
            response = await self._client.request(method, path, **options)
        except httpx.TransportError:
            raise ServiceError(503, "engine_unavailable", "The container engine does not answer.") from None
        if response.is_error and not (missing_ok and response.status_code == httpx.codes.NOT_FOUND):
            raise ServiceError(503, "engine_unavailable", f"The container engine refuses: {response.text.strip()}")
        return response
