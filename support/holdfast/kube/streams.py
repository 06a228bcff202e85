"""The channels of an exec or a port-forward, on a socket to the API server, under a deadline.

The `kubernetes` package's WSClient connects without a timeout, without SOCKS and with strict TLS. It reads on for as
long as a command writes, and polls the socket, which overlooks frames that wait in the tunnel of an HTTPS proxy.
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
_CAN_CLOSE = "v5.channel.k8s.io"  # older protocols cannot say that nothing more comes
_FRAME_BYTES = 16 * 1024  # what a writable socket takes without blocking
_GLANCE_S = 0.02  # for room in the socket, and then for a frame, in turn


class Stream:
    """An open stream. Its methods raise TimeoutError after their deadline, and another OSError when it breaks."""

    def __init__(self, opened: socket.socket, url: str, headers: Mapping[str, str], protocols: Sequence[str]) -> None:
        self.received: dict[int, bytearray] = defaultdict(bytearray)  # by channel
        self._socket = cast(Any, websocket.WebSocket())  # without types in part
        address = f"ws{url.removeprefix('http')}"  # http becomes ws, https becomes wss
        # A redirect would take the credential to another host, without the context's TLS and proxy settings.
        self._socket.connect(address, socket=opened, header=dict(headers), subprotocols=[*protocols], redirect_limit=0)
        status = self._socket.getstatus()
        if status != HTTPStatus.SWITCHING_PROTOCOLS:  # older versions of websocket-client treat a redirect as success
            self.close()
            raise ConnectionError(f"the server answered with a redirect ({status})")

    def send(self, data: bytes, deadline: Deadline, *, last: bool = False, until: int | None = None) -> None:
        """Writes to stdin or to the forwarded port, and receives while the other side takes nothing.

        Raises ConnectionError if the stream is closed then, or something has come on the channel `until`.
        """
        frames = (bytes([_INPUT]) + data[start : start + _FRAME_BYTES] for start in range(0, len(data), _FRAME_BYTES))
        end = [bytes([_CLOSE, _INPUT])] if last and self._socket.getsubprotocol() == _CAN_CLOSE else []
        if not self._socket.sock:
            raise ConnectionError("the stream is closed")
        with selectors.DefaultSelector() as room:
            room.register(self._socket.sock, selectors.EVENT_WRITE)
            for frame in chain(frames, end):
                while not (room.select(_GLANCE_S) or deadline.over):
                    if not self._drain(deadline) or (until is not None and self.received[until]):
                        raise ConnectionError("the other side has ended before its input did")
                with self._until(deadline):
                    self._socket.send_binary(frame)

    def _drain(self, deadline: Deadline) -> bool:
        """Receives what has arrived. False: the server has closed the stream."""
        try:
            while self.receive(Deadline(deadline.left(at_most=_GLANCE_S))):
                pass
        except TimeoutError:
            return True
        return False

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
