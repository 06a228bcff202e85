"""The multiplexed WebSocket stream of an exec or a port-forward, with a deadline on every operation.

The `kubernetes` package's WSClient is not used, because it connects without a timeout, without SOCKS and with strict
TLS. It also keeps reading for as long as a command writes, and misses frames that are buffered in the tunnel of an
HTTPS proxy.
"""

from __future__ import annotations

import contextlib
import selectors
import socket
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from http import HTTPStatus
from itertools import chain
from typing import Any, cast

import websocket

from holdfast.base.waiting import Deadline

_INPUT, _CLOSE = 0, 255  # each frame begins with its channel
_CAN_CLOSE = "v5.channel.k8s.io"  # older protocols cannot signal the end of stdin
_FRAME_BYTES = 16 * 1024  # what a writable socket takes without blocking
_POLL_INTERVAL_S = 0.02  # alternates between waiting to write and waiting to read


class Stream:
    """An open stream. Its methods raise TimeoutError after their deadline, and another OSError when it breaks."""

    def __init__(self, sock: socket.socket, url: str, headers: Mapping[str, str], protocols: Sequence[str]) -> None:
        self.received: dict[int, bytearray] = defaultdict(bytearray)  # by channel
        self._socket = cast(Any, websocket.WebSocket())  # only partly typed
        address = f"ws{url.removeprefix('http')}"  # http becomes ws, https becomes wss
        lines = [f"{name}: {value}" for name, value in headers.items()]  # a name may come several times
        # A redirect would take the credential to another host, without the context's TLS and proxy settings.
        self._socket.connect(address, socket=sock, header=lines, subprotocols=[*protocols], redirect_limit=0)
        status = self._socket.getstatus()
        if status != HTTPStatus.SWITCHING_PROTOCOLS:  # older versions of websocket-client treat a redirect as success
            self.close()
            raise ConnectionError(f"the server responded with a redirect ({status})")

    def send(self, data: bytes, deadline: Deadline, *, last: bool = False, until: int | None = None) -> None:
        """Write data to stdin or the forwarded port. With `last`, also signal the end of the input.

        While the write is blocked, incoming frames are read. Raises ConnectionError if the stream closes during that
        time, or if data arrives on the channel `until`.
        """
        frames = (bytes([_INPUT]) + data[start : start + _FRAME_BYTES] for start in range(0, len(data), _FRAME_BYTES))
        end = [bytes([_CLOSE, _INPUT])] if last and self._socket.getsubprotocol() == _CAN_CLOSE else []
        if not self._socket.sock:
            raise ConnectionError("the stream is closed")
        with selectors.DefaultSelector() as writable:
            writable.register(self._socket.sock, selectors.EVENT_WRITE)
            for frame in chain(frames, end):
                while not (writable.select(_POLL_INTERVAL_S) or deadline.over):
                    if not self._drain(deadline) or (until is not None and self.received[until]):
                        raise ConnectionError("the remote end closed before it had read all input")
                with self._with_deadline(deadline):
                    self._socket.send_binary(frame)

    def _drain(self, deadline: Deadline) -> bool:
        """Read all frames that have arrived. Return False if the server has closed the stream."""
        try:
            while self.receive(Deadline(deadline.left(at_most=_POLL_INTERVAL_S))):
                pass
        except TimeoutError:
            return True
        return False

    def receive(self, deadline: Deadline) -> bool:
        """Read the next frame into `received`. Return False if the server has closed the stream."""
        with self._with_deadline(deadline):  # control frames too: pings must not extend the timeout
            kind, frame = self._socket.recv_data_frame(control_frame=True)
        if kind in (websocket.ABNF.OPCODE_BINARY, websocket.ABNF.OPCODE_TEXT) and frame.data:
            self.received[frame.data[0]] += frame.data[1:]
        return bool(kind != websocket.ABNF.OPCODE_CLOSE)

    def close(self) -> None:
        """Close the socket immediately, without the closing handshake, which would wait for the server."""
        self._socket.shutdown()

    @contextlib.contextmanager
    def _with_deadline(self, deadline: Deadline) -> Iterator[None]:
        """Limit socket calls in the block to the deadline, and turn WebSocket errors into built-in ones."""
        if not (remaining := deadline.left()):
            raise TimeoutError("timed out")
        try:
            self._socket.settimeout(remaining)
            yield
        except websocket.WebSocketTimeoutException as timeout:
            raise TimeoutError("timed out") from timeout
        except websocket.WebSocketException as error:
            raise ConnectionError(str(error)) from error
