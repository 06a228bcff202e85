"""Commands inside running containers, with both streams, the exit code and a deadline."""

from __future__ import annotations

import contextlib
from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

import websocket
from yaml import safe_load

from holdfast.base.waiting import Deadline
from holdfast.kube.errors import ApiError, Unreachable
from holdfast.kube.transport import ApiTransport

_CONNECT_S = 5.0  # longest wait for the API server to open the stream; it answers in milliseconds when it is well
_STDIN_PIECE = 256 * 1024  # bytes per frame; far below the server's frame limit
_PROTOCOLS = ("v5.channel.k8s.io", "v4.channel.k8s.io")  # the newest first; each frame begins with its channel:
_STDIN, _STDOUT, _STDERR, _RESULT, _CLOSE = 0, 1, 2, 3, 255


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
    deadline = Deadline(within)
    line = _open(transport, namespace, pod, command, container, stdin is not None, within)
    try:
        if stdin is not None:
            with contextlib.suppress(BrokenPipeError, ConnectionResetError):  # it ended without reading all of it
                _send(line, stdin, deadline)
        told = _receive(line, deadline)
    except (TimeoutError, websocket.WebSocketTimeoutException) as late:
        why = f"{command[0]} in {pod} was still running after {within:g} s"
        raise Unreachable(0, "command did not end", why) from late
    except (OSError, websocket.WebSocketException) as error:
        raise Unreachable(0, "the stream to the container broke", f"{command[0]} in {pod}: {error}") from error
    finally:
        line.shutdown()  # at once: a polite end waits for the other side
    out, err = told[_STDOUT].decode(errors="replace"), told[_STDERR].decode(errors="replace")
    return ExecResult(out, err, _exit_code(told[_RESULT]))


class ExecSession:
    """A long-running command that answers each input line with a NUL-terminated text.

    An exec costs the cluster more than most commands do. Raises as `execute` if it cannot be started.
    """

    def __init__(
        self, transport: ApiTransport, namespace: str, pod: str, command: Sequence[str], container: str | None
    ) -> None:
        self._line = _open(transport, namespace, pod, command, container, True, _CONNECT_S)

    def ask(self, question: str, within: float) -> str | None:
        """The answer; None on timeout or if the command has exited, which closes the session."""
        deadline, told = Deadline(within), bytearray()
        with contextlib.suppress(OSError, websocket.WebSocketException):
            _set_timeout(self._line, deadline)
            self._line.send_binary(bytes([_STDIN]) + f"{question}\n".encode())
            while not told.endswith(b"\0"):
                _set_timeout(self._line, deadline)
                kind, frame = self._line.recv_data_frame(control_frame=True)
                if kind == websocket.ABNF.OPCODE_CLOSE:
                    break
                if kind == websocket.ABNF.OPCODE_BINARY and frame.data[:1] == bytes([_STDOUT]):
                    told += frame.data[1:]
        if told.endswith(b"\0"):
            return told[:-1].decode(errors="replace")
        self.close()
        return None

    def close(self) -> None:
        """The command reads the end of its input."""
        self._line.shutdown()


def _open(
    transport: ApiTransport,
    namespace: str,
    pod: str,
    command: Sequence[str],
    container: str | None,
    reads: bool,
    within: float,
) -> Any:
    query = [("command", word) for word in command]
    query += [("stdout", "true"), ("stderr", "true"), ("stdin", str(reads).lower())]
    query += [("container", container)] if container else []
    path = f"/api/v1/namespaces/{namespace}/pods/{pod}/exec"
    return transport.open_stream(path, query, _PROTOCOLS, min(_CONNECT_S, within))


def _send(line: Any, data: bytes, deadline: Deadline) -> None:
    for start in range(0, len(data), _STDIN_PIECE):
        _set_timeout(line, deadline)
        line.send_binary(bytes([_STDIN]) + data[start : start + _STDIN_PIECE])
    if line.getsubprotocol() == _PROTOCOLS[0]:  # older servers cannot be told that nothing more comes
        line.send_binary(bytes([_CLOSE, _STDIN]))


def _receive(line: Any, deadline: Deadline) -> dict[int, bytearray]:
    """What came on each channel until the server closed the stream."""
    told: dict[int, bytearray] = defaultdict(bytearray)
    while True:
        _set_timeout(line, deadline)
        try:
            # Control frames too: pings must not extend the timeout.
            kind, frame = line.recv_data_frame(control_frame=True)
        except (OSError, websocket.WebSocketException):
            if told[_RESULT]:  # the last that comes: the server may hang up before its end is answered
                return told
            raise
        if kind == websocket.ABNF.OPCODE_CLOSE:
            return told
        if kind in (websocket.ABNF.OPCODE_BINARY, websocket.ABNF.OPCODE_TEXT) and frame.data:
            told[frame.data[0]] += frame.data[1:]


def _set_timeout(line: Any, deadline: Deadline) -> None:
    """Sets the socket timeout to the remaining time."""
    if deadline.over:
        raise TimeoutError
    line.settimeout(deadline.left())


def _exit_code(result: bytearray) -> int:
    """The exit code that the server sends last; an answer without one is an error of the server, not of the command."""
    status = safe_load(bytes(result) or b"{}") or {}
    if status.get("status") == "Success":
        return 0
    for cause in status.get("details", {}).get("causes", []):
        if cause.get("reason") == "ExitCode":
            return int(cause["message"])
    raise ApiError(500, "command did not run", str(status.get("message") or "the stream ended without an exit code"))
