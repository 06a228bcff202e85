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

_LONGEST_S = 120.0  # longest lifetime, in case the run forgets it
_ANY_PORT = 9  # of a datagram that is never sent
_decoys: dict[int, _Decoy] = {}


class _Decoy:
    def __init__(self, answer: bytes) -> None:
        self._answer = answer
        self.greetings = 0  # TLS ClientHellos, whether or not the handshake succeeded
        self.requests: list[dict[str, Any]] = []

    def greeted(self, *_: object) -> None:
        self.greetings += 1

    async def talk(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.suppress(OSError, EOFError, BadHttp, ValueError, asyncio.LimitOverrunError):
            if first := await reader.read(1):  # a single byte counts, also if no request comes of it
                self.requests.append(heard := {"line": first.decode("latin-1"), "headers": {}, "body": ""})
                rest, headers = await read_head(reader)
                body = await read_body(reader, headers)
                heard |= {"line": f"{heard['line']}{rest}", "headers": headers, "body": body.decode(errors="replace")}
                head = f"HTTP/1.1 200 OK\r\ncontent-length: {len(self._answer)}\r\nconnection: close\r\n\r\n"
                writer.write(head.encode() + self._answer)
                await writer.drain()
        writer.close()


async def listen(question: Mapping[str, Any], _within: float) -> dict[str, Any]:
    """Listens for `seconds` on the address that routes to the host `towards`; returns address and port."""
    decoy = _Decoy(json.dumps(question.get("json")).encode())
    context = tls.serving(question["tls"]) if question.get("tls") else None
    if context:
        context.sni_callback = decoy.greeted
    with socket.socket(type=socket.SOCK_DGRAM) as way:
        way.connect((str(question["towards"]), _ANY_PORT))
        address = way.getsockname()[0]
    server = await asyncio.start_server(decoy.talk, address, 0, ssl=context)
    port = server.sockets[0].getsockname()[1]
    _decoys[port] = decoy

    def end() -> None:
        server.close()
        del _decoys[port]

    asyncio.get_running_loop().call_later(min(float(question["seconds"]), _LONGEST_S), end)
    return {"address": address, "port": port}


async def heard(question: Mapping[str, Any], _within: float) -> dict[str, Any]:
    """What the decoy at `port` has received. Raises KeyError after it has expired."""
    decoy = _decoys[int(question["port"])]
    return {"greetings": decoy.greetings, "requests": decoy.requests}
