"""Test helpers that run the examples' services with only the packages that their images have."""

from __future__ import annotations

import hashlib
import os
import shutil
import socket
import subprocess
import sys
import time
from collections.abc import Callable
from contextlib import suppress
from functools import cache
from itertools import cycle, islice
from pathlib import Path

import httpx

COMMON = Path(__file__).parent
LOOPBACK_IP = "127.0.0.1"
PYTHON = Path("/usr/bin/python3")  # Debian's, as in the images
PROCESS_TIMEOUT_S = 60.0  # for a process to start or exit on a busy machine; it usually takes a second
POLL_INTERVAL_S = 0.05  # the poll interval
_PACKAGE_CACHE = Path(sys.prefix, "reference-packages")  # installed and compiled once for all pytest workers
_FIRST_PORT = 12_000  # all ports stay below 32768, where Linux's ephemeral ports begin
_PORTS_PER_WORKER = 1000
_MAX_WORKERS = 20
_WORKER_INDEX = int(os.environ.get("PYTEST_XDIST_WORKER", "gw0").removeprefix("gw")) % _MAX_WORKERS
_ports = cycle(
    range(_FIRST_PORT + _WORKER_INDEX * _PORTS_PER_WORKER, _FIRST_PORT + (_WORKER_INDEX + 1) * _PORTS_PER_WORKER)
)


def free_port() -> int:
    """Return a free port from this pytest worker's range, which no other worker or outgoing connection can take."""
    for port in islice(_ports, _PORTS_PER_WORKER):
        with suppress(OSError), socket.create_server(("", port)):
            return port
    raise OSError(f"all {_PORTS_PER_WORKER} ports of this pytest worker are in use")


def until[T](poll: Callable[[], T], within_s: float = PROCESS_TIMEOUT_S) -> T:
    """Call `poll` until it returns a truthy value, and return that. Retry after HTTP transport errors too."""
    deadline = time.monotonic() + within_s
    while True:
        with suppress(httpx.TransportError):
            if result := poll():
                return result
        assert time.monotonic() < deadline, f"the condition was not met within {within_s} s"
        time.sleep(POLL_INTERVAL_S)


def image_environment(*requirements_files: Path) -> dict[str, str]:
    """Install the packages of the `services` image and of these files, and return an environment that uses them."""
    packages = [_install_requirements(file) for file in (COMMON / "requirements" / "services.txt", *requirements_files)]
    return {
        "PATH": os.environ["PATH"],
        "PYTHONPATH": ":".join(map(str, [*packages, COMMON])),
        "PYTHONPYCACHEPREFIX": str(_PACKAGE_CACHE / "compiled"),  # for faster starts without .pyc files in the repo
    }


@cache
def _install_requirements(requirements: Path) -> Path:
    """Install a requirements file into a cached folder of its own, and return the folder."""
    uv = os.environ.get("UV") or shutil.which("uv")
    assert uv, "uv is missing: run the tests with `.ci/uv run pytest`"
    folder = _PACKAGE_CACHE / hashlib.sha256(requirements.read_bytes()).hexdigest()[:12]
    flags = ["--quiet", "--no-deps", "--only-binary", ":all:", "--no-compile-bytecode"]
    # uv locks the folder, and skips packages that are already installed.
    subprocess.run(
        [uv, "pip", "install", *flags, "--python", PYTHON, "--target", folder, "-r", requirements], check=True
    )
    return folder
