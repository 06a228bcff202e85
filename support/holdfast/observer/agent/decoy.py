"""A temporary HTTP server that answers every request and records it, to detect misdirected traffic."""

from __future__ import annotations

import asyncio
import contextlib
import json
import socket
from collections.abc import Mapping
from typing import Any

from . import tls
from .incoming import BadHttp, read_body, read_head

_MAX_LIFETIME_S = 120.0  # longest lifetime, in case the run forgets it
_ANY_PORT = 9  # only for a route lookup: nothing is sent to it
_decoys: dict[int, _Decoy] = {}


class _Decoy:
    """Records the TLS handshakes and HTTP requests that reach one decoy port."""

    def __init__(self, response_body: bytes) -> None:
        self._response_body = response_body
        self.greetings = 0  # TLS ClientHellos, whether or not the handshake succeeded
        self.requests: list[dict[str, Any]] = []

    def count_client_hello(self, *_: object) -> None:
        """Count one incoming TLS handshake, whether or not it will succeed. This is the server's SNI callback."""
        self.greetings += 1

    async def handle_connection(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """Record one request, even an incomplete one, and respond with status 200."""
        with contextlib.suppress(OSError, EOFError, BadHttp, ValueError, asyncio.LimitOverrunError):
            if first := await reader.read(1):  # a single byte counts, also if no request comes of it
                request: dict[str, Any] = {"line": first.decode("latin-1"), "headers": {}, "body": ""}
                self.requests.append(request)
                rest, headers = await read_head(reader)
                body = await read_body(reader, headers)
                request |= {
                    "line": f"{request['line']}{rest}",
                    "headers": headers,
                    "body": body.decode(errors="replace"),
                }
                head = f"HTTP/1.1 200 OK\r\ncontent-length: {len(self._response_body)}\r\nconnection: close\r\n\r\n"
                writer.write(head.encode() + self._response_body)
                await writer.drain()
        writer.close()


async def start_decoy(query: Mapping[str, Any], _within: float) -> dict[str, Any]:
    """Start a temporary HTTP server that records all requests, and return its `address` and `port`.

    Tests use it to detect misdirected traffic. It stops after `query["seconds"]`, or two minutes at most. It listens on
    the local IP address that has a route to the host `query["towards"]`.
    """
    decoy = _Decoy(json.dumps(query.get("json")).encode())
    context = tls.server_tls_context(query["tls"]) if query.get("tls") else None
    if context:
        context.sni_callback = decoy.count_client_hello
    with socket.socket(type=socket.SOCK_DGRAM) as route_socket:
        route_socket.connect((str(query["towards"]), _ANY_PORT))
        address = route_socket.getsockname()[0]
    server = await asyncio.start_server(decoy.handle_connection, address, 0, ssl=context)
    port = server.sockets[0].getsockname()[1]
    _decoys[port] = decoy

    def stop_decoy() -> None:
        server.close()
        del _decoys[port]

    asyncio.get_running_loop().call_later(min(float(query["seconds"]), _MAX_LIFETIME_S), stop_decoy)
    return {"address": address, "port": port}


async def received_requests(query: Mapping[str, Any], _within: float) -> dict[str, Any]:
    """Return what the temporary recording server on `query["port"]` has received.

    The result has the HTTP `requests`, and the number of TLS handshakes (`greetings`). Raises KeyError once the server
    has stopped.
    """
    decoy = _decoys[int(query["port"])]
    return {"greetings": decoy.greetings, "requests": decoy.requests}
