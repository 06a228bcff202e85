"""What a new pod runs until a run has sent it the bundle: the agent's code, the stores' modules and their packages.

The pod's manifest names the bundle by its digest, so the pod runs no other code, whoever sends it.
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

from .endpoint import Endpoint, Served, as_json, json_object

if TYPE_CHECKING:
    from .runs import Runs

FILES = ("__init__.py", "__main__.py", "bootstrap.py", "endpoint.py", "incoming.py")  # all that it imports
DIGEST_VARIABLE = "OBSERVER_BUNDLE"
STORE_MODULES = "store-modules.txt"  # in the bundle: a line for each module to import
NEEDS_BUNDLE, CANNOT_LOAD = 428, 424  # HTTP statuses; with either, the request was not executed
_AGENT = "holdfast.observer.agent"  # its name in the bundle; the bootstrap is mounted under another


def digest_of(files: Iterable[tuple[str, bytes]]) -> str:
    """Hashes paths and contents, given in the order of the paths. An archive's bytes vary with the zlib at hand."""
    digest = hashlib.blake2b(digest_size=32)  # quicker than SHA-256, and every run hashes some megabytes
    for path, content in files:
        digest.update(f"{path}\0{len(content)}\0".encode())
        digest.update(content)
    return digest.hexdigest()


class Bootstrap(Endpoint):
    """Takes the bundle in pieces by POST /bundle, and then hands every request to the agent in it."""

    def __init__(self, folder: Path, digest: str, node: str, token: str) -> None:
        super().__init__(token)
        self._folder, self._digest, self._node = folder, digest, node
        self._unpacked = folder / "bundle"
        self._uploads: dict[str, dict[int, bytes]] = {}  # archive -> its pieces by number; several runs may send
        self._loading = asyncio.Lock()
        self._agent: Endpoint | None = None
        self._runs: Runs | None = None
        self._failure = ""

    def resume(self) -> None:
        """Loads the bundle that the volume has kept over a restart of the container, if there is one."""
        if self._unpacked.exists():
            self._load()

    def close(self) -> None:
        """Ends all probe runs."""
        if self._runs:
            self._runs.close()

    async def answer(self, request: str, body: bytes) -> Served:
        if request == "POST /bundle":
            try:
                async with self._loading:
                    await self._receive(body)
            except (KeyError, TypeError, ValueError, OSError, zipfile.BadZipFile) as error:
                return as_json(400, {"error": f"the bundle was not taken ({type(error).__name__}: {error})"})
            return as_json(200, {"complete": bool(self._agent or self._failure)})
        if self._agent:
            return await self._agent.answer(request, body)
        if request == "POST /stop":  # the janitor's, who has no bundle; nothing has run here
            return as_json(200, {"stopped": 0, "left": []})
        if self._failure:
            return as_json(CANNOT_LOAD, {"error": self._failure})
        needs = {"digest": self._digest, "python": platform.python_version(), "machine": platform.machine()}
        return as_json(NEEDS_BUNDLE, {"error": "it has not been sent its code yet", **needs})

    async def _receive(self, body: bytes) -> None:
        if self._agent or self._failure:
            return
        piece = json_object(body)
        pieces = self._uploads.setdefault(piece["archive"], {})
        pieces[int(piece["number"])] = base64.b64decode(piece["data"])
        if len(pieces) == piece["of"]:
            archive = b"".join(data for _, data in sorted(self._uploads.pop(piece["archive"]).items()))
            await asyncio.to_thread(self._unpack, archive)  # in a thread, so that the pod stays Ready
            self._uploads.clear()
            await asyncio.to_thread(self._load)

    def _unpack(self, content: bytes) -> None:
        with zipfile.ZipFile(io.BytesIO(content)) as archive:
            if digest_of((path, archive.read(path)) for path in sorted(archive.namelist())) != self._digest:
                raise ValueError("it is not the one that this observer was installed for")
            archive.extractall(unfinished := self._folder / "unfinished")
        unfinished.rename(self._unpacked)

    def _load(self) -> None:
        """Imports everything before the first probe: a later import would delay the attempts of any run on this pod."""
        sys.path.insert(0, str(self._unpacked))
        os.environ["PYTHONPATH"] = str(self._unpacked)  # for the processes of probes
        try:
            server, runs = import_module(f"{_AGENT}.server"), import_module(f"{_AGENT}.runs")
        except Exception as error:  # the run must learn why
            self._failure = f"{type(error).__name__}: {error}"
            return
        unusable = import_module(f"{_AGENT}.store_modules").preload(
            (self._unpacked / STORE_MODULES).read_text().split()
        )
        gc.collect()
        gc.freeze()  # or every full collection would walk all those modules, between two attempts
        self._runs = runs.Runs(self._folder)
        self._agent = server.AgentServer(self._runs, self._node, self._token.decode(), unusable)
