"""Reaches the Docker daemon through Docker's own client, which knows about contexts, DOCKER_HOST, TLS and SSH."""

from __future__ import annotations

import contextlib
import json
import os
import re
import socket
import subprocess
import threading
import weakref
from collections.abc import Iterator, Mapping
from http.client import HTTPConnection, HTTPException
from typing import Any
from urllib.parse import urlencode

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.limits import api_timeout_s, extend_timeout
from holdfast.kube.errors import ApiError, NotFound, Unreachable
from holdfast.programs.commands import CommandFailed, run

_COMMAND_S = 60.0
_NOT_INSTALLED = 127
_MISSING = re.compile(r"(?i)no such (container|image|network|volume|object)")  # not: no such file, no such host


class DockerError(ApiError):
    """A call to Docker has failed. This says nothing about the system under test."""

    def __init__(self, message: str, status: int = 0) -> None:
        super().__init__(0, message, "")
        self.status = status
        self.refusal = Refusal(f"{message.rstrip('.')}.", "Check Docker with `docker version`.", ExitCode.NO_PLATFORM)


class NoSuchObject(DockerError, NotFound):
    """The container, image, network or volume does not exist."""


class DockerUnreachable(DockerError, Unreachable):
    """The daemon has not responded. The call may or may not have taken effect."""


class Docker:
    """A thread-safe client. It never retries a change."""

    def __init__(self) -> None:
        self._idle: list[_Connection] = []
        self._lock = threading.Lock()

    def run(
        self, *arguments: str, within: float = _COMMAND_S, stdin: bytes | None = None, check: bool = True
    ) -> subprocess.CompletedProcess[str]:
        """Run `docker` with these arguments. Raises DockerError at the timeout and, with `check`, if it fails."""
        try:
            result = run(["docker", *arguments], stdin=stdin, within=extend_timeout(within), check=False)
        except CommandFailed as failed:
            raise DockerUnreachable(f"`docker {arguments[0]}` failed: {failed.output}") from None
        if check and result.returncode:  # the other arguments may hold a secret
            message = " ".join(result.stderr.split()) or f"exit code {result.returncode}"
            error = NoSuchObject if _MISSING.search(message) else DockerError
            raise error(f"`docker {arguments[0]}` failed: {message}")
        return result

    def get(self, path: str, **query: Any) -> Any:
        """Return the JSON at a path of the Engine API, such as "containers/json". Raises DockerError.

        Use it to poll: a request on the open connection takes a millisecond, and starting the client takes fifty.
        """
        return json.loads(self.download(path, **query))

    def download(self, path: str, /, **query: Any) -> bytes:
        """Return the body at a path of the Engine API. Raises DockerError."""
        status, body = self._request(_target(path, query))
        if status >= 300:
            error = NoSuchObject if status == 404 else DockerError
            raise error(f"Docker answered {status} for {path}: {body.decode(errors='replace').strip()}", status)
        return body

    def stream(self, path: str, **query: Any) -> Iterator[Any]:
        """Subscribe to an endless response, such as "events". Its items end if the daemon does. Raises DockerError."""
        try:
            connection = _Connection()
            connection.request("GET", _target(path, query))
            response = connection.getresponse()
        except (OSError, HTTPException) as error:
            raise DockerUnreachable(f"Docker does not respond ({error})") from error
        connection.sock.settimeout(None)

        def items() -> Iterator[Any]:
            with contextlib.closing(connection), contextlib.suppress(OSError, HTTPException):
                yield from map(json.loads, response)

        return items()

    def require_daemon(self) -> str:
        """Return the daemon's version. Raises Refusal, with the remedy, if it cannot be used."""
        try:
            result = run(["docker", "version", "--format", "{{.Server.Version}}"], within=api_timeout_s())
        except CommandFailed as failed:
            raise _why_unusable(failed) from None
        return result.stdout.strip()

    def _request(self, target: str) -> tuple[int, bytes]:
        with self._lock:
            connection = self._idle.pop() if self._idle else None
        if connection and not connection.is_open:
            connection = None
        try:
            connection = connection or _Connection()
            connection.request("GET", target)
            response = connection.getresponse()
            body = response.read()
        except (OSError, HTTPException) as error:
            raise DockerUnreachable(f"Docker does not respond ({error})") from error
        with self._lock:
            self._idle.append(connection)
        return response.status, body


class _Connection(HTTPConnection):
    """A connection through `docker system dial-stdio`, which ends when this process closes it or dies."""

    auto_open = 0

    def __init__(self) -> None:
        super().__init__("docker")
        ours, theirs = socket.socketpair()
        with theirs:
            self._client = subprocess.Popen(
                ["docker", "system", "dial-stdio"],
                stdin=theirs.fileno(),
                stdout=theirs.fileno(),
                stderr=subprocess.DEVNULL,
                start_new_session=True,  # clean-ups need it after Ctrl-C
            )
        ours.settimeout(api_timeout_s())
        self.sock = ours
        weakref.finalize(self, _hang_up, ours, self._client, os.getpid())

    @property
    def is_open(self) -> bool:
        return self.sock is not None and self._client.poll() is None


def _target(path: str, query: Mapping[str, Any]) -> str:
    encoded = {name: value if isinstance(value, str) else json.dumps(value) for name, value in query.items()}
    return f"/{path}?{urlencode(encoded)}"


def _hang_up(connection: socket.socket, client: subprocess.Popen[bytes], owner: int) -> None:
    connection.close()
    if os.getpid() == owner:
        client.kill()
        client.wait()


def _why_unusable(failed: CommandFailed) -> Refusal:
    if failed.code == _NOT_INSTALLED:
        return Refusal("The program `docker` is not installed.", "Install Docker with Compose.", ExitCode.NO_PLATFORM)
    if "permission denied" in failed.output.lower():
        remedy = "Join the group `docker` with `sudo usermod -aG docker $USER`, and log in again."
        return Refusal("You do not have permission to use Docker.", remedy, ExitCode.NO_PLATFORM)
    remedy = "Start Docker Desktop, or the daemon with `sudo systemctl start docker`."
    if host := os.environ.get("DOCKER_HOST"):
        remedy = f"Start Docker at {host}, or correct DOCKER_HOST."
    cause = " ".join(failed.output.split()).removesuffix(" Is the docker daemon running?").rstrip(".")
    return Refusal(f"Docker does not respond: {cause}.", remedy, ExitCode.NO_PLATFORM)
