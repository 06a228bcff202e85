"""One HTTP exchange with a pod through its kubelet, for an API server that reaches no pod port."""

from __future__ import annotations

import re

import websocket

from holdfast.base.waiting import Deadline
from holdfast.kube.errors import ApiError, Unreachable
from holdfast.kube.transport import ApiTransport

_PROTOCOL = "v4.channel.k8s.io"  # each frame begins with its channel, and each channel with the port
_DATA, _ERROR, _PORT_BYTES = 0, 1, 2
_PIECE = 256 * 1024  # bytes per frame
_HEAD = re.compile(rb"HTTP/1\.[01] (\d{3}).*?\r\ncontent-length: *(\d+).*?\r\n\r\n", re.IGNORECASE | re.DOTALL)


def exchange(transport: ApiTransport, pod: str, port: int, request: bytes, within: float) -> tuple[int, bytes]:
    """Status and body of an answer that states its length. `pod`: its API path. Raises ApiError."""
    deadline, told = Deadline(within), {_DATA: bytearray(), _ERROR: bytearray()}
    line = transport.open_stream(f"{pod}/portforward", [("ports", str(port))], [_PROTOCOL], within)
    try:
        for start in range(0, len(request), _PIECE):
            line.send_binary(bytes([_DATA]) + request[start : start + _PIECE])
        while not (whole := _whole(told[_DATA])):
            if deadline.over:
                raise TimeoutError(f"no answer within {within:g} s")
            line.settimeout(deadline.left())
            kind, frame = line.recv_data_frame(control_frame=True)
            if kind == websocket.ABNF.OPCODE_BINARY and frame.data:
                told[frame.data[0]] += frame.data[1:]
            if (error := told[_ERROR][_PORT_BYTES:]) or kind == websocket.ABNF.OPCODE_CLOSE:
                raise ApiError(502, "port-forward failed", error.decode(errors="replace") or "closed without an answer")
    except (OSError, websocket.WebSocketException) as broken:
        raise Unreachable(0, "the port-forward broke", f"{pod}: {broken}") from broken
    finally:
        line.shutdown()
    return whole


def _whole(data: bytearray) -> tuple[int, bytes] | None:
    head = _HEAD.match(data, _PORT_BYTES)
    if head is None or len(data) - head.end() < int(head[2]):
        return None
    return int(head[1]), bytes(data[head.end() :])
