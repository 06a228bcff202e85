"""The container engine of this server. Containers of the platform are known by their labels, and by nothing else."""

import contextlib
import json
import struct
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

import httpx
from ref_common.errors import Refusal
from ref_common.sabotage import sabotaged

from persys_cloud.orders import Program, Resources

MANAGED, WORKLOAD, SPEC, SERVICES = "persys.managed", "workloadId", "persys.spec", "persys.services"
_DOCKER, _PODMAN = "/v1.41", "/v4.0.0/libpod"  # its two sets of pages; podman's own list is cheaper, and has exit codes
_WORK_S = 60.0  # for anything that the engine is asked to do
_PING_S = 0.8  # who asks whether the agent is ready waits for one second
_STOP_S = 2  # between the request to end and the end
_FRAME = struct.Struct(">4xI")  # before each piece of output: its stream, and its length
# Raising a limit, or protecting a process from the lack of memory, needs a capability that the engine may lack.
_MODEST = {
    "Ulimits": [{"Name": "nofile", "Soft": 1024, "Hard": 1024}, {"Name": "nproc", "Soft": 4096, "Hard": 4096}],
    "OomScoreAdj": 1000,
}


class NoImage(Exception):
    """The engine does not have an image."""


@dataclass(frozen=True)
class Container:
    """One container; `services` is the number that its workload has."""

    id: str
    name: str
    workload_id: str
    spec: str
    services: int
    image: str
    state: str
    exit_code: int


def _container(told: Any) -> Container:
    labels = told["Labels"] or {}
    known = (labels.get(WORKLOAD, ""), labels.get(SPEC, ""), int(labels.get(SERVICES, 1)))
    return Container(told["Id"], told["Names"][0], *known, told["Image"], told["State"], told["ExitCode"])


def _pieces(output: bytes) -> Iterator[bytes]:
    at = 0
    while at + _FRAME.size <= len(output):
        (length,) = _FRAME.unpack_from(output, at)
        at += _FRAME.size + length
        yield output[at - length : at]


class Engine:
    """Every call raises Refusal when the engine does not answer, or refuses."""

    def __init__(self, socket: str) -> None:
        # No connection is kept: the next one finds an engine that was started again.
        way = httpx.AsyncHTTPTransport(uds=socket, limits=httpx.Limits(max_keepalive_connections=0))
        self._client = httpx.AsyncClient(transport=way, base_url="http://engine", timeout=_WORK_S, trust_env=False)

    async def answers(self) -> bool:
        """Whether it is there."""
        try:
            await self._ask("GET", "/_ping", timeout=_PING_S)
        except Refusal:
            return False
        return True

    async def containers(self, workload_id: str = "") -> list[Container]:
        """Those of a workload, or of all workloads."""
        filters = {"label": [f"{MANAGED}=true", *([f"{WORKLOAD}={workload_id}"] if workload_id else [])]}
        if workload_id and sabotaged("name-fragment"):
            filters = {"name": [workload_id]}
        return await self.listed(filters)

    async def listed(self, filters: dict[str, list[str]]) -> list[Container]:
        """All that match, running or not, in the order of their names."""
        query = {"all": "true", "filters": json.dumps(filters)}
        found = await self._ask("GET", f"{_PODMAN}/containers/json", params=query)
        return sorted(map(_container, found.json()), key=lambda one: one.name)

    async def create(self, name: str, program: Program, labels: dict[str, str], limits: Resources | None) -> str:
        """A container that does not run yet, with its volumes; its id. Raises NoImage."""
        if sabotaged("ignore-details"):
            program, limits = Program(image=program.image, command=program.command), None
        labels = {MANAGED: "true", **labels}
        volumes = [f"{labels[WORKLOAD]}_{volume}" for volume in program.volumes]
        for volume in volumes:
            await self._ask("POST", f"{_DOCKER}/volumes/create", json={"Name": volume.split(":")[0], "Labels": labels})
        ports: dict[str, list[dict[str, str]]] = {}
        for host, inner in (port.split(":") for port in program.ports):
            ports.setdefault(f"{inner}/tcp", []).append({"HostPort": host})
        host_side = {**_MODEST, "Binds": volumes, "PortBindings": ports, "RestartPolicy": {"Name": "no"}}
        if limits:
            memory = limits.memory_usage * 2**20  # bytes
            host_side |= {"Memory": memory, "MemorySwap": memory, "NanoCpus": round(limits.cpu_usage * 10**9)}
        body = {
            "Image": program.image,
            "Cmd": program.command or None,
            "Env": [f"{variable}={value}" for variable, value in program.environment.items()],
            "Labels": labels,
            "HostConfig": host_side,
        }
        made = await self._ask("POST", f"{_DOCKER}/containers/create", may_lack=True, params={"name": name}, json=body)
        if made.is_error:
            raise NoImage(program.image)
        return str(made.json()["Id"])

    async def pull(self, image: str) -> None:
        """Try to fetch an image. Engines tell of a failure in many ways: whether it is there, `create` tells."""
        with contextlib.suppress(Refusal):
            await self._ask("POST", f"{_DOCKER}/images/create", params={"fromImage": image})

    async def start(self, container: str) -> None:
        """One that runs is left alone."""
        await self._ask("POST", f"{_DOCKER}/containers/{container}/start")

    async def stop(self, container: str) -> None:
        """It is asked to end first."""
        await self._ask("POST", f"{_DOCKER}/containers/{container}/stop", may_lack=True, params={"t": _STOP_S})

    async def remove(self, container: str) -> None:
        """Whether it runs or not."""
        await self.stop(container)
        await self._ask("DELETE", f"{_DOCKER}/containers/{container}", may_lack=True, params={"force": "true"})

    async def remove_volumes(self, workload_id: str) -> None:
        """All of a workload."""
        filters = json.dumps({"label": [f"{WORKLOAD}={workload_id}"]})
        for one in (await self._ask("GET", f"{_DOCKER}/volumes", params={"filters": filters})).json()["Volumes"] or ():
            await self._ask("DELETE", f"{_DOCKER}/volumes/{one['Name']}", may_lack=True)

    async def output(self, container: str, lines: int) -> list[str]:
        """The last lines of both streams."""
        query = {"stdout": "true", "stderr": "true", "tail": lines}
        told = await self._ask("GET", f"{_DOCKER}/containers/{container}/logs", params=query)
        return b"".join(_pieces(told.content)).decode(errors="replace").splitlines()

    async def _ask(self, method: str, path: str, may_lack: bool = False, **options: Any) -> httpx.Response:
        try:
            answer = await self._client.request(method, path, **options)
        except httpx.TransportError:
            raise Refusal(503, "engine_unavailable", "The container engine does not answer.") from None
        if answer.is_error and not (may_lack and answer.status_code == httpx.codes.NOT_FOUND):
            raise Refusal(503, "engine_unavailable", f"The container engine refuses: {answer.text.strip()}")
        return answer
