"""Starts the bootstrap: python -m agent, settings from the environment."""

from __future__ import annotations

import asyncio
import os
import signal
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from .bootstrap import DIGEST_VARIABLE, Bootstrap

_LOOKUPS = 256  # concurrent DNS lookups: with DNS down each hangs for seconds, and 60 start per second
_STACK = 1024 * 1024  # bytes per thread, enough for an import or a blocking client


async def main() -> None:
    """Serves until SIGTERM or SIGINT."""
    if not (token := os.environ.pop("OBSERVER_TOKEN", "")):  # not for the processes of probes
        raise SystemExit("OBSERVER_TOKEN is empty: the agent would answer anybody.")
    threading.stack_size(_STACK)
    loop = asyncio.get_running_loop()
    loop.set_default_executor(ThreadPoolExecutor(_LOOKUPS, "lookup"))
    folder = Path(os.environ.get("OBSERVER_DATA", "/var/lib/observer"))
    server = Bootstrap(folder, os.environ[DIGEST_VARIABLE], os.environ.get("NODE_NAME", ""), token)
    server.resume()
    listening = await server.serve(os.environ.get("OBSERVER_HOST", ""), int(os.environ.get("OBSERVER_PORT", "8088")))
    ended = asyncio.Event()
    for number in (signal.SIGTERM, signal.SIGINT):
        loop.add_signal_handler(number, ended.set)
    await ended.wait()
    listening.close()
    server.close()
    os._exit(0)  # lookups that hang must not keep the process


asyncio.run(main())
