"""Commands inside running containers, with both streams, the exit code and a deadline."""

from __future__ import annotations

import contextlib
from collections.abc import Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from yaml import safe_load

from holdfast.base.limits import api_call_s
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
    """Runs a command and waits for its end, `within` seconds at most.

    Raises Unreachable when it did not end in time (it may still be running), NotFound when the pod is gone.
    """
    deadline = Deadline(within + transport.travel_s)
    stream = _open(transport, namespace, pod, command, container, stdin is not None, min(api_call_s(), within))
    try:
        cut_short = False
        if stdin is not None:
            try:
                stream.send(stdin, deadline, last=True, until=_RESULT)
            except ConnectionError:  # it ended without reading all of it, and a clogged server may never hang up
                cut_short = True
        while not (cut_short and stream.received[_RESULT]) and stream.receive(deadline):
            pass
    except OSError as error:
        if stream.received[_RESULT]:  # the last that comes: the server may hang up before its end is answered
            pass
        elif isinstance(error, TimeoutError):
            why = f"{command[0]} in {pod} was still running after {within:g} s"
            raise Unreachable(0, "command did not end", why) from error
        else:
            raise Unreachable(0, "the stream to the container broke", f"{command[0]} in {pod}: {error}") from error
    finally:
        stream.close()
    out, err = (stream.received[channel].decode(errors="replace") for channel in (_STDOUT, _STDERR))
    return ExecResult(out, err, _exit_code(stream.received[_RESULT]))


class ExecSession:
    """A long-running command that answers each input line with a NUL-terminated text.

    An exec costs the cluster more than most commands do. Raises as `execute` if it cannot be started.
    """

    def __init__(
        self, transport: ApiTransport, namespace: str, pod: str, command: Sequence[str], container: str | None
    ) -> None:
        self._stream = _open(transport, namespace, pod, command, container, True, api_call_s())

    def ask(self, question: str, within: float) -> str | None:
        """The answer; None on timeout or if the command has exited, which closes the session."""
        deadline, received = Deadline(within), self._stream.received
        received.clear()
        with contextlib.suppress(OSError):
            self._stream.send(f"{question}\n".encode(), deadline)
            while self._stream.receive(deadline):
                if received[_STDOUT].endswith(b"\0"):
                    return received[_STDOUT][:-1].decode(errors="replace")
        self.close()
        return None

    def close(self) -> None:
        """The command reads the end of its input."""
        self._stream.close()


def _open(
    transport: ApiTransport,
    namespace: str,
    pod: str,
    command: Sequence[str],
    container: str | None,
    reads: bool,
    within: float,
) -> Stream:
    query = [("command", word) for word in command]
    query += [("stdout", "true"), ("stderr", "true"), ("stdin", str(reads).lower())]
    query += [("container", container)] if container else []
    path = f"/api/v1/namespaces/{namespace}/pods/{pod}/exec"
    return transport.open_stream(path, query, _PROTOCOLS, within)


def _exit_code(result: bytearray) -> int:
    """The exit code that the server sends last; an answer without one is an error of the server, not of the command."""
    status = safe_load(bytes(result) or b"{}") or {}
    if status.get("status") == "Success":
        return 0
    for cause in status.get("details", {}).get("causes", []):
        if cause.get("reason") == "ExitCode":
            return int(cause["message"])
    raise ApiError(500, "command did not run", str(status.get("message") or "the stream ended without an exit code"))
