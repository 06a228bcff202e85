"""In the place of podman, which needs root and images: its answers, and the three images played in one process.

Called with the socket, the address at which ports are published, and a file in which containers outlive it.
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
START_S = 0.2  # that podman takes for a container


class Engine:
    """Containers by their ids, each with what it was created from."""

    def __init__(self, address: str, kept: Path) -> None:
        self._address, self._kept = address, kept
        self._containers, self._volumes = json.loads(kept.read_text()) if kept.exists() else ({}, {})
        self._running: dict[str, asyncio.Task[None]] = {}
        self._output: dict[str, list[str]] = {}
        self._events: list[dict[str, Any]] = []

    async def answer(self, request: Request) -> Response:
        """Any of its pages."""
        path, query = re.sub(r"^/v[\d.]+", "", request.url.path), request.query_params
        filters = json.loads(query.get("filters", "{}"))
        try:
            match request.method, path.split("/")[1:]:
                case "GET", ["_ping"]:
                    return Response("OK")
                case "GET", [*_, "containers", "json"]:
                    found = [one for one in self._containers.values() if _matches(one, filters)]
                    return JSONResponse([self._listed(one, "" if "libpod" in path else "/") for one in found])
                case "GET", ["events"]:
                    since = int(query["since"])
                    return Response("".join(f"{json.dumps(one)}\n" for one in self._events if one["time"] >= since))
                case "GET", ["volumes"]:
                    return JSONResponse({"Volumes": [one for one in self._volumes.values() if _matches(one, filters)]})
                case "POST", ["volumes", "create"]:
                    volume = await request.json()
                    return JSONResponse(self._volumes.setdefault(volume["Name"], volume), 201)
                case "DELETE", ["volumes", name]:
                    return Response(status_code=204 if self._volumes.pop(name, None) else 404)
                case "POST", ["containers", "create"]:
                    return self._create(query["name"], await request.json())
                case _, ["containers", name, *what]:
                    for one in [one for one in self._containers.values() if name in (one["Id"], one["Name"])]:
                        return await self._act(one, "".join(what), int(query.get("tail", 0)))
            return JSONResponse({"message": "no such thing"}, 404)
        finally:
            if request.method != "GET":
                self._kept.write_text(json.dumps([self._containers, self._volumes]))

    def _create(self, name: str, body: dict[str, Any]) -> Response:
        if body["Image"] not in (*PAGES, JOB):
            return JSONResponse({"message": "no such image"}, 404)
        if any(one["Name"] == name for one in self._containers.values()):
            return JSONResponse({"message": "that name is already in use"}, 500)
        made = {"Labels": {}, "Env": [], "Cmd": None, **body, "Id": secrets.token_hex(32), "Name": name, "code": None}
        self._containers[made["Id"]] = made
        return JSONResponse({"Id": made["Id"]}, 201)

    def _listed(self, one: dict[str, Any], slash: str) -> dict[str, Any]:
        state = "running" if one["Id"] in self._running else "created" if one["code"] is None else "exited"
        told = {"State": state, "Status": f"Exited ({one['code']}) just now" if state == "exited" else ""}
        return told | {"Names": [slash + one["Name"]], "ExitCode": one["code"] or 0} | one

    async def _act(self, one: dict[str, Any], what: str, tail: int) -> Response:
        if what == "json":
            host = {"NanoCpus": 0, "CpuQuota": 0, "CpuPeriod": 0, "Memory": 0, "CapAdd": [], "Privileged": False}
            mounts = [dict(zip(("Name", "Destination"), bind.split(":"), strict=True)) for bind in _binds(one)]
            host |= {"NetworkMode": "bridge", **one["HostConfig"]}
            return JSONResponse({"Config": one, "HostConfig": host, "Mounts": mounts})
        if what == "logs":
            lines = [f"{line}\n".encode() for line in self._output.get(one["Id"], [])[-tail:]]
            return Response(b"".join(struct.pack(">B3xI", 1, len(line)) + line for line in lines))
        if what == "start":
            await asyncio.sleep(START_S)
            if one["Id"] not in self._running:
                self._tell(one, "start")
                self._running[one["Id"]] = asyncio.create_task(self._live(one))
        elif task := self._running.get(one["Id"]):
            one["code"] = KILLED if what == "kill" else 0
            task.cancel()
            await asyncio.wait([task])
        if not what:
            self._containers.pop(one["Id"], None)
            self._output.pop(one["Id"], None)
        return Response(status_code=204)

    def _tell(self, one: dict[str, Any], action: str) -> None:
        actor = {"ID": one["Id"], "Attributes": one["Labels"]}
        self._events.append({"Action": action, "Actor": actor, "time": int(time.time()), "timeNano": time.time_ns()})

    async def _live(self, one: dict[str, Any]) -> None:
        try:
            one["code"] = await (self._work(one) if one["Image"] == JOB else self._serve(one))
        finally:
            self._tell(one, "die")
            del self._running[one["Id"]]

    async def _work(self, one: dict[str, Any]) -> int:
        if one["Cmd"]:  # it is shown, not run
            self._output[one["Id"]] = [" ".join(one["Cmd"])]
            return KILLED if "/dev/zero" in one["Cmd"] else 0
        told = {name: value for name, _, value in (variable.partition("=") for variable in one["Env"])}
        filling = ["0" * 999] * (int(told.get("PRINT_BYTES", 0)) // 1000)  # lines of 1,000 bytes
        numbered = [f"line {number + 1}" for number in range(int(told.get("PRINT_LINES", 0)))]
        self._output[one["Id"]] = [*filling, *numbered, "warn"]
        await asyncio.sleep(int(told.get("RUN_SECONDS", 0)))
        return int(told.get("EXIT_CODE", 0))

    async def _serve(self, one: dict[str, Any]) -> int:
        async def talk(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            path, _, query = (await reader.readuntil(b"\r\n\r\n")).decode().split(" ")[1].partition("?")
            volume = next((self._volumes[bind.split(":")[0]] for bind in _binds(one)), {})
            volume |= {"mark": query} if query else {}
            pages = {"/cgi-bin/env": "\n".join(one["Env"]), "/cgi-bin/volume": volume.get("mark", "")}
            text = pages.get(path, PAGES[one["Image"]])
            writer.write(f"HTTP/1.1 200 OK\r\ncontent-length: {len(text.encode())}\r\n\r\n{text}".encode())
            writer.close()

        with contextlib.ExitStack() as ending:
            for port in (port for ports in one["HostConfig"].get("PortBindings", {}).values() for port in ports):
                ending.callback((await asyncio.start_server(talk, self._address, int(port["HostPort"]))).close)
            return await asyncio.Future[int]()


def _binds(one: dict[str, Any]) -> list[str]:
    return list(one["HostConfig"].get("Binds", ()))


def _matches(one: dict[str, Any], filters: dict[str, list[str]]) -> bool:
    labels = {f"{name}={value}" for name, value in one["Labels"].items()}
    return labels >= set(filters.get("label", ())) and all(part in one["Name"] for part in filters.get("name", ()))


if __name__ == "__main__":
    pages = Route("/{path:path}", Engine(sys.argv[2], Path(sys.argv[3])).answer, methods=["GET", "POST", "DELETE"])
    uvicorn.run(Starlette(routes=[pages]), uds=sys.argv[1], log_level="error")
