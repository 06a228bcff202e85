"""The janitor's readiness probe."""

from __future__ import annotations

import contextlib
import socket
import sys
import time
from collections.abc import Callable

from .api import TROUBLE
from .polling import Janitor

READY_PORT = 8089  # of the readiness probe in the manifest
FRESH_S = 60.0  # how long a successful poll counts; one that reverts may wait for several commands


class Readiness:
    """Serves the kubelet's readiness probe: whether the last poll was successful and recent."""

    def __init__(self, now: Callable[[], float] = time.monotonic) -> None:
        self._now, self._until = now, float("-inf")

    def look(self, janitor: Janitor) -> None:
        """One poll; logs a failure."""
        try:
            janitor.look()
        except TROUBLE as error:
            self._until = float("-inf")
            sys.stderr.write(f"could not look: {type(error).__name__}: {error}\n")
        else:
            self._until = self._now() + FRESH_S

    def serve(self, listening: socket.socket) -> None:
        """Answers every request with 200 or 503, until the socket is closed."""
        while listening.fileno() >= 0:
            with contextlib.suppress(OSError), listening.accept()[0] as line:
                line.settimeout(1.0)  # seconds: the kubelet sends its request at once
                line.recv(4096)  # bytes: all of it
                status = "200 OK" if self._now() < self._until else "503 Service Unavailable"
                line.sendall(f"HTTP/1.1 {status}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n".encode())
