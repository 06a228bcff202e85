"""Starts the observer's agent on the machine that runs holdfast, and calls it over loopback."""

from __future__ import annotations

import contextlib
import json
import secrets
import subprocess
import sys
from http.client import HTTPConnection, HTTPException
from typing import Any

from holdfast.observer.agent import TOKEN_HEADER
from holdfast.observer.agent_client import OVERHEAD_S, Agent
from holdfast.observer.run import ObserverError


class HostAgent(Agent):
    """An agent in a local subprocess. It has its own session, so it survives Ctrl-C until the scenario's clean-up."""

    def __init__(self) -> None:
        """Start the agent's process, and wait for it to report its port. Raises `ObserverError`."""
        super().__init__("this machine")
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
            self._process.wait(OVERHEAD_S)
        self._process.kill()

    def _exchange(self, method: str, path: str, body: dict[str, Any] | None, within: float) -> tuple[int, bytes]:
        """Send a request over loopback. It uses http.client, which ignores proxy variables."""
        try:
            with contextlib.closing(HTTPConnection("127.0.0.1", self._port, timeout=within)) as connection:
                connection.request(method, f"/{path}", json.dumps(body or {}), {TOKEN_HEADER: self._token})
                response = connection.getresponse()
                return response.status, response.read()
        except (OSError, HTTPException) as error:
            raise ObserverError(f"the observer on {self.node} cannot be reached: {error}") from error
