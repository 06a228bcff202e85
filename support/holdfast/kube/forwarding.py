"""One HTTP exchange with a pod through its kubelet, for an API server that reaches no pod port."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

from holdfast.base.waiting import Deadline
from holdfast.kube.errors import ApiError, Unreachable

if TYPE_CHECKING:  # it imports the `kubernetes` package
    from holdfast.kube.transport import ApiTransport

_PROTOCOL = "v4.channel.k8s.io"  # each channel begins with the port
_DATA, _ERROR, _PORT_BYTES = 0, 1, 2
_HEAD = re.compile(rb"HTTP/1\.[01] (\d{3}).*?\r\ncontent-length: *(\d+).*?\r\n\r\n", re.IGNORECASE | re.DOTALL)


def exchange(transport: ApiTransport, pod: str, port: int, request: bytes, within: float) -> tuple[int, bytes]:
    """Status and body of an answer that states its length. `pod`: its API path. Raises ApiError."""
    deadline, is_open = Deadline(within + transport.travel_s), True
    stream = transport.open_stream(f"{pod}/portforward", [("ports", str(port))], [_PROTOCOL], within)
    try:  # not by the package's `portforward`, whose thread has no deadline
        stream.send(request, deadline)
        while not (whole := _whole(stream.received[_DATA])):
            if (error := stream.received[_ERROR][_PORT_BYTES:]) or not is_open:
                raise ApiError(502, "port-forward failed", error.decode(errors="replace") or "closed without an answer")
            is_open = stream.receive(deadline)
    except OSError as broken:
        why = f"no answer within {within:g} s" if isinstance(broken, TimeoutError) else broken
        raise Unreachable(0, "the port-forward broke", f"{pod}: {why}") from broken
    finally:
        stream.close()
    return whole


def _whole(data: bytearray) -> tuple[int, bytes] | None:
    head = _HEAD.match(data, _PORT_BYTES)
    if head is None or len(data) - head.end() < int(head[2]):
        return None
    return int(head[1]), bytes(data[head.end() :])
