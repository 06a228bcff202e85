"""A fake podman that simulates the three workload images in one process. The real one needs root and images.

Arguments: the API socket, the address on which to publish ports, and a file that keeps containers across restarts.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import re
import secrets
import struct
import sys
import time
from pathlib import Path
from typing import Any

import uvicorn
from starlette.applications import Starlette
from starlette.requests import Request
from starlette.responses import JSONResponse, Response
from starlette.routing import Route

PAGES = {"localhost/persys-web:1": "persys-web 1", "localhost/persys-web:2": "persys-web 2"}
JOB, KILLED = "localhost/persys-batch:1", 137  # 128 + SIGKILL
START_S = 0.2  # roughly how long podman takes to start a container


class Engine:
    """A fake container engine, which keeps each container's creation request by its id."""

    def __init__(self, address: str, state_file: Path) -> None:
        self._address, self._state_file = address, state_file
        self._containers, self._volumes = json.loads(state_file.read_text()) if state_file.exists() else ({}, {})
        self._running: dict[str, asyncio.Task[None]] = {}
        self._output: dict[str, list[str]] = {}
        self._events: list[dict[str, Any]] = []

    async def answer(self, request: Request) -> Response:
        """Handle any request to the engine's API, and save the state after a change."""
        path, query = re.sub(r"^/v[\d.]+", "", request.url.path), request.query_params
        filters = json.loads(query.get("filters", "{}"))
        try:
            match request.method, path.split("/")[1:]:
                case "GET", ["_ping"]:
                    return Response("OK")
                case "GET", [*_, "containers", "json"]:
                    matching = [container for container in self._containers.values() if _matches(container, filters)]
                    return JSONResponse(
                        [self._list_entry(container, "" if "libpod" in path else "/") for container in matching]
                    )
                case "GET", ["events"]:
                    since = int(query["since"])
                    return Response(
                        "".join(f"{json.dumps(event)}\n" for event in self._events if event["time"] >= since)
                    )
                case "GET", ["volumes"]:
                    return JSONResponse(
                        {"Volumes": [volume for volume in self._volumes.values() if _matches(volume, filters)]}
                    )
                case "POST", ["volumes", "create"]:
                    volume = await request.json()
                    return JSONResponse(self._volumes.setdefault(volume["Name"], volume), 201)
                case "DELETE", ["volumes", name]:
                    return Response(status_code=204 if self._volumes.pop(name, None) else 404)
                case "POST", ["containers", "create"]:
                    return self._create(query["name"], await request.json())
                case _, ["containers", name, *action]:
                    for container in self._containers.values():
                        if name in (container["Id"], container["Name"]):
                            return await self._handle_action(container, "".join(action), int(query.get("tail", 0)))
            return JSONResponse({"message": "no such thing"}, 404)
        finally:
            if request.method != "GET":
                self._state_file.write_text(json.dumps([self._containers, self._volumes]))

    def _create(self, name: str, body: dict[str, Any]) -> Response:
        """Create a container, or return podman's error for an unknown image or a duplicate name."""
        if body["Image"] not in (*PAGES, JOB):
            return JSONResponse({"message": "no such image"}, 404)
        if any(container["Name"] == name for container in self._containers.values()):
            return JSONResponse({"message": "that name is already in use"}, 500)
        created = {
            "Labels": {},
            "Env": [],
            "Cmd": None,
            **body,
            "Id": secrets.token_hex(32),
            "Name": name,
            "code": None,
        }
        self._containers[created["Id"]] = created
        return JSONResponse({"Id": created["Id"]}, 201)

    def _list_entry(self, container: dict[str, Any], name_prefix: str) -> dict[str, Any]:
        """Return a container's entry in the container list.

        Docker's API prefixes names with "/", and podman's does not.
        """
        if container["Id"] in self._running:
            state, status = "running", ""
        elif container["code"] is None:
            state, status = "created", ""
        else:
            state, status = "exited", f"Exited ({container['code']}) just now"
        names = [name_prefix + container["Name"]]
        return {"State": state, "Status": status, "Names": names, "ExitCode": container["code"] or 0} | container

    async def _handle_action(self, container: dict[str, Any], action: str, tail: int) -> Response:
        """Handle "json" (inspect), "logs", "start", "stop" or "kill" for a container. An empty action deletes it."""
        if action == "json":
            host = {"NanoCpus": 0, "CpuQuota": 0, "CpuPeriod": 0, "Memory": 0, "CapAdd": [], "Privileged": False}
            mounts = [dict(zip(("Name", "Destination"), bind.split(":"), strict=True)) for bind in _binds(container)]
            host |= {"NetworkMode": "bridge", **container["HostConfig"]}
            return JSONResponse({"Config": container, "HostConfig": host, "Mounts": mounts})
        if action == "logs":
            lines = [f"{line}\n".encode() for line in self._output.get(container["Id"], [])[-tail:]]
            return Response(b"".join(struct.pack(">B3xI", 1, len(line)) + line for line in lines))
        if action == "start":
            await asyncio.sleep(START_S)
            if container["Id"] not in self._running:
                self._record_event(container, "start")
                self._running[container["Id"]] = asyncio.create_task(self._run_container(container))
        elif task := self._running.get(container["Id"]):
            container["code"] = KILLED if action == "kill" else 0
            task.cancel()
            await asyncio.wait([task])
        if not action:
            self._containers.pop(container["Id"], None)
            self._output.pop(container["Id"], None)
        return Response(status_code=204)

    def _record_event(self, container: dict[str, Any], action: str) -> None:
        actor = {"ID": container["Id"], "Attributes": container["Labels"]}
        self._events.append({"Action": action, "Actor": actor, "time": int(time.time()), "timeNano": time.time_ns()})

    async def _run_container(self, container: dict[str, Any]) -> None:
        """Simulate a container until it exits or is stopped."""
        try:
            container["code"] = await (
                self._run_job(container) if container["Image"] == JOB else self._run_web_server(container)
            )
        finally:
            self._record_event(container, "die")
            del self._running[container["Id"]]

    async def _run_job(self, container: dict[str, Any]) -> int:
        """Simulate the job image, and return its exit code."""
        if container["Cmd"]:  # the command is only echoed, never executed
            self._output[container["Id"]] = [" ".join(container["Cmd"])]
            return KILLED if "/dev/zero" in container["Cmd"] else 0
        variables = {}
        for assignment in container["Env"]:
            name, _, value = assignment.partition("=")
            variables[name] = value
        filling = ["0" * 999] * (int(variables.get("PRINT_BYTES", 0)) // 1000)  # lines of 1,000 bytes
        numbered = [f"line {number + 1}" for number in range(int(variables.get("PRINT_LINES", 0)))]
        self._output[container["Id"]] = [*filling, *numbered, "warn"]
        await asyncio.sleep(int(variables.get("RUN_SECONDS", 0)))
        return int(variables.get("EXIT_CODE", 0))

    async def _run_web_server(self, container: dict[str, Any]) -> int:
        """Simulate the web server image on the container's published ports, until cancelled."""

        async def handle_connection(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            path, _, query = (await reader.readuntil(b"\r\n\r\n")).decode().split(" ")[1].partition("?")
            volume = next((self._volumes[bind.split(":")[0]] for bind in _binds(container)), {})
            if query:
                volume["mark"] = query
            pages = {"/cgi-bin/env": "\n".join(container["Env"]), "/cgi-bin/volume": volume.get("mark", "")}
            text = pages.get(path, PAGES[container["Image"]])
            writer.write(f"HTTP/1.1 200 OK\r\ncontent-length: {len(text.encode())}\r\n\r\n{text}".encode())
            writer.close()

        with contextlib.ExitStack() as exit_stack:
            for bindings in container["HostConfig"].get("PortBindings", {}).values():
                for binding in bindings:
                    server = await asyncio.start_server(handle_connection, self._address, int(binding["HostPort"]))
                    exit_stack.callback(server.close)
            return await asyncio.Future[int]()


def _binds(container: dict[str, Any]) -> list[str]:
    """Return a container's volume mounts, each as "name:/path"."""
    return list(container["HostConfig"].get("Binds", ()))


def _matches(resource: dict[str, Any], filters: dict[str, list[str]]) -> bool:
    """Return whether a container or a volume matches the label and name filters."""
    labels = {f"{name}={value}" for name, value in resource["Labels"].items()}
    return labels >= set(filters.get("label", ())) and all(part in resource["Name"] for part in filters.get("name", ()))


if __name__ == "__main__":
    pages = Route("/{path:path}", Engine(sys.argv[2], Path(sys.argv[3])).answer, methods=["GET", "POST", "DELETE"])
    uvicorn.run(Starlette(routes=[pages]), uds=sys.argv[1], log_level="error")
