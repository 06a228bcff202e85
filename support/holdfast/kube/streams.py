"""The channels of an exec or a port-forward, on a socket of the `kubernetes` package's client, under a deadline.

The package's own WSClient connects without a timeout, without SOCKS and with strict TLS. It reads on for as long as a
command writes, and polls the socket, which overlooks frames that wait in the tunnel of an HTTPS proxy.
"""

from __future__ import annotations

import contextlib
import socket
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, cast

import websocket

from holdfast.base.waiting import Deadline

_INPUT, _CLOSE = 0, 255  # each frame begins with its channel
_CAN_CLOSE = "v5.channel.k8s.io"  # older protocols cannot say that nothing more comes
_FRAME_BYTES = 256 * 1024  # far below the server's frame limit


class Stream:
    """An open stream. Its methods raise TimeoutError after their deadline, and another OSError when it breaks."""

    def __init__(self, opened: socket.socket, url: str, headers: Mapping[str, str], protocols: Sequence[str]) -> None:
        self.received: dict[int, bytearray] = defaultdict(bytearray)  # by channel
        self._socket = cast(Any, websocket.WebSocket())  # without types in part
        address = f"ws{url.removeprefix('http')}"  # http becomes ws, https becomes wss
        self._socket.connect(address, socket=opened, header=dict(headers), subprotocols=[*protocols])

    def send(self, data: bytes, deadline: Deadline, *, last: bool = False) -> None:
        """Writes to stdin or to the forwarded port."""
        for start in range(0, len(data), _FRAME_BYTES):
            with self._until(deadline):
                self._socket.send_binary(bytes([_INPUT]) + data[start : start + _FRAME_BYTES])
        if last and self._socket.getsubprotocol() == _CAN_CLOSE:
            with self._until(deadline):
                self._socket.send_binary(bytes([_CLOSE, _INPUT]))

    def receive(self, deadline: Deadline) -> bool:
        """Adds the next frame to `received`. False: the server has closed the stream."""
        with self._until(deadline):  # control frames too: pings must not extend the timeout
            kind, frame = self._socket.recv_data_frame(control_frame=True)
        if kind in (websocket.ABNF.OPCODE_BINARY, websocket.ABNF.OPCODE_TEXT) and frame.data:
            self.received[frame.data[0]] += frame.data[1:]
        return bool(kind != websocket.ABNF.OPCODE_CLOSE)

    def close(self) -> None:
        """Closes at once: a polite end waits for the other side."""
        self._socket.shutdown()

    @contextlib.contextmanager
    def _until(self, deadline: Deadline) -> Iterator[None]:
        if not (left := deadline.left()):
            raise TimeoutError("no answer in time")
        try:
            self._socket.settimeout(left)
            yield
        except websocket.WebSocketTimeoutException as late:
            raise TimeoutError("no answer in time") from late
        except websocket.WebSocketException as error:
            raise ConnectionError(str(error)) from error
