"""For the tests of all reference systems: their programs run as in their images, with nothing else of the project."""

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
from typing import TypeVar

import httpx

COMMON = Path(__file__).parent
HERE = "127.0.0.1"
PYTHON = Path(sys.base_prefix, "bin", "python3")  # the one of the tests would bring their packages along
LONGEST_S = 60.0  # for a program to start or to end on a busy machine; a second is usual
LOOK_S = 0.05  # between two looks at something that takes its time
_SHARED = Path(sys.prefix, "reference-packages")  # installed and compiled once for all workers of pytest
_FIRST_PORT, _PORTS, _WORKERS = 12_000, 1000, 20  # below 32768, from where Linux takes those of outgoing connections
_WORKER = int(os.environ.get("PYTEST_XDIST_WORKER", "gw0").removeprefix("gw")) % _WORKERS
_ports = cycle(range(_FIRST_PORT + _WORKER * _PORTS, _FIRST_PORT + (_WORKER + 1) * _PORTS))
T = TypeVar("T")


def free_port() -> int:
    """A port that is free now, and stays so until its program has started: no other worker or connection gets it."""
    for port in islice(_ports, _PORTS):
        with suppress(OSError), socket.create_server(("", port)):
            return port
    raise OSError("no port is free")


def until(look: Callable[[], T], within_s: float = LONGEST_S) -> T:
    """What a look finds as soon as it finds something; a service that cannot be reached counts as not yet."""
    deadline = time.monotonic() + within_s
    while True:
        with suppress(httpx.TransportError):
            if found := look():
                return found
        assert time.monotonic() < deadline, f"nothing was found within {within_s} s"
        time.sleep(LOOK_S)


def surroundings(*lists: Path) -> dict[str, str]:
    """Variables for programs of the image `services`, and of one built upon it with further lists of packages."""
    packages = [_installed(one) for one in (COMMON / "requirements" / "services.txt", *lists)]
    return {
        "PATH": os.environ["PATH"],
        "PYTHONPATH": ":".join(map(str, [*packages, COMMON])),
        "PYTHONPYCACHEPREFIX": str(_SHARED / "compiled"),  # the next program starts sooner; the project stays clean
    }


@cache
def _installed(requirements: Path) -> Path:
    uv = os.environ.get("UV") or shutil.which("uv")
    assert uv, "uv is missing: run the tests with `.ci/uv run pytest`"
    folder = _SHARED / hashlib.sha256(requirements.read_bytes()).hexdigest()[:12]
    flags = ["--quiet", "--no-deps", "--only-binary", ":all:", "--no-compile-bytecode"]
    # uv locks the folder, and leaves alone what is installed there.
    subprocess.run(
        [uv, "pip", "install", *flags, "--python", PYTHON, "--target", folder, "-r", requirements], check=True
    )
    return folder
