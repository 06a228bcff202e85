"""The agent's HTTP port: one request per connection, reached through the API server's pod proxy."""

from __future__ import annotations

import asyncio
import contextlib
import hmac
import json
from abc import ABC, abstractmethod
from asyncio import timeout  # by name, so that an image with a Python before 3.11 fails at its start
from collections.abc import Mapping
from typing import Any

from . import TOKEN_HEADER
from .incoming import BadHttp, read_body, read_head

_READ_WITHIN_S = 30.0  # generous, because a chunk of the bundle may arrive over a slow link
_CHUNK_BYTES = 64 * 1024
ApiResponse = tuple[int, str, bytes]  # status, content type, body


class AuthenticatedServer(ABC):
    """An HTTP server that responds with 401 without the token, except to the kubelet's GET /ready, which is empty."""

    def __init__(self, token: str) -> None:
        self._token = token.encode()

    @abstractmethod
    async def handle_request(self, request: str, body: bytes) -> ApiResponse:
        """Handle an authenticated request. `request` is its method and target, such as "GET /clock"."""

    async def serve(self, host: str, port: int) -> asyncio.Server:
        """Start listening for HTTP requests, and return the server."""
        return await asyncio.start_server(self._handle_connection, host, port, limit=64 * 1024)  # bytes of one line

    async def _handle_connection(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """Read one request, send its response, and close the connection."""
        with contextlib.suppress(OSError, EOFError, TimeoutError):  # the client has disconnected
            async with timeout(_READ_WITHIN_S):
                request = await self._read_request(reader)
            status, content_type, body = request if len(request) == 3 else await self.handle_request(*request)
            head = (
                f"HTTP/1.1 {status} -\r\ncontent-type: {content_type}\r\n"
                f"content-length: {len(body)}\r\nconnection: close"
            )
            writer.write(head.encode() + b"\r\n\r\n" + body[:_CHUNK_BYTES])
            # Write in chunks, because the transport keeps a copy of all unsent data.
            for start in range(_CHUNK_BYTES, len(body), _CHUNK_BYTES):
                await writer.drain()
                writer.write(body[start : start + _CHUNK_BYTES])
            await writer.drain()
        with contextlib.suppress(OSError):
            writer.close()
            await writer.wait_closed()

    async def _read_request(self, reader: asyncio.StreamReader) -> tuple[str, bytes] | ApiResponse:
        """Read and authenticate one HTTP request, and return it as a pair such as `("GET /clock", body)`.

        A readiness check, a wrong token or a malformed request needs no handler. For those, return the response to send
        instead: (status, content type, body).
        """
        try:
            request_line, headers = await read_head(reader)
            method, target, _ = request_line.split(" ", 2)
            if (method, target) == ("GET", "/ready"):
                return json_response(200, {})
            if not hmac.compare_digest(headers.get(TOKEN_HEADER, "").encode(), self._token):
                await _discard_body(reader, int(headers.get("content-length", 0)))
                return json_response(401, {"error": "the token is missing or wrong"})
            return f"{method} {target}", await read_body(reader, headers)
        except (BadHttp, ValueError) as error:
            return json_response(400, {"error": str(error)})


async def _discard_body(reader: asyncio.StreamReader, length: int) -> None:
    """Read and drop `length` bytes. Closing with unread data would reset the connection and lose the response."""
    while length > 0 and (chunk := await reader.read(min(length, _CHUNK_BYTES))):
        length -= len(chunk)


def parse_json_object(body: bytes) -> Mapping[str, Any]:
    """Parse a request body as a JSON object. Raises ValueError."""
    parsed = json.loads(body or b"{}")
    if not isinstance(parsed, dict):
        raise ValueError("the request body is not a JSON object")
    return parsed


def json_response(status: int, body: Mapping[str, Any]) -> ApiResponse:
    """Return a JSON response as (status, content type, body)."""
    # Decimals, timestamps and UUIDs from a database are sent as text.
    return status, "application/json", json.dumps(body, default=str).encode()
