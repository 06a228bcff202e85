"""The entry point of the observer's pod: starts the bootstrap server with settings from the environment."""

from __future__ import annotations

import asyncio
import os
import signal
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from .bootstrap import DIGEST_VARIABLE, Bootstrap
from .pod_loop import PodLoop

_DNS_THREADS = 256  # concurrent DNS lookups: with DNS down each hangs for seconds, and 60 start per second
_THREAD_STACK_BYTES = 1024 * 1024  # bytes per thread, enough for an import or a blocking client


async def main() -> None:
    """Run the agent's HTTP server until SIGTERM or SIGINT."""
    if not (token := os.environ.pop("OBSERVER_TOKEN", "")):  # removed, so that subprocesses do not inherit it
        raise SystemExit("OBSERVER_TOKEN is empty. Set it: without a token, the agent would accept anyone's requests.")
    threading.stack_size(_THREAD_STACK_BYTES)
    loop = asyncio.get_running_loop()
    loop.set_default_executor(ThreadPoolExecutor(_DNS_THREADS, "lookup"))
    folder = Path(os.environ.get("OBSERVER_DATA", "/var/lib/observer"))
    server = Bootstrap(folder, os.environ[DIGEST_VARIABLE], os.environ.get("NODE_NAME", ""), token)
    server.resume()
    listener = await server.serve(os.environ.get("OBSERVER_HOST", ""), int(os.environ.get("OBSERVER_PORT", "8088")))
    shutdown = asyncio.Event()
    for signal_number in (signal.SIGTERM, signal.SIGINT):
        loop.add_signal_handler(signal_number, shutdown.set)
    await shutdown.wait()
    listener.close()
    server.close()
    os._exit(0)  # a normal exit would wait for hanging DNS lookups


with asyncio.Runner(loop_factory=PodLoop) as runner:
    runner.run(main())
