"""The entry point of the observer's container: serves the agent's API on its standard streams.

A request is a line of JSON, and an empty object ends the agent. A response is a line with the request's id, its status
and its length, followed by that many bytes. The arguments are the run's name and the digest of its code bundle.
"""

from __future__ import annotations

import asyncio
import json
import os
import random
import socket
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, BinaryIO

from .bootstrap import Bootstrap
from .pod_loop import PodLoop

_DNS_THREADS = 256
_THREAD_STACK_BYTES = 1024 * 1024
_CLEAN_UP_S, _RETRY_S = 120.0, 2.0  # a store may first have to come back from a fault


class _ContainerLoop(PodLoop):
    """Spreads connections over a service's containers. Docker's DNS shuffles them, but glibc sorts them again."""

    async def getaddrinfo(self, host: Any, port: Any, **options: Any) -> Any:
        addresses = list(await super().getaddrinfo(host, port, **options))
        random.shuffle(addresses)
        return sorted(addresses, key=lambda address: address[0] != socket.AF_INET)


class _Server:
    """Handles requests concurrently. The streams have their own threads, so that they never delay a probe."""

    def __init__(self, agent: Bootstrap, output: BinaryIO) -> None:
        self._agent, self._output = agent, output
        self._loop = asyncio.get_running_loop()
        self._writer = ThreadPoolExecutor(1, "responses")

    def read_requests(self) -> bool:
        """Dispatch requests until the input ends. Return whether the run has announced that end."""
        for line in sys.stdin:
            if not line.endswith("\n"):
                break
            if not (message := json.loads(line)):
                return True
            asyncio.run_coroutine_threadsafe(self._respond(message), self._loop)
        return False

    async def _respond(self, message: dict[str, Any]) -> None:
        status, _, body = await self._agent.handle_request(message["request"], message["body"].encode())
        self._writer.submit(self._write, b"%d %d %d\n" % (message["id"], status, len(body)) + body)

    def _write(self, response: bytes) -> None:
        self._output.write(response)
        self._output.flush()


async def _clean_up(agent: Bootstrap, run: str) -> None:
    """Stop the traffic of a run that has died, and remove its test data."""
    async with asyncio.timeout(_CLEAN_UP_S):
        while (await agent.handle_request("POST /stop", json.dumps({"of": run}).encode()))[0] == 503:
            await asyncio.sleep(_RETRY_S)


async def main(run: str, digest: str) -> None:
    """Serve until the standard input ends."""
    threading.stack_size(_THREAD_STACK_BYTES)
    asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(_DNS_THREADS, "lookup"))
    output = os.fdopen(os.dup(1), "wb")
    os.dup2(2, 1)  # what a library prints must not get between the responses
    folder = Path("/tmp/observer")  # noqa: S108 - the container's own
    folder.mkdir()
    agent = Bootstrap(folder, digest, "", "")
    try:
        if not await asyncio.to_thread(_Server(agent, output).read_requests):
            await _clean_up(agent, run)
    finally:
        os._exit(0)  # a normal exit would wait for hanging DNS lookups


if __name__ == "__main__":
    with asyncio.Runner(loop_factory=_ContainerLoop) as runner:
        runner.run(main(*sys.argv[1:]))
