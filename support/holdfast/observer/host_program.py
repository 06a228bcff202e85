"""The observer's agent as a process on the machine that runs holdfast.

It reads its token from stdin, prints its port on loopback, and ends when stdin closes: also after SIGKILL of the run.
"""

from __future__ import annotations

import asyncio
import contextlib
import os
import resource
import shutil
import signal
import sys
import tempfile
from pathlib import Path

from holdfast.observer.agent.runs import AgentRuns
from holdfast.observer.agent.server import AgentServer
from holdfast.observer.host_loop import HostLoop

_OPEN_FILES = 4096  # every hanging request holds a socket, and the default limit on macOS is 256


async def _serve(folder: Path) -> None:
    """Read the token from stdin, print the port, and serve the agent's API until stdin closes or SIGTERM arrives."""
    loop, parent = asyncio.get_running_loop(), asyncio.StreamReader()
    loop.add_signal_handler(signal.SIGTERM, parent.feed_eof)
    await loop.connect_read_pipe(lambda: asyncio.StreamReaderProtocol(parent), sys.stdin)
    if token := (await parent.readline()).decode().strip():
        server = await AgentServer(AgentRuns(folder), "", token).serve("127.0.0.1", 0)
        os.write(1, b"%d\n" % server.sockets[0].getsockname()[1])
        await parent.read()


def main() -> None:
    """Run the agent with a temporary folder for its journals, and remove that folder on exit."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    with contextlib.suppress(OSError, ValueError):
        resource.setrlimit(resource.RLIMIT_NOFILE, (max(soft, _OPEN_FILES), hard))
    folder = Path(tempfile.mkdtemp(prefix="holdfast-observer-"))
    try:
        HostLoop().run_until_complete(_serve(folder))
    finally:
        shutil.rmtree(folder, ignore_errors=True)
        os._exit(0)  # a normal exit would wait for hanging DNS lookups


if __name__ == "__main__":
    main()
