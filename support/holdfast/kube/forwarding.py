"""Sends an HTTP request to a pod by port-forward, for clusters whose API server cannot reach pod ports."""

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


def exchange(transport: ApiTransport, pod_path: str, port: int, request: bytes, within: float) -> tuple[int, bytes]:
    """Send a raw HTTP request to a pod's port, and return the response's status and body. Raises ApiError.

    `pod_path` is the pod's API path. The response must have a Content-Length header.
    """
    deadline, is_open = Deadline(within + transport.travel_s), True
    stream = transport.open_stream(f"{pod_path}/portforward", [("ports", str(port))], [_PROTOCOL], within)
    try:  # not by the package's `portforward`, whose thread has no deadline
        stream.send(request, deadline)
        while not (response := _parse_response(stream.received[_DATA])):
            if (error := stream.received[_ERROR][_PORT_BYTES:]) or not is_open:
                raise ApiError(502, "port-forward failed", error.decode(errors="replace") or "closed with no response")
            is_open = stream.receive(deadline)
    except OSError as stream_error:
        detail = f"no response within {within:g} s" if isinstance(stream_error, TimeoutError) else stream_error
        raise Unreachable(0, "the port-forward broke", f"{pod_path}: {detail}") from stream_error
    finally:
        stream.close()
    return response


def _parse_response(data: bytearray) -> tuple[int, bytes] | None:
    """Return the status and body of the HTTP response in the received bytes, or None if it is still incomplete."""
    head = _HEAD.match(data, _PORT_BYTES)
    if head is None or len(data) - head.end() < int(head[2]):
        return None
    return int(head[1]), bytes(data[head.end() :])
