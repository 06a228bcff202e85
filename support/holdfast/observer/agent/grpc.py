"""A unary gRPC call over h2, on a new connection, with its status mapped to HTTP."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Mapping
from urllib.parse import unquote, urlsplit

from h2.config import H2Configuration
from h2.connection import H2Connection
from h2.events import ConnectionTerminated, DataReceived, ResponseReceived, StreamEnded, StreamReset, TrailersReceived
from h2.exceptions import ProtocolError

from .failure import classify_network_error, describe_network_error
from .web import Reply

_PREFIX = 5  # bytes before each message: whether it is compressed, and its length
_CHUNK_BYTES = 64 * 1024  # bytes that are read at once
# Each code by its number, with the HTTP status that stands for it (google.rpc.Code).
_CODES = (
    ("OK", 200),
    ("CANCELLED", 499),
    ("UNKNOWN", 500),
    ("INVALID_ARGUMENT", 400),
    ("DEADLINE_EXCEEDED", 504),
    ("NOT_FOUND", 404),
    ("ALREADY_EXISTS", 409),
    ("PERMISSION_DENIED", 403),
    ("RESOURCE_EXHAUSTED", 429),
    ("FAILED_PRECONDITION", 400),
    ("ABORTED", 409),
    ("OUT_OF_RANGE", 400),
    ("UNIMPLEMENTED", 501),
    ("INTERNAL", 500),
    ("UNAVAILABLE", 503),
    ("DATA_LOSS", 500),
    ("UNAUTHENTICATED", 401),
)


async def call(url: str, metadata: Mapping[str, str], message: bytes, within: float) -> Reply:
    """Call the gRPC method in the URL's path. Network and server errors are returned, not raised.

    The reply's body is the response message, or an error as JSON. Its headers are the response metadata.
    """
    parts = urlsplit(url)
    sent = False
    try:
        async with asyncio.timeout(within):
            reader, writer = await asyncio.open_connection(parts.hostname, parts.port)
            try:
                connection = H2Connection(H2Configuration(header_encoding="utf-8"))
                connection.initiate_connection()
                _queue_request(connection, parts.netloc, parts.path, metadata, message, within)
                writer.write(connection.data_to_send())
                sent = True
                return _to_http_reply(*await _read_response(connection, reader, writer))
            finally:
                writer.transport.abort()
    except (OSError, EOFError, ProtocolError, TimeoutError) as error:
        text = f"{'no answer' if sent else 'not connected'}: {describe_network_error(error)}"
        return Reply(0, sent=sent, error=text, failure=classify_network_error(error, connected=sent))


def _queue_request(
    connection: H2Connection, host: str, path: str, metadata: Mapping[str, str], message: bytes, within: float
) -> None:
    """Put the headers and message of a gRPC call into the HTTP/2 connection's send buffer."""
    head = {":method": "POST", ":scheme": "http", ":authority": host, ":path": path, "te": "trailers"}
    head |= {"content-type": "application/grpc", "grpc-timeout": f"{within * 1000:.0f}m"}  # milliseconds
    head |= {name.lower(): value for name, value in metadata.items() if name.lower() != "host"}
    connection.send_headers(1, list(head.items()))
    connection.send_data(1, b"\0" + len(message).to_bytes(_PREFIX - 1) + message, end_stream=True)


async def _read_response(
    connection: H2Connection, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
) -> tuple[dict[str, str], bytes]:
    """Return the metadata and message of the gRPC response. Raises EOFError if the connection closes early."""
    metadata: dict[str, str] = {}
    body = b""
    while chunk := await reader.read(_CHUNK_BYTES):
        for event in connection.receive_data(chunk):
            if isinstance(event, ResponseReceived | TrailersReceived):
                metadata |= {str(name): str(value) for name, value in event.headers or ()}
            elif isinstance(event, DataReceived):
                body += event.data or b""
                connection.acknowledge_received_data(event.flow_controlled_length or 0, 1)
            elif isinstance(event, StreamEnded):
                return metadata, body[_PREFIX:]
            elif isinstance(event, StreamReset | ConnectionTerminated):
                raise EOFError(f"the server aborted the gRPC call (HTTP/2 error {event.error_code})")
        writer.write(connection.data_to_send())
    raise EOFError("the line was cut")


def _to_http_reply(metadata: Mapping[str, str], message: bytes) -> Reply:
    """Convert a gRPC response to a reply with the equivalent HTTP status, or status 0 if it is not valid gRPC."""
    number = metadata.get("grpc-status", "")
    if not number.isdigit() or int(number) >= len(_CODES):
        return Reply(
            0, metadata, error=f"not a gRPC response: {metadata.get(':status')} {metadata.get('content-type')}"
        )
    code, status = _CODES[int(number)]
    if status != 200:
        error = {"code": code, "message": unquote(metadata.get("grpc-message", ""))}
        message = json.dumps({"error": error}).encode()
    return Reply(status, metadata, message)
