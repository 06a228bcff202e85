"""The minimal server that a new pod runs until holdfast uploads the bundle: the agent's code and its dependencies.

The pod's manifest has the bundle's digest, so the pod runs no other code, whoever sends it.
"""

from __future__ import annotations

import asyncio
import base64
import gc
import hashlib
import io
import os
import platform
import sys
import zipfile
from collections.abc import Iterable
from importlib import import_module
from pathlib import Path
from typing import TYPE_CHECKING

from .endpoint import ApiResponse, AuthenticatedServer, json_response, parse_json_object

if TYPE_CHECKING:
    from .runs import AgentRuns

# All that the pod imports before it has the bundle.
FILES = ("__init__.py", "__main__.py", "bootstrap.py", "endpoint.py", "incoming.py", "pod_loop.py")
DIGEST_VARIABLE = "OBSERVER_BUNDLE"
STORE_MODULES = "store-modules.txt"  # in the bundle: a line for each module to import
NEEDS_BUNDLE, CANNOT_LOAD = 428, 424  # HTTP statuses; with either, the request was not executed
_AGENT_PACKAGE = "holdfast.observer.agent"  # its name in the bundle; the bootstrap is mounted under another


def digest_of(files: Iterable[tuple[str, bytes]]) -> str:
    """Return a hash of (path, content) pairs, which the caller must have sorted by path.

    Hashing the zip file instead would give a result that varies with the zlib version.
    """
    digest = hashlib.blake2b(digest_size=32)  # quicker than SHA-256, and every run hashes some megabytes
    for path, content in files:
        digest.update(f"{path}\0{len(content)}\0".encode())
        digest.update(content)
    return digest.hexdigest()


class Bootstrap(AuthenticatedServer):
    """Receives the code bundle in chunks at POST /bundle, and then forwards every request to the agent in it."""

    def __init__(self, folder: Path, digest: str, node: str, token: str) -> None:
        super().__init__(token)
        self._folder, self._digest, self._node = folder, digest, node
        self._unpacked = folder / "bundle"
        self._uploads: dict[str, dict[int, bytes]] = {}  # archive hash -> chunks by number; several runs may upload
        self._loading = asyncio.Lock()
        self._agent: AuthenticatedServer | None = None
        self._runs: AgentRuns | None = None
        self._import_error = ""
        self._watchdog: asyncio.Task[None] | None = None

    def resume(self) -> None:
        """Load the code bundle from the volume, if it was uploaded before the container restarted."""
        if self._unpacked.exists():
            self._load_agent()

    def close(self) -> None:
        """End all probe runs."""
        if self._runs:
            self._runs.close()

    async def handle_request(self, request: str, body: bytes) -> ApiResponse:
        """Handle a bundle upload, or forward the request to the agent. Respond with 428 while there is no bundle."""
        if request == "POST /bundle":
            try:
                async with self._loading:
                    await self._receive_chunk(body)
            except (KeyError, TypeError, ValueError, OSError, zipfile.BadZipFile) as error:
                return json_response(400, {"error": f"the code bundle was rejected ({type(error).__name__}: {error})"})
            return json_response(200, {"complete": bool(self._agent or self._import_error)})
        if self._agent:
            self._watchdog = self._watchdog or self._start_watchdog()
            return await self._agent.handle_request(request, body)
        if request == "POST /stop":  # from the janitor, which has no bundle to upload; no probe has run here
            return json_response(200, {"stopped": 0, "left": []})
        if self._import_error:
            return json_response(CANNOT_LOAD, {"error": self._import_error})
        needs = {"digest": self._digest, "python": platform.python_version(), "machine": platform.machine()}
        return json_response(NEEDS_BUNDLE, {"error": "the observer has not received its code bundle yet", **needs})

    def _start_watchdog(self) -> asyncio.Task[None]:
        watchdog = import_module(f"{_AGENT_PACKAGE}.watchdog").Watchdog(self._runs, os.environ)
        return asyncio.create_task(watchdog.run_forever())

    async def _receive_chunk(self, body: bytes) -> None:
        """Store one chunk of the uploaded bundle. After the last one, unpack the bundle and load the agent."""
        if self._agent or self._import_error:
            return
        chunk = parse_json_object(body)
        chunks = self._uploads.setdefault(chunk["archive"], {})
        chunks[int(chunk["number"])] = base64.b64decode(chunk["data"])
        if len(chunks) == chunk["of"]:
            archive = b"".join(data for _, data in sorted(self._uploads.pop(chunk["archive"]).items()))
            await asyncio.to_thread(self._unpack, archive)  # in a thread, so that the pod stays Ready
            self._uploads.clear()
            await asyncio.to_thread(self._load_agent)

    def _unpack(self, content: bytes) -> None:
        """Extract the zipped bundle atomically. Raises ValueError if its digest is not the expected one."""
        with zipfile.ZipFile(io.BytesIO(content)) as archive:
            if digest_of((path, archive.read(path)) for path in sorted(archive.namelist())) != self._digest:
                raise ValueError("its digest is not the one that this observer was installed for")
            unfinished = self._folder / "unfinished"
            archive.extractall(unfinished)
        unfinished.rename(self._unpacked)

    def _load_agent(self) -> None:
        """Import the agent and all store modules now, because a later import would delay running probes."""
        sys.path.insert(0, str(self._unpacked))
        os.environ["PYTHONPATH"] = str(self._unpacked)  # for the processes of probes
        try:
            server, runs = import_module(f"{_AGENT_PACKAGE}.server"), import_module(f"{_AGENT_PACKAGE}.runs")
        except Exception as error:  # reported in the response to the next request
            self._import_error = f"{type(error).__name__}: {error}"
            return
        unusable = import_module(f"{_AGENT_PACKAGE}.store_modules").preload(
            (self._unpacked / STORE_MODULES).read_text().split()
        )
        gc.collect()
        gc.freeze()  # or every full collection would walk all those modules, between two attempts
        self._runs = runs.AgentRuns(self._folder)
        self._agent = server.AgentServer(self._runs, self._node, self._token.decode(), unusable)
