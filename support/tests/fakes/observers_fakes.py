"""Small servers for tests of the observer's agent: one that answers, one that is silent, one that hangs up."""

from __future__ import annotations

import asyncio
import json
import socket
from collections.abc import Awaitable, Callable, Coroutine, Mapping
from typing import Any

import pytest

from support.tests.fakes import idle_clock

ConnectionHandler = Callable[[asyncio.StreamReader, asyncio.StreamWriter], Awaitable[None]]
CLOSED_PORT = 1  # a port of 127.0.0.1 on which nobody listens


def run_with_server[T](
    client: Callable[[int], Coroutine[Any, Any, T]], handler: ConnectionHandler, host: str = "127.0.0.1"
) -> T:
    """Start a TCP server that uses `handler`, run the coroutine `client(port)`, and return its result."""

    async def handle_connection(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            await handler(reader, writer)
        except OSError, EOFError, asyncio.CancelledError:
            pass  # the client has disconnected or finished
        finally:
            writer.close()

    async def run_client() -> T:
        server = await asyncio.start_server(handle_connection, host, 0)
        try:
            return await client(server.sockets[0].getsockname()[1])
        finally:
            server.close()

    return idle_clock.run(run_client())


def http(status: int, body: object = None, headers: Mapping[str, str] | None = None) -> ConnectionHandler:
    """Return a connection handler that sends one HTTP response with a JSON body."""

    async def respond(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.readuntil(b"\r\n\r\n")
        data = json.dumps(body).encode()
        all_headers = {"Content-Length": str(len(data)), **(headers or {})}
        head = "".join(f"{name}: {value}\r\n" for name, value in all_headers.items())
        writer.write(f"HTTP/1.1 {status} OK\r\n{head}\r\n".encode() + data)
        await writer.drain()

    return respond


async def silent(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    """Handle a connection by never responding."""
    await reader.read()  # until the other side gives up


async def cut(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    """Handle a connection by sending a truncated HTTP response."""
    await reader.readuntil(b"\r\n\r\n")
    writer.write(b"HTTP/1.1 201 Created\r\nContent-Length: 100\r\n\r\n{")
    await writer.drain()


def _has_ipv6() -> bool:
    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6).close()
    except OSError:
        return False
    return True


LOOPBACKS = ["127.0.0.1", pytest.param("::1", marks=pytest.mark.skipif(not _has_ipv6(), reason="no IPv6 here"))]
