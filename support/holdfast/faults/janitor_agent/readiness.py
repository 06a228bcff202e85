"""The janitor's readiness probe."""

from __future__ import annotations

import contextlib
import socket
import sys
import time
from collections.abc import Callable

from .api import REQUEST_ERRORS
from .polling import Janitor

READY_PORT = 8089  # must match the readiness probe in the manifest
FRESH_S = 60.0  # how long a successful poll keeps it Ready; the next poll may wait for several revert commands


class Readiness:
    """Serves the kubelet's readiness probe: whether the last poll was successful and recent."""

    def __init__(self, now: Callable[[], float] = time.monotonic) -> None:
        self._now = now
        self._ready_until = float("-inf")

    def poll(self, janitor: Janitor) -> None:
        """Run one poll of the janitor. Become Ready if it succeeds; otherwise log the error and become unready."""
        try:
            janitor.poll()
        except REQUEST_ERRORS as error:
            self._ready_until = float("-inf")
            sys.stderr.write(f"could not poll the API server: {type(error).__name__}: {error}\n")
        else:
            self._ready_until = self._now() + FRESH_S

    def serve(self, listener: socket.socket) -> None:
        """Respond to every request with 200 while ready and 503 otherwise, until the socket is closed."""
        while listener.fileno() >= 0:
            with contextlib.suppress(OSError), listener.accept()[0] as connection:
                connection.settimeout(1.0)  # seconds: the kubelet sends its request at once
                connection.recv(4096)  # enough for the whole request
                status = "200 OK" if self._now() < self._ready_until else "503 Service Unavailable"
                connection.sendall(f"HTTP/1.1 {status}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n".encode())
