"""Runs commands in containers like `kubectl exec`, with stdout, stderr, the exit code and a timeout."""

from __future__ import annotations

import contextlib
from collections.abc import Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from yaml import safe_load

from holdfast.base.limits import api_timeout_s
from holdfast.base.waiting import Deadline
from holdfast.kube.errors import ApiError, Unreachable

if TYPE_CHECKING:  # their packages are slow to import
    from holdfast.kube.streams import Stream
    from holdfast.kube.transport import ApiTransport

_PROTOCOLS = ("v5.channel.k8s.io", "v4.channel.k8s.io")  # the newest first
_STDOUT, _STDERR, _RESULT = 1, 2, 3  # channels


@dataclass(frozen=True, slots=True)
class ExecResult:
    """The output and exit code of a command."""

    stdout: str
    stderr: str
    code: int


def execute(
    transport: ApiTransport,
    namespace: str,
    pod: str,
    command: Sequence[str],
    container: str | None,
    stdin: bytes | None,
    within: float,
) -> ExecResult:
    """Run a command in a container, wait at most `within` seconds, and return its output and exit code.

    Raises Unreachable on a timeout, after which the command may still be running, and NotFound if the pod is gone.
    """
    deadline = Deadline(within + transport.travel_s)
    stream = _open_exec_stream(
        transport, namespace, pod, command, container, stdin is not None, min(api_timeout_s(), within)
    )
    try:
        stdin_broken = False
        if stdin is not None:
            try:
                stream.send(stdin, deadline, last=True, until=_RESULT)
            except ConnectionError:  # it exited without reading all input, and a blocked server may never disconnect
                stdin_broken = True
        while not (stdin_broken and stream.received[_RESULT]) and stream.receive(deadline):
            pass
    except OSError as error:
        if stream.received[_RESULT]:  # the result comes last, and the server may then disconnect abruptly
            pass
        elif isinstance(error, TimeoutError):
            detail = f"{command[0]} in {pod} was still running after {within:g} s"
            raise Unreachable(0, "command timed out", detail) from error
        else:
            raise Unreachable(0, "the stream to the container broke", f"{command[0]} in {pod}: {error}") from error
    finally:
        stream.close()
    out, err = (stream.received[channel].decode(errors="replace") for channel in (_STDOUT, _STDERR))
    return ExecResult(out, err, _exit_code(stream.received[_RESULT]))


class ExecSession:
    """A long-running command in a container, which responds to each input line with NUL-terminated text.

    Reusing one saves an exec per request, which costs more than most commands. Raises ApiError if it cannot start.
    """

    def __init__(
        self, transport: ApiTransport, namespace: str, pod: str, command: Sequence[str], container: str | None
    ) -> None:
        self._stream = _open_exec_stream(transport, namespace, pod, command, container, True, api_timeout_s())

    def ask(self, request: str, within: float) -> str | None:
        """Send one line and return the response. On a timeout or exit, close the session and return None."""
        deadline, received = Deadline(within), self._stream.received
        received.clear()
        with contextlib.suppress(OSError):
            self._stream.send(f"{request}\n".encode(), deadline)
            while self._stream.receive(deadline):
                if received[_STDOUT].endswith(b"\0"):
                    return received[_STDOUT][:-1].decode(errors="replace")
        self.close()
        return None

    def close(self) -> None:
        """Close the session. The command gets end-of-file on its stdin."""
        self._stream.close()


def _open_exec_stream(
    transport: ApiTransport,
    namespace: str,
    pod: str,
    command: Sequence[str],
    container: str | None,
    with_stdin: bool,
    within: float,
) -> Stream:
    """Start a command in a container, and return the WebSocket stream for its input and output."""
    query = [("command", argument) for argument in command]
    query += [("stdout", "true"), ("stderr", "true"), ("stdin", str(with_stdin).lower())]
    if container:
        query.append(("container", container))
    path = f"/api/v1/namespaces/{namespace}/pods/{pod}/exec"
    return transport.open_stream(path, query, _PROTOCOLS, within)


def _exit_code(result: bytearray) -> int:
    """Return the exit code from an exec's final Status. Raises ApiError if it has none, which is a server error."""
    status = safe_load(bytes(result) or b"{}") or {}
    if status.get("status") == "Success":
        return 0
    for cause in status.get("details", {}).get("causes", []):
        if cause.get("reason") == "ExitCode":
            return int(cause["message"])
    raise ApiError(500, "command did not run", str(status.get("message") or "the stream ended without an exit code"))
