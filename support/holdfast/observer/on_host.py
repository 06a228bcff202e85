"""Starts the observer's agent on the machine that runs holdfast, and calls it over loopback."""

from __future__ import annotations

import contextlib
import json
import secrets
import subprocess
import sys
import time
from collections.abc import Mapping
from http.client import HTTPConnection, HTTPException
from typing import Any

from holdfast.observer.agent import TOKEN_HEADER
from holdfast.observer.clock import ClockReading, read_clock
from holdfast.observer.run import ObserverError

_OVERHEAD_S = 10.0  # added to a query's timeout, because the machine may be busy


class HostAgent:
    """An agent in a local subprocess. It has its own session, so it survives Ctrl-C until the scenario's clean-up."""

    node = "this machine"

    def __init__(self) -> None:
        """Start the agent's process, and wait for it to report its port. Raises `ObserverError`."""
        self._token = secrets.token_hex(16)
        command, pipe = [sys.executable, "-P", "-m", "holdfast.observer.host_program"], subprocess.PIPE
        try:
            self._process = subprocess.Popen(command, stdin=pipe, stdout=pipe, bufsize=0, start_new_session=True)
        except OSError as error:
            raise ObserverError(f"the observer cannot be started on {self.node}: {error}") from error
        assert self._process.stdin
        assert self._process.stdout
        try:
            self._process.stdin.write(f"{self._token}\n".encode())
            with self._process.stdout as stdout:
                self._port = int(stdout.readline())
        except (OSError, ValueError) as error:
            self.close()
            raise ObserverError(f"the observer's process on {self.node} exited during start-up") from error

    @property
    def has_ended(self) -> bool:
        """Whether the local observer subprocess has exited."""
        return self._process.poll() is not None

    def close(self) -> None:
        """Stop the agent's process, and with it all its probe runs."""
        assert self._process.stdin
        self._process.stdin.close()
        with contextlib.suppress(subprocess.TimeoutExpired):
            self._process.wait(_OVERHEAD_S)
        self._process.kill()

    def call(self, method: str, path: str, body: dict[str, Any] | None, within: float) -> dict[str, Any]:
        """Send a JSON request to the agent's API, and return the parsed response. Raises `ObserverError`."""
        result: dict[str, Any] = json.loads(self._send(method, path, body, within))
        return result

    def ask(self, question: Mapping[str, Any], within: float) -> dict[str, Any]:
        """Run one raw query, such as an HTTP request, on the local agent. Raises `ObserverError`."""
        return self.call("POST", "ask", {**question, "within": within}, within + _OVERHEAD_S)

    def lines(self, run: str, start: int, within: float) -> bytes:
        """Return a chunk of the named run's journal, from byte offset `start`. Raises `ObserverError`."""
        return self._send("GET", f"runs/{run}/lines?from={start}", None, within)

    def clock(self) -> ClockReading:
        """Measure the offset of the agent's clock from this process's. Raises `ObserverError`."""
        return read_clock(lambda: float(self.call("GET", "clock", None, _OVERHEAD_S)["now"]), time.monotonic)

    def _send(self, method: str, path: str, body: dict[str, Any] | None, within: float) -> bytes:
        """Send a request over loopback, and return the body. It uses http.client, which ignores proxy variables."""
        try:
            with contextlib.closing(HTTPConnection("127.0.0.1", self._port, timeout=within)) as connection:
                connection.request(method, f"/{path}", json.dumps(body or {}), {TOKEN_HEADER: self._token})
                response = connection.getresponse()
                content = response.read()
        except (OSError, HTTPException) as error:
            raise ObserverError(f"the observer on {self.node} cannot be reached: {error}") from error
        if response.status >= 300:
            raise ObserverError(
                f"the observer on {self.node} returned HTTP {response.status}: {content[:200].decode()}"
            )
        return content
